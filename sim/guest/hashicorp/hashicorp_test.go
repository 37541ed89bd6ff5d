package main_test

import (
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	_ "raftkv/sim/guest/wasm"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
	"raftkv/sim/trial"
)

// sharedDir holds the module that several tests use.
var sharedDir string

func TestMain(m *testing.M) {
	var err error
	if sharedDir, err = os.MkdirTemp("", "hashicorp-"); err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(sharedDir)
	m.Run()
}

// module returns the path of the module with the unmodified library, which it builds on first use.
func module(t *testing.T) string {
	path := filepath.Join(sharedDir, "hashicorp.wasm")
	if _, err := os.Stat(path); err != nil {
		buildModule(t, sharedDir)
	}
	return path
}

// buildModule builds the WebAssembly module with preemption points in the library, and returns its
// path.
func buildModule(t *testing.T, dir string) string {
	path := filepath.Join(dir, "hashicorp.wasm")
	goRun(t, "run", "raftkv/sim/guest/wasm/points", "-in", "github.com/hashicorp/raft", "-o", path)
	return path
}

// goRun runs the go command.
func goRun(t *testing.T, arguments ...string) {
	if out, err := exec.Command("go", arguments...).CombinedOutput(); err != nil {
		t.Fatalf("go %s: %v\n%s", arguments, err, out)
	}
}

func TestInTheSimulator(t *testing.T) {
	protocol := "protocol=" + module(t)
	files, err := filepath.Glob("testdata/*.toml")
	if err != nil {
		t.Fatal(err)
	}
	// These scenarios reproduce the findings, and expect the checks to detect them.
	trial.Set(protocol).Run(t, trial.Seeds(1, 2), files...)
	trial.Set(protocol).Run(t, trial.Seeds(1, 2), "leader-crash", "partition", "no-timers", "compaction",
		"replace-all", "remove-leader", "transfer-under-load")
	// Stress scenarios pass once three known findings are masked: decreasing terms, reads confirmed
	// by stale responses, and logs compacted too far.
	trial.Set(protocol, "checks.monotonic=false", "checks.read_current=false", "raft.trailing_entries=10").
		Run(t, trial.Seeds(1, 2), "election-storm", "chaos", "membership-storm")
}

// races returns the stress scenario that stalls goroutines, set up to run the library.
func races(t *testing.T) *scenario.Scenario { return withLibrary(t, "../wasm/races.toml") }

// withLibrary returns the scenario in the given file, set up to run the library.
func withLibrary(t *testing.T, file string) *scenario.Scenario {
	protocol, err := scenario.ParseAssignment("protocol="+module(t), "")
	if err != nil {
		t.Fatal(err)
	}
	s, err := scenario.Load(file, protocol)
	if err != nil {
		t.Fatal(err)
	}
	return s.Scenario
}

// TestDrawnStallsAreWrittenDown checks that a run has the same trace when its random stalls are
// listed explicitly. Adding stalls at a nonexistent line must not change the trace either, even
// though the module then calls the simulator before every statement.
func TestDrawnStallsAreWrittenDown(t *testing.T) {
	s := races(t)
	unreachedStalls := ""
	for _, node := range []string{"n1", "n2", "n3"} {
		unreachedStalls += "[[fault]]\ndo = \"stall\"\nat = \"1ms\"\nat_line = \"none.go:1\"\nnode = \"" + node + "\"\n"
	}
	var l lab.Lab
	for seed := range uint64(30) {
		first := l.Run(s, seed, nil)
		drawn := l.Drawn(s, seed)
		if again := l.Run(drawn, seed, nil); again.Hash != first.Hash {
			t.Errorf("seed %d: trace %v, but %v with explicit stalls", seed, first.Hash, again.Hash)
		}
		withStalls, err := scenario.Parse("asking.toml", append(drawn.TOML(), unreachedStalls...))
		if err != nil {
			t.Fatal(err)
		}
		if again := l.Run(withStalls, seed, nil); again.Hash != first.Hash {
			t.Errorf("seed %d: trace %v, but %v with unreached stalls", seed, first.Hash, again.Hash)
		}
	}
}

// TestRaces checks that random stalls find a violation without a handwritten scenario.
func TestRaces(t *testing.T) {
	s := races(t)
	var l lab.Lab
	for seed := range uint64(200) { // about one seed in ten fails
		if r := l.Run(s, seed, nil); r.Violation != nil {
			t.Log(seed, r.Violation)
			return
		}
	}
	t.Error("no seed found a violation; with v1.7.3, about one in ten does")
}

// TestFailovers checks that frequent leader changes with random stalls make a follower commit a
// stale entry.
func TestFailovers(t *testing.T) {
	s := withLibrary(t, "../wasm/failovers.toml")
	var l lab.Lab
	for seed := range uint64(400) {
		if v := l.Run(s, seed, nil).Violation; v != nil && v.Check.String() == "commit_durable" {
			t.Log(seed, v)
			return
		}
	}
	t.Error("no seed violates commit_durable")
}
