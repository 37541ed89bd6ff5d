package lab

import (
	"path/filepath"
	"testing"

	"raftkv/sim/scenario"
)

// TestElectionsWithAStaleServer checks that a majority elects and keeps a leader although a running
// server has missed a membership change or many terms, and that leases stay safe.
func TestElectionsWithAStaleServer(t *testing.T) {
	files, _ := filepath.Glob("../../../testdata/liveness/*.toml")
	if len(files) == 0 {
		t.Fatal("testdata/liveness has no scenarios")
	}
	for _, name := range []string{
		"unknown-successor", "term-race", "even-terms", "stale-learner", "lease-after-restart",
	} {
		files = append(files, "../../../testdata/zoo/hunts/"+name+".toml")
	}
	var l Lab
	for _, name := range files {
		s, err := scenario.Find(name)
		if err != nil {
			t.Fatal(err)
		}
		for seed := range uint64(20) {
			if r := l.Run(s.Scenario, seed, nil); r.Status != Pass || len(r.Excused) > 0 {
				t.Errorf("%s, seed %d: got %v with the excuses %v, want a pass with none",
					name, seed, r.Status, r.Excused)
			}
		}
	}
}

// TestLateCandidatesDoNotDuel includes disks on which the writes of past elections queue up.
func TestLateCandidatesDoNotDuel(t *testing.T) {
	s, err := scenario.Find("../../../testdata/zoo/hunts/duel.toml")
	if err != nil {
		t.Fatal(err)
	}
	var l Lab
	for _, serial := range []bool{false, true} {
		s.Cluster.Server.Disk.Serial = serial
		for seed := range uint64(100) {
			if r := l.Run(s.Scenario, seed, nil); r.Status != Pass || len(r.Excused) > 0 {
				t.Errorf("serial %t, seed %d: got %v with the excuses %v, want a pass with none",
					serial, seed, r.Status, r.Excused)
			}
		}
	}
}
