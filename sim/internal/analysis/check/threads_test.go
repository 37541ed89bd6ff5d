package check

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

func judgeThreads(records []record.Record) *Checker {
	var j Checker
	j.Reset(unasked)
	j.AllowAnyRaft(false)
	j.AllowThreads()
	j.ExpectStickiness(0, raft.SetOf(n3))
	observe(&j, records)
	return &j
}

func TestThreads(t *testing.T) {
	testVerdicts(t, threadVerdicts, judgeThreads)
	for _, v := range threadVerdicts {
		var j Checker
		j.Reset(unasked)
		j.AllowAnyRaft(false)
		j.ExpectStickiness(0, raft.SetOf(n3))
		observe(&j, tell(v.good))
		if j.First() == nil {
			t.Errorf("%s: a server with one thread may do so too", v.name)
		}
	}
}

// A thread may confirm a leader after others have written to the disk. What it has answered before
// the read confirms nothing.
func TestThreadConfirmsRead(t *testing.T) {
	answers := func(s *story) {
		s.hears(n3, n1, 1, 1, 1)
		s.saves(n3, 1, n1)
		s.persists(n3)
		s.accepts(n3, n1, 1, 1, 1)
	}
	for _, test := range []struct {
		name string
		tale func(*story)
		want site
	}{
		{"after the read", func(s *story) { s.takesToRead(n1, 1, 1); answers(s) }, site{}},
		{"before the read", func(s *story) { answers(s); s.takesToRead(n1, 1, 1) },
			site{ReadCurrent, record.Answered, n1}},
	} {
		t.Run(test.name, func(t *testing.T) {
			var j Checker
			j.Reset(unasked)
			j.AllowAnyRaft(false)
			j.AllowThreads()
			j.ExpectClocks(Clocks{MinElection: 50 * vtime.Millisecond})
			records := tell(func(s *story) { s.opens(); test.tale(s); s.answersRead(n1, 1, 1, 1) })
			observe(&j, records)
			wantFirst(t, &j, records, test.want)
		})
	}
}

// What the judges ask of servers with threads still shows which rule is broken.
func TestThreadsBreakLemmasFirst(t *testing.T) {
	testLemmasFirst(t, func(j *Checker) { j.AllowAnyRaft(false); j.AllowThreads() })
}

// asksEarly: n1 asks n2 for its vote, and gets it, before its own is on disk.
func (s *story) asksEarly() {
	s.starts(n1, n2, n3)
	s.terms[n1] = 1
	s.add(record.Record{Kind: record.BecameCandidate, Server: n1})
	s.saves(n1, 1, raft.None)
	s.persists(n1)
	s.voteOf(n2, n1, 1, 0, 0)
	s.saves(n1, 1, n1)
}

// votesSlowly: n3 votes for n2, whose log has one entry. The vote has yet to leave.
func (s *story) votesSlowly() {
	s.stands(n2, 2)
	s.asks(n2, n3, 1, 1)
	s.enters(n3, 2, n2)
}

// hearsRival: n1 leads term 1, and n2 stands in it and asks n3. That votes before it hears from n1,
// or after.
func (s *story) hearsRival(before bool) {
	s.starts(n1, n2, n3, n4, n5)
	s.elects(n1, 1, 0, 0, n4, n5)
	s.stands(n2, 1)
	s.follows(n3, 1)
	s.asks(n2, n3, 0, 0)
	if before {
		s.saves(n3, 1, n2)
	}
	s.hears(n3, n1, 0, 0, 0)
	s.accepts(n3, n1, 1, 0, 0)
	if !before {
		s.saves(n3, 1, n2)
	}
	s.persists(n3)
	s.grants(n3, n2, 1)
}

// hearsNext: n3 has x, and n1 tells it how far that is committed; n3 hears from n2, which leads term
// 2, before it commits x.
func (s *story) hearsNext(commit raft.Index) {
	s.opens()
	s.keeps(2, 1, "x", n1, n2, n3)
	s.commits(2, n1)
	s.hears(n3, n1, 1, 2, commit)
	s.elects(n2, 2, 2, 1, n1)
	s.hears(n3, n2, 0, 0, 0)
	s.commits(2, n3)
}

