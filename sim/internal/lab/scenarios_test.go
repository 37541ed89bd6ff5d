package lab

import (
	"fmt"
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// shownSeeds is the number of seeds with which each of the following scenarios is tested.
var shownSeeds = deeptest.Of[uint64](5, 100)

// shows checks that a built-in scenario demonstrates its intended behavior. It calls the function
// missing after the run of each seed. That function returns a description of what the run failed to
// demonstrate, or "".
func shows(t *testing.T, name string, missing func(all recordedRun, r *Result) string) {
	t.Helper()
	var all recordedRun
	forSeeds(t, builtIn(t, name), shownSeeds, func() (record.Sink, func(*Result) string) {
		all = all[:0]
		sink := func(r *record.Record) { all = append(all, *r) }
		return sink, func(r *Result) string { return missing(all, r) }
	})
}

// answers returns the number of completed requests.
func (a recordedRun) answers() int {
	return len(a.where(func(r *record.Record) bool {
		return r.Kind == record.Returned && r.Outcome.Answered()
	}))
}

// leaderAt returns the last server elected before the given record index.
func (a recordedRun) leaderAt(index int) (leader raft.ServerID) {
	for _, r := range a[:index] {
		if r.Kind == record.BecameLeader {
			leader = r.Server
		}
	}
	return leader
}

// TestScenario_RollingRestart checks that n1 to n5 crash and restart one at a time with their logs
// intact, and that requests complete while each is down.
func TestScenario_RollingRestart(t *testing.T) {
	shows(t, "rolling-restart", func(all recordedRun, _ *Result) string {
		var down, next raft.ServerID = raft.None, 1
		answered := 0
		for _, r := range all {
			switch {
			case r.Kind == record.Crashed:
				if down != raft.None || r.Server != next {
					return fmt.Sprintf("%v crashed while %v was down, want n%d to crash while none is down",
						r.Server, down, next)
				}
				down = r.Server
				answered = 0
				next++
			case r.Kind == record.Restarted:
				if r.Index == 0 || answered == 0 {
					return fmt.Sprintf("%v restarted with %d entries after %d responses while it was down, "+
						"want some of each", r.Server, r.Index, answered)
				}
				down = raft.None
			case r.Kind == record.Returned && r.Outcome.Answered():
				answered++
			}
		}
		if next != 6 {
			return fmt.Sprintf("n%d did not crash, want n1 to n5 to crash", next)
		}
		return ""
	})
}

// TestScenario_SplitVote checks that two candidates split the vote in term 1, with two votes each.
// A later term must have a leader.
func TestScenario_SplitVote(t *testing.T) {
	shows(t, "split-vote", func(all recordedRun, _ *Result) string {
		votes := map[raft.ServerID]int{}
		for _, r := range all {
			switch {
			case r.Term == 1 && r.Kind == record.BecameCandidate:
				votes[r.Server]++
			case r.Term == 1 && r.Kind == record.Sent && r.Message == raft.RequestVoteResponse && r.Success:
				votes[r.Peer]++
			case r.Term == 1 && r.Kind == record.BecameLeader:
				return fmt.Sprintf("%v won term 1, want a split vote", r.Server)
			}
		}
		if votes[1] != 2 || votes[2] != 2 || all.of(record.BecameLeader) == nil {
			return fmt.Sprintf("got the votes %v in term 1, want 2 each for n1 and n2, and a leader later", votes)
		}
		return ""
	})
}

// TestScenario_SplitBrain checks that each isolated leader stays leader but commits nothing, while
// the others elect a new one. The old leader must step down when the partition heals. Each partition
// may cost each of the three clients one request.
func TestScenario_SplitBrain(t *testing.T) {
	shows(t, "split-brain", func(all recordedRun, r *Result) string {
		if lost := r.Ops.Total - r.Ops.Answered(); lost > 3*3 {
			return fmt.Sprintf("%d requests did not complete, want at most 9", lost)
		}
		for number := uint64(1); number <= 3; number++ {
			begins := all.began(number)
			old := all[begins].Server
			if old != all.leaderAt(begins) {
				return fmt.Sprintf("partition %d isolated %v, want the leader %v", number, old, all.leaderAt(begins))
			}
			from := all[begins].At.Sub(0)
			cut := all.during(from, from+2*vtime.Second)
			if cut.of(record.BecameLeader) == nil || cut.at(old).of(record.BecameFollower) != nil {
				return fmt.Sprintf("partition %d: there were never two leaders", number)
			}
			if taken := cut.at(old).of(record.Proposed); taken != nil {
				for _, r := range cut.at(old).of(record.Committed) {
					if r.Index >= taken[0].Index {
						return fmt.Sprintf("partition %d: %v committed a new entry while it was isolated", number, old)
					}
				}
			}
			healed := all.during(from+2*vtime.Second, from+3*vtime.Second).at(old)
			if healed.of(record.BecameFollower) == nil {
				return fmt.Sprintf("partition %d: %v did not step down after healing", number, old)
			}
			if cut.where(func(r *record.Record) bool { return r.Server != old }).answers() == 0 {
				return fmt.Sprintf("partition %d: the majority completed no request", number)
			}
		}
		return ""
	})
}

// TestScenario_OneWayCut checks both directions of a one-way partition. A leader that cannot
// receive keeps its followers but commits nothing. A leader that cannot send is replaced and steps
// down.
func TestScenario_OneWayCut(t *testing.T) {
	shows(t, "one-way-cut", func(all recordedRun, _ *Result) string {
		deaf := all.during(vtime.Second+20*ms, 3*vtime.Second)
		mute := all.during(4*vtime.Second, 6*vtime.Second)
		switch {
		case deaf.of(record.BecameCandidate) != nil:
			return "a server started an election while n1 could still send"
		case deaf.at(1).of(record.Committed) != nil || deaf.at(1).of(record.Proposed) == nil:
			return fmt.Sprintf("while it could not receive, n1 committed %d times and proposed %d entries, "+
				"want 0 and some", len(deaf.at(1).of(record.Committed)), len(deaf.at(1).of(record.Proposed)))
		case mute.of(record.BecameLeader) == nil || mute.at(1).of(record.BecameFollower) == nil:
			return "n1 was not replaced while it could not send"
		case mute.answers() == 0:
			return "no request completed while n1 could not send"
		}
		return ""
	})
}

// TestScenario_Bridge checks that the two sides communicate only through n3, and that a message
// from n3 deposes the leader.
func TestScenario_Bridge(t *testing.T) {
	left := raft.SetOf(1, 2)
	right := raft.SetOf(4, 5)
	shows(t, "bridge", func(all recordedRun, _ *Result) string {
		cut := all.during(500*ms, 4500*ms)
		heard := map[bool]int{}
		for _, r := range cut.of(record.Delivered) {
			if (left.Has(r.Server) && right.Has(r.Peer)) || (right.Has(r.Server) && left.Has(r.Peer)) {
				return fmt.Sprintf("n%d received a message from n%d across the partition", r.Peer, r.Server)
			}
			if r.Server == 3 {
				heard[left.Has(r.Peer)]++
			}
		}
		deposed := slices.IndexFunc(cut, func(r record.Record) bool {
			return r.Kind == record.BecameFollower && r.Server == 1
		})
		switch {
		case heard[true] == 0 || heard[false] == 0:
			return fmt.Sprintf("n3 delivered %d messages to n1 and n2, and %d to the other side, want some of each",
				heard[true], heard[false])
		case deposed < 1 || cut[deposed-1].Kind != record.Delivered || cut[deposed-1].Server != 3:
			return "n1 was not deposed by a message from n3"
		case cut.of(record.BecameLeader) == nil:
			return "no leader was elected during the partition"
		}
		return ""
	})
}

// TestScenario_FlakyNetwork checks that many messages are lost, duplicated, reordered, and delayed.
func TestScenario_FlakyNetwork(t *testing.T) {
	t.Parallel()
	shows(t, "flaky-network", func(all recordedRun, r *Result) string {
		for _, m := range []coverage.Mark{coverage.MessageLost, coverage.DeliveredTwice, coverage.Overtaken} {
			if r.Marks[m] < 100 {
				return fmt.Sprintf("%v occurred %d times, want at least 100", m, r.Marks[m])
			}
		}
		late := 0
		for _, l := range all.messages() {
			if len(l.arrived) > 0 && l.arrived[0].Sub(l.sent) > 200*ms {
				late++
			}
		}
		if late < 50 {
			return fmt.Sprintf("%d messages took more than 200ms, want at least 50", late)
		}
		return ""
	})
}

// TestScenario_Swizzle checks that nothing commits while the links of three servers are clogged
// (holding their messages). The held messages must arrive afterward, some about two seconds late.
func TestScenario_Swizzle(t *testing.T) {
	shows(t, "swizzle", func(all recordedRun, _ *Result) string {
		if n := len(all.during(1620*ms, 2400*ms).of(record.Committed)); n > 0 {
			return fmt.Sprintf("got %d commits while three of five servers were clogged, want 0", n)
		}
		late := 0
		for _, l := range all.messages() {
			if l.lost != 0 {
				return fmt.Sprintf("a message is lost: %+v", l)
			}
			if len(l.arrived) > 0 && l.arrived[0].Sub(l.sent) > 1900*ms {
				late++
			}
		}
		if late == 0 {
			return "no message was held for more than 1.9s"
		}
		return ""
	})
}

// TestScenario_DiskStallLeader checks that a leader with a stalled disk keeps committing entries
// that its followers have persisted. A server that crashes during a stall must restart with a
// shorter log.
func TestScenario_DiskStallLeader(t *testing.T) {
	shows(t, "disk-stall-leader", func(all recordedRun, _ *Result) string {
		leader := all[all.began(1)].Server
		stall := all.during(vtime.Second, 3*vtime.Second)
		switch own := stall.at(leader); {
		case leader != 1 || own.of(record.Persisted) != nil:
			return fmt.Sprintf("the disk of %v stalled and completed %d syncs, want n1 and 0",
				leader, len(own.of(record.Persisted)))
		case stall.of(record.BecameCandidate) != nil:
			return "a server started an election during the stall"
		case len(own.of(record.Committed)) < 20:
			return fmt.Sprintf("the leader committed %d times during the stall, want at least 20",
				len(own.of(record.Committed)))
		}
		shorter := false
		all.disks(func(_ raft.ServerID, _ int, durable diskState, log raft.Index) {
			shorter = log >= durable.last+5
		})
		if !shorter {
			return "the crash lost fewer than 5 entries"
		}
		return ""
	})
}

// TestScenario_SlowDisk checks the effect of a slow sync on a leader. If syncs block, the leader
// goes silent and is replaced. Otherwise it keeps working and stays leader.
func TestScenario_SlowDisk(t *testing.T) {
	for name, waits := range map[string]bool{"slow-disk": true, "slow-disk-unblocked": false} {
		shows(t, name, func(all recordedRun, _ *Result) string {
			slow := all.during(vtime.Second, 3*vtime.Second)
			begins := slow.at(1).of(record.Written)[0].At.Sub(0)
			sync := all.during(begins+1, begins+500*ms)
			idle := sync.at(1).of(record.Sent) == nil && sync.at(1).of(record.Answered) == nil
			switch deposed := slow.of(record.BecameLeader) != nil; {
			case all.leaderAt(all.began(1)) != 1:
				return fmt.Sprintf("the leader at the fault was %v, want n1", all.leaderAt(all.began(1)))
			case idle != waits:
				return fmt.Sprintf("n1 was silent during a sync: %v, want %v", idle, waits)
			case deposed != waits:
				return fmt.Sprintf("another leader was elected: %v, want %v", deposed, waits)
			}
			return ""
		})
	}
}

// TestScenario_PowerLoss checks that all servers crash at once three times and restart with their
// logs, and that requests complete afterward.
func TestScenario_PowerLoss(t *testing.T) {
	shows(t, "power-loss", func(all recordedRun, _ *Result) string {
		at := map[uint64]int{}
		back := 0
		answered := [4]int{}
		for _, r := range all {
			switch {
			case r.Kind == record.Crashed:
				at[r.Event]++
			case r.Kind == record.Restarted && r.Index > 0:
				back++
			case r.Kind == record.Returned && r.Outcome.Answered():
				answered[min(len(at), 3)]++
			}
		}
		for event, crashed := range at {
			if crashed != 5 {
				return fmt.Sprintf("%d servers crashed in event %d, want 5", crashed, event)
			}
		}
		// The second power loss interrupts the election that follows the first power loss, so no
		// request completes between the two.
		if len(at) != 3 || back != 15 || answered[0] == 0 || answered[2] == 0 || answered[3] == 0 {
			return fmt.Sprintf("got %d power losses, %d restarts with a log, and the responses per period %v; "+
				"want 3, 15, and some in all but the second", len(at), back, answered)
		}
		return ""
	})
}

// TestScenario_ClockDrift checks that clock faults alone cause leader changes. While its clock is
// fast, n2 deposes the leader. A leader whose clock is slow or jumps back is replaced, and a
// follower whose clock jumps forward starts an election immediately.
func TestScenario_ClockDrift(t *testing.T) {
	shows(t, "clock-drift", func(all recordedRun, _ *Result) string {
		jumped := all[all.began(2)]
		switch {
		case all.of(record.Lost) != nil || all.of(record.Crashed) != nil || all.of(record.Paused) != nil:
			return "the run has a lost message, a crash, or a pause, want only clock faults"
		case all.during(0, 2*vtime.Second).at(1).of(record.BecameFollower) == nil:
			return "n1 was not deposed in the first 2s"
		case all.during(2*vtime.Second, 5*vtime.Second).of(record.BecameLeader) == nil:
			return "no leader was elected while the leader's clock was slow"
		case all.during(5*vtime.Second, 7*vtime.Second).at(2).of(record.BecameLeader) == nil:
			return "n2 did not become leader when its clock was fast again"
		case all.during(7*vtime.Second, 7*vtime.Second+1).at(jumped.Server).of(record.BecameCandidate) == nil:
			return fmt.Sprintf("%v started no election when its clock jumped forward", jumped.Server)
		case all.during(9*vtime.Second, 11*vtime.Second).of(record.BecameLeader) == nil:
			return "no leader was elected after the leader's clock jumped back"
		}
		return ""
	})
}

// TestScenario_WAN checks that messages take at least the latency between their regions, and at
// most 1ms within a region. Before the partition, a request takes two round trips: one from the
// client to n1, and one from n1 to the nearest other region. During the partition, the other
// regions elect a leader and serve requests.
func TestScenario_WAN(t *testing.T) {
	t.Parallel()
	least := []vtime.Duration{80 * ms, 160 * ms, 220 * ms} // minimum latency for the two clients in each region
	sum := [3]vtime.Duration{}
	count := [3]int{}
	runs, served := 0, 0
	region := []int{0, 0, 1, 1, 2} // regions of n1 to n5
	far := [3][3]vtime.Duration{{ms / 5, 40 * ms, 70 * ms}, {40 * ms, ms / 5, 110 * ms}, {70 * ms, 110 * ms}}
	shows(t, "wan", func(all recordedRun, r *Result) string {
		for _, l := range all.messages() {
			from := region[l.from-1]
			to := region[l.to-1]
			for _, arrived := range l.arrived {
				took := arrived.Sub(l.sent)
				if took < far[from][to] || (from == to && took > ms) {
					return fmt.Sprintf("a message from n%d to n%d took %v, "+
						"want at least %v, and at most 1ms within a region", l.from, l.to, took, far[from][to])
				}
			}
		}
		began := map[uint32]vtime.Time{}
		for _, r := range all.during(vtime.Second, 4*vtime.Second) {
			region := int(r.Client-1) / 2
			switch {
			case r.Kind == record.Invoked && r.Server == 1:
				began[r.Client] = r.At
			case r.Kind == record.Returned && r.Outcome.Answered() && began[r.Client] > 0:
				took := r.At.Sub(began[r.Client])
				if took < least[region] {
					return fmt.Sprintf("a request of c%d took %v, want at least %v", r.Client, took, least[region])
				}
				sum[region] += took
				count[region]++
			}
		}
		cut := all.during(4*vtime.Second, 10*vtime.Second)
		if elected := cut.of(record.BecameLeader); elected != nil && elected[0].Server < 3 {
			return fmt.Sprintf("%v was elected during the partition, want a server in another region",
				elected[0].Server)
		}
		runs++
		if cut.where(func(r *record.Record) bool { return r.Server >= 3 }).answers() > 0 {
			served++
		}
		return ""
	})
	// A candidate needs all three votes over slow links, so it may take several elections.
	if served*10 < runs*9 {
		t.Errorf("the other regions served requests in %d of %d runs, want at least 90%%", served, runs)
	}
	for region, n := range count {
		if mean := sum[region] / vtime.Duration(max(1, n)); n < 50 || mean > least[region]+60*ms {
			t.Errorf("region %d: %d requests took %v on average, want at least 50 requests and at most %v",
				region, n, mean, least[region]+60*ms)
		}
	}
}

// TestScenario_SlowFollower checks that n5 falls behind without delaying requests, and eventually
// catches up.
func TestScenario_SlowFollower(t *testing.T) {
	shows(t, "slow-follower", func(all recordedRun, _ *Result) string {
		var committed, has, most, applied raft.Index
		var began [4]vtime.Time
		for _, r := range all {
			switch {
			case r.Kind == record.Committed:
				committed = max(committed, r.Index)
			case r.Kind == record.Persisted && r.Server == 5:
				has = r.Index
			case r.Kind == record.Applied && r.Server == 5:
				applied = r.Index
			case r.Kind == record.Invoked:
				began[r.Client] = r.At
			case r.Kind == record.Returned && r.At.Sub(began[r.Client]) > 60*ms:
				return fmt.Sprintf("a request of c%d took %v, want at most 60ms", r.Client, r.At.Sub(began[r.Client]))
			}
			most = max(most, committed-min(committed, has))
		}
		if most < 10 || applied != committed {
			return fmt.Sprintf("n5 lagged by up to %d entries and applied %d of %d, want at least 10 and all",
				most, applied, committed)
		}
		return ""
	})
}

// TestScenario_EvenCluster checks that, during a 2-2 partition, no leader is elected and no entry
// commits after the in-flight messages have arrived.
func TestScenario_EvenCluster(t *testing.T) {
	t.Parallel()
	served := 0
	shows(t, "even-cluster", func(all recordedRun, _ *Result) string {
		for _, r := range all.during(vtime.Second+100*ms, 4*vtime.Second) {
			if r.Kind == record.BecameLeader || r.Kind == record.Committed {
				return fmt.Sprintf("at %v, got a %v record of %v, want no election or commit during the partition",
					r.At, r.Kind, r.Server)
			}
		}
		if all.during(4*vtime.Second, vtime.Minute).of(record.BecameLeader) == nil {
			return "no leader was elected after the partition healed"
		}
		served += all.answers()
		return ""
	})
	if served == 0 {
		t.Error("no request completed in any run")
	}
}

// TestChaos_HasEnoughLoadFaultsAndElections checks that the chaos scenario does enough work. Every
// run must reach a minimum duration and number of requests. The median run must reach a minimum
// number of messages, faults, and elections.
func TestChaos_HasEnoughLoadFaultsAndElections(t *testing.T) {
	t.Parallel()
	seeds := deeptest.Of[uint64](10, 200)
	var messages, faults, leaders []int
	forSeeds(t, builtIn(t, "chaos"), seeds, func() (record.Sink, func(*Result) string) {
		began := 0
		sink := func(r *record.Record) {
			if r.Kind == record.FaultBegan {
				began++
			}
		}
		return sink, func(r *Result) string {
			messages, faults = append(messages, int(r.Messages)), append(faults, began)
			leaders = append(leaders, r.Elections)
			if r.Simulated < 40*vtime.Second || r.Ops.Answered() < 10 {
				return fmt.Sprintf("the run lasted %v and completed %d of %d requests, want at least 40s and 10",
					r.Simulated, r.Ops.Answered(), r.Ops.Total)
			}
			return ""
		}
	})
	for _, of := range []struct {
		what   string
		counts []int
		least  int
	}{{"messages", messages, 5000}, {"faults", faults, 5}, {"leaders", leaders, 2}} {
		slices.Sort(of.counts)
		if median := of.counts[len(of.counts)/2]; median < of.least {
			t.Errorf("the median seed has %d %s, want %d", median, of.what, of.least)
		}
	}
}
