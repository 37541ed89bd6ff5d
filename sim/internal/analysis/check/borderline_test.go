package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// borderlineCases contains near misses: each bad script breaks just one condition of a rule.
var borderlineCases = []twinCase{
	{
		name: "a follower must persist the entry that it acknowledges, not just one with the same index",
		good: func(s *script) {
			s.twoSecondEntries()
			s.entersTerm(n3, 2, raft.None)
			s.truncates(n3, 1)
			s.appends(n3, 2, 2, "")
			s.writesEntries(n3, 2, 1)
			s.persists(n3)
			s.acknowledges(n3, n2, 2, 2, 2)
		},
		bad: func(s *script) {
			s.twoSecondEntries()
			s.entersTerm(n3, 2, raft.None)
			s.acknowledges(n3, n2, 2, 2, 2)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
	{
		name: "an acknowledgment that is sent immediately must match the leader's log",
		good: func(s *script) { s.twoSecondEntries(); s.acknowledges(n3, n1, 1, 2, 1) },
		bad: func(s *script) {
			s.twoSecondEntries()
			s.entersTerm(n3, 2, raft.None)
			s.acknowledges(n3, n2, 2, 2, 1)
		},
		fails: SetOf(AppendAgrees),
		first: site{AppendAgrees, record.Sent, n3},
	},
	{
		name: "a disk sync reports the term of the last entry written",
		good: func(s *script) { s.bootstrap(); s.persistsEntry(2, 1, "x", n1, n3) },
		bad: func(s *script) {
			s.bootstrap()
			s.persistsEntry(2, 1, "x", n1)
			s.appends(n3, 2, 1, "x")
			s.writesEntries(n3, 2, 1)
			s.disks[n3].lastTerm = 7
			s.persists(n3)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Persisted, n3},
	},
	{
		name: "a sole voter that becomes leader cannot vote for another server in that term",
		good: func(s *script) { s.leadsAlone(); s.follows(n2, 2); s.entersTerm(n1, 2, n2); s.sendsVote(n1, n2, 2) },
		bad:  func(s *script) { s.leadsAlone(); s.writesVote(n1, 1, n2); s.persists(n1); s.sendsVote(n1, n2, 1) },

		fails: SetOf(VoteOnce),
		first: site{VoteOnce, record.Written, n1},
	},
	{
		name: "a vote of an earlier term does not count, even if it arrives after a current one",
		good: func(s *script) { s.lateVote(); s.exchangesVote(n4, n1, 2, 0, 0); s.leads(n1, 2) },
		bad:  func(s *script) { s.lateVote(); s.leads(n1, 2) },

		fails: SetOf(ElectedByMajority),
		first: site{ElectedByMajority, record.BecameLeader, n1},
	},
}

// twoSecondEntries makes n3 persist entry 2 of n1, the leader of term 1. Then n2 becomes leader in
// term 2 with a different entry 2.
func (s *script) twoSecondEntries() {
	s.starts(n4, n5)
	s.bootstrap()
	s.persistsEntry(2, 1, "x", n1, n3)
	s.winsElection(n2, 2, 1, 1, n4, n5)
	s.persistsEntry(2, 2, "", n2)
}

// lateVote delivers the vote of n3 for n1 in term 2, followed by the delayed vote of n2 from term
// 1.
func (s *script) lateVote() {
	s.starts(n1, n2, n3, n4, n5)
	s.startsElection(n1, 1)
	s.requestsVote(n1, n2, 0, 0)
	s.entersTerm(n2, 1, n1)
	s.sendsVote(n2, n1, 1)
	s.startsElection(n1, 2)
	s.exchangesVote(n3, n1, 2, 0, 0)
	s.deliversVote(n2, n1, 1)
}

// leadsAlone makes n1 the leader of a single-server cluster.
func (s *script) leadsAlone() { s.starts(n1); s.startsElection(n1, 1); s.leads(n1, 1) }
