package zoo

import (
	"slices"
	"testing"
)

// Worlds are used again from seed to seed. Whatever a bug leaves behind when a run fails must not affect the next run:
// the sweep would report the simulator as nondeterministic.
func TestABugDoesNotLeakFromSeedToSeed(t *testing.T) {
	bugs, err := Read(root)
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(bugs, func(b Bug) bool { return b.Name == "applied-outlives-store" })
	p := built(t, &bugs[i])
	const violated = 1
	code, report := p.conclude(t, "-seeds", "61-72", "-j", "1", "-q", "chaos")
	if code != violated {
		t.Errorf("the sweep exits with %d, want %d: %+v", code, violated, report)
	}
}
