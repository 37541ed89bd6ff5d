package fault_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

func timelineOf(faults ...fault.Fault) *fault.Timeline {
	t := new(fault.Timeline)
	t.Reset(faults)
	return t
}

// began returns a timeline whose faults have all begun, in order, on the servers that they name.
func began(faults ...fault.Fault) *fault.Timeline {
	t := timelineOf(faults...)
	for i := range faults {
		t.Begin(i, 0, faults[i].Node.Servers)
	}
	return t
}

func wantHeld(t *testing.T, what string, timeline *fault.Timeline, down, paused raft.ServerSet) {
	t.Helper()
	if timeline.Affected(record.Crash) != down || timeline.Affected(record.Pause) != paused {
		t.Errorf("%s: down %b, paused %b, want %b and %b",
			what, timeline.Affected(record.Crash), timeline.Affected(record.Pause), down, paused)
	}
}

func TestTimeline_FaultIsInactiveUntilItBegins(t *testing.T) {
	timeline := timelineOf(on(record.Crash, 1), on(record.Pause, 2), on(record.Isolate, 3))
	wantHeld(t, "at the start", timeline, 0, 0)
	wantCuts(t, "at the start", timeline, "")
	if timeline.IsActive(0) || timeline.End(0) {
		t.Error("IsActive or End returned true for a fault that never began, want false")
	}
}

// TestTimeline_OverlappingFaultsLastUntilBothEnd checks that overlapping faults affect a server
// until both have ended, in either order.
func TestTimeline_OverlappingFaultsLastUntilBothEnd(t *testing.T) {
	for _, order := range [][2]int{{0, 1}, {1, 0}} {
		crashes := began(on(record.Crash, 1), on(record.Crash, 1))
		wantHeld(t, "two crashes", crashes, set(1), 0)
		wantEnd(t, crashes, order[0], true)
		wantHeld(t, "the other crash", crashes, set(1), 0)
		wantEnd(t, crashes, order[1], true)
		wantHeld(t, "no crash", crashes, 0, 0)

		pauses := began(on(record.Pause, 1), on(record.Pause, 1))
		wantEnd(t, pauses, order[0], true)
		wantHeld(t, "the other pause", pauses, 0, set(1))
		wantEnd(t, pauses, order[1], true)
		wantHeld(t, "no pause", pauses, 0, 0)

		cuts := began(cut(1, 2), cutBoth(1, 2))
		wantEnd(t, cuts, order[0], true)
		wantCuts(t, "the other cut", cuts, []string{"1>2", "1>2 2>1"}[order[0]^1])
		wantEnd(t, cuts, order[1], true)
		wantCuts(t, "no cut", cuts, "")
	}
}

func wantEnd(t *testing.T, timeline *fault.Timeline, i int, want bool) {
	t.Helper()
	if timeline.IsActive(i) != want {
		t.Errorf("fault %d: IsActive() = %v, want %v", i+1, !want, want)
	}
	if got := timeline.End(i); got != want {
		t.Errorf("fault %d: End() = %v, want %v", i+1, got, want)
	}
	if timeline.IsActive(i) || timeline.End(i) {
		t.Errorf("fault %d is active after End, want inactive", i+1)
	}
}

func TestTimeline_CrashAndPauseEndIndependently(t *testing.T) {
	timeline := began(on(record.Crash, 1), on(record.Pause, 1), on(record.Pause, 2))
	wantHeld(t, "both", timeline, set(1), set(1, 2))
	timeline.End(0)
	wantHeld(t, "after the crash", timeline, 0, set(1, 2))
}

// TestTimeline_RestartResumeAndHealEndMatchingFaults checks that a restart or resume ends all
// matching faults on its server and no others, and that a heal ends all network faults.
func TestTimeline_RestartResumeAndHealEndMatchingFaults(t *testing.T) {
	crashes := []fault.Fault{
		on(record.Crash, 1), on(record.Crash, 1), on(record.Crash, 2), on(record.Pause, 1),
	}
	restarted := began(append(crashes, on(record.Restart, 1))...)
	wantHeld(t, "restart", restarted, set(2), set(1))
	for i, still := range []bool{false, false, true, true, false} {
		wantEnd(t, restarted, i, still)
	}

	pauses := []fault.Fault{
		on(record.Pause, 1), on(record.Pause, 1), on(record.Pause, 2), on(record.Crash, 1),
	}
	resumed := began(append(pauses, on(record.Resume, 1))...)
	wantHeld(t, "resume", resumed, set(1), set(2))
	for i, still := range []bool{false, false, true, true, false} {
		wantEnd(t, resumed, i, still)
	}

	cuts := []fault.Fault{
		partition(set(1)), on(record.Isolate, 2), cut(1, 2), on(record.Crash, 3), on(record.Pause, 2),
	}
	healed := began(append(cuts, heal)...)
	wantCuts(t, "heal", healed, "")
	wantHeld(t, "heal", healed, set(3), set(2))
	for i, still := range []bool{false, false, false, true, true, false} {
		wantEnd(t, healed, i, still)
	}
}

