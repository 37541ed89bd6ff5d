package sweep

import (
	"slices"
	"strings"
	"testing"

	"raftkv/scenarios"
	_ "raftkv/sim/guest/multipaxos"
)

func TestStressWithoutReadCurrentNamesTheReadSearch(t *testing.T) {
	if !slices.Contains(scenarios.Names(), readSearch) {
		t.Errorf("%s is not a built-in scenario", readSearch)
	}
	const stress, off = "generate = true\n", "checks.read_current = false\n"
	for text, want := range map[string]bool{
		stress + off:                             true,
		stress:                                   false,
		stress + "checks.liveness = false\n":     false,
		stress + off + `protocol = "multipaxos"`: false,
		off:                                      false,
	} {
		plan := planOf(t, "1", 0)
		plan.Subjects = []Subject{subject(t, "search", text)}
		r := New(plan)
		sweepAll(t, r, 1)
		if got := render(t, r, TextOptions{Quiet: true}); strings.Contains(got, readSearch) != want {
			t.Errorf("names %s = %t, want %t, for\n%s\n%s", readSearch, !want, want, text, got)
		}
	}
}
