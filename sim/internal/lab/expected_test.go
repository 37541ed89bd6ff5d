package lab

import (
	"fmt"
	"strings"
	"testing"

	"raftkv/scenarios"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/scenario"
)

// secondLeader returns a scenario in which valid_state fails first, and a seed that shows it. Three
// reinstalled servers elect a second leader for term 1.
func secondLeader(t *testing.T) (text string, first Result) {
	text = `num_nodes = 5
		duration = "3s"
		raft = {first_leader = "n1", pre_vote = false, check_quorum = false}
		workload = {requests_per_client = 1}
		fault = [
			{at = "1s", do = "pause", node = "n1", for = "1s"},
			{at = "1s", do = "reinstall", nodes = ["n2", "n3", "n4"]},
		]
		`
	for _, c := range check.Checks() {
		text += fmt.Sprintf("checks.%v = %t\n", c, c == check.ValidState)
	}
	for seed := range uint64(100) {
		if r := new(Lab).Run(parse(t, "invalid", text), seed, nil); r.Violation != nil {
			return text, r
		}
	}
	t.Fatal("no seed violates valid_state")
	return "", Result{}
}

func TestExpectedFailure_HidesNoOtherBug(t *testing.T) {
	invalid, first := secondLeader(t)
	file, _ := scenarios.Read("old-backup")
	backup, _, _ := strings.Cut(string(file), "[expect]")
	durability := new(Lab).Run(parse(t, "backup", backup), first.Seed, nil)
	keys := func(check, identity string) string {
		return fmt.Sprintf("expect = {result = 'fail', check = %q}\nrecorded_identity = %q\n", check, identity)
	}
	const old = "simulation_version = 19\nrecorded_failure = 'valid_state'\n"
	for name, test := range map[string]struct {
		text string
		want Status
	}{
		"unnamed valid_state":     {"expect.result = 'fail'\n" + invalid, Violated},
		"named valid_state":       {keys("valid_state", "") + invalid, Pass},
		"same invariant":          {keys("valid_state", first.Identity()) + invalid, Pass},
		"other invariant":         {keys("valid_state", "valid_state: other") + invalid, Violated},
		"reworded invariant":      {old + keys("valid_state", "valid_state: other") + invalid, Pass},
		"any check":               {"expect.result = 'fail'\n" + backup, Pass},
		"later check":             {keys("acknowledged", "") + backup, Pass},
		"later check, recorded":   {keys("acknowledged", "acknowledged at committed") + backup, Violated},
		"first check, recorded":   {keys("durability", durability.Identity()) + backup, Pass},
		"first check, other kind": {keys("durability", "durability at sent") + backup, Violated},
	} {
		s := parse(t, "expected", test.text)
		r := new(Lab).Run(s, first.Seed, nil)
		if r.Status != test.want {
			t.Errorf("%s: got %v with %+v, want %v", name, r.Status, r.Violation, test.want)
		}
		// A sweep stores the first form of the scenario, and a saved run the second.
		for _, stored := range [][]byte{s.TOML(), r.Record(s)} {
			again, err := scenario.Read(scenario.Input{Name: "expected.toml", Data: stored})
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			replay := new(Lab).Run(again.Scenario, first.Seed, nil)
			if c := replay.Compare(again.Saved); replay.Status != test.want || c != nil {
				t.Errorf("%s, stored: got %v and the comparison %+v, want %v", name, replay.Status, c, test.want)
			}
		}
	}
}

func TestCompare_DoubtsAFailureWithoutAnIdentity(t *testing.T) {
	_, r := secondLeader(t)
	for identity, doubts := range map[string]bool{"": true, r.Identity(): false, "valid_state: other": true} {
		c := r.Compare(scenario.Saved{Version: 21, Failure: "valid_state", Identity: identity})
		if got := c.Describe(&r); strings.Contains(got, "may be another bug") != doubts {
			t.Errorf("with the identity %q, got %q", identity, got)
		}
		if want := identity != "valid_state: other"; c.SameFailure != want {
			t.Errorf("with the identity %q, got SameFailure = %t, want %t", identity, c.SameFailure, want)
		}
	}
}