// TestTimeline_RestartAndHealDoNotEndLaterFaults checks that a restart or heal does not end faults
// that begin later.
func TestTimeline_RestartAndHealDoNotEndLaterFaults(t *testing.T) {
	faults := []fault.Fault{on(record.Restart, 1), on(record.Crash, 1), heal, cut(1, 2)}
	timeline := began(faults...)
	wantHeld(t, "crash after restart", timeline, set(1), 0)
	wantCuts(t, "cut after heal", timeline, "1>2")
}

// TestTimeline_KeepsTargetsChosenWhenFaultBegan checks that a fault keeps affecting the servers
// that were chosen when it began, even if its Target would now select others.
func TestTimeline_KeepsTargetsChosenWhenFaultBegan(t *testing.T) {
	faults := []fault.Fault{
		find(record.Crash, fault.Leader), find(record.Crash, fault.Leader),
		find(record.Restart, fault.Random), find(record.Isolate, fault.Leader),
	}
	timeline := timelineOf(faults...)
	timeline.Begin(0, 0, set(4))
	timeline.Begin(1, 0, set(2))
	wantHeld(t, "two leaders", timeline, set(2, 4), 0)
	timeline.Begin(2, 0, set(4))
	wantHeld(t, "one restarted", timeline, set(2), 0)
	timeline.Begin(3, 0, set(3))
	wantCuts(t, "an isolated leader", timeline, "1>3 2>3 3>1 3>2 3>4 4>3")
}

func TestTimeline_ResetEndsAllFaults(t *testing.T) {
	timeline := began(on(record.Crash, 1), on(record.Pause, 2), cut(1, 2))
	faults := []fault.Fault{on(record.Crash, 3), on(record.Crash, 1)}
	timeline.Reset(faults)
	wantHeld(t, "reset", timeline, 0, 0)
	wantCuts(t, "reset", timeline, "")
	timeline.Begin(1, 0, set(1))
	wantHeld(t, "fault begun after reset", timeline, set(1), 0)
}

// cutsText formats links in order, as in "1>2 2>1".
func cutsText(cuts *fault.Links) string {
	var parts []string
	for from := range cuts {
		for to := range cuts {
			if cuts[from].Has(raft.ServerID(to)) {
				parts = append(parts, fmt.Sprint(from, ">", to))
			}
		}
	}
	return strings.Join(parts, " ")
}

// cutsOf returns the links that any active fault affects.
func cutsOf(timeline *fault.Timeline, members raft.ServerSet) (all fault.Links) {
	for _, links := range timeline.OnLinks(members) {
		for id := range links {
			all[id] |= links[id]
		}
	}
	return all
}

func wantCuts(t *testing.T, what string, timeline *fault.Timeline, want string) {
	t.Helper()
	cuts := cutsOf(timeline, raft.Servers(4))
	if got := cutsText(&cuts); got != want {
		t.Errorf("%s: got cut links %q, want %q", what, got, want)
	}
}

func TestTimeline_LinksCutByEachFault(t *testing.T) {
	const (
		halves = "1>3 1>4 2>3 2>4 3>1 3>2 4>1 4>2"         // n1 n2 | n3 n4
		thirds = "1>3 1>4 2>3 2>4 3>1 3>2 3>4 4>1 4>2 4>3" // n1 n2 | n3 | n4
	)
	for _, test := range []struct {
		name   string
		faults []fault.Fault
		want   string
	}{
		{"nothing", nil, ""},
		{"a crash", []fault.Fault{on(record.Crash, 1)}, ""},
		{"two groups", []fault.Fault{partition(set(1, 2), set(3, 4))}, halves},
		{"one group, and the rest", []fault.Fault{partition(set(1, 2))}, halves},
		{"three groups", []fault.Fault{partition(set(1, 2), set(3), set(4))}, thirds},
		{"two groups, and the rest", []fault.Fault{partition(set(3), set(4))}, thirds},
		{"all in one group", []fault.Fault{partition(raft.Servers(4))}, ""},
		{"isolate two", []fault.Fault{{Do: record.Isolate, Node: fault.On(1, 2)}},
			"1>2 1>3 1>4 2>1 2>3 2>4 3>1 3>2 4>1 4>2"},
		{"isolate", []fault.Fault{on(record.Isolate, 2)}, "1>2 2>1 2>3 2>4 3>2 4>2"},
		{"one way", []fault.Fault{cut(3, 1)}, "3>1"},
		{"both ways", []fault.Fault{cutBoth(3, 1)}, "1>3 3>1"},
		{"a bridge", []fault.Fault{partition(set(1, 2), set(2, 3, 4))}, "1>3 1>4 3>1 4>1"},
		{"a bridge, and the rest", []fault.Fault{partition(set(1, 2), set(2, 3))},
			"1>3 1>4 2>4 3>1 3>4 4>1 4>2 4>3"},
		{"two cuts", []fault.Fault{cut(3, 1), cut(3, 2)}, "3>1 3>2"},
		{"overlap", []fault.Fault{partition(set(1, 2)), cut(1, 2)}, "1>2 " + halves},
	} {
		wantCuts(t, test.name, began(test.faults...), test.want)
	}
}

