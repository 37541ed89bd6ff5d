package lab_test

import (
	"testing"

	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// TestRun_PassesIfASeedInjectsNoFault checks that a program which loops over seeds gets a pass from
// correct code. Only a batch needs the nemesis to inject a fault.
func TestRun_PassesIfASeedInjectsNoFault(t *testing.T) {
	s, err := scenario.Parse("nemesis.toml", []byte(`num_nodes = 3
duration = "2s"
nemesis.kinds = {crash = 3, partition = 1}`))
	if err != nil {
		t.Fatal(err)
	}
	var l lab.Lab
	hasIdleRun := false
	for seed := uint64(1); seed <= 100; seed++ {
		r := l.Run(s, seed, nil)
		if r.Status != lab.Pass {
			t.Errorf("seed %d: got %v, want a pass", seed, r.Status)
		}
		for _, c := range r.Caveats {
			hasIdleRun = hasIdleRun || c.Kind == "no faults"
		}
	}
	if !hasIdleRun {
		t.Error("every seed injects a fault")
	}
}