// countsLate: n1 has x, as those have, and has been answered so. It commits x when it has heard from
// n2, which leads term 2.
func (s *story) countsLate(ids ...raft.ServerID) {
	s.opens()
	s.keeps(2, 1, "x", ids...)
	s.elects(n2, 2, raft.Index(len(ids)), 1, n3)
	s.hears(n1, n2, 0, 0, 0)
	s.follows(n1, 2)
	s.commits(2, n1)
}

// refusesAgain: n3 refuses what follows an entry, and n1 sends it again and again.
func (s *story) refusesAgain(count int) {
	s.probes(2)
	for range count {
		s.refusesEntries(n3, n1, 2)
		s.sends(n1, n3, 2, 1)
	}
}

// swaps: n1 is asked to put a server in the place of another, and adds one first.
func (s *story) swaps(old, by, adds raft.ServerID) {
	s.two()
	before := raft.Servers(3)
	s.wants(n1, raft.Membership{Voters: before.Without(old).With(by)})
	s.joins(raft.Membership{Voters: before.With(adds)}, n1)
}

// threadVerdicts are of what only a server with threads may do, see [Checker.AllowThreads].
var threadVerdicts = []verdict{
	{
		name:  "a candidate's own vote is on disk when it leads, though not when it asks for others",
		good:  func(s *story) { s.asksEarly(); s.persists(n1); s.leads(n1, 1) },
		bad:   func(s *story) { s.asksEarly(); s.leads(n1, 1) },
		fails: SetOf(ElectedByMajority),
		first: site{ElectedByMajority, record.BecameLeader, n1},
	},
	{
		name: "a vote is written in two steps, and given once",
		good: func(s *story) {
			s.opens()
			s.follows(n3, 2)
			s.saves(n3, 2, n1)
			s.saves(n3, 2, n2)
			s.persists(n3)
			s.grants(n3, n2, 2)
		},
		bad: func(s *story) {
			s.opens()
			s.enters(n3, 2, n1)
			s.grants(n3, n1, 2)
			s.enters(n3, 2, n2)
			s.grants(n3, n2, 2)
		},
		fails: SetOf(VoteOnce),
		first: site{VoteOnce, record.Sent, n3},
	},
	{
		name: "what counts is the voter's log when it votes, whoever has asked since",
		good: func(s *story) {
			s.opens()
			s.votesSlowly()
			s.appends(n3, 2, 2, "")
			s.grants(n3, n2, 2)
		},
		bad: func(s *story) {
			s.opens()
			s.keeps(2, 1, "x", n1, n3)
			s.votesSlowly()
			s.stands(n1, 2)
			s.asks(n1, n3, 2, 1)
			s.grants(n3, n2, 2)
		},
		fails: SetOf(VoteUpToDate),
		first: site{VoteUpToDate, record.Sent, n3},
	},
	{
		name: "a vote may leave when its voter has written a later term, and has a longer log",
		good: func(s *story) {
			s.opens()
			s.votesSlowly()
			s.saves(n3, 3, raft.None)
			s.appends(n3, 2, 3, "")
			s.grants(n3, n2, 2)
		},
		bad: func(s *story) {
			s.opens()
			s.votesSlowly()
			s.saves(n3, 3, raft.None)
			s.grants(n3, n1, 2)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
	{
		name:  "what counts is whether it heard from a leader when it votes",
		good:  func(s *story) { s.hearsRival(true) },
		bad:   func(s *story) { s.hearsRival(false) },
		fails: SetOf(VoteLoyal),
		first: site{VoteLoyal, record.Sent, n3},
	},
	{
		name: "a term is current when the disk has it, and none is written after a later one",
		good: func(s *story) {
			s.opens()
			s.saves(n3, 2, raft.None)
			s.fires(n3, raft.MinElectionTimer)
			s.persists(n3)
			s.follows(n3, 2)
		},
		bad: func(s *story) {
			s.opens()
			s.saves(n3, 2, raft.None)
			s.saves(n3, 1, n1)
		},
		fails: SetOf(Monotonic),
		first: site{Monotonic, record.Written, n3},
	},
	{
		name:  "a follower commits what an earlier leader has told it, when it has heard the next",
		good:  func(s *story) { s.hearsNext(2) },
		bad:   func(s *story) { s.hearsNext(1) },
		fails: SetOf(CommitVerified),
		first: site{CommitVerified, record.Committed, n3},
	},
	{
		name:  "a leader still counts answers when it has heard of the next",
		good:  func(s *story) { s.countsLate(n1, n2) },
		bad:   func(s *story) { s.countsLate(n1) },
		fails: SetOf(CommitDurable, LeaderCompleteness),
		first: site{CommitDurable, record.Committed, n1},
	},
	{
		name: "what a follower refuses and yet holds was an earlier message",
		good: func(s *story) {
			s.openTwo()
			s.hearsAfter(n3, n1, 2, 1, 2)
			s.refusal(record.Sent, n3, n1, 2)
			s.commits(2, n3)
		},
		bad: func(s *story) {
			s.openTwo()
			s.hearsAfter(n3, n1, 2, 2, 2)
			s.refusal(record.Sent, n3, n1, 2)
			s.commits(2, n3)
		},
		fails: SetOf(CommitVerified),
		first: site{CommitVerified, record.Committed, n3},
	},
	{
		name: "a follower may refuse an earlier message than the last",
		good: func(s *story) {
			s.openTwo()
			s.hears(n3, n1, 1, 1, 0)
			s.hears(n3, n1, 0, 2, 2)
			s.refusal(record.Sent, n3, n1, 1)
			s.commits(2, n3)
		},
		bad: func(s *story) {
			s.openTwo()
			s.hears(n3, n1, 2, 2, 2)
			s.refusal(record.Sent, n3, n1, 2)
			s.commits(2, n3)
		},
		fails: SetOf(CommitVerified),
		first: site{CommitVerified, record.Committed, n3},
	},
	{
		name:  "a leader may not have waited for a refusal, but hears of one of many",
		good:  func(s *story) { s.refusesAgain(emptyMax) },
		bad:   func(s *story) { s.refusesAgain(emptyMax + 1) },
		fails: SetOf(AppendGoesOn),
		first: site{AppendGoesOn, record.Sent, n1},
	},
	{
		name:  "a change may take one server after another",
		good:  func(s *story) { s.swaps(n3, n4, n4) },
		bad:   func(s *story) { s.swaps(n3, n4, n5) },
		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Written, n1},
	},
	{
		name: "a change may come when others have been refused",
		good: func(s *story) {
			s.two()
			s.wants(n1, learners)
			s.wants(n1, moved)
			s.last().Success = false
			s.joins(learners, n1)
		},
		bad: func(s *story) {
			s.two()
			s.wants(n1, learners)
			s.wants(n1, moved)
			s.joins(learners, n1)
		},
		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Written, n1},
	},
	{
		name: "a leader may refuse late what it was asked before its election, and nothing else",
		good: func(s *story) {
			s.starts(n1, n2, n3)
			s.begs(1, 1)
			s.elects(n1, 1, 0, 0, n2, n3)
			s.refuses(n1, 1, 1)
		},
		bad: func(s *story) {
			s.starts(n1, n2, n3)
			s.elects(n1, 1, 0, 0, n2, n3)
			s.stalls(n1, vtime.Second)
			s.begs(1, 1)
			s.refuses(n1, 1, 1)
		},
		fails: SetOf(Sessions),
		first: site{Sessions, record.Refused, n1},
	},
}

// hearsAfter: a server hears how far its log is committed, in a request without entries that begins
// after one of that term.
func (s *story) hearsAfter(id, leader raft.ServerID, previous raft.Index, term raft.Term, commit raft.Index) {
	s.message(record.Delivered, raft.AppendEntries, leader, id,
		record.Record{Index: previous, EntryTerm: term, Commit: commit})
}
