package caveat

import (
	"slices"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/golden"
)

func TestKnownListsTheFailuresOfAnEntry(t *testing.T) {
	const entry = "no server has acknowledged a write"
	k := NewKnown([]string{entry, "hang in main.apply", "lost write"})
	inApply := lab.Finding{Identity: "hang in main.apply", KnownAs: []string{entry, "hang in main.apply"}}
	k.Add(3, []lab.Finding{inApply})
	k.Add(5, []lab.Finding{inApply, {Identity: "hang in main.vote", KnownAs: []string{entry}}})
	k.Add(6, []lab.Finding{{Identity: "hang in main.read"}})
	want := []IdentityCount{{"hang in main.apply", 2, 3}, {"hang in main.vote", 1, 5}}
	if k[0].Runs != 2 || !slices.Equal(k[0].Identities, want) || k[1].Runs != 2 || k[2].Runs != 0 {
		t.Errorf("got %+v", k)
	}
	golden.Printf(t, "%s", k.Entries().Format(100))
}
