package lab

import (
	"testing"

	"raftkv/sim/scenario"
)

const challenged = "num_clients = 4\nworkload.route = 'challenge'\n"

func TestChallengeNeedsAnOrdinaryClient(t *testing.T) {
	if _, err := scenario.Parse("few.toml", []byte("workload.route = 'challenge'")); err == nil {
		t.Error("three clients are accepted, although all of them would wait for a leader")
	}
	s := parse(t, "few", "generate = true\nnum_clients = 3")
	for seed := range uint64(100) {
		if r := new(Lab).Run(s.ForSeed(seed), seed, nil); r.Events <= 1 {
			t.Errorf("seed %d ended after %d events, want more than 1", seed, r.Events)
		}
	}
}

func TestUnsentChallengesDoNotCount(t *testing.T) {
	r := new(Lab).Run(parse(t, "challenged", challenged), 1, nil)
	if r.Status != Pass || r.Ops.Total == 0 || r.Ops.Pending != 0 {
		t.Errorf("status %v with the requests %+v, want a pass with none pending", r.Status, r.Ops)
	}
}

func TestChurnWithManualSteps(t *testing.T) {
	s := parse(t, "steps", "nemesis.kinds = {churn = 1}\nstep = [{do = 'put', node = 'n1'}]")
	if r := new(Lab).Run(s, 1, nil); r.Violation != nil {
		t.Errorf("got the violation %v", r.Violation)
	}
}
