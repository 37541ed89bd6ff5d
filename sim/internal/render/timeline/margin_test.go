package timeline_test

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// TestWhoIsBackMustCatchUp checks that a resumed server restores fault tolerance only once it has
// caught up. Its lag must be reported only after the grace period, Options.LagGrace.
func TestWhoIsBackMustCatchUp(t *testing.T) {
	pause := record.Record{Kind: record.Paused, Server: 3}
	resume := record.Record{Kind: record.Resumed, Server: 3}
	committed := record.Record{Kind: record.Committed, Server: 1, Index: 1}
	_, lines := renderLines(t, timeline.Options{Servers: 3, Clients: 1, LagGrace: 2 * ms}, stream([]event{
		started(1, 2, 3), {at(record.BecameLeader, 1, 1, 0)},
		{append1(1, 1, 1), append1(2, 1, 1)}, {committed},
		{pause}, {resume}, {append1(3, 1, 1)}, // n3 catches up within the grace period
		{append1(1, 2, 1), append1(2, 2, 1)}, {record.Record{Kind: record.Committed, Server: 1, Index: 2}},
		{pause}, {resume}, {committed}, {committed}, {committed}, {append1(3, 2, 1)}, {committed},
	}))
	// Only the lines about fault tolerance have no subject.
	lines = slices.DeleteFunc(lines, func(l timeline.Line) bool { return l.Who != "" })
	if got, want := outline(lines), "4:* 5:* 9:* 10:* 12:* 14:*"; got != want {
		t.Fatalf("got lines %q, want %q: %+v", got, want, lines)
	}
	for _, l := range lines {
		if blamed := strings.Contains(l.What, "n3"); blamed != (l.At == vtime.Time(12*ms)) {
			t.Errorf("at %v: %q; want n3 named at 12ms only", l.At, l.What)
		}
		golden.Printf(t, "%v %s", l.At, l.What)
	}
}