// TestTimeline_ChainedFaultsBeginOneAtATime checks that the faults in a chain begin one at a time:
// each waits until its predecessor has begun and ended.
func TestTimeline_ChainedFaultsBeginOneAtATime(t *testing.T) {
	after := func(f fault.Fault, name, after string) fault.Fault {
		f.Name = name
		f.After = after
		return f
	}
	timeline := timelineOf(
		after(on(record.Crash, 1), "a", ""), after(on(record.Crash, 2), "b", "a"),
		after(on(record.Crash, 3), "c", "b"), after(heal, "d", "c"), after(heal, "e", "d"),
		after(on(record.Pause, 3), "f", "a"))
	for _, want := range [][]int{nil, {1, 5}, {2}, {3}, {4}, nil} {
		if got := timeline.TakeReady(); !slices.Equal(got, want) {
			t.Fatalf("TakeReady() = %v, want %v", got, want)
		}
		if again := timeline.TakeReady(); len(again) > 0 {
			t.Fatalf("second TakeReady() = %v before %v began, want none", again, want)
		}
		i := 0
		if want != nil {
			i = want[0]
		}
		timeline.Begin(i, 0, timeline.Fault(i).Node.Servers)
		if lasts := timeline.Fault(i).Do.Lasts(); lasts && timeline.TakeReady() != nil {
			t.Fatalf("TakeReady() returned a fault while fault %d is active, want none", i)
		}
		timeline.End(i)
	}
}

func TestTimeline_DoesNotAllocateInSteadyState(t *testing.T) {
	faults := []fault.Fault{on(record.Crash, 1), partition(set(1, 2)), on(record.Isolate, 2), heal}
	timeline := timelineOf(faults...)
	if n := testing.AllocsPerRun(100, func() {
		timeline.Reset(faults)
		for i := range faults {
			timeline.Begin(i, 0, set(1))
			cutsOf(timeline, raft.Servers(5))
			timeline.Affected(record.Crash)
		}
		timeline.End(0)
	}); n != 0 {
		t.Errorf("the faults of a run allocate %v times, want 0", n)
	}
}

// BenchmarkTimeline begins, inspects, and ends one fault while ten others are active. Each
// sub-benchmark is named after the number of faults that have already ended, which must not affect
// the cost.
func BenchmarkTimeline(b *testing.B) {
	for _, over := range []int{100, 1_000, 10_000} {
		b.Run(fmt.Sprint(over), func(b *testing.B) {
			timeline := new(fault.Timeline)
			for i := range over + 11 {
				timeline.Add(on(record.Crash, raft.ServerID(i%5+1)))
				timeline.Begin(i, 0, set(raft.ServerID(i%5+1)))
				if i < over {
					timeline.End(i)
				}
			}
			for b.Loop() {
				timeline.Begin(over+10, 0, set(1))
				timeline.TakeReady()
				timeline.Affected(record.Crash)
				timeline.Last(record.ClockDrift, 2)
				cutsOf(timeline, raft.Servers(5))
				timeline.End(over + 10)
				timeline.HasExpiring()
			}
		})
	}
}

func TestTimeline_HasUpcomingUntilEveryFaultButStallsHasBegun(t *testing.T) {
	heal := fault.Fault{Do: record.Heal}
	timeline := timelineOf(heal, fault.Fault{Do: record.Stall}, heal)
	var got []bool
	for _, change := range []func(){
		func() { timeline.Begin(2, 0, 0) },
		func() { timeline.Skip(0) },
		func() { timeline.Add(heal) },
		func() { timeline.Begin(3, 0, 0) },
		func() { timeline.Reset([]fault.Fault{heal}) },
	} {
		change()
		got = append(got, timeline.HasUpcoming())
	}
	if want := []bool{true, false, true, false, true}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
