package command

import (
	goversion "go/version"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
)

// newerGo is newer than the release with which .ci/deep runs TestNewerGo.
const newerGo = "1.27.5"

// genericMethod has recent syntax, which the tools that parse a user's source must accept.
const genericMethod = `
type box struct{}

func (box) pass[T any](value T) T { return value }
`

const idleClient = `package client

import "context"

func Put(ctx context.Context, server int, key, value string) error    { return nil }
func Get(ctx context.Context, server int, key string) (string, error) { return "", nil }
`

const labSkeleton = `package raft

import "lab/labrpc"

type Raft struct{}

type ApplyMsg struct {
	CommandValid bool
	Command      any
	CommandIndex int
}

func (*Raft) GetState() (int, bool)      { return 0, false }
func (*Raft) Start(any) (int, int, bool) { return 0, 0, false }

func Make(peers []*labrpc.ClientEnd, me int, p *Persister, ch chan ApplyMsg) *Raft { return &Raft{} }
`

// userTree writes files to a new directory, and returns its path.
func userTree(t *testing.T, trees ...map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for _, files := range trees {
		for name, text := range files {
			writeBelow(t, dir, name, text)
		}
	}
	return dir
}

// runSim is like [typed], for arguments that may contain spaces.
func runSim(arguments ...string) (code int, output string) {
	var out strings.Builder
	code = sim(&shell{stdout: &out, stderr: &out, program: "sim"}, arguments)
	return code, out.String()
}

// TestAdapterErrorsHaveALineEach follows webassembly.md with an adapter that does not compile.
func TestAdapterErrorsHaveALineEach(t *testing.T) {
	deeptest.OnlyFull(t, "it compiles an adapter")
	dir := userTree(t, map[string]string{"main.go": `//go:build wasip1

package main

import _ "raftkv/sim/guest/wasm/blackbox"

func main() {
	first()
	second()
}
`})
	for _, command := range []string{
		"go mod init mine",
		"go mod edit -require raftkv@v0.0.0 -replace 'raftkv=" + repository(t) + "'",
		"go mod tidy",
	} {
		if out, ok := runIn(t, dir, command); !ok {
			t.Fatalf("%s:\n%s", command, out)
		}
	}
	code, out := runSim("default@42", "-set", "protocol="+dir)
	want := regexp.MustCompile(`\n +\S*main.go:8:2: undefined: first\n +\S*main.go:9:2: undefined: second\n`)
	if code != exitInvalid || !want.MatchString(out) {
		t.Errorf("exit code %d, want %d and a line for each error:\n%s", code, exitInvalid, out)
	}
}

func TestTextFromAModuleIsEscaped(t *testing.T) {
	module := contents(t, "../guest/wasm/c/raft.wasm")
	// Rename the module of the first import, without changing its length.
	damaged := strings.Replace(module, "\x03sim", "\x03\x1b\n\a", 1)
	dir := userTree(t, map[string]string{"damaged.wasm": damaged})
	code, out := runSim("default@42", "-set", "protocol="+filepath.Join(dir, "damaged.wasm"))
	if code != exitInvalid || !strings.Contains(out, `\x1b\n\a`) || strings.ContainsAny(out, "\x1b\a") {
		t.Errorf("exit code %d, want %d and the escaped name: %q", code, exitInvalid, out)
	}
}

// wantUnwrittenLab reports an error unless the lab in dir compiles and is graded.
func wantUnwrittenLab(t *testing.T, dir string) {
	t.Helper()
	code, out := runSim("course", filepath.Join(dir, "raft1"), "-rounds", "1")
	if code != exitViolation || !strings.Contains(out, "not written yet") {
		t.Errorf("exit code %d, want a lab that is not written yet:\n%s", code, out)
	}
}

func TestLabForUnavailableGoIsNotBlamed(t *testing.T) {
	deeptest.OnlyFull(t, "it compiles a lab")
	// Neither value of GOTOOLCHAIN permits a download.
	const old = "module lab\ngo 1.22\n"
	for _, c := range []struct{ toolchain, goMod, goWork string }{
		{"local", "module lab\ngo 1.99.0\n", ""},
		{"path", old + "toolchain go1.99.0\n", ""},
		{"local", old, "go 1.99.0\nuse .\n"},
	} {
		t.Setenv("GOTOOLCHAIN", c.toolchain)
		lab := map[string]string{"go.mod": c.goMod, "raft1/raft.go": labSkeleton}
		if c.goWork != "" {
			lab["go.work"] = c.goWork
		}
		dir := userTree(t, lab, map[string]string{"raft1/future.go": "package raft\nenum role {}\n"})
		code, out := runSim("course", filepath.Join(dir, "raft1"))
		if code != exitInvalid || !regexp.MustCompile(`1\.99\.0.*future\.go:2`).MatchString(out) ||
			(strings.Contains(out, `\n`) && runtime.GOOS != "windows") {
			t.Errorf("%+v: exit code %d, want %d with the version and the error:\n%s", c, code, exitInvalid, out)
		}
		code, out = runSim("course", filepath.Join(userTree(t, lab), "raft1"), "-rounds", "1", "-json")
		if code != exitViolation || !regexp.MustCompile(`"warning": ?".*1\.99\.0`).MatchString(out) {
			t.Errorf("%+v: exit code %d, want a graded lab with a warning:\n%s", c, code, out)
		}
	}
}

