package lab

import "testing"

// The promotion begins before the operator has seen the demotion commit.
func TestUnapplied_OmitsAChangeThatALaterOneHasUndone(t *testing.T) {
	for at, want := range map[string]int{"1s": 1, "1.02s": 0} {
		r := new(Lab).Run(parse(t, "demote", `raft.first_leader = "n1"
			workload = {stop = "3s", think_time = "50ms"}
			fault = [{at = "1s", do = "demote", node = "n3"}, {at = "`+at+`", do = "promote", node = "n3"}]`), 1, nil)
		if len(r.Unapplied) != want {
			t.Errorf("with the promotion at %s, got the unapplied faults %q, want %d", at, r.Unapplied, want)
		}
	}
}
