package gobuild

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
	"time"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/golden"
)

// TestModuleFilesAreCurrent checks the embedded copies of go.mod and go.sum. The embedded go.mod
// omits the modules that only tests and sim/trial import. Otherwise a build would download modules
// that go install never needed, because in a workspace the go command loads every requirement.
func TestModuleFilesAreCurrent(t *testing.T) {
	const format = "{{with .Module}}{{.Path}}{{end}}"
	used, _, err := command{}.run(t.Context(), "list", "-deps", "-f", format, "raftkv/sim")
	if err != nil {
		t.Fatal(err)
	}
	read := func(name string) string {
		data, err := os.ReadFile(filepath.Join("..", "..", "..", "..", name))
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}
	requirement := regexp.MustCompile(`(?m)^\t\S+ v.*\n`)
	mod := requirement.ReplaceAllStringFunc(read("go.mod"), func(line string) string {
		if slices.Contains(strings.Fields(used), strings.Fields(line)[0]) {
			return line
		}
		return ""
	})
	// HCL's go.mod predates module graph pruning, so a workspace would also load the module that
	// HCL's tests require.
	mod += "\nexclude github.com/davecgh/go-spew v1.1.1\n"
	golden.File(t, "go.mod.txt", strings.ReplaceAll(mod, "\nrequire (\n)\n", ""))
	golden.File(t, "go.sum.txt", read("go.sum"))
}

// TestSlowBuildIsAnnounced checks that only a slow build is announced, and only the first one.
func TestSlowBuildIsAnnounced(t *testing.T) {
	limit, progress := slowBuild, Progress
	t.Cleanup(func() { slowBuild, Progress = limit, progress })
	lines := make(chan string, 4)
	announced, Progress = sync.Once{}, func(line string) { lines <- line }
	for _, c := range []struct {
		verb  string
		limit time.Duration
		want  int
	}{{"build", time.Hour, 0}, {"env", 0, 0}, {"build", 0, 1}, {"build", 0, 1}} {
		slowBuild = c.limit
		_, _ = Go(t.Context(), t.TempDir(), nil, c.verb, "-h") // fails without compiling
		if len(lines) != c.want {
			t.Fatalf("after go %s with a limit of %v: %d lines, want %d", c.verb, c.limit, len(lines), c.want)
		}
	}
}

func originFile(origin string) string {
	return fmt.Sprintf("package raft\nconst Origin = %q\n", origin)
}

const mainFile = "package main\nimport \"raftkv/raft\"\nfunc main() { print(raft.Origin) }\n"

// setUp registers a tiny module as the embedded source, and changes to an empty directory. It returns that directory
// and the user's cache directory. Both have spaces in their names.
func setUp(t *testing.T) (dir, cache string) {
	t.Helper()
	for _, name := range []string{"GOCACHE", "GOMODCACHE"} { // their defaults depend on the home directory
		value, err := exec.Command("go", "env", name).Output()
		if err != nil {
			t.Skip(err)
		}
		t.Setenv(name, strings.TrimSpace(string(value)))
	}
	home := filepath.Join(t.TempDir(), "my home")
	setHome(t, home)
	t.Setenv("GOPROXY", "off")
	t.Setenv("GOFLAGS", Flags) // all builds share the compiled runtime
	cache, _ = os.UserCacheDir()
	dir = filepath.Join(t.TempDir(), "my project")
	write(t, dir, map[string]string{"main.go": mainFile})
	t.Chdir(dir)
	Register(Tree{Dir: ".", Files: fstest.MapFS{
		"raft/raft.go": {Data: []byte(originFile("embedded"))}, "sim/main.go": {Data: []byte(mainFile)},
	}})
	t.Cleanup(func() {
		Release()
		Register()
	})
	return dir, cache
}

func setHome(t *testing.T, home string) {
	for _, name := range []string{"HOME", "XDG_CACHE_HOME", "LocalAppData"} {
		t.Setenv(name, home)
	}
	t.Setenv("XDG_CONFIG_HOME", os.DevNull)
	t.Setenv("TEST_TELEMETRY_DIR", os.DevNull) // the go command writes there in the background
}

func write(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		file := filepath.Join(dir, name)
		err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o777), os.WriteFile(file, []byte(text), 0o666))
		if err != nil {
			t.Fatal(err)
		}
	}
}

