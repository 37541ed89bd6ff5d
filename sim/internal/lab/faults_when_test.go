package lab

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// variableFsync is a scenario fragment that randomizes sync latency, which produces more situations
// for triggers to match.
const variableFsync = `[storage]
fsync = {dist = "uniform", min = "1ms", max = "4ms"}`

// backgroundFaults produce the events that the triggers under test wait for.
var backgroundFaults = []string{
	`{at = "200ms", do = "transfer_leader", node = "follower"}`,
	`{at = "300ms", do = "crash", nodes = ["n1", "n2"], for = "100ms"}`,
	`{at = "600ms", do = "pause", node = "leader", for = "300ms"}`,
	`{at = "1s", do = "isolate", node = "leader", for = "400ms"}`,
	`{at = "1500ms", do = "crash", nodes = ["n1", "n2", "n3"]}`,
	`{at = "1510ms", do = "crash", nodes = ["n4", "n5"], for = "20ms"}`,
	`{at = "1600ms", do = "restart", node = "n1"}, {at = "1600ms", do = "restart", node = "n2"}`,
	`{at = "1700ms", do = "restart", node = "n3"}`,
	`{at = "1900ms", do = "loss", node = "leader", rate = 0.2, for = "300ms"}`,
	`{at = "1900ms", do = "duplicate", node = "leader", rate = 0.2, for = "300ms"}`,
	`{at = "1900ms", do = "slow_link", node = "leader", rate = 0.2, by = "20ms", for = "300ms"}`,
	`{at = "1900ms", do = "clog", node = "follower", for = "50ms"}`,
	`{at = "2s", do = "slow_disk", node = "leader", by = "5ms", for = "50ms"}`,
	`{at = "2s", do = "stall_disk", node = "follower", for = "50ms"}`,
	`{at = "2s", do = "slow_cpu", node = "follower", by = "1ms", for = "50ms"}`,
	`{at = "2s", do = "clock_drift", node = "leader", drift = 0.1, for = "50ms"}`,
	`{at = "2s", do = "clock_jump", node = "follower", jump = "1s"}`,
	`{at = "2200ms", do = "pause", node = "follower", for = "50ms"}`,
	`{at = "2200ms", do = "isolate", node = "follower", for = "50ms"}`,
	`{at = "2300ms", do = "partition", groups = [["n1", "n2"]], for = "300ms"}`,
	`{at = "2300ms", do = "cut", link = {from = "n1", to = "n3"}, for = "50ms"}`,
	`{at = "2700ms", do = "pause", node = "n4"}, {at = "2800ms", do = "resume", node = "n4"}`,
	`{at = "2900ms", do = "heal"}`,
}

// watches pools coverage watchers, which are large.
var watches = sync.Pool{New: func() any { return new(coverage.Watch) }}

// indexOfMatch returns the index of the record that satisfies the condition, or -1. It counts
// matches independently of the simulator.
func (a recordedRun) indexOfMatch(c coverage.Condition) int {
	watch := watches.Get().(*coverage.Watch)
	defer watches.Put(watch)
	watch.Reset()
	left := c.Nth
	for i := range a {
		watch.Observe(&a[i])
		made := watch.Current()
		if !made.Has(c.What) || (c.Server != raft.None && !slices.Contains(a[i:i+1].at(c.Server), a[i]) &&
			!(a[i].Kind == record.Lost && a[i].Server == c.Server)) ||
			(c.Client != 0 && a[i].Client != c.Client) {
			continue
		}
		if left--; left == 0 {
			return i
		}
	}
	return -1
}

// sameStep reports whether two consecutive records belong to one atomic action, so that no fault
// can be injected between them. The atomic actions are:
//
//   - the state changes of one Raft step
//   - a restart
//   - all crashes caused by one fault
//   - sending a message that is dropped at once
func sameStep(before, r *record.Record) bool {
	switch r.Kind {
	case record.BecameFollower, record.BecameLeader, record.BecameCandidate, record.LearnedLeader,
		record.BecamePreCandidate, record.Truncated, record.Appended, record.Committed,
		record.Proposed, record.Refused, record.TakenToRead, record.TransferAsked:
		return before.Kind != record.FaultBegan
	case record.Recovered:
		return true
	case record.FaultEnded, record.Blocked:
		return before.Kind == record.FaultBegan || before.Kind == record.FaultEnded ||
			before.Kind == record.Blocked
	case record.Restarted, record.Crashed, record.Paused, record.Resumed:
		return before.Kind == record.FaultBegan || before.Kind == record.FaultEnded ||
			before.Kind == r.Kind || before.Kind == record.Recovered
	case record.Started:
		return before.Kind == record.Started
	case record.Lost:
		return before.Kind == record.Sent && before.Number == r.Number
	case record.Missed:
		return before.Kind == record.Answered || before.Kind == record.Invoked
	}
	return false
}

