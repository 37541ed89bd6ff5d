package main_test

import (
	"encoding/json"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/golden"
)

// cacheVariables lists the environment variables that os.UserCacheDir reads on any platform.
var cacheVariables = []string{"XDG_CACHE_HOME", "HOME", "LocalAppData"}

// TestEmbeddedSourceIsComplete checks that the embedded source contains every file that sim zoo,
// sim play, and sim course compile.
func TestEmbeddedSourceIsComplete(t *testing.T) {
	packages := listPackages(t, ".", "./trial", "./internal/learning/play/program", "./internal/learning/play/engine",
		"./guest/wasm/internal/...", "./guest/wasm/blackbox", "./guest/wasm/points", "./internal/learning/labprep")
	for _, name := range cacheVariables {
		t.Setenv(name, t.TempDir())
	}
	unpacked, err := gobuild.Unpack()
	if err != nil {
		t.Fatal(err)
	}
	defer gobuild.Release()
	for _, p := range packages {
		for _, name := range slices.Concat(p.sources(), p.EmbedFiles) {
			file := path.Join(p.dir(), name)
			if _, err := os.Stat(filepath.Join(unpacked, file)); strings.HasSuffix(name, "_test.go") {
				if err == nil {
					t.Errorf("the test %s is unpacked, so each edit of it makes a new copy of the source", file)
				}
			} else if err != nil {
				t.Errorf("an installed sim cannot compile without %s: add it to go:embed in sim/source.go", file)
			}
		}
	}
}

// An installation is a sim binary, an empty working directory, and an empty user cache directory.
type installation struct {
	binary, dir string
	env         []string
}

func install(t *testing.T) installation {
	deeptest.OnlyFull(t, "it builds sim")
	top := filepath.Join(t.TempDir(), "with space [1]")
	in := installation{filepath.Join(top, "bin", "sim.exe"), filepath.Join(top, "empty"), os.Environ()}
	if out, err := exec.Command("go", "build", "-ldflags=-s -w", "-o", in.binary, ".").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	// Keep using the user's Go caches. The builds use -trimpath, so they can reuse the packages
	// that are already compiled there.
	for _, name := range []string{"GOCACHE", "GOMODCACHE"} {
		value, _ := exec.Command("go", "env", name).Output()
		in.env = append(in.env, name+"="+strings.TrimSpace(string(value)))
	}
	for _, name := range cacheVariables {
		in.env = append(in.env, name+"="+filepath.Join(top, "cache"))
	}
	// testdata/script/install.txt compiles those packages without cgo.
	in.env = append(in.env, "CGO_ENABLED=0", "GOPROXY=off", "XDG_CONFIG_HOME="+os.DevNull,
		"TEST_TELEMETRY_DIR="+os.DevNull)
	if err := os.Mkdir(in.dir, 0o777); err != nil {
		t.Fatal(err)
	}
	return in
}

func (in installation) with(variable string) installation {
	in.env = append(slices.Clip(in.env), variable)
	return in
}

// run runs sim and checks its exit code.
func (in installation) run(t *testing.T, code int, arguments string) (stdout, stderr string) {
	t.Helper()
	var diagnostics strings.Builder
	cmd := exec.Command(in.binary, strings.Fields(arguments)...)
	cmd.Dir = in.dir
	cmd.Env = in.env
	cmd.Stderr = &diagnostics
	out, err := cmd.Output()
	if cmd.ProcessState == nil || cmd.ProcessState.ExitCode() != code {
		t.Fatalf("sim %s: %v, want exit code %d\n%s%s", arguments, err, code, out, &diagnostics)
	}
	return string(out), diagnostics.String()
}