// outputOf builds a binary and returns what it prints.
func outputOf(t *testing.T, build func(binary string) error) string {
	t.Helper()
	deeptest.OnlyFull(t, "it builds a program")
	binary := filepath.Join(t.TempDir(), "a b.exe")
	if err := build(binary); err != nil {
		t.Fatal(err)
	}
	output, err := exec.Command(binary).CombinedOutput()
	if err != nil {
		t.Fatal(err)
	}
	return string(output)
}

func TestChoiceOfSource(t *testing.T) {
	const (
		checkout  = "module raftkv\ngo 1.26\n"
		unrelated = "module other\ngo 1.20\nrequire example.com/missing v1.0.0\n"
		requires  = "module other\ngo 1.26\nrequire raftkv v0.0.0\nreplace raftkv => ./clone\n"
	)
	for _, test := range []struct {
		name, want string
		files      map[string]string // relative to the working directory; ./clone also holds a checkout
		env        []string
	}{
		{"no module", "embedded", nil, []string{"GOFLAGS=-mod=vendor", "GOOS=plan9", "GO111MODULE=off"}},
		{"go env -w", "embedded", map[string]string{"env": "GOOS=plan9\n"}, []string{"GOENV=env"}},
		{"unrelated module", "embedded", map[string]string{"go.mod": unrelated}, []string{"GOFLAGS=-mod=mod"}},
		{"unrelated workspace", "embedded", map[string]string{"go.mod": unrelated, "go.work": "go 1.20\nuse .\n"}, nil},
		{"module that requires raftkv", "clone", map[string]string{"go.mod": requires}, nil},
		{"workspace with raftkv", "clone", map[string]string{"go.work": "go 1.26\nuse ./clone\n"}, nil},
		{"checkout in an unrelated workspace", "here", map[string]string{
			"go.mod": checkout, "raft/raft.go": originFile("here"), "sim/main.go": mainFile, "../go.work": "go 1.26\n",
		}, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir, _ := setUp(t)
			write(t, dir, test.files)
			write(t, filepath.Join(dir, "clone"), map[string]string{
				"go.mod": checkout, "raft/raft.go": originFile("clone"), "sim/main.go": mainFile,
			})
			for _, variable := range test.env {
				name, value, _ := strings.Cut(variable, "=")
				if name == "GOENV" {
					value = filepath.Join(dir, value)
				}
				t.Setenv(name, value)
			}
			program := outputOf(t, func(binary string) error {
				_, err := Program(t.Context(), binary, "main.go")
				return err
			})
			simulator := outputOf(t, func(binary string) error {
				root, err := SourceTree(t.Context())
				return errors.Join(err, Build{Dir: root, Package: "./sim", Output: binary}.Run(t.Context()))
			})
			if program != test.want || simulator != test.want {
				t.Errorf("the program uses %q and the simulator %q, want %q", program, simulator, test.want)
			}
			if got := string(readGoMod(dir)); got != test.files["go.mod"] {
				t.Errorf("go.mod was changed to %q", got)
			}
		})
	}
}

// TestBrokenRequirement checks that a module with a broken requirement on raftkv gets an error, not
// a different version of raftkv.
func TestBrokenRequirement(t *testing.T) {
	dir, _ := setUp(t)
	write(t, dir, map[string]string{"go.mod": "module a\ngo 1.26\nrequire raftkv v0.0.0\nreplace raftkv => ./gone\n"})
	_, err := Program(t.Context(), filepath.Join(t.TempDir(), "a.exe"), "main.go")
	if failed, ok := errors.AsType[*Error](err); !ok || !strings.Contains(failed.Stderr, "gone") {
		t.Errorf("got %v, want an error about the replacement", err)
	}
}

func TestOverlayBelowSymbolicLink(t *testing.T) {
	dir, _ := setUp(t)
	root, err := Unpack()
	link := filepath.Join(dir, "link")
	if err != nil || os.Symlink(root, link) != nil {
		t.Skip("cannot create a symbolic link", err)
	}
	write(t, dir, map[string]string{"bug.txt": originFile("overlay")})
	overlay := map[string]string{filepath.Join(link, "raft", "raft.go"): filepath.Join(dir, "bug.txt")}
	if got := outputOf(t, func(binary string) error {
		return Build{Dir: link, Package: "./sim", Output: binary, Overlay: overlay}.Run(t.Context())
	}); got != "overlay" {
		t.Errorf("the binary prints %q", got)
	}
}

