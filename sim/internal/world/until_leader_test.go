package world

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

// elections returns the records of role changes.
func elections(s trace) trace {
	return s.of(record.BecamePreCandidate, record.BecameCandidate, record.BecameLeader, record.BecameFollower)
}

// TestUntilLeader_DoesNotEndBeforeLastElection checks that UntilLeader does not end a run before
// its last election. This includes elections caused by the end of a fault or by an instantaneous
// fault.
func TestUntilLeader_DoesNotEndBeforeLastElection(t *testing.T) {
	const sec = vtime.Second
	leader := func(do record.Verb, at, lasts vtime.Duration) fault.Fault {
		return fault.Fault{Do: do, Node: fault.Target{Kind: fault.Leader}, At: instant(at), For: lasts}
	}
	jump := on(record.ClockJump, 2, sec, 0)
	jump.Jump = 2 * sec
	second := leader(record.Crash, 0, sec)
	second.When = coverage.Condition{What: coverage.OfKind(record.BecameLeader), Nth: 2}
	for name, test := range map[string]struct {
		faults  []fault.Fault
		longest vtime.Duration
		least   int // the minimum number of elections won
	}{
		"no fault":                        {nil, sec, 1},
		"the leader crashes":              {[]fault.Fault{leader(record.Crash, sec, 0)}, 4 * sec, 2},
		"the leader restarts":             {[]fault.Fault{leader(record.Crash, sec, sec)}, 4 * sec, 2},
		"the leader restarts after 1ms":   {[]fault.Fault{leader(record.Crash, sec, ms)}, 4 * sec, 2},
		"the leader pauses":               {[]fault.Fault{leader(record.Pause, sec, 2*sec)}, 5 * sec, 2},
		"the leader is isolated":          {[]fault.Fault{leader(record.Isolate, sec, sec)}, 4 * sec, 2},
		"a follower is isolated":          {[]fault.Fault{on(record.Isolate, 2, sec, sec)}, 4 * sec, 2},
		"a follower starts an election":   {[]fault.Fault{on(record.Stand, 2, sec, 0)}, 4 * sec, 2},
		"a clock jumps":                   {[]fault.Fault{jump}, 4 * sec, 2},
		"the next leader crashes as well": {[]fault.Fault{leader(record.Crash, sec, 0), second}, 5 * sec, 3},
	} {
		full := defaultWorld(with(test.faults...), lasting(6*sec), func(c *Config) {
			c.Server.Raft.PreVote = false
			c.Server.Raft.CheckQuorum = false
			if len(test.faults) == 0 {
				c.FirstLeader = raft.None
			}
		})
		short := *full
		short.UntilLeader = true
		for seed := range deeptest.Of[uint64](4, 20) {
			all, _ := run(t, full, seed)
			records, ending := run(t, &short, seed)
			wantEnding(t, ending, record.Settled)
			if end := lastRecord(records); end.At > instant(test.longest) {
				t.Errorf("%s, seed %d: run ended at %v, want by %v", name, seed, end.At, test.longest)
			}
			want := elections(all)
			got := elections(records)
			if len(got) != len(want) || got[len(got)-1] != want[len(want)-1] {
				t.Errorf("%s, seed %d: got %d role changes, want the same %d as in the full run",
					name, seed, len(got), len(want))
			}
			if won := got.of(record.BecameLeader); len(won) < test.least {
				t.Errorf("%s, seed %d: got %d elections, want at least %d", name, seed, len(won), test.least)
			}
		}
	}
}

// TestUntilLeader_TimesOutWithoutQuorumOrWithPendingFault checks that a run with UntilLeader lasts
// until its time limit if no leader can commit or a fault is still pending.
func TestUntilLeader_TimesOutWithoutQuorumOrWithPendingFault(t *testing.T) {
	const sec = vtime.Second
	down := func(id raft.ServerID) fault.Fault { return on(record.Crash, id, sec, 0) }
	never := down(1)
	never.When = coverage.Condition{What: coverage.OfKind(record.Returned), Nth: 1}
	for name, faults := range map[string][]fault.Fault{
		"a majority is down":   {down(2), down(3), down(4)},
		"a fault never begins": {never},
		"a fault comes late":   {on(record.Crash, 2, 3*sec-ms, 0)},
	} {
		config := defaultWorld(with(faults...), lasting(3*sec), func(c *Config) { c.UntilLeader = true })
		records, ending := run(t, config, 1)
		wantEnding(t, ending, record.TimeUp)
		if end := lastRecord(records); end.At != instant(3*sec) {
			t.Errorf("%s: run ended at %v, want 3s", name, end.At)
		}
	}
}

// TestUntilLeader_CompletesRequestsFirst checks that a run with UntilLeader first
// completes all requests and then waits for a stable leader.
func TestUntilLeader_CompletesRequestsFirst(t *testing.T) {
	usual := defaultWorld()
	config := defaultWorld(func(c *Config) { c.UntilLeader = true })
	for seed := range uint64(20) {
		before, _ := run(t, usual, seed)
		records, ending := run(t, config, seed)
		wantEnding(t, ending, record.Settled)
		if after := lastRecord(records).At.Sub(lastRecord(before).At); after < 250*ms || after > 400*ms {
			t.Errorf("seed %d: run ended %v after the last request, want 250ms to 400ms", seed, after)
		}
	}
}
