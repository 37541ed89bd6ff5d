package caveat

import (
	"slices"
	"testing"

	"raftkv/sim/internal/lab"
)

func TestTallyOfAWorkload(t *testing.T) {
	count := func(f string, sent, unchecked int) lab.RequestCount {
		return lab.RequestCount{Kind: "workload " + f, Sent: sent, Succeeded: sent, Unchecked: unchecked}
	}
	var tally Tally
	tally.Add(Run{Requests: []lab.RequestCount{count("incr", 2, 2), count("read", 3, 3)}})
	tally.Add(Run{Requests: []lab.RequestCount{count("write", 1, 0)}})
	if tally.Inconclusive() == "" {
		t.Error("a history of which only a write was checked is conclusive")
	}
	tally.Add(Run{Requests: []lab.RequestCount{count("read", 5, 4), count("incr", 1, 1)}})
	want := []lab.RequestCount{count("incr", 3, 3), count("read", 8, 7), count("write", 1, 0)}
	if reason := tally.Inconclusive(); reason != "" || !slices.Equal(tally.Requests, want) {
		t.Errorf("got %+v and the reason %q, want %+v and none", tally.Requests, reason, want)
	}
}
