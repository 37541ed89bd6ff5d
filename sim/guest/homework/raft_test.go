package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	_ "raftkv/sim/guest/wasm"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

const cDir = "../wasm/c"

// TestTheSameInC checks that the C version of this Raft produces the same traces, which validates
// the module interface. It tests the checked-in raft.wasm and, with RAFTKV_FULL and clang, a module
// built with the command at the top of raft.c.
func TestTheSameInC(t *testing.T) {
	protocols := []string{"homework", filepath.ToSlash(cDir) + "/raft.wasm"}
	_, compilerErr := exec.LookPath("clang")
	if _, linkerErr := exec.LookPath("wasm-ld"); deeptest.Full && compilerErr == nil && linkerErr == nil {
		protocols = append(protocols, build(t))
	}
	for _, name := range []string{"default", "leader-crash", "chaos"} {
		for seed := range deeptest.Of[uint64](1, 5) {
			var l lab.Lab
			want := l.Run(loadScenario(t, name, protocols[0]), seed, nil).Hash
			for _, protocol := range protocols[1:] {
				if got := l.Run(loadScenario(t, name, protocol), seed, nil).Hash; got != want {
					t.Errorf("%s, seed %d: %s has the trace %v, want %v", name, seed, protocol, got, want)
				}
			}
		}
	}
}

// TestOneServer checks that a single server forms a majority.
func TestOneServer(t *testing.T) {
	for _, protocol := range []string{"homework", cDir + "/raft.wasm"} {
		var l lab.Lab
		if r := l.Run(loadScenario(t, "default", protocol, "num_nodes=1"), 1, nil); r.Status != lab.Pass {
			t.Errorf("%s: %s %v", protocol, r.Status, r.Unmet)
		}
	}
}

func loadScenario(t *testing.T, name, protocol string, more ...string) *scenario.Scenario {
	var set []scenario.Assignment
	for _, text := range append(more, "protocol="+protocol) {
		a, err := scenario.ParseAssignment(text, "-set")
		if err != nil {
			t.Fatal(err)
		}
		set = append(set, a)
	}
	r, err := scenario.Load("../../../scenarios/"+name+".toml", set...)
	if err != nil {
		t.Fatal(err)
	}
	return r.Scenario
}

func build(t *testing.T) string {
	source, err := os.ReadFile(cDir + "/raft.c")
	if err != nil {
		t.Fatal(err)
	}
	_, command, _ := strings.Cut(string(source), "\tclang ")
	command, _, _ = strings.Cut(strings.ReplaceAll(command, "\\\n//", ""), "\n")
	built := filepath.Join(t.TempDir(), "raft.wasm")
	clang := exec.Command("clang", strings.Fields(strings.Replace(command, "raft.wasm", built, 1))...)
	clang.Dir = cDir
	if out, err := clang.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return built
}
