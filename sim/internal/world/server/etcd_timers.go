package server

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
)

// This file makes the timers of raftkv/raft behave like those of go.etcd.io/raft, which expire only
// on a tick. Each server ticks once per heartbeat interval, and servers tick at different offsets.
// When a candidate with the shortest possible timeout requests votes, a voter may therefore still
// believe in the old leader and reject it. The election then takes a second timeout.

// hasEtcdTimers reports whether the server runs with [EtcdTimers].
func (s *Server) hasEtcdTimers() bool {
	return s.traits.timerModel == EtcdTimers && !s.halted &&
		s.timers.lastDrawn > 0 && s.config.Heartbeat > 0
}

// adjustEtcdTimers delays each timer that the last step armed until the tick on which it would
// expire in etcd.
func (s *Server) adjustEtcdTimers() {
	t := &s.timers
	role := s.recorded.role
	now := s.recorder.Now()
	if s.out.Arm.Has(raft.MinElectionTimer) {
		t.armAt(raft.MinElectionTimer, now.Add(t.untilTickAfter(t.config.MinElection, now)))
	}
	if s.out.Arm.Has(raft.ElectionTimer) && role != raft.Leader && !t.usesCandidateTimeout(role) {
		wait := max(t.lastDrawn-t.lastDrawn%t.config.Heartbeat, t.config.MinElection)
		if role == raft.Follower {
			wait += t.config.Reluctance
		}
		// The extra nanosecond makes the follower forget its leader before it starts an election.
		t.timeout = t.untilTickAfter(wait, now) + 1
		t.armAt(raft.ElectionTimer, now.Add(t.timeout))
	}
}

// untilTickAfter returns the virtual time until the first tick that is more than wait away on the
// server's clock.
func (t *timers) untilTickAfter(wait vtime.Duration, now vtime.Time) vtime.Duration {
	tick := t.config.Heartbeat
	phase := vtime.Duration(random.Below(t.stream.Draw(1, random.TickPhase), uint64(tick)))
	return t.clock.toVirtual(wait + tick - (t.monotonic(now)+wait+phase)%tick)
}
