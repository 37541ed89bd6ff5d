package main

import (
	"go/parser"
	"go/token"
	"go/version"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

const solution = `package raft
import "LABRPC"
type Raft struct{}
func (rf *Raft) Snapshot(index int, data []byte) {}
func Make(peers []*labrpc.ClientEnd, me int, p *Persister, ch chan int) *Raft { return nil }
`

// prepareFiles runs labprep on src/raft, and returns the files that it writes.
func prepareFiles(t *testing.T, files map[string]string) (*report, map[string]string, error) {
	t.Helper()
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Skip("cannot run the go command:", err)
	}
	t.Setenv("GOROOT", strings.TrimSpace(string(root)))
	in := t.TempDir()
	out := t.TempDir()
	for name, text := range files {
		name = filepath.Join(in, "src", name)
		os.MkdirAll(filepath.Dir(name), 0o777)
		if err := os.WriteFile(name, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	r, err := prepare(filepath.Join(in, "src", "raft"), out)
	written := map[string]string{}
	fs.WalkDir(os.DirFS(out), ".", func(name string, _ fs.DirEntry, _ error) error {
		text, _ := os.ReadFile(filepath.Join(out, name))
		written[name] = string(text)
		if strings.HasSuffix(name, ".go") {
			if _, err := parser.ParseFile(token.NewFileSet(), name, text, 0); err != nil {
				t.Errorf("%v\n%s", err, text)
			}
		}
		return nil
	})
	return r, written, err
}

func TestYear(t *testing.T) {
	for calls, want := range map[string]string{
		"start1":                                 "2020 or earlier",
		"start1 applierSnap CondInstallSnapshot": "2021",
		"start1 applierSnap ingestSnap CondInstallSnapshot": "2022",
		"start1 applierSnap ingestSnap":                     "2023 or 2024",
	} {
		r, _, err := prepareFiles(t, map[string]string{
			"raft/raft.go": strings.Replace(solution, "LABRPC", "../labrpc", 1),
			"raft/config.go": "package raft\n// ingestSnap CondInstallSnapshot\nfunc f() {" +
				strings.ReplaceAll(calls, " ", "();") + "()}",
		})
		if err != nil || r.Year != want || !r.HasTests || r.Compacts {
			t.Errorf("%s: got %+v, %v; want year %s", calls, r, err, want)
		}
	}
}

func TestOwnFileWithTesterName(t *testing.T) {
	r, _, err := prepareFiles(t, map[string]string{
		"raft/raft.go":   strings.Replace(solution, "LABRPC", "../labrpc", 1),
		"raft/server.go": "package raft\nfunc (rf *Raft) applier() {}",
	})
	if err != nil || r.HasTests || !r.Snapshots {
		t.Errorf("got %+v, %v; want a lab with snapshots and without tests", r, err)
	}
}

func TestLayouts(t *testing.T) {
	latest := version.Lang(runtime.Version())[len("go"):] + ".0"
	for _, c := range []struct{ goMod, path, language string }{
		{"", "../labrpc", latest},
		{"", "labrpc", latest},
		{"", "6.824/labrpc", latest},
		{"", "github.com/someone/mit/src/labrpc", latest},
		{"module 6.824\ngo 1.15\n", "6.824/labrpc", "1.21"},
		{"module example.com/mit\r\n\r\ngo 1.22\r\nrequire example.com/unused v1.0.0\r\n",
			"example.com/mit/labrpc", latest},
	} {
		files := map[string]string{
			"raft/raft.go":     strings.Replace(solution, "LABRPC", c.path, 1),
			"labrpc/labrpc.go": "package labrpc\ntype ClientEnd struct{ Added int }\nfunc (*ClientEnd) Call() {}",
		}
		if c.goMod != "" {
			files["go.mod"] = c.goMod
		}
		_, out, err := prepareFiles(t, files)
		if err != nil || !strings.Contains(out["lab/raft/raft.go"], `"lab/labrpc"`) ||
			!strings.Contains(out["lab/labrpc/labrpc.go"], "Added") ||
			out["lab/go.mod"] != "module lab\ngo "+c.language+"\n" {
			t.Errorf("%+v: got %v, %q", c, err, out)
		}
	}
}

func TestEdits(t *testing.T) {
	const own = `package raft
import ("os"; tester "m/tester1")
func work(applyCh chan int, m int) {
	os.Create("log")
	tester.Annotate(ApplyMsg{})
again:
	for{ continue again }
	for helper(m) > 0 {
		applyCh <- m
		applyCh <- 1; os.Exit(1)
	}
}
var last int`
	r, out, err := prepareFiles(t, map[string]string{
		"go.mod":       "module m",
		"raft/raft.go": strings.Replace(solution, "LABRPC", "m/labrpc", 1),
		"raft/own.go":  own,
		"raft/config.go": "package raft\nimport \"testing\"\nimport (\n\"fmt\"\n\"math/big\"\n)\n" +
			"func helper(int) int { return len(fmt.Sprint()) }\nfunc unused(*testing.T, big.Int) {}",
		"tester1/t.go": "package tester\nimport \"example.com/porcupine\"\ntype Persister struct{ b []byte }\n" +
			"func (p *Persister) Save(b []byte) { p.b = b }\nfunc Annotate(string) int { porcupine.F()\nreturn 1 }",
	})
	if err != nil || !r.Applies || len(r.Downloads) > 0 {
		t.Fatalf("got %+v, %v", r, err)
	}
	for _, c := range []struct {
		file, text string
		count      int
	}{
		{"raft/own.go", "sim__.Create(", 1}, {"raft/own.go", "sim__loop.Next()", 2},
		{"raft/own.go", "sim__.Sent(", 1}, {"raft/own.go", "sim__.Exits(os.Exit)(1)", 1},
		{"raft/config.go", "helper", 1}, {"raft/config.go", `"fmt"`, 1},
		{"raft/config.go", "testing", 0}, {"raft/config.go", "big", 0},
		{"tester1/t.go", "porcupine", 0}, {"tester1/t.go", "defer sim__.Saved()", 1},
		{"tester1/t.go", "{/*points:off*/", 1},
	} {
		if text := out["lab/"+c.file]; strings.Count(text, c.text) != c.count {
			t.Errorf("want %q %d times in:\n%s", c.text, c.count, text)
		}
	}
	if before, _, _ := strings.Cut(out["lab/raft/own.go"], "var last"); strings.Count(before, "\n") != 12 {
		t.Errorf("the line numbers have changed:\n%s", before)
	}
}

func TestOnlyThePersisterIsAtomic(t *testing.T) {
	_, out, err := prepareFiles(t, map[string]string{
		"raft/raft.go": strings.Replace(solution, "LABRPC", "../labrpc", 1) + `
//points:off
type Persister struct{ b []byte }
func MakePersister() *Persister { return nil }
func (p *Persister) Save(b []byte) { p.b = clone(b) }
func clone(b []byte) []byte { return b }
func other() {/*points:off*/}`,
	})
	var got []string
	for line := range strings.Lines(out["lab/raft/raft.go"]) {
		if name, _, _ := strings.Cut(line, "{"); strings.Contains(line, "points:off") {
			got = append(got, name)
		}
	}
	want := []string{
		"func MakePersister() *Persister ", "func (p *Persister) Save(b []byte) ", "func clone(b []byte) []byte ",
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestErrors(t *testing.T) {
	raft := strings.Replace(solution, "LABRPC", "../labrpc", 1)
	for want, files := range map[string]map[string]string{
		"raft.go:6":  {"raft/raft.go": raft + "func ("},
		`"../gone"`:  {"raft/raft.go": raft, "raft/x.go": "package raft\nimport \"../gone\""},
		"func Make(": {"raft/raft.go": "package raft\nfunc Make() {}"},
		"CallSoon": {
			"raft/raft.go":     raft + "func f(e *labrpc.ClientEnd) { e.CallSoon() }",
			"labrpc/labrpc.go": "package labrpc\nfunc (e *ClientEnd) CallSoon() { e.ch <- 1 }",
		},
	} {
		if _, _, err := prepareFiles(t, files); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %s", err, want)
		}
	}
}

func TestIgnoresParameters(t *testing.T) {
	for source, want := range map[string]bool{
		"func (rf *Raft) Start(c any) (int, int, bool) { i := -1; return i, -1, true }": true,
		"func (rf *Raft) Start(any) {}":                                   true,
		"func (rf *Raft) Start(c any) { rf.mu.Lock(); print(rf.c) }":      true,
		"func (rf *Raft) Start(i int, c []byte) { print(i) }":             true,
		"func (rf *Raft) Start(c any) { rf.add(Entry{Command: c}) }":      false,
		"func (rf *Raft) Start(c any) { go func() { rf.ch <- c }() }":     false,
		"func (t *timer) Start(d int) {} // Raft embeds some other type":  false,
		"func (rf *Raft) Start(i int, c []byte, added bool) { print(c) }": false,
		"": false,
	} {
		f, err := parse("raft.go", "package raft\n"+source)
		if err != nil {
			t.Fatal(err)
		}
		if got := ignoresParameters((&pkg{files: []*file{f}}).function("*", "Start"), 1); got != want {
			t.Errorf("%s: got %t, want %t", source, got, want)
		}
	}
}

func TestChangedAPI(t *testing.T) {
	r, out, err := prepareFiles(t, map[string]string{
		"go.mod": "module m\nrequire example.com/rpc v0.0.0\nreplace example.com/rpc => ./other\n",
		"raft/raft.go": `package raft
import labrpc "example.com/rpc"
import ("net/http"; _ "net/http/pprof"; "os")
type Raft struct{}
func (rf *Raft) Start(c any, hurry bool) { rf.helper(timeout); http.ListenAndServe("", nil); os.Stat("") }
func New(peers []*labrpc.ClientEnd, me int, p *Persister, ch chan ApplyMsg, n int) *Raft { return nil }`,
		"raft/config.go":     "package raft\nfunc start1() { rf := New(a, b, c, d, 7) }",
		"raft/own_linux.go":  "//go:build unix\npackage raft\nvar own int",
		"raft/other_test.go": "package raft\nfunc init() {}",
		"raft/test_test.go": "package raft\nimport \"testing\"\nconst timeout = 1\nfunc (*Raft) helper(int) {}\n" +
			"func (*Raft) check(*testing.T) {}\nfunc TestA(*testing.T) {}",
		"other/labrpc.go": "package labrpc\nfunc (*ClientEnd) Call(t T, m string, a, r interface{}) error {}",
	})
	if err != nil || !slices.Equal(r.Guessed, []string{"Start"}) || len(r.Downloads) > 0 {
		t.Fatalf("got %+v, %v", r, err)
	}
	for _, c := range []struct{ file, present, absent string }{
		{"main/main.go", `"Make": {nil, nil, nil, nil, 7}`, "Start"},
		{"lab/raft/raft.go", "sim__.Missing(os.Stat)", "net/http"},
		{"lab/raft/own_linux_.go", "var own", "go:build"},
		{"lab/raft/test_test_.go", "helper", "testing"},
		{"lab/other/labrpc.go", "sim__.Call(e, p1, p2, p3, p0)\nreturn sim__.CallError(ok)", ") Call(t T"},
	} {
		if text := out[c.file]; !strings.Contains(text, c.present) || strings.Contains(text, c.absent) {
			t.Errorf("want %q and no %q in %s:\n%s", c.present, c.absent, c.file, text)
		}
	}
	if text := out["lab/raft/other_test_.go"]; text != "" {
		t.Errorf("an unneeded test file was copied:\n%s", text)
	}
}

func TestConstraintKeepsItsLanguageVersion(t *testing.T) {
	for line, want := range map[string]string{
		"//go:build linux && go1.23": "//go:build go1.23",
		"//go:build linux || go1.23": "//",
		"//go:build !go1.99":         "//",
		"// +build go1.23":           "//",
		"//go:build linux && go1.21": "//go:build go1.21",
		"/*\n// +build linux */":     "/*",
	} {
		_, out, err := prepareFiles(t, map[string]string{
			"go.mod":       "module lab\ngo 1.21\n",
			"raft/raft.go": strings.Replace(solution, "LABRPC", "../labrpc", 1),
			"raft/more.go": line + "\n\npackage raft\n",
		})
		if got, _, _ := strings.Cut(out["lab/raft/more.go"], "\n"); err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", line, got, err, want)
		}
	}
}

func TestTextThatLooksLikeAConstraintIsKept(t *testing.T) {
	const text = "package raft\n\nconst header = `\n//go:build ignore`\n"
	if got, want := withoutPlatform("//go:build linux\r\n\r\n"+text), "//\r\n\r\n"+text; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
