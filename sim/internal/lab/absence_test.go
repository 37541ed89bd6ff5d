package lab

import (
	"testing"

	"raftkv/sim/scenario"
)

// TestElectionAfterAMissedChange checks that a majority elects a leader although a running server
// has missed a membership change, and that the rules for that case keep a lease safe.
func TestElectionAfterAMissedChange(t *testing.T) {
	var l Lab
	for _, name := range []string{
		"zoo/hunts/unknown-successor", "zoo/hunts/term-race", "zoo/hunts/stale-learner",
		"liveness/mixed-pre-vote", "liveness/removed-rival", "liveness/old-pre-vote",
	} {
		s, err := scenario.Find("../../../testdata/" + name + ".toml")
		if err != nil {
			t.Fatal(err)
		}
		for seed := range uint64(20) {
			if r := l.Run(s.Scenario, seed, nil); r.Status != Pass || len(r.Excused) > 0 {
				t.Errorf("%s, seed %d: got %v, with the excuses %v", name, seed, r.Status, r.Excused)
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
				t.Errorf("serial %t, seed %d: got %v, with the excuses %v", serial, seed, r.Status, r.Excused)
			}
		}
	}
}
