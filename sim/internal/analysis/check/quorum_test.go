package check

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/record"
)

// storyTimeout is how many heartbeats the election timeout of a story has.
const storyTimeout = 20

// everyTimeout has all servers step down that no majority answers.
func everyTimeout() (heartbeats [raft.MaxServers + 1]uint64) {
	for id := range heartbeats {
		heartbeats[id] = storyTimeout
	}
	return heartbeats
}

var quorumVerdicts = []verdict{
	{
		name: "a leader that no majority answers steps down",
		good: func(s *story) { s.opens(); s.beatsInVain(2 * storyTimeout); s.follows(n1, 1); s.beatsInVain(9) },
		bad:  func(s *story) { s.opens(); s.beatsInVain(2*storyTimeout + 3) },

		fails: SetOf(LeaderStepsDown),
		first: site{LeaderStepsDown, record.TimerFired, n1},
	},
	{
		name: "an answer to an earlier leader does not count",
		good: func(s *story) { s.opens(); s.beatsInVain(40); s.answersAs(1, n2); s.beatsInVain(40) },
		bad:  func(s *story) { s.opens(); s.beatsInVain(40); s.answersAs(0, n2); s.beatsInVain(40) },

		fails: SetOf(LeaderStepsDown),
		first: site{LeaderStepsDown, record.TimerFired, n1},
	},
	{
		name: "learners are no part of a majority",
		good: func(s *story) { s.teaches(); s.answersAs(1, n3, n4, n5); s.beatsInVain(40) },
		bad:  func(s *story) { s.teaches(); s.answersAs(1, n4, n5); s.beatsInVain(40) },

		fails: SetOf(LeaderStepsDown),
		first: site{LeaderStepsDown, record.TimerFired, n1},
	},
	{
		name: "on the way to another configuration, it takes a majority of both",
		good: func(s *story) { s.two(); s.joins(joint, n1); s.takesTurns(n2, n4, n5) },
		bad:  func(s *story) { s.two(); s.joins(joint, n1); s.takesTurns(n4, n5) },

		fails: SetOf(LeaderStepsDown),
		first: site{LeaderStepsDown, record.TimerFired, n1},
	},
	{
		// Exemption: those who have answered may have no vote in the new configuration.
		name: "a new configuration begins the count again",
		good: func(s *story) { s.two(); s.beatsInVain(40); s.joins(joint, n1); s.beatsInVain(40) },
		bad:  func(s *story) { s.two(); s.beatsInVain(40); s.appends(n1, 2, 1, "x"); s.beatsInVain(40) },

		fails: SetOf(LeaderStepsDown),
		first: site{LeaderStepsDown, record.TimerFired, n1},
	},
	{
		// Exemption: a clock that is set back puts the check off, but not a heartbeat that is already due.
		name: "a clock that jumps begins the count again at the next check",
		good: func(s *story) { s.opens(); s.jumps(n1); s.beatsInVain(90); s.checksQuorum(); s.beatsInVain(42) },
		bad:  func(s *story) { s.opens(); s.jumps(n1); s.beatsInVain(90); s.checksQuorum(); s.beatsInVain(43) },

		fails: SetOf(LeaderStepsDown),
		first: site{LeaderStepsDown, record.TimerFired, n1},
	},
	{
		name: "another server's clock does not matter",
		good: func(s *story) { s.opens(); s.jumps(n1); s.beatsInVain(43) },
		bad:  func(s *story) { s.opens(); s.jumps(n2); s.beatsInVain(43) },

		fails: SetOf(LeaderStepsDown),
		first: site{LeaderStepsDown, record.TimerFired, n1},
	},
}

func (s *story) jumps(id raft.ServerID) {
	s.put(record.Record{Kind: record.FaultBegan, Verb: record.ClockJump, Servers: raft.SetOf(id)})
}

// checksQuorum: an election timeout of n1, which leads, is over.
func (s *story) checksQuorum() { s.fires(n1, raft.ElectionTimer) }

// beatsInVain: n1 has sent so many heartbeats, and nobody answers.
func (s *story) beatsInVain(count int) {
	for range count {
		s.fires(n1, raft.HeartbeatTimer)
	}
}

// answersAs: servers answer a heartbeat of n1 in that term.
func (s *story) answersAs(term raft.Term, ids ...raft.ServerID) {
	for _, id := range ids {
		s.put(record.Record{
			Kind: record.Delivered, Message: raft.AppendEntriesResponse, Server: id, Peer: n1, Term: term,
		})
	}
}

// takesTurns: n1 sends heartbeats for more than two election timeouts, each of which one of the servers answers.
func (s *story) takesTurns(ids ...raft.ServerID) {
	for _, id := range slices.Repeat(ids, 43/len(ids)+1) {
		s.answersAs(1, id)
		s.beatsInVain(1)
	}
}

// teaches: n1 has two learners, and has sent heartbeats in vain.
func (s *story) teaches() {
	s.opens()
	s.joins(raft.Membership{Voters: raft.Servers(3), Learners: raft.SetOf(n4, n5)}, n1)
	s.beatsInVain(3)
}