// TestWorkDirectoryIsNextToTheBinary checks that go build keeps its temporary files in the binary's
// directory. The caller removes that directory, which also cleans up after an interrupted build.
func TestWorkDirectoryIsNextToTheBinary(t *testing.T) {
	deeptest.OnlyFull(t, "it builds a program")
	setUp(t)
	root, _ := Unpack()
	dir := t.TempDir()
	b := Build{Dir: root, Package: "./sim", Output: filepath.Join(dir, "a.exe"), Flags: []string{"-work"}}
	err := b.Run(t.Context())
	if entries, _ := os.ReadDir(dir); err != nil || len(entries) != 2 {
		t.Errorf("%v; the directory contains %v, want the binary and the work directory", err, entries)
	}
}

func TestErrors(t *testing.T) {
	setUp(t)
	Register()
	_, err := SourceTree(t.Context())
	golden.Error(t, "no embedded source", err)
	if !errors.Is(err, ErrNoSource) {
		t.Errorf("without source: %v", err)
	}
	t.Setenv("PATH", t.TempDir())
	_, err = Program(t.Context(), "a.exe", "main.go")
	golden.Error(t, "no go command", err)
	if !errors.Is(err, ErrNoGo) {
		t.Errorf("without Go: %v", err)
	}
	if err := (Build{Dir: ".", Package: ".", Output: "a.exe"}).Run(t.Context()); !errors.Is(err, ErrNoGo) {
		t.Errorf("without Go: %v", err)
	}
}

func TestUnusableCache(t *testing.T) {
	for _, name := range []string{"undefined", "not writable"} {
		t.Run(name, func(t *testing.T) {
			dir, _ := setUp(t)
			home := ""
			if name != "undefined" {
				home = filepath.Join(dir, "main.go") // permissions would not stop root
			}
			setHome(t, home)
			root, err := Unpack()
			if err != nil || !hasContents(filepath.Join(root, "go.mod"), goMod) || temporaryBuildCache() != "" {
				t.Fatalf("unpacked to %s, %v, with the build cache %q", root, err, temporaryBuildCache())
			}
			if workspace := ProgramWorkspace(t.Context()); workspace != "" {
				t.Errorf("a command to paste would name the temporary file %s", workspace)
			}
			Release()
			if _, err := os.Stat(root); err == nil {
				t.Errorf("%s was not removed", root)
			}
			t.Setenv("GOCACHE", "")
			if _, err = Unpack(); err != nil {
				t.Fatal(err)
			}
			if cache, _, err := (command{}).run(t.Context(), "env", "GOCACHE"); !isWritable(cache) {
				t.Errorf("the build cache is %q, %v", cache, err)
			}
		})
	}
}

func TestEachSourceHasItsOwnCopy(t *testing.T) {
	setUp(t)
	roots := map[string]bool{}
	for _, origin := range []string{"a", "b", "a"} {
		Register(Tree{Dir: "raft", Files: fstest.MapFS{"raft.go": {Data: []byte(originFile(origin))}}})
		root, err := Unpack()
		if err != nil || !hasContents(filepath.Join(root, "raft", "raft.go"), []byte(originFile(origin))) {
			t.Errorf("source %s is not unpacked: %v", origin, err)
		}
		roots[root] = true
		Release()
	}
	if len(roots) != 2 {
		t.Errorf("the copies are %v, want two", roots)
	}
}

func hasContents(file string, want []byte) bool {
	got, err := os.ReadFile(file)
	return err == nil && slices.Equal(got, want)
}

func TestAtLeast(t *testing.T) {
	dir := t.TempDir()
	env := []string{"GOWORK=off"}
	installed, err := Go(t.Context(), dir, env, "env", "GOVERSION")
	if err != nil {
		t.Skip(err)
	}
	for selected, want := range map[string]string{
		"": "", "go1.21.0": "", "go1.25.9": "", installed: "", "go1.99.1": "GOTOOLCHAIN=go1.99.1",
	} {
		if got := strings.Join(AtLeast(t.Context(), dir, env, selected)[1:], " "); got != want {
			t.Errorf("AtLeast(%q) adds %q, want %q", selected, got, want)
		}
	}
}
