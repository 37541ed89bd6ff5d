package timeline_test

import (
	"strings"
	"testing"

	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/record"
)

// TestWhoIsBackMustCatchUp: that a server is back is not enough, which is told if it takes longer than bad luck would.
func TestWhoIsBackMustCatchUp(t *testing.T) {
	pause, resume := record.Record{Kind: record.Paused, Server: 3}, record.Record{Kind: record.Resumed, Server: 3}
	committed := record.Record{Kind: record.Committed, Server: 1, Index: 1}
	text := told(t, timeline.Options{Servers: 3, Clients: 1, Patience: 2 * ms}, stream([]event{
		started(1, 2, 3), {at(record.BecameLeader, 1, 1, 0)},
		{append1(1, 1, 1), append1(2, 1, 1)}, {committed},
		{pause}, {resume}, {append1(3, 1, 1)}, // soon enough
		{append1(1, 2, 1), append1(2, 2, 1)}, {record.Record{Kind: record.Committed, Server: 1, Index: 2}},
		{pause}, {resume}, {committed}, {committed}, {committed}, {append1(3, 2, 1)}, {committed},
	}))
	var got []string
	for line := range strings.Lines(text) {
		if at := strings.Index(line, "the cluster"); at >= 0 {
			got = append(got, strings.Fields(line)[0]+" "+strings.TrimSpace(line[at:]))
		}
	}
	want := `0.004000s the cluster is now one failure from an outage
0.005000s the cluster can now lose 1 server
0.009000s the cluster is now one failure from an outage
0.010000s the cluster can now lose 1 server
0.012000s the cluster is now one failure from an outage: n3 must catch up first
0.014000s the cluster can now lose 1 server`
	if text := strings.Join(got, "\n"); text != want {
		t.Errorf("got\n%s\nwant\n%s", text, want)
	}
}
