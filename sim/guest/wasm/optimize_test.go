package wasm

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"testing"
	"time"

	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/internal/testutil/deeptest"
)

// useTemporaryCache keeps the modules of a test out of the user's cache directory.
func useTemporaryCache(t *testing.T) {
	for _, name := range []string{"XDG_CACHE_HOME", "HOME", "LocalAppData"} {
		t.Setenv(name, t.TempDir())
	}
}

func buildExercises(t *testing.T) []byte {
	deeptest.OnlyFull(t, "it compiles a Go module")
	path := filepath.Join(t.TempDir(), "exercise.wasm")
	build := exec.Command("go", "build", "-buildmode=c-shared", "-o", path, "./testdata/exercise")
	build.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm", "GOFLAGS="+gobuild.Flags)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	code, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return code
}

// TestOptimize checks that a Go module computes the right results, and that its memory and the work
// that it counts are exactly the same with and without optimization.
func TestOptimize(t *testing.T) {
	code := buildExercises(t)
	useTemporaryCache(t)
	sections, _ := splitSections(code)
	metered, _ := withYieldPoints(adaptGo(code))
	if _, changed := optimize(metered); uint64(changed) < sections.count(codeSection)*9/10 {
		t.Fatalf("%d of %d functions from %s are optimized, want 90%%; see the checklist in package gorelease",
			changed, sections.count(codeSection), sections.goVersion())
	}
	deeptest.Only(t, "the module is compiled to machine code twice")
	for i, s := range sections {
		if name, _ := s.custom(); name == "producers" {
			sections[i].body = regexp.MustCompile(`go1\.\d\d`).ReplaceAll(s.body, []byte("go1.99"))
		}
	}
	untested := sections.join(code[:8])
	if _, changed := optimize(untested); changed != 0 {
		t.Errorf("%d functions from an untested release are optimized", changed)
	}
	var servers []*moduleServer
	for _, code := range [][]byte{code, untested} {
		p, err := load(code)
		if err != nil {
			t.Fatal(err)
		}
		servers = append(servers, start(p))
	}
	results := []string{
		"60", "36", "50005000", "200007", "86", "true", "186", "onefour",
		"-3 -1 -4 249 true true 7 -3.5 false 4294967295 5", "abab", "10s 1700003610",
	}
	for n, want := range results {
		for _, s := range servers {
			s.SetClock(int64(n)*int64(time.Second), int64(time.Hour))
			s.call("timeout", uint64(n))
			if string(s.output) != want {
				t.Errorf("exercise %d prints %q, want %q", n, s.output, want)
			}
			s.Printed()
		}
		if !bytes.Equal(servers[0].bytes(), servers[1].bytes()) {
			t.Fatalf("the memories differ after exercise %d", n)
		}
		if a, b := workOf(servers[0]), workOf(servers[1]); a != b || a == 0 {
			t.Errorf("exercise %d counts %d units of work, and %d without optimization", n, a, b)
		}
	}
	var bugs [2]moduleBug
	for i, s := range servers {
		func() {
			defer func() { bugs[i], _ = recover().(moduleBug) }()
			s.call("timeout", uint64(len(results)))
		}()
	}
	if bugs[0].kind != endlessStep || bugs[0] != bugs[1] {
		t.Errorf("got %+v, want the same endless step twice", bugs)
	}
}

func TestOptimizeInParallel(t *testing.T) {
	code, _ := withYieldPoints(adaptGo(buildExercises(t)))
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	want, _ := optimize(code)
	runtime.GOMAXPROCS(workersMax)
	if got, _ := optimize(code); !bytes.Equal(got, want) {
		t.Error("the optimized module depends on the number of workers")
	}
}

// workOf returns the work of a server's last call.
func workOf(s *moduleServer) uint64 { return s.iterations.Get() + fuelMax - s.fuel.Get() + s.hostWork }

// TestGrownInstanceIsReused checks that a reused instance shows no trace of earlier growth.
func TestGrownInstanceIsReused(t *testing.T) {
	const pageTwo = "\x41\x80\x80\x04"
	p, err := load(module{bodies: map[string]string{
		"timeout": "\x41\x01\x40\x00\x1a",       // grow by one page
		"propose": pageTwo + "\x28\x02\x00\x1a", // load
	}}.code())
	if err != nil {
		t.Fatal(err)
	}
	first := start(p)
	for range 2 {
		first.call("timeout", 0)
		if value, ok := first.memory.ReadUint32Le(1 << 16); value != 0 || !ok {
			t.Errorf("the new page holds %d (%v), want 0", value, ok)
		}
		first.memory.WriteUint32Le(0, 7)
		first.memory.WriteUint32Le(1<<16, 7)
		first.Close()
		s := start(p)
		if s.instance != first.instance || len(s.bytes()) != 1<<16 || s.bytes()[0] != 0 {
			t.Fatal("the next server does not start in the same instance with the initial memory")
		}
		first = s
	}
	first.Close()
	if bug := bugIn(p); bug.message == "" {
		t.Error("a load from the former second page succeeds")
	}
}
