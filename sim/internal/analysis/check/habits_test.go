package check

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/record"
)

// wholeSnapshot: the last chunk of a snapshot through x arrives at n3, or one before it.
func (s *story) wholeSnapshot(last bool) {
	s.add(record.Record{
		Kind: record.Delivered, Message: raft.InstallSnapshot, Server: n1, Peer: n3,
		Index: 2, EntryTerm: 1, Success: last,
	})
}

// meetsSecondLeader: n2 leads term 2, and n3 hears of it. The disk of n3 does not hold that term yet.
func (s *story) meetsSecondLeader() {
	s.opens()
	s.elects(n2, 2, 1, 1, n1)
	s.keeps(2, 2, "", n2)
	s.follows(n3, 2)
	s.saves(n3, 2, raft.None)
	s.hears(n3, n2, 1, 1, 1)
}

// holdsRefusal: n3 refuses n2 its vote, and that waits for the disk.
func (s *story) holdsRefusal() {
	s.add(record.Record{Kind: record.Held, Message: raft.RequestVoteResponse, Server: n3, Peer: n2})
}

// asksForLeader: n2 asks n3 for its vote since n1, which leads, has told it to stand.
func (s *story) asksForLeader() {
	s.handsOver(n1, n2)
	s.stands(n2, 2)
	s.asks(n2, n3, 1, 1)
}

// withoutN3: n1 makes n1 and n2 the configuration, and n2 has that in its log.
func (s *story) withoutN3() {
	s.opens()
	s.configures(2, raft.Membership{Voters: raft.SetOf(n1, n2)}, n1, n2)
}

// hearsN1: n1 leads term 1, and n3 hears from it, and is asked for a pre-vote.
func (s *story) hearsN1() {
	s.opens()
	s.hears(n3, n1, 1, 1, 1)
	s.accepts(n3, n1, 1, 1, 1)
	s.message(record.Delivered, raft.PreVote, n2, n3, record.Record{Index: 1, EntryTerm: 1})
}

// wouldVoteIn: n3 says that it would give its vote to n2 in that term.
func (s *story) wouldVoteIn(term raft.Term) {
	s.add(record.Record{
		Kind: record.Sent, Message: raft.PreVoteResponse, Server: n3, Peer: n2, Term: term, Success: true,
	})
}

func TestHabits(t *testing.T) {
	testVerdicts(t, habitVerdicts, func(records []record.Record) *Checker {
		var j Checker
		j.Reset(unasked)
		j.AllowAnyRaft(false)
		j.ExpectStickiness(raft.SetOf(n3), raft.SetOf(n3))
		observe(&j, records)
		return &j
	})
}

// habitVerdicts are of what raftkv/raft never does, and another correct Raft may.
var habitVerdicts = []verdict{
	{
		name: "a follower remembers what its leader has told it, though an earlier message comes later",
		good: func(s *story) {
			s.openTwo()
			s.hears(n3, n1, 1, 2, 2)
			s.hears(n3, n1, 0, 1, 1)
			s.commits(2, n3)
		},
		bad: func(s *story) {
			s.openTwo()
			s.hears(n3, n1, 1, 1, 2)
			s.hears(n3, n1, 0, 1, 1)
			s.commits(2, n3)
		},
		fails: SetOf(CommitVerified),
		first: site{CommitVerified, record.Committed, n3},
	},
	{
		name: "what a follower has accepted is verified; what it has refused is not",
		good: func(s *story) {
			s.openTwo()
			s.hears(n3, n1, 2, 2, 1)
			s.accepts(n3, n1, 1, 2, 1)
			s.hears(n3, n1, 1, 1, 2)
			s.commits(2, n3)
		},
		bad: func(s *story) {
			s.openTwo()
			s.refusesEntries(n3, n1, 2)
			s.hears(n3, n1, 1, 1, 2)
			s.commits(2, n3)
		},
		fails: SetOf(CommitVerified),
		first: site{CommitVerified, record.Committed, n3},
	},
	{
		name: "a message of an earlier leader changes nothing of what the present one has told",
		good: func(s *story) {
			s.secondTerm()
			s.hears(n3, n2, 2, 2, 1)
			s.terms[n1] = 1
			s.hears(n3, n1, 0, 1, 1)
			s.commits(1, n3)
		},
		bad: func(s *story) {
			s.secondTerm()
			s.terms[n1] = 1
			s.hears(n3, n1, 0, 1, 1)
			s.commits(1, n3)
		},
		fails: SetOf(CommitVerified),
		first: site{CommitVerified, record.Committed, n3},
	},
	{
		name: "a snapshot that need not be installed says what is committed",
		good: func(s *story) { s.openTwo(); s.wholeSnapshot(true); s.commits(2, n3) },
		bad:  func(s *story) { s.openTwo(); s.wholeSnapshot(false); s.commits(2, n3) },

		fails: SetOf(CommitVerified),
		first: site{CommitVerified, record.Committed, n3},
	},
	{
		name: "a snapshot may be answered like entries, also after a crash that lost the same answer",
		good: func(s *story) { s.holdsAccepted(); s.wholeSnapshot(true); s.accepts(n3, n1, 1, 2, 1) },
		bad:  func(s *story) { s.holdsAccepted(); s.accepts(n3, n1, 1, 2, 1) },

		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
	{
		name: "who has left the term of its leader need not stand by it",
		good: func(s *story) {
			s.opens()
			s.hears(n3, n1, 1, 1, 1)
			s.accepts(n3, n1, 1, 1, 1)
			s.enters(n3, 2, raft.None)
			s.stands(n2, 3)
			s.voteOf(n3, n2, 3, 1, 1)
		},
		bad: func(s *story) {
			s.opens()
			s.hears(n3, n1, 1, 1, 1)
			s.accepts(n3, n1, 1, 1, 1)
			s.stands(n2, 3)
			s.voteOf(n3, n2, 3, 1, 1)
		},
		fails: SetOf(VoteLoyal),
		first: site{VoteLoyal, record.Sent, n3},
	},
	{
		name: "a refusal may wait, and be sent when there is another request",
		good: func(s *story) {
			s.opens()
			s.holdsRefusal()
			s.asksForLeader()
			s.refusesVote(n3, n2)
		},
		bad: func(s *story) {
			s.opens()
			s.asksForLeader()
			s.holdsRefusal()
		},
		fails: SetOf(VoteLoyal),
		first: site{VoteLoyal, record.Held, n3},
	},
	{
		name: "a configuration may count when it is applied, not when the log has it",
		good: func(s *story) { s.withoutN3(); s.elects(n2, 2, 2, 1, n3) },
		bad:  func(s *story) { s.withoutN3(); s.elects(n2, 2, 2, 1) },

		fails: SetOf(ElectedByMajority),
		first: site{ElectedByMajority, record.BecameLeader, n2},
	},
	{
		name: "a pre-vote for the term of the leader deposes nobody",
		good: func(s *story) { s.hearsN1(); s.wouldVoteIn(1) },
		bad:  func(s *story) { s.hearsN1(); s.wouldVoteIn(2) },

		fails: SetOf(VoteLoyal),
		first: site{VoteLoyal, record.Sent, n3},
	},
	{
		name: "who acknowledges no entry promises nothing",
		good: func(s *story) { s.meetsSecondLeader(); s.accepts(n3, n2, 2, 0, 0) },
		bad:  func(s *story) { s.meetsSecondLeader(); s.accepts(n3, n2, 2, 1, 1) },

		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
}