func TestInstalledBinary(t *testing.T) {
	const bug = "promise-of-an-earlier-sync"
	in := install(t)
	in.run(t, 0, "course 2 -start raft.go")
	in.run(t, 0, "course 2 -start c/raft.c")
	t.Run("without Go", func(t *testing.T) {
		in := in.with("PATH=" + t.TempDir())
		if stdout, _ := in.run(t, 0, "zoo list"); !strings.Contains(stdout, bug) {
			t.Errorf("zoo list prints\n%s", stdout)
		}
		for _, arguments := range []string{
			"play -o page.html", "zoo run " + bug, "zoo hunt", "zoo shrink " + bug, "course 1 raft.go -json",
			"course 1 raft.go raft.go -junit grades.xml",
		} {
			stdout, stderr := in.run(t, 2, arguments)
			if stdout != "" || strings.Count(stderr, gobuild.ErrNoGo.Error()) != 1 {
				t.Errorf("sim %s prints %q and %q", arguments, stdout, stderr)
			}
			golden.Printf(t, "sim %s\n\t%s", arguments, stderr)
		}
		if _, err := os.Stat(filepath.Join(in.dir, "grades.xml")); err == nil {
			t.Error("grades were written")
		}
		if _, stderr := in.run(t, 2, "course 1 c/raft.c"); !strings.Contains(stderr, "clang") {
			t.Errorf("without clang: %s", stderr)
		}
	})
	t.Run("without dependencies", func(t *testing.T) {
		stdout, stderr := in.with("GOMODCACHE="+t.TempDir()).run(t, 2, "course 1 raft.go")
		if stdout != "" || !strings.Contains(stderr, "GOPROXY=off") {
			t.Errorf("got %q and %q, want only the reason that the go command gives", stdout, stderr)
		}
	})
	t.Run("course", func(t *testing.T) {
		deeptest.Only(t, "it compiles the simulator")
		testInstalledCourse(t, in.with("GOFLAGS=-mod=vendor").with("GOMODCACHE="+minimalModuleCache(t)))
	})
	t.Run("case of a student", func(t *testing.T) {
		deeptest.Only(t, "it compiles the simulator")
		testStudentsCase(t, in.with("GOFLAGS="+gobuild.Flags))
	})
	t.Run("zoo", func(t *testing.T) {
		deeptest.Only(t, "it compiles the simulator")
		if stdout, _ := in.run(t, 0, "zoo run -seed 1 "+bug); !strings.Contains(stdout, "\nVIOLATION: ") {
			t.Errorf("zoo run prints\n%s", stdout)
		}
	})
	t.Run("play", func(t *testing.T) {
		deeptest.Only(t, "it compiles the simulator")
		if page, _ := in.run(t, 0, "play -o -"); !strings.Contains(page, `"vote-lost-at-restart"`) {
			t.Error("the page has no bugs")
		}
	})
}

// minimalModuleCache returns a module cache that contains only what go install downloads. It copies
// the modules from the default cache.
func minimalModuleCache(t *testing.T) string {
	usual, _ := exec.Command("go", "env", "GOMODCACHE").Output()
	downloads := path.Join("/", filepath.ToSlash(strings.TrimSpace(string(usual))), "cache", "download")
	proxy := url.URL{Scheme: "file", Path: downloads}
	dir := t.TempDir()
	list := exec.Command("go", "list", "-modcacherw", "-deps", ".")
	list.Env = append(os.Environ(), "GOMODCACHE="+dir, "GOPROXY="+proxy.String())
	if out, err := list.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return dir
}

// testInstalledCourse grades a correct submission and one that does not compile. The compile
// failure must count as the student's error.
func testInstalledCourse(t *testing.T, in installation) {
	err := os.WriteFile(filepath.Join(in.dir, "typo.go"), []byte("package main\nfunc main() { typo() }\n"), 0o666)
	if err != nil {
		t.Fatal(err)
	}
	in.run(t, 0, "course 1 raft.go") // otherwise both parallel builds compile the simulator
	stdout, _ := in.run(t, 1, "course 1 raft.go typo.go -json")
	var correct, typo struct {
		Passed  int
		Mistake struct{ Shown []string }
	}
	d := json.NewDecoder(strings.NewReader(stdout))
	if d.Decode(&correct) != nil || d.Decode(&typo) != nil || correct.Passed != 1 || typo.Passed != 0 ||
		!strings.Contains(strings.Join(typo.Mistake.Shown, "\n"), "typo.go:2:") {
		t.Errorf("the verdicts are\n%s", stdout)
	}
}

// testStudentsCase runs the command that replays a failure of a submission of several files, and then
// a command that this replay prints.
func testStudentsCase(t *testing.T, in installation) {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("there is no POSIX shell")
	}
	in.dir = t.TempDir()
	in.run(t, 0, "course 2 -start raft.go")
	starter, _ := os.ReadFile(filepath.Join(in.dir, "raft.go"))
	for name, source := range map[string]string{
		"raft.go":  strings.Replace(string(starter), "s.currentTerm++", "s.currentTerm++; count(s)", 1),
		"count.go": "package main\nfunc count(s *server) { if s.id == last { panic(s.id) } }\n",
		"last.go":  "package main\nconst last = 5\n",
	} {
		if err := os.WriteFile(filepath.Join(in.dir, name), []byte(source), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	_, output := in.run(t, 1, "course 1 . -o case.toml")
	// This file is not part of the program, and would break its build.
	err := os.WriteFile(filepath.Join(in.dir, "old.go"), []byte("package main\nfunc count() {}"), 0o666)
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct{ command, prints string }{
		{`view: (.*) -view`, "VIOLATION: case"},
		{`inspect +(.*)`, "servers  state"},
	} {
		command := regexp.MustCompile(step.command).FindStringSubmatch(output)
		if command == nil {
			t.Fatalf("nothing matches %s in\n%s", step.command, output)
		}
		cmd := exec.Command("sh", "-c", command[1])
		cmd.Dir = in.dir
		cmd.Env = in.env
		text, _ := cmd.CombinedOutput()
		if output = string(text); !strings.Contains(output, step.prints) {
			t.Fatalf("%s prints\n%s", command[1], output)
		}
	}
}
