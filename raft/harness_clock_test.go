package raft_test

import "raftkv/raft"

// Leases rely on clocks (thesis §6.4.1), so a cluster with leases has a clock. Only an action
// advances it. Timers that are due expire before any other event on a server, and no server starts
// an election within its minimum election timeout. Each clock has its own bounded error, so that
// the longest lease ends no later than the shortest minimum election timeout. In a cluster without
// leases nothing relies on time, and any timer may expire at any time.
const (
	minElection = 12 // in ticks of an accurate clock
	leaseLength = 8
	maxDrift    = 2 // so a lease lasts 6 to 10 ticks, a minimum election timeout 10 to 14
)

// clock is a server's view of time. A deadline of 0 means that the timer does not run.
type clock struct {
	drift   int // number of ticks by which timers expire late
	minimum int // deadline of the MinElectionTimer
	began   int // start time of the next lease, if it is confirmed
	lease   int // deadline of the LeaseTimer
}

// arm starts the timers of an output. A lease counts from the earlier step that began it.
func (k *clock) arm(out *raft.Output, now int, b bug) {
	if out.Arm.Has(raft.MinElectionTimer) {
		k.minimum = now + minElection + k.drift
		if b == forgetsLeader {
			k.minimum = now
		}
	}
	if out.Arm.Has(raft.LeaseTimer) {
		k.lease = k.began + leaseLength + k.drift
		if b == leasesFromConfirmation {
			k.lease = now + leaseLength + k.drift
		}
	}
	if out.Begin.Has(raft.LeaseTimer) {
		k.began = now
	}
}

// overdue stops and returns a timer that is due, or returns 0 if there is none.
func (k *clock) overdue(now int) raft.Timer {
	for _, timer := range []raft.Timer{raft.LeaseTimer, raft.MinElectionTimer} {
		if deadline := k.deadline(timer); *deadline != 0 && *deadline <= now {
			*deadline = 0
			return timer
		}
	}
	return 0
}

func (k *clock) deadline(t raft.Timer) *int {
	if t == raft.LeaseTimer {
		return &k.lease
	}
	return &k.minimum
}

// mayRunOut reports whether a timer of a server may expire now. A lease may always end early.
func (s *testServer) mayRunOut(t raft.Timer, now int) bool {
	switch t {
	case raft.MinElectionTimer:
		return s.clock.minimum <= now
	case raft.ElectionTimer: // it lasts at least the minimum election timeout
		return s.clock.minimum <= now || s.Role() == raft.Leader
	}
	return true
}

// wait advances the clock.
func (c *cluster) wait(ticks int) error {
	c.now += ticks
	c.account.say("%d ticks pass", ticks)
	return nil
}

// overdue fires the timers that are due, which must happen before any other event on a server.
func (c *cluster) overdue(s *testServer) error {
	for c.timed {
		timer := s.clock.overdue(c.now)
		if timer == 0 {
			break
		}
		if timer == raft.LeaseTimer && s.bug == keepsLease {
			continue
		}
		c.account.say("%v: %v timeout", s.ID(), timer)
		in := raft.Input{Type: raft.Timeout, Timer: timer}
		if err := c.settle(s, s.step(in)); err != nil {
			return err
		}
	}
	return nil
}
