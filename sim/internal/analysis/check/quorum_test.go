package check

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/record"
)

// timeoutBeats is the number of heartbeats per election timeout in a script.
const timeoutBeats = 20

// everyTimeout returns the QuorumHeartbeats that require every server to step down without a
// quorum.
func everyTimeout() (heartbeats [raft.MaxServers + 1]uint64) {
	for id := range heartbeats {
		heartbeats[id] = timeoutBeats
	}
	return heartbeats
}

var quorumCases = []twinCase{
	{
		name: "a leader steps down without responses from a majority",
		good: func(s *script) {
			s.bootstrap()
			s.unansweredBeats(2 * timeoutBeats)
			s.resigns()
			s.unansweredBeats(9)
		},
		bad: func(s *script) { s.bootstrap(); s.unansweredBeats(2*timeoutBeats + 3) },

		fails: SetOf(LeaderStepsDown),
		first: site{LeaderStepsDown, record.TimerFired, n1},
	},
	{
		name: "a response of an earlier term does not count toward a quorum check",
		good: func(s *script) { s.bootstrap(); s.unansweredBeats(40); s.respondsIn(1, n2); s.unansweredBeats(40) },
		bad:  func(s *script) { s.bootstrap(); s.unansweredBeats(40); s.respondsIn(0, n2); s.unansweredBeats(40) },

		fails: SetOf(LeaderStepsDown),
		first: site{LeaderStepsDown, record.TimerFired, n1},
	},
	{
		name: "learners do not count toward a quorum check",
		good: func(s *script) { s.addsLearners(); s.respondsIn(1, n3, n4, n5); s.unansweredBeats(40) },
		bad:  func(s *script) { s.addsLearners(); s.respondsIn(1, n4, n5); s.unansweredBeats(40) },

		fails: SetOf(LeaderStepsDown),
		first: site{LeaderStepsDown, record.TimerFired, n1},
	},
	{
		name: "a quorum check during joint consensus needs a majority of the old voters too",
		good: func(s *script) { s.bootstrapSpares(); s.reconfigures(joint, n1); s.respondsInRotation(n2, n4, n5) },
		bad:  func(s *script) { s.bootstrapSpares(); s.reconfigures(joint, n1); s.respondsInRotation(n4, n5) },

		fails: SetOf(LeaderStepsDown),
		first: site{LeaderStepsDown, record.TimerFired, n1},
	},
	{
		// Exemption: the servers that responded may not be voters in the new configuration.
		name: "a new configuration resets the deadline for a leader without a quorum to step down",
		good: func(s *script) {
			s.bootstrapSpares()
			s.unansweredBeats(40)
			s.reconfigures(joint, n1)
			s.unansweredBeats(40)
		},
		bad: func(s *script) {
			s.bootstrapSpares()
			s.unansweredBeats(40)
			s.appends(n1, 2, 1, "x")
			s.unansweredBeats(40)
		},

		fails: SetOf(LeaderStepsDown),
		first: site{LeaderStepsDown, record.TimerFired, n1},
	},
	{
		// Exemption: setting a clock back delays the quorum check, but not a heartbeat that is
		// already due.
		name: "after a clock jump, a leader's deadline to step down starts at its next quorum check",
		good: func(s *script) {
			s.bootstrap()
			s.clockJumps(n1)
			s.unansweredBeats(90)
			s.checksQuorum()
			s.unansweredBeats(42)
		},
		bad: func(s *script) {
			s.bootstrap()
			s.clockJumps(n1)
			s.unansweredBeats(90)
			s.checksQuorum()
			s.unansweredBeats(43)
		},

		fails: SetOf(LeaderStepsDown),
		first: site{LeaderStepsDown, record.TimerFired, n1},
	},
	{
		name: "a follower's clock jump does not extend the leader's deadline to step down",
		good: func(s *script) { s.bootstrap(); s.clockJumps(n1); s.unansweredBeats(43) },
		bad:  func(s *script) { s.bootstrap(); s.clockJumps(n2); s.unansweredBeats(43) },

		fails: SetOf(LeaderStepsDown),
		first: site{LeaderStepsDown, record.TimerFired, n1},
	},
}

func (s *script) clockJumps(id raft.ServerID) {
	s.put(record.Record{Kind: record.FaultBegan, Verb: record.ClockJump, Servers: raft.SetOf(id)})
}

// checksQuorum fires the election timer of the leader n1.
func (s *script) checksQuorum() { s.fires(n1, raft.ElectionTimer) }

// unansweredBeats makes n1 send count heartbeats that get no response.
func (s *script) unansweredBeats(count int) {
	for range count {
		s.fires(n1, raft.HeartbeatTimer)
	}
}

// respondsIn delivers to n1 a heartbeat response in term from each server.
func (s *script) respondsIn(term raft.Term, ids ...raft.ServerID) {
	for _, id := range ids {
		s.put(record.Record{
			Kind: record.Delivered, Message: raft.AppendEntriesResponse, Server: id, Peer: n1, Term: term,
		})
	}
}

// respondsInRotation makes n1 send heartbeats for more than two election timeouts. The servers take
// turns responding, one per heartbeat.
func (s *script) respondsInRotation(ids ...raft.ServerID) {
	for _, id := range slices.Repeat(ids, 43/len(ids)+1) {
		s.respondsIn(1, id)
		s.unansweredBeats(1)
	}
}

// addsLearners adds the learners n4 and n5, and makes n1 send three unanswered heartbeats.
func (s *script) addsLearners() {
	s.bootstrap()
	s.reconfigures(raft.Membership{Voters: raft.Servers(3), Learners: raft.SetOf(n4, n5)}, n1)
	s.unansweredBeats(3)
}
