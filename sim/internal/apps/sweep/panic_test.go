package sweep

import (
	"testing"

	"raftkv/sim/internal/lab"
)

func TestPanicsAreGroupedAndNamedByIdentity(t *testing.T) {
	var g groups
	for _, function := range []string{"raft.a", "raft.b", "raft.a"} {
		g.add(&Line{Status: lab.Violated, Violation: &Violation{
			Check: "no_panic", Message: "n1 panicked: oops", Identity: "no_panic: panicked: oops, in " + function,
		}})
	}
	if len(g.all) != 2 || g.all[0].Count != 2 || g.all[0].title() == g.all[1].title() {
		t.Errorf("got %d groups; the first is %q, with %d runs", len(g.all), g.all[0].title(), g.all[0].Count)
	}
}
