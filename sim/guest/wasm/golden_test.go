package wasm_test

import (
	"testing"

	_ "raftkv/sim/guest/wasm"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// TestGoldenTraces checks that a module produces the same trace on every machine, whether it is
// compiled or interpreted.
func TestGoldenTraces(t *testing.T) {
	protocol, err := scenario.ParseAssignment("protocol=c/raft.wasm", "-set")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		scenario string
		seed     uint64
		trace    string
	}{
		{"default", 42, "4f6763a5c2823eb3"},
		{"leader-crash", 7, "d77205f86cfeb0a8"},
		{"chaos", 1, "bda5e34860d3a2ee"},
	} {
		read, err := scenario.Load("../../../scenarios/"+c.scenario+".toml", protocol)
		if err != nil {
			t.Fatal(err)
		}
		var l lab.Lab
		if r := l.Run(read.Scenario, c.seed, nil); r.Hash.String() != c.trace {
			t.Errorf("%s@%d: trace %v, want %s", c.scenario, c.seed, r.Hash, c.trace)
		}
	}
}
