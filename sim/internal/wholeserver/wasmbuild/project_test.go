package wasmbuild

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/internal/testutil/deeptest"
)

func TestWorkspaceIsAsForGoBuild(t *testing.T) {
	offline(t)
	for _, requirement := range []string{"x.org/dep v0.9.0", "x.org/far v0.1.0"} {
		root := writeTree(t, map[string]string{
			"go.work": "go 1.26\ngodebug panicnil=1\nuse ./app\nuse ./tool\n" +
				"replace x.org/dep => ./dep\nreplace x.org/far => ./far\n",
			"app/go.mod":  "module app\ngo 1.23\ngodebug http2client=0\nrequire x.org/dep v0.5.0",
			"app/main.go": mainWith("x.org/dep"),
			"tool/go.mod": "module tool\ngo 1.26\nrequire app v0.0.0\nreplace app => ../app\n" +
				"require " + requirement,
			"far/go.mod": "module x.org/far\ngo 1.23\nrequire x.org/dep v0.9.0",
			"dep/go.mod": "module x.org/dep\ngo 1.23", "dep/dep.go": "package dep",
		})
		args := []string{"list", "-f={{.DefaultGODEBUG}}{{.Module.Version}}", "app", "x.org/dep"}
		want, err := gobuild.Go(t.Context(), root, []string{goFlags}, args...)
		// The go command adds the settings that have changed since the go line of the workspace.
		if !strings.Contains(want, "panicnil=1") || strings.Contains(want, "http2client") ||
			!strings.HasSuffix(want, "\nv0.9.0") {
			t.Fatalf("%s: the go command has %q, %v; want the workspace's settings", requirement, want, err)
		}
		b := load(t, Server{Dir: root, Package: "./app"})
		if got, err := b.goCommand(nil, args[0], args[1:]...); got != want {
			t.Errorf("%s: got %q, %v; want %q", requirement, got, err, want)
		}
	}
}

func TestWarningsWithWarmCache(t *testing.T) {
	offline(t)
	t.Setenv("GOFLAGS", "-tags=known '-ldflags=-X main.v=1'")
	sdk := strings.TrimSuffix(assertPackage, "/assert")
	code := func(body string) string { return "package main\nfunc _() {\n" + body + "\n}" }
	s := Server{Package: ".", Tags: "known", Dir: writeTree(t, map[string]string{
		"go.mod":     "module app\ngo 1.26\nreplace " + sdk + " => ./sdk",
		"sdk/go.mod": "module " + sdk, "sdk/assert/a.go": "package assert",
		"main.go":   mainWith(assertPackage),
		"switch.go": code("switch runtime.GOOS {\ncase \"darwin\", \"linux\": f.Sync() }"),
		"option.go": code(`db.NoSync = runtime.GOOS != "linux"`),
		"other.go":  code(`if runtime.GOOS != "windows" { f.Sync() }`),
		"mutex.go":  code(`if runtime.GOOS == "linux" { new(sync.Mutex).Lock() }`),
	})}
	stderr, err := os.Create(filepath.Join(t.TempDir(), "stderr"))
	if err != nil {
		t.Fatal(err)
	}
	defer stderr.Close()
	defer func(old *os.File) { os.Stderr = old }(os.Stderr)
	os.Stderr = stderr
	b := load(t, s)
	_, err = b.fill(func(module string) error {
		return gobuild.WriteFiles(filepath.Dir(module), map[string][]byte{
			moduleName: nil, warningsName: []byte(b.warnings()),
		})
	})
	if err != nil {
		t.Fatal(err)
	}
	build(t, s)
	got, _ := os.ReadFile(stderr.Name())
	for word, want := range map[string]int{
		"switch.go:3": 1, "option.go:3": 1, "other.go": 0, "mutex.go": 0,
		"antithesis = true": 1, "-ldflags": 1, "-tags": 0,
	} {
		if strings.Count(string(got), word) != want {
			t.Errorf("want %q %d times in\n%s", word, want, got)
		}
	}
	b.Antithesis = true
	if got := b.warnings(); strings.Contains(got, "antithesis") {
		t.Errorf("with assertions enabled, got the warnings\n%s", got)
	}
}

// The main module keeps its language version, although a requirement raises the go line.
func TestLinkerFlagsAndLanguage(t *testing.T) {
	deeptest.Only(t, "compiles the standard library")
	offline(t)
	root := writeTree(t, map[string]string{
		"go.work":         "go 1.26\nuse ./app\nuse ./tool\nreplace x.org/dep => ./dep",
		"app/go.mod":      "module app\ngo 1.21",
		"app/main.go":     "package main\nvar v string\nfunc main() { println(v) }",
		"app/new/main.go": "package main\nfunc main() { for range 3 {} }",
		"tool/go.mod":     "module tool\ngo 1.26\nrequire x.org/dep v0.1.0",
		"dep/go.mod":      "module x.org/dep\ngo 1.26",
	})
	s := Server{Dir: root, Package: "./app", LDFlags: "-s -w -X 'main.v=from the linker'"}
	if !bytes.Contains(build(t, s), []byte("from the linker")) {
		t.Error("the module lacks the value of -X")
	}
	invalid := Server{Dir: root, Package: "./app", LDFlags: "main.v=1"}
	if _, err := invalid.Build(t.Context()); err == nil || !strings.Contains(err.Error(), `ldflags = "main.v=1"`) {
		t.Errorf("got error %v, want one that names ldflags", err)
	}
	s.Package = "./app/new"
	if _, err := s.Build(t.Context()); err == nil || !strings.Contains(err.Error(), "go1.21") {
		t.Errorf("got error %v, want one about the language version", err)
	}
}

// TestOldGoIsRefused uses a go command that reports a version, and records all other calls.
func TestOldGoIsRefused(t *testing.T) {
	deeptest.OnlyUnix(t, "shell scripts")
	const script = `#!/bin/sh
case "$1 $2" in
"env -json") printf '{"GOVERSION": "%s", "GOMOD": "%s/go.mod"}' "$FAKE_VERSION" "$PWD" ;;
"env GOVERSION") printf '%s\n%s\n' "$FAKE_VERSION" "$PWD" ;;
env*) ;;
*) echo "$*" >>calls; exit 1 ;;
esac
`
	bin := t.TempDir()
	if err := os.WriteFile(filepath.Join(bin, "go"), []byte(script), 0o777); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", bin)
	for goVersion, isOld := range map[string]bool{
		"go1.26.8": true, "go1.9": true, "go1.26.8-X:nodwarf5": true,
		"go1.27rc1": false, "go1.27.0": false, "devel go1.27-8f2e1c0": false,
	} {
		t.Setenv("FAKE_VERSION", goVersion)
		dir := t.TempDir()
		_, err := newBuilder(t.Context(), Server{Dir: dir, Package: "."})
		if (err != nil) != isOld {
			t.Errorf("%s: got the error %v, want one: %v", goVersion, err, isOld)
		} else if isOld {
			for _, want := range []string{goVersion, dir, "GOTOOLCHAIN=go1.27.0"} {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("%s: the error %q lacks %q", goVersion, err, want)
				}
			}
		}
		if calls, err := os.ReadFile(filepath.Join(dir, "calls")); err == nil {
			t.Errorf("%s: the version is checked only after these commands:\n%s", goVersion, calls)
		}
	}
}