// checkInjection checks that the given fault starts right after the record that satisfies its
// trigger c. It reports whether the fault started at all.
func checkInjection(t *testing.T, all recordedRun, c coverage.Condition, number uint64) (injected bool) {
	t.Helper()
	i := all.indexOfMatch(c)
	if i < 0 || all[i].Kind == record.Finished {
		if began := all.began(number); began >= 0 {
			t.Fatalf("%v: the fault started at %v, although no record matched", c, all[began].At)
		}
		return false
	}
	j := i + 1
	for j < len(all) && sameStep(&all[j-1], &all[j]) {
		j++
	}
	if all[j].Kind != record.FaultBegan || all[j].Number != number || all[j].At != all[i].At {
		t.Fatalf("%v: %+v matched, but %d records later got\n%+v\nwant the start of the fault", c, all[i], j-i, all[j])
	}
	return true
}

// began returns the index of the FaultBegan record of the fault with the given number, or -1.
func (a recordedRun) began(number uint64) int {
	return slices.IndexFunc(a, func(r record.Record) bool {
		return r.Kind == record.FaultBegan && r.Number == number
	})
}

// TestTrigger_InjectsFaultRightAfterMatch checks that a triggered fault starts at the time of its
// trigger, before any pending action. It tries every coverage point as the trigger, both for any
// subject and for a specific server or client. It tries both first and later occurrences.
func TestTrigger_InjectsFaultRightAfterMatch(t *testing.T) {
	t.Parallel()
	injected := map[coverage.Mark]bool{}
	for i, what := range coverage.All() {
		if what == coverage.OfKind(record.Panicked) || what == coverage.OfKind(record.Finished) {
			continue // these end the run
		}
		for k, subject := range []string{"", " n2", " n3 #3", " #4", " c1 #2"} {
			if k > 0 && k != 1+i%16 && !deeptest.Deep {
				continue
			}
			text := what.String() + subject
			c, err := coverage.ParseCondition(text)
			over := what == coverage.OfKind(record.Panicked) || what == coverage.OfKind(record.Finished)
			if err != nil || over {
				continue // the trigger does not apply to this subject, or it ends the run
			}
			verb := []string{`"pause", node = "n1"`, `"crash", node = "n4"`, `"isolate", node = "n2"`}[(i+k)%3]
			fault := fmt.Sprintf(`{when = %q, do = %s, for = "50ms"}, %s`,
				text, verb, strings.Join(backgroundFaults, ","))
			s := fixedTiming(t, 2, fault, variableFsync)
			s.Cluster.Server.Reads = server.Reads(k % 2) // no leases, because clock faults would violate them
			all := recordRun(t, s, uint64(i))
			if checkInjection(t, all, c, 1) {
				injected[what] = true
			}
		}
	}
	if len(injected) < 105 {
		t.Errorf("%d coverage points triggered a fault, want at least 105", len(injected))
	}
}

// shortRun returns a 500ms scenario with the given faults.
func shortRun(t *testing.T, faults string) *scenario.Scenario {
	s := fixedTiming(t, 2, faults, "")
	s.Cluster.Duration = 500 * ms
	return s
}

// TestTwoFaultsOnOneCondition checks that two faults with the same trigger start in list order,
// before any other record.
func TestTwoFaultsOnOneCondition(t *testing.T) {
	for nth := 1; nth <= 20; nth++ {
		fault := fmt.Sprintf(`{when = "sent n1 #%d", do = "crash", node = "n2", for = "20ms"},
			{when = "sent n1 #%d", do = "pause", node = "n1", for = "20ms"}`, nth, nth)
		all := recordRun(t, shortRun(t, fault), uint64(nth))
		i := all.indexOfMatch(coverage.Condition{What: coverage.OfKind(record.Sent), Server: 1, Nth: uint32(nth)})
		var kinds []record.Kind
		for _, r := range all[i+1 : i+5] {
			kinds = append(kinds, r.Kind)
		}
		want := []record.Kind{record.FaultBegan, record.Crashed, record.FaultBegan, record.Paused}
		if !slices.Equal(kinds, want) || all[i+4].At != all[i].At {
			t.Fatalf("#%d: after %+v, got %v, want %v at the same time", nth, all[i], kinds, want)
		}
	}
}

// remainingActions returns the actions that the server performs after a[from] at the same virtual
// time. Their timestamps are cleared.
func (a recordedRun) remainingActions(from int, id raft.ServerID) recordedRun {
	at := a[from].At
	rest := a[from+1:].where(func(r *record.Record) bool {
		return r.At == at && r.Server == id && actionKinds[r.Kind]
	})
	return rest.withoutTimes()
}

