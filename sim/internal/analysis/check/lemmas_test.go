package check

import (
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/record"
)

func TestLemmaVerdicts(t *testing.T) { testVerdicts(t, lemmaVerdicts, judgeLogs) }

// lemmaVerdicts are those of lemmas. All checks are on: the stories tell all that leads to what
// happens in them. Where a correct run needs an exemption, the good twin is such a run.
var lemmaVerdicts = slices.Concat(diskVerdicts, messageVerdicts, lifeVerdicts, closeVerdicts,
	orderVerdicts, snapshotVerdicts, restartVerdicts, membershipVerdicts, damageVerdicts, stickinessVerdicts,
	catchUpVerdicts, quorumVerdicts, transferVerdicts)

// messageVerdicts are of votes, entries and commits, as they go from server to server.
var messageVerdicts = []verdict{
	{
		// The later term makes the promise no lie, but the first vote has left.
		name: "a server votes once in a term",
		good: func(s *story) {
			s.opens()
			s.enters(n3, 2, n2)
			s.grants(n3, n2, 2)
			s.enters(n3, 3, n1)
			s.grants(n3, n1, 3)
			s.grants(n3, n2, 2)
		},
		bad: func(s *story) {
			s.opens()
			s.enters(n3, 2, n2)
			s.grants(n3, n2, 2)
			s.enters(n3, 3, n1)
			s.grants(n3, n1, 3)
			s.grants(n3, n1, 2)
		},
		fails: SetOf(VoteOnce),
		first: site{VoteOnce, record.Sent, n3},
	},
	{
		// Exemption: a vote that never left may be forgotten.
		name: "a server votes once in a term, over its lives",
		good: func(s *story) {
			s.opens()
			s.follows(n3, 2)
			s.saves(n3, 2, n2)
			s.holdsGrant(n3, n2, 2)
			s.votesAnew()
		},
		bad: func(s *story) {
			s.opens()
			s.follows(n3, 2)
			s.saves(n3, 2, n2)
			s.grants(n3, n2, 2)
			s.votesAnew()
		},
		fails: SetOf(Durability, VoteOnce),
		first: site{Durability, record.Sent, n3},
	},
	{
		name: "a candidate has voted",
		good: func(s *story) { s.opens(); s.stands(n2, 2); s.asks(n2, n3, 1, 1); s.asks(n2, n1, 1, 1) },
		bad: func(s *story) {
			s.opens()
			s.stands(n2, 2)
			s.asks(n2, n3, 1, 1)
			s.saves(n2, 2, n1)
			s.persists(n2)
			s.grants(n2, n1, 2)
		},
		fails: SetOf(VoteOnce),
		first: site{VoteOnce, record.Written, n2},
	},
	{
		name: "a leader has voted",
		good: func(s *story) { s.opens(); s.enters(n1, 2, n2); s.grants(n1, n2, 2) },
		bad:  func(s *story) { s.opens(); s.enters(n1, 1, n2); s.grants(n1, n2, 1) },

		fails: SetOf(VoteOnce),
		first: site{VoteOnce, record.Written, n1},
	},
	{
		name: "a vote is kept until the term ends",
		good: func(s *story) { s.opens(); s.saves(n3, 2, n2); s.saves(n3, 2, n2); s.saves(n3, 3, raft.None) },
		bad:  func(s *story) { s.opens(); s.saves(n3, 2, n2); s.saves(n3, 2, raft.None) },

		fails: SetOf(VoteOnce),
		first: site{VoteOnce, record.Written, n3},
	},
	{
		name: "a vote goes to no shorter log",
		good: func(s *story) { s.opens(); s.stands(n2, 2); s.voteOf(n3, n2, 2, 1, 1) },
		bad:  func(s *story) { s.openTwo(); s.stands(n2, 2); s.voteOf(n1, n2, 2, 1, 1) },

		fails: SetOf(VoteUpToDate),
		first: site{VoteUpToDate, record.Sent, n1},
	},
	{
		name: "a vote goes to no log of an earlier term, however long",
		good: func(s *story) { s.openTwo(); s.stands(n3, 2); s.voteOf(n1, n3, 2, 2, 1) },
		bad: func(s *story) {
			s.opens()
			s.elects(n2, 2, 1, 1, n3)
			s.keeps(2, 2, "", n2)
			s.stands(n3, 3)
			s.voteOf(n2, n3, 3, 7, 1)
		},
		fails: SetOf(VoteUpToDate),
		first: site{VoteUpToDate, record.Sent, n2},
	},
	{
		// Exemption: while the vote was held, others elected n2, and it has sent entries. Nor need
		// who repeats a vote look again.
		name: "a log may grow between a vote and its leaving",
		good: func(s *story) { s.opens(); s.stands(n2, 2); s.asks(n2, n3, 1, 1); s.growsAfter(s.holdsGrant) },
		bad: func(s *story) {
			s.opens()
			s.stands(n2, 2)
			s.asks(n2, n3, 1, 1)
			s.growsAfter(func(raft.ServerID, raft.ServerID, raft.Term) {})
		},
		fails: SetOf(VoteUpToDate),
		first: site{VoteUpToDate, record.Sent, n3},
	},
	{
		// Exemption: the vote that leaves second was given when the log had not grown, too.
		name: "two held votes leave late",
		good: func(s *story) { s.opens(); s.growsAfterTwo(s.holdsGrant) },
		bad: func(s *story) {
			s.opens()
			s.growsAfterTwo(func(raft.ServerID, raft.ServerID, raft.Term) {})
		},
		fails: SetOf(VoteUpToDate),
		first: site{VoteUpToDate, record.Sent, n3},
	},
	{
		name: "half is no majority",
		good: func(s *story) { s.starts(n1, n2, n3, n4); s.elects(n1, 1, 0, 0, n2, n4) },
		bad:  func(s *story) { s.starts(n1, n2, n3, n4); s.elects(n1, 1, 0, 0, n2) },

		fails: SetOf(ElectedByMajority),
		first: site{ElectedByMajority, record.BecameLeader, n1},
	},
	{
		name: "a leader has the votes of a majority",
		good: func(s *story) { s.starts(n1, n2, n3, n4, n5); s.elects(n1, 1, 0, 0, n2, n3) },
		bad: func(s *story) {
			s.starts(n1, n2, n3, n4, n5)
			s.stands(n1, 1)
			s.voteOf(n2, n1, 1, 0, 0)
			s.granted(n2, n1, 1)
			s.granted(n2, n1, 1)
			s.leads(n1, 1)
		},
		fails: SetOf(ElectedByMajority),
		first: site{ElectedByMajority, record.BecameLeader, n1},
	},
	{
		name: "a candidate's own vote counts when it is durable",
		good: func(s *story) {
			s.starts(n1)
			s.stands(n1, 1)
			s.leads(n1, 1)
		},
		bad: func(s *story) {
			s.starts(n1)
			s.saves(n1, 1, n1)
			s.leads(n1, 1)
		},
		fails: SetOf(ElectedByMajority),
		first: site{ElectedByMajority, record.BecameLeader, n1},
	},
	{
		name: "votes of an earlier term elect nobody",
		good: func(s *story) {
			s.starts(n1, n2, n3)
			s.stands(n1, 1)
			s.voteOf(n2, n1, 1, 0, 0)
			s.stands(n1, 2)
			s.granted(n2, n1, 1)
			s.voteOf(n3, n1, 2, 0, 0)
			s.leads(n1, 2)
		},
		bad: func(s *story) {
			s.starts(n1, n2, n3)
			s.stands(n1, 1)
			s.voteOf(n2, n1, 1, 0, 0)
			s.stands(n1, 2)
			s.granted(n2, n1, 1)
			s.leads(n1, 2)
		},
		fails: SetOf(ElectedByMajority),
		first: site{ElectedByMajority, record.BecameLeader, n1},
	},
	{
		name: "votes of an earlier life elect nobody",
		good: func(s *story) {
			s.starts(n1, n2, n3)
			s.stands(n1, 1)
			s.voteOf(n2, n1, 1, 0, 0)
			s.leads(n1, 1)
		},
		bad: func(s *story) {
			s.starts(n1, n2, n3)
			s.stands(n1, 1)
			s.voteOf(n2, n1, 1, 0, 0)
			s.crashes(n1)
			s.gives(n1, 1, n1, 0)
			s.leads(n1, 1)
		},
		fails: SetOf(ElectedByMajority),
		first: site{ElectedByMajority, record.BecameLeader, n1},
	},
	{
		name: "entries of an earlier term commit only with one of the own",
		good: func(s *story) { s.secondTerm(); s.keeps(3, 2, "", n2, n3); s.commits(3, n2) },
		bad:  func(s *story) { s.secondTerm(); s.commits(2, n2) },

		fails: SetOf(CommitOwnTerm),
		first: site{CommitOwnTerm, record.Committed, n2},
	},
	{
		name: "a leader counts itself when its disk holds the entry",
		good: func(s *story) { s.opens(); s.keeps(2, 1, "x", n1, n2); s.commits(2, n1) },
		bad: func(s *story) {
			s.opens()
			s.appends(n1, 2, 1, "x")
			s.stores(n1, 2, 1)
			s.keeps(2, 1, "x", n2)
			s.commits(2, n1)
		},
		fails: SetOf(CommitDurable),
		first: site{CommitDurable, record.Committed, n1},
	},
	{
		// Exemption: n3 has crashed since, and what its disk gives back is not yet known.
		name: "who held an entry on disk counts",
		good: func(s *story) {
			s.opens()
			s.keeps(2, 1, "x", n1, n3)
			s.crashes(n3)
			s.commits(2, n1)
		},
		bad: func(s *story) {
			s.opens()
			s.keeps(2, 1, "x", n1)
			s.appends(n3, 2, 1, "x")
			s.stores(n3, 2, 1)
			s.crashes(n3)
			s.commits(2, n1)
		},
		fails: SetOf(CommitDurable),
		first: site{CommitDurable, record.Committed, n1},
	},
	{
		name: "a follower commits what its leader has committed",
		good: func(s *story) { s.openTwo(); s.hears(n2, n1, 0, 1, 1); s.commits(1, n2) },
		bad:  func(s *story) { s.openTwo(); s.hears(n2, n1, 0, 1, 0); s.commits(1, n2) },

		fails: SetOf(CommitVerified),
		first: site{CommitVerified, record.Committed, n2},
	},
	{
		name: "a follower commits what its leader has verified",
		good: func(s *story) { s.openTwo(); s.hears(n3, n1, 1, 2, 2); s.commits(2, n3) },
		bad:  func(s *story) { s.openTwo(); s.hears(n3, n1, 1, 1, 2); s.commits(2, n3) },

		fails: SetOf(CommitVerified),
		first: site{CommitVerified, record.Committed, n3},
	},
	{
		name: "a follower heeds the leader of its term",
		good: func(s *story) {
			s.openTwo()
			s.enters(n3, 2, raft.None)
			s.terms[n2] = 2
			s.hears(n3, n2, 1, 2, 2)
			s.commits(2, n3)
		},
		bad: func(s *story) {
			s.openTwo()
			s.hears(n3, n1, 1, 2, 2)
			s.enters(n3, 2, raft.None)
			s.commits(2, n3)
		},
		fails: SetOf(CommitVerified),
		first: site{CommitVerified, record.Committed, n3},
	},
	{
		name: "what a follower attests stands in the leader's log",
		good: func(s *story) { s.openTwo(); s.accepts(n3, n1, 1, 2, 1) },
		bad: func(s *story) {
			s.opens()
			s.elects(n2, 2, 1, 1, n1)
			s.keeps(2, 2, "", n2)
			s.enters(n3, 2, raft.None)
			s.appends(n1, 2, 2, "")
			s.stores(n1, 2, 1)
			s.message(record.Held, raft.AppendEntriesResponse, n1, n2,
				record.Record{Index: 2, EntryTerm: 1})
		},
		fails: SetOf(AppendAgrees),
		first: site{AppendAgrees, record.Held, n1},
	},
	{
		// Exemption: n2 has stepped down, and its log may have been rewritten since.
		name: "what a follower takes in stands in the leader's log",
		good: func(s *story) {
			s.opens()
			s.follows(n1, 2)
			s.keeps(2, 1, "x", n3)
			s.accepts(n3, n1, 1, 2, 1)
		},
		bad: func(s *story) { s.opens(); s.keeps(2, 1, "x", n3) },

		fails: SetOf(AppendAgrees),
		first: site{AppendAgrees, record.Appended, n3},
	},
	{
		name: "a follower drops nothing that the leader holds",
		good: func(s *story) {
			s.starts(n4, n5)
			s.opens()
			s.keeps(2, 1, "x", n1, n3)
			s.elects(n2, 2, 1, 1, n4, n5)
			s.keeps(2, 2, "", n2)
			s.replaces(n3)
		},
		bad: func(s *story) {
			s.starts(n4, n5)
			s.opens()
			s.keeps(2, 1, "x", n1, n3)
			s.truncates(n3, 1)
			s.appends(n3, 2, 1, "x")
		},

		fails: SetOf(AppendAgrees),
		first: site{AppendAgrees, record.Truncated, n3},
	},
	{
		// The votes for n3 in term 4 are late: n1, elected in term 5, commits before n3 even leads,
		// and n3 lacks what is committed. That is no crime, since the commit is of term 5. But n3
		// can commit nothing: of each majority, one is in term 5.
		name: "a leader of a lower term is elected late",
		good: func(s *story) { s.lateElection(); s.leads(n3, 4); s.keeps(1, 4, "", n3) },
		bad: func(s *story) {
			s.lateElection()
			s.leads(n3, 4)
			s.keeps(1, 4, "", n3)
			s.commits(1, n3)
		},
		fails: SetOf(CommitDurable, LeaderCompleteness, StateMachineSafety),
		first: site{CommitDurable, record.Committed, n3},
	},
}

// Whatever has a term tells when it falls.
func TestEveryTermCounts(t *testing.T) {
	for _, kind := range []record.Kind{
		record.TimerFired, record.BecameFollower, record.BecameCandidate, record.BecameLeader,
		record.LearnedLeader, record.Truncated, record.Appended, record.Committed, record.Applied,
		record.Written, record.Refused,
	} {
		tale := func(term raft.Term) []record.Record {
			return tell(func(s *story) {
				s.opens()
				s.follows(n3, 2)
				s.put(record.Record{Kind: kind, Server: n3, Term: term, Number: 3})
			})
		}
		if got := failedChecks(judgeAll(tale(2))); got.Has(Monotonic) {
			t.Errorf("a %v of the same term is a fall", kind)
		}
		if got := failedChecks(judgeAll(tale(1))); !got.Has(Monotonic) {
			t.Errorf("a %v of a lower term is none", kind)
		}
	}
}
