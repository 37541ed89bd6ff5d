package lab

import (
	"fmt"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// seeds is the number of seeds to run for each of the following scenarios, starting at seed 1. With
// -short, which is used under the race detector, at most shortSeeds are run.
var seeds = deeptest.Of[uint64](40, 2000)

const shortSeeds = 20

// A watcher returns a sink and a check function for one run. The sink receives the run's records.
// The check function is called after the run, and returns a description of what the run failed to
// demonstrate, or "".
type watcher func() (record.Sink, func(*Result) string)

// forSeeds runs the scenario with the seeds 1 to count. It fails the test at the first run that
// does not pass or that the watcher rejects.
func forSeeds(t *testing.T, s *scenario.Scenario, count uint64, watch watcher) {
	t.Helper()
	if testing.Short() {
		count = min(count, shortSeeds)
	}
	l := Lab{Unread: withMarks}
	for seed := uint64(1); seed <= count; seed++ {
		sink, missingFrom := watch()
		r := l.Run(s, seed, sink)
		if r.Status != Pass {
			t.Fatalf("%s, seed %d: got %s (%v %+v), want a pass", s.Name, seed, r.Status, r.Unmet, r.Violation)
		}
		if missing := missingFrom(&r); missing != "" {
			t.Fatalf("%s, seed %d: %s", s.Name, seed, missing)
		}
	}
}

func allAnswered() (record.Sink, func(*Result) string) {
	return nil, func(r *Result) string {
		if r.Ops.Answered() != 15 || r.Ops.Total != 15 {
			return fmt.Sprintf("got the requests %+v, want 15, all completed", r.Ops)
		}
		return ""
	}
}

func TestEverySeedOfDefault(t *testing.T) {
	forSeeds(t, builtIn(t, "default"), seeds, allAnswered)
}

func TestEverySeedOfColdStart(t *testing.T) {
	t.Parallel()
	forSeeds(t, builtIn(t, "cold-start"), seeds, allAnswered)
}

// TestEverySeedOfNoTimers checks that all requests complete, and that the only timer to fire is the
// one that starts n1's election.
func TestEverySeedOfNoTimers(t *testing.T) {
	t.Parallel()
	watch := func() (record.Sink, func(*Result) string) {
		fired := 0
		sink := func(r *record.Record) {
			if r.Kind == record.TimerFired {
				fired++
			}
		}
		_, answered := allAnswered()
		return sink, func(r *Result) string {
			if fired != 1 {
				return fmt.Sprintf("%d timers fired, want 1", fired)
			}
			return answered(r)
		}
	}
	forSeeds(t, builtIn(t, "no-timers"), seeds, watch)
}

func TestClustersOfEverySize(t *testing.T) {
	for _, nodes := range []int{1, 2, 3, 4, 7, 63} {
		for _, first := range []string{"n1", "none"} {
			text := fmt.Sprintf("num_nodes = %d\n[raft]\nfirst_leader = %q\n", nodes, first)
			count := deeptest.Of[uint64](20, 200)
			if nodes == 63 {
				count = deeptest.Of[uint64](1, 5)
			}
			s := parse(t, fmt.Sprintf("%d-nodes-first-%s", nodes, first), text)
			forSeeds(t, s, count, allAnswered)
		}
	}
}

// TestEverySeedOfLeaderCrash checks that after each of two leader crashes, a new leader is elected
// and requests complete.
func TestEverySeedOfLeaderCrash(t *testing.T) {
	t.Parallel()
	watch := func() (record.Sink, func(*Result) string) {
		crashes := 0
		answeredAfter := [3]int{}
		leading := raft.None
		crashedLeaders := 0
		sink := func(r *record.Record) {
			switch r.Kind {
			case record.BecameLeader:
				leading = r.Server
			case record.Crashed:
				crashes++
				if r.Server == leading {
					crashedLeaders++
				}
			case record.Returned:
				if r.Outcome.Answered() {
					answeredAfter[min(crashes, 2)]++
				}
			}
		}
		return sink, func(r *Result) string {
			if crashedLeaders != 2 || answeredAfter[1] == 0 || answeredAfter[2] == 0 || r.Elections < 3 {
				return fmt.Sprintf("got %d leader crashes, %d and %d responses after them, and %d elections; "+
					"want 2, some after each, and at least 3",
					crashedLeaders, answeredAfter[1], answeredAfter[2], r.Elections)
			}
			return ""
		}
	}
	forSeeds(t, builtIn(t, "leader-crash"), seeds, watch)
}

// TestEverySeedOfPartition checks both sides of a partition. The minority cannot commit its new
// entries and later truncates them. Its leader steps down during the partition because of
// CheckQuorum, and follows the new leader afterward. The majority elects a leader and serves
// requests.
func TestEverySeedOfPartition(t *testing.T) {
	t.Parallel()
	watch := func() (record.Sink, func(*Result) string) {
		var w partitionWatch
		return w.observe, func(*Result) string {
			switch {
			case w.appended == 0 && !w.open: // a client with an outstanding request sends no other
				return "the old leader had no uncommitted entry during the partition"
			case w.committedByMinority:
				return "the minority committed during the partition"
			case w.answeredByMajority == 0:
				return "the majority completed no request during the partition"
			case !w.truncated.Has(1):
				return "the old leader's entries were not overwritten"
			case !w.steppedDown:
				return "the old leader did not step down during the partition"
			case !w.followed:
				return "the old leader did not follow after healing"
			}
			return ""
		}
	}
	forSeeds(t, builtIn(t, "partition"), seeds, watch)
}

// A partitionWatch collects the facts that TestEverySeedOfPartition checks.
type partitionWatch struct {
	cut, healed         bool
	proposed, committed raft.Index // latest indexes on the old leader's side
	open                bool       // the old leader had uncommitted entries when the partition began
	appended            raft.Index // the old leader's first entry during the partition
	committedByMinority bool
	answeredByMajority  int
	truncated           raft.ServerSet
	steppedDown         bool // the old leader stepped down in its own term
	followed            bool
}

func (w *partitionWatch) observe(r *record.Record) {
	old := r.Server == 1 || r.Server == 2
	switch r.Kind {
	case record.FaultBegan:
		w.cut = true
		w.open = w.proposed > w.committed
	case record.FaultEnded:
		w.cut = false
		w.healed = true
	case record.Committed:
		// Entries from before the partition may still commit, on n1, n2, and a server that had
		// already acknowledged them.
		if w.cut && old && w.appended != 0 && r.Index >= w.appended {
			w.committedByMinority = true
		}
		if old {
			w.committed = r.Index
		}
	case record.Proposed:
		if w.cut && old && w.appended == 0 {
			w.appended = r.Index
		}
		if old {
			w.proposed = r.Index
		}
	case record.Returned:
		if w.cut && !old && r.Outcome.Answered() {
			w.answeredByMajority++
		}
	case record.Truncated:
		w.truncated = w.truncated.With(r.Server)
	case record.BecameFollower:
		if r.Server == 1 {
			w.steppedDown = w.steppedDown || (w.cut && r.Term == 1)
			w.followed = w.followed || w.healed
		}
	}
}