// TestTrigger_FaultOnOtherServerDoesNotInterruptStep checks that a fault on another server does not
// disturb the remaining actions of a server's step.
func TestTrigger_FaultOnOtherServerDoesNotInterruptStep(t *testing.T) {
	remaining := 0
	for nth := 1; nth <= 60; nth++ {
		undisturbed := recordRun(t, shortRun(t, ""), uint64(nth))
		fault := fmt.Sprintf(`{when = "sent n1 #%d", do = "crash", node = "n3", for = "50ms"}`, nth)
		all := recordRun(t, shortRun(t, fault), uint64(nth))
		i := all.indexOfMatch(coverage.Condition{What: coverage.OfKind(record.Sent), Server: 1, Nth: uint32(nth)})
		want := undisturbed.remainingActions(i, 1)
		if got := all.remainingActions(i, 1); !slices.Equal(got, want) {
			t.Fatalf("#%d: the remaining actions of n1 are\n%+v, want\n%+v", nth, got, want)
		}
		remaining += len(want)
	}
	if remaining < 60 {
		t.Errorf("%d actions remained after the faults, want at least 60", remaining)
	}
}

// TestPause_MidStepDefersRemainingActions checks that a server that is paused in the middle of a
// step performs the remaining actions first when it resumes.
func TestPause_MidStepDefersRemainingActions(t *testing.T) {
	remaining := 0
	for nth := 1; nth <= 60; nth++ {
		undisturbed := recordRun(t, shortRun(t, ""), uint64(nth))
		fault := fmt.Sprintf(`{when = "sent n1 #%d", do = "pause", node = "n1", for = "60ms"}`, nth)
		all := recordRun(t, shortRun(t, fault), uint64(nth))
		i := all.indexOfMatch(coverage.Condition{What: coverage.OfKind(record.Sent), Server: 1, Nth: uint32(nth)})
		var want recordedRun // remaining actions of the interrupted event
		for _, r := range undisturbed[i+1:] {
			if r.Event == undisturbed[i].Event && actionKinds[r.Kind] {
				want = append(want, r)
			}
		}
		resumed := all.first(t, i, record.Resumed, 1)
		for _, r := range all[i+1 : resumed].at(1) {
			if actionKinds[r.Kind] || stepKinds[r.Kind] {
				t.Fatalf("#%d: n1 has a %v record during its pause", nth, r.Kind)
			}
		}
		next := all[resumed+1:].at(1)
		if got := next[:len(want)].withoutTimes(); !slices.Equal(got, want.withoutTimes()) {
			t.Fatalf("#%d: after the pause, got\n%+v, want\n%+v", nth, got, want.withoutTimes())
		}
		if nth > 8 && next[len(want)].Kind != record.TimerFired { // the 60ms pause exceeds the heartbeat interval
			t.Fatalf("#%d: after the remaining actions, got %v, want a timer", nth, next[len(want)].Kind)
		}
		remaining += len(want)
	}
	if remaining < 60 {
		t.Errorf("%d actions remained after the pauses, want at least 60", remaining)
	}
}

// TestAfter_StartsFaultWhenPredecessorEnds checks that a fault with "after" starts when its
// predecessor ends. The predecessor can end in three ways:
//
//   - Its duration elapses.
//   - Another fault, such as resume or heal, ends it.
//   - It ends at once, because it is instantaneous or affects no server.
func TestAfter_StartsFaultWhenPredecessorEnds(t *testing.T) {
	all := recordRun(t, fixedTiming(t, 0, `
		{at = "500ms", do = "crash", node = "n2", for = "100ms", as = "a"},
		{after = "a", do = "pause", nodes = ["n3", "n4"], as = "b"},
		{at = "900ms", do = "resume", node = "n3"},
		{at = "1s", do = "resume", node = "n4"},
		{after = "b", do = "crash", node = "candidate", for = "1s", as = "c"},
		{after = "c", do = "clock_jump", node = "n2", jump = "5ms", as = "d"},
		{after = "d", do = "isolate", node = "n5", for = "200ms", as = "e"},
		{after = "d", do = "clog", node = "n4", as = "f"},
		{at = "1100ms", do = "heal"},
		{after = "e", do = "slow_cpu", node = "n5", by = "1ms", for = "50ms"},
		{after = "f", do = "loss", node = "n5", rate = 0.1, for = "50ms"}`, ""), 1)
	for i, want := range []vtime.Duration{
		500 * ms, 600 * ms, 900 * ms, 1000 * ms, 1000 * ms, 1000 * ms, 1000 * ms, 1000 * ms,
		1100 * ms, 1100 * ms, 1100 * ms,
	} {
		j := all.began(uint64(i + 1))
		if j < 0 || all[j].At != instant(want) {
			t.Errorf("fault %d does not begin at %v", i+1, want)
		}
	}
	if nobody := all[all.began(5)]; nobody.Text != "crash candidate"+frozen.FaultMissed {
		t.Errorf("got %+v, want a fault without a target", nobody)
	}
}