func TestServerForUnavailableGoUsesThatOfItsWorkspace(t *testing.T) {
	deeptest.OnlyFull(t, "it compiles a server")
	t.Setenv("GOTOOLCHAIN", "path") // which permits no download
	dir := userTree(t, map[string]string{
		"go.mod": "module app\ngo 1.22\ntoolchain go1.99.0\n", "main.go": "package main\nfunc main() { panic(7) }\n",
		"go.work": "go 1.26.0\nuse ./other\n", "other/go.mod": "module other\n",
		"server.toml": "package = '.'\nservers = 1\nclient = 'client/client.go'\n", "client/client.go": idleClient,
	})
	code, out := runSim("default@1", "-set", "protocol="+filepath.Join(dir, "server.toml"), "-set", "num_nodes=1")
	if code != exitViolation || !strings.Contains(out, "panic: 7") {
		t.Errorf("exit code %d, want the panic of the server:\n%s", code, out)
	}
}

func TestLabIgnoresAWorkspaceThatOmitsIt(t *testing.T) {
	deeptest.OnlyFull(t, "it compiles a lab")
	t.Setenv("GOTOOLCHAIN", "path") // which permits no download
	dir := userTree(t, map[string]string{
		"go.mod": "module lab\ngo 1.22\n", "raft1/raft.go": labSkeleton,
		"go.work": "go 1.99.0\nuse ./other\n", "other/go.mod": "module other\n",
	})
	code, out := runSim("course", filepath.Join(dir, "raft1"), "-rounds", "1", "-json")
	if code != exitViolation || strings.Contains(out, `"warning"`) {
		t.Errorf("exit code %d, want a graded lab without a warning:\n%s", code, out)
	}
}

// TestNewerGo builds a server, an adapter, and a lab that select a newer Go than the installed one.
func TestNewerGo(t *testing.T) {
	deeptest.Only(t, "it needs Go "+newerGo)
	if goversion.Compare(runtime.Version(), "go"+newerGo) >= 0 {
		t.Skip("it needs an older Go than " + newerGo)
	}
	t.Setenv("GOTOOLCHAIN", "auto")
	const toolchain = "toolchain go" + newerGo + "\n"
	// No build constraint tells two releases of Go 1.27 apart, so each program checks its runtime.
	const checkGo = `
import "runtime"

func init() {
	if runtime.Version() != "go` + newerGo + `" {
		panic("built by " + runtime.Version())
	}
}
` + genericMethod
	ids, err := os.ReadFile("../guest/wasm/testdata/ids/main.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ name, goMod, goWork string }{
		{"go line", "go " + newerGo + "\n", ""},
		{"toolchain line", "go 1.27.0\n" + toolchain, ""},
		{"workspace", "go 1.27.0\n", "go 1.27.0\n" + toolchain + "use .\n"},
		{"unrelated workspace", "go " + newerGo + "\n", "go 1.27.0\nuse ./other\n"},
	} {
		module := map[string]string{"go.mod": "module lab\n" + c.goMod}
		if c.goWork != "" {
			module["go.work"], module["other/go.mod"] = c.goWork, "module other\n"
		}
		t.Run(c.name+"/server", func(t *testing.T) {
			dir := userTree(t, module, map[string]string{
				"server.toml":      "package = '.'\nservers = 1\npreempt = true\nclient = 'client/client.go'\n",
				"client/client.go": idleClient + genericMethod,
				"main.go":          "package main\nfunc main() { panic(\"built from \" + variant) }\n",
				"box_linux.go":     "package main" + checkGo + "var variant = box{}.pass(\"Linux\")\n",
				"other.go":         "//go:build !linux\n\npackage main\nvar variant = \"another file\"\n",
			})
			saved := filepath.Join(t.TempDir(), "run")
			code, out := runSim("default@1", "-set", "protocol="+filepath.Join(dir, "server.toml"),
				"-set", "num_nodes=1", "-out", saved)
			if code != exitViolation || !strings.Contains(out, "built from Linux") {
				t.Errorf("exit code %d, want the panic of the file for Linux:\n%s", code, out)
			}
			if build := contents(t, filepath.Join(saved, "build.json")); !strings.Contains(build, newerGo) {
				t.Errorf("build.json does not name Go %s:\n%s", newerGo, build)
			}
		})
		t.Run(c.name+"/adapter", func(t *testing.T) {
			dir := userTree(t, module, map[string]string{
				"main.go": string(ids), "points.go": "package main\n//points:in ./...\n",
				"box.go": "package main" + checkGo,
			})
			edit := "go mod edit -require raftkv@v0.0.0 -replace 'raftkv=" + repository(t) + "'"
			if out, ok := runIn(t, dir, edit); !ok {
				t.Fatal(out)
			}
			if code, out := runSim("explain", "default", "-set", "protocol="+dir); code != exitPass {
				t.Errorf("exit code %d, want a module that loads:\n%s", code, out)
			}
		})
		t.Run(c.name+"/lab", func(t *testing.T) {
			wantUnwrittenLab(t, userTree(t, module, map[string]string{
				"raft1/raft.go": labSkeleton, "raft1/box.go": "package raft" + checkGo,
			}))
		})
	}
}