// TestRestartAndResume_AffectOnlyTheirTarget checks that restart and resume affect only their
// target when the original fault had several targets.
func TestRestartAndResume_AffectOnlyTheirTarget(t *testing.T) {
	for _, test := range []struct {
		do, counterpart string
		kind            record.Kind
	}{{"crash", "restart", record.Restarted}, {"pause", "resume", record.Resumed}} {
		for _, also := range []string{"", `, for = "1s"`} {
			all := recordRun(t, fixedTiming(t, 0, fmt.Sprintf(
				`{at = "500ms", do = %q, nodes = ["n2", "n3", "n4"]%s}, {at = "800ms", do = %q, node = "n3"}`,
				test.do, also, test.counterpart), ""), 1)
			at := map[raft.ServerID]vtime.Time{}
			for _, r := range all.of(test.kind) {
				at[r.Server] = r.At
			}
			want := map[raft.ServerID]vtime.Time{3: instant(800 * ms)}
			if also != "" {
				want[2], want[4] = instant(1500*ms), instant(1500*ms)
			}
			if fmt.Sprint(at) != fmt.Sprint(want) {
				t.Errorf("%s%s: the servers recovered at %v, want %v", test.do, also, at, want)
			}
		}
	}
}

// TestSpareMajority_LeavesMajorityRunning checks that a fault leaves a majority running if and only
// if spare_majority is set.
func TestSpareMajority_LeavesMajorityRunning(t *testing.T) {
	const down = `{at = "500ms", do = "crash", node = "n4", for = "1s"}, `
	for _, test := range []struct {
		before, nodes, spare string
		struck               bool
	}{
		{"", `["n1", "n2", "n3"]`, "true", false},
		{"", `["n1", "n2", "n3"]`, "false", true},
		{"", `["n1", "n2"]`, "true", true},
		{down, `["n1", "n2"]`, "true", false},
		{down, `["n1", "n2"]`, "false", true},
		{down, `["n1", "n4"]`, "true", true}, // n4 is already down
		{down, `["n1"]`, "true", true},
	} {
		for _, do := range []string{"crash", "pause"} {
			for _, begins := range []string{`at = "800ms"`, `when = "timer_fired n5"`} {
				all := recordRun(t, fixedTiming(t, 0, fmt.Sprintf(
					`%s{%s, do = %q, nodes = %s, spare_majority = %s, for = "100ms"},
					{at = "700ms", do = "clock_jump", node = "n5", jump = "1s"}`,
					test.before, begins, do, test.nodes, test.spare), ""), 1)
				number := uint64(1)
				if test.before != "" {
					number = 2
				}
				began := all.began(number)
				if began < 0 {
					t.Fatalf("%+v never begins", test)
				}
				next := all[began+1].Kind
				if got := next == record.Crashed || next == record.Paused; got != test.struck {
					t.Errorf("%+v, %s: %q affected a server: %v, want %v", test, do, all[began].Text, got, test.struck)
				}
			}
		}
	}
}

// TestCandidateTarget_SelectsCurrentCandidate checks that the target "candidate" selects a server
// that is currently a candidate or pre-candidate.
func TestCandidateTarget_SelectsCurrentCandidate(t *testing.T) {
	injected := 0
	for seed := range uint64(60) {
		fault := fmt.Sprintf(`{when = "became_candidate #%d", do = "crash", node = "candidate", for = "300ms"},
			{at = "500ms", do = "pause", node = "leader", for = "1s"}`, 1+seed%3)
		all := recordRun(t, fixedTiming(t, 0, fault, ""), seed)
		i := all.began(1)
		if i < 0 {
			continue
		}
		candidates := map[raft.ServerID]bool{}
		for _, r := range all[:i] {
			switch r.Kind {
			case record.BecameCandidate, record.BecamePreCandidate:
				candidates[r.Server] = true
			case record.BecameLeader, record.BecameFollower, record.Crashed, record.Paused:
				delete(candidates, r.Server)
			}
		}
		if !candidates[all[i].Server] || all[i+1].Kind != record.Crashed || all[i+1].Server != all[i].Server {
			t.Fatalf("seed %d: got the fault %+v, want a crash of one of the candidates %v", seed, all[i], candidates)
		}
		injected++
	}
	if injected < 40 {
		t.Errorf("%d candidates crashed, want at least 40", injected)
	}
}
