package check

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

func checkThreads(records []record.Record) *Checker {
	var checker Checker
	checker.Reset(noClients)
	checker.AllowAnyRaft(false)
	checker.AllowThreads()
	checker.ExpectStickiness(0, raft.SetOf(n3))
	observe(&checker, records)
	return &checker
}

// TestThreads checks the pairs of good and bad scripts (see [twinCase]) for multithreaded servers.
// It also checks that each good script fails without AllowThreads, or for raftkv/raft if all other
// implementations may behave that way.
func TestThreads(t *testing.T) {
	needsNoThreads := map[string]bool{
		"a follower commits what an earlier leader has told it, when it has heard the next": true,
		"a leader may not have waited for a refusal, but hears of one of many":              true,
		"a change may take one server after another":                                        true,
		"a change may come when others have been refused":                                   true,
	}
	testCases(t, threadCases, checkThreads)
	for _, v := range threadCases {
		var checker Checker
		checker.Reset(noClients)
		if !needsNoThreads[v.name] {
			checker.AllowAnyRaft(false)
		}
		checker.ExpectClocks(Clocks{MinElection: vtime.Second})
		checker.ExpectStickiness(0, raft.SetOf(n3))
		observe(&checker, build(v.good))
		if checker.First() == nil {
			t.Errorf("%s: a server with one thread may do so too", v.name)
		}
	}
}

// TestThreadConfirmsRead checks that a thread's response confirms a read even if other threads
// wrote to the disk in between. A response from before the read must not confirm it.
func TestThreadConfirmsRead(t *testing.T) {
	answers := func(s *script) {
		s.receivesAppend(n3, n1, 1, 1, 1)
		s.writesVote(n3, 1, n1)
		s.persists(n3)
		s.acknowledges(n3, n1, 1, 1, 1)
	}
	for _, test := range []struct {
		name  string
		steps func(*script)
		want  site
	}{
		{"after the read", func(s *script) { s.acceptsRead(n1, 1, 1); answers(s) }, site{}},
		{"before the read", func(s *script) { answers(s); s.acceptsRead(n1, 1, 1) },
			site{ReadCurrent, record.Answered, n1}},
	} {
		t.Run(test.name, func(t *testing.T) {
			var checker Checker
			checker.Reset(noClients)
			checker.AllowAnyRaft(false)
			checker.AllowThreads()
			checker.ExpectClocks(Clocks{MinElection: 50 * vtime.Millisecond})
			records := build(func(s *script) { s.bootstrap(); test.steps(s); s.answersRead(n1, 1, 1, 1) })
			observe(&checker, records)
			wantFirst(t, &checker, records, test.want)
		})
	}
}

// TestThreadsBreakLemmasFirst checks that the relaxed checks for multithreaded servers still
// identify each broken rule.
func TestThreadsBreakLemmasFirst(t *testing.T) {
	testInvariantsFirst(t, func(checker *Checker) { checker.AllowAnyRaft(false); checker.AllowThreads() })
}

// requestsVoteEarly makes n1 request and receive the vote of n2 before its own vote is durable.
func (s *script) requestsVoteEarly() {
	s.starts(n1, n2, n3)
	s.terms[n1] = 1
	s.add(record.Record{Kind: record.BecameCandidate, Server: n1})
	s.writesVote(n1, 1, raft.None)
	s.persists(n1)
	s.exchangesVote(n2, n1, 1, 0, 0)
	s.writesVote(n1, 1, n1)
}

// votesSlowly makes n3 persist a vote for n2, whose log has one entry, without sending it.
func (s *script) votesSlowly() {
	s.startsElection(n2, 2)
	s.requestsVote(n2, n3, 1, 1)
	s.entersTerm(n3, 2, n2)
}

// votesForRival makes n3 vote for n2 in term 1, although n1 leads that term. If before is set, n3
// writes the vote before it hears from n1.
func (s *script) votesForRival(before bool) {
	s.starts(n1, n2, n3, n4, n5)
	s.winsElection(n1, 1, 0, 0, n4, n5)
	s.startsElection(n2, 1)
	s.follows(n3, 1)
	s.requestsVote(n2, n3, 0, 0)
	if before {
		s.writesVote(n3, 1, n2)
	}
	s.receivesAppend(n3, n1, 0, 0, 0)
	s.acknowledges(n3, n1, 1, 0, 0)
	if !before {
		s.writesVote(n3, 1, n2)
	}
	s.persists(n3)
	s.sendsVote(n3, n2, 1)
}

// commitsAfterNewLeader makes n1 send x and the given commit index to n3. Then n3 hears from n2,
// the leader of term 2, and only afterward commits x.
func (s *script) commitsAfterNewLeader(commit raft.Index) {
	s.bootstrap()
	s.persistsEntry(2, 1, "x", n1, n2, n3)
	s.commits(2, n1)
	s.receivesAppend(n3, n1, 1, 2, commit)
	s.winsElection(n2, 2, 2, 1, n1)
	s.receivesAppend(n3, n2, 0, 0, 0)
	s.commits(2, n3)
}

// commitsOvertaken is like commitsAfterNewLeader, but the request of n2 arrives first. n3 is still in term 1 when
// the request of n1 arrives.
func (s *script) commitsOvertaken(commit raft.Index) {
	s.bootstrap()
	s.persistsEntry(2, 1, "x", n1, n2, n3)
	s.commits(2, n1)
	s.winsElection(n2, 2, 2, 1, n1)
	request := record.Record{Kind: record.Delivered, Message: raft.AppendEntries, Server: n2, Peer: n3, Term: 2}
	s.add(request)
	request.Server, request.Term, request.Index, request.EntryTerm, request.Commit = n1, 1, 2, 1, commit
	s.add(request)
	s.follows(n3, 2)
	s.commits(2, n3)
}

// countsLate makes the servers in ids persist x. Then n1 hears from n2, the leader of term 2, and
// only afterward commits x.
func (s *script) countsLate(ids ...raft.ServerID) {
	s.bootstrap()
	s.persistsEntry(2, 1, "x", ids...)
	s.winsElection(n2, 2, raft.Index(len(ids)), 1, n3)
	s.receivesAppend(n1, n2, 0, 0, 0)
	s.follows(n1, 2)
	s.commits(2, n1)
}

// rejectsRepeatedly makes n3 reject the same request count times, and n1 resend it each time.
func (s *script) rejectsRepeatedly(count int) {
	s.probes(2)
	for range count {
		s.rejectsEntries(n3, n1, 2)
		s.sendsAppend(n1, n3, 2, 1)
	}
}

// swaps asks n1 to replace the server old with the server by. The first configuration that n1 then
// appends adds one voter, given by adds.
func (s *script) swaps(old, by, adds raft.ServerID) {
	s.bootstrapSpares()
	before := raft.Servers(3)
	s.requestsChange(n1, raft.Membership{Voters: before.Without(old).With(by)})
	s.reconfigures(raft.Membership{Voters: before.With(adds)}, n1)
}

// threadCases covers behavior that only multithreaded servers may show. See [Checker.AllowThreads].
var threadCases = []twinCase{
	{
		name:  "a candidate's own vote is on disk when it leads, though not when it asks for others",
		good:  func(s *script) { s.requestsVoteEarly(); s.persists(n1); s.leads(n1, 1) },
		bad:   func(s *script) { s.requestsVoteEarly(); s.leads(n1, 1) },
		fails: SetOf(ElectedByMajority),
		first: site{ElectedByMajority, record.BecameLeader, n1},
	},
	{
		name: "a vote is written in two steps, and given once",
		good: func(s *script) {
			s.bootstrap()
			s.follows(n3, 2)
			s.writesVote(n3, 2, n1)
			s.writesVote(n3, 2, n2)
			s.persists(n3)
			s.sendsVote(n3, n2, 2)
		},
		bad: func(s *script) {
			s.bootstrap()
			s.entersTerm(n3, 2, n1)
			s.sendsVote(n3, n1, 2)
			s.entersTerm(n3, 2, n2)
			s.sendsVote(n3, n2, 2)
		},
		fails: SetOf(VoteOnce),
		first: site{VoteOnce, record.Sent, n3},
	},
	{
		name: "what counts is the voter's log when it votes, whoever has asked since",
		good: func(s *script) {
			s.bootstrap()
			s.votesSlowly()
			s.appends(n3, 2, 2, "")
			s.sendsVote(n3, n2, 2)
		},
		bad: func(s *script) {
			s.bootstrap()
			s.persistsEntry(2, 1, "x", n1, n3)
			s.votesSlowly()
			s.startsElection(n1, 2)
			s.requestsVote(n1, n3, 2, 1)
			s.sendsVote(n3, n2, 2)
		},
		fails: SetOf(VoteUpToDate),
		first: site{VoteUpToDate, record.Sent, n3},
	},
	{
		name: "a vote may leave when its voter has written a later term, and has a longer log",
		good: func(s *script) {
			s.bootstrap()
			s.votesSlowly()
			s.writesVote(n3, 3, raft.None)
			s.appends(n3, 2, 3, "")
			s.sendsVote(n3, n2, 2)
		},
		bad: func(s *script) {
			s.bootstrap()
			s.votesSlowly()
			s.writesVote(n3, 3, raft.None)
			s.sendsVote(n3, n1, 2)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
	{
		name:  "what counts is whether it heard from a leader when it votes",
		good:  func(s *script) { s.votesForRival(true) },
		bad:   func(s *script) { s.votesForRival(false) },
		fails: SetOf(VoteLoyal),
		first: site{VoteLoyal, record.Sent, n3},
	},
	{
		name: "a term is current when the disk has it, and none is written after a later one",
		good: func(s *script) {
			s.bootstrap()
			s.writesVote(n3, 2, raft.None)
			s.fires(n3, raft.MinElectionTimer)
			s.persists(n3)
			s.follows(n3, 2)
		},
		bad: func(s *script) {
			s.bootstrap()
			s.writesVote(n3, 2, raft.None)
			s.writesVote(n3, 1, n1)
		},
		fails: SetOf(Monotonic),
		first: site{Monotonic, record.Written, n3},
	},
	{
		name:  "a follower commits what an earlier leader has told it, when it has heard the next",
		good:  func(s *script) { s.commitsAfterNewLeader(2) },
		bad:   func(s *script) { s.commitsAfterNewLeader(1) },
		fails: SetOf(CommitVerified),
		first: site{CommitVerified, record.Committed, n3},
	},
	{
		name:  "a follower commits what an earlier leader tells it before it adopts the next term",
		good:  func(s *script) { s.commitsOvertaken(2) },
		bad:   func(s *script) { s.commitsOvertaken(1) },
		fails: SetOf(CommitVerified),
		first: site{CommitVerified, record.Committed, n3},
	},
	{
		name:  "a leader still counts answers when it has heard of the next",
		good:  func(s *script) { s.countsLate(n1, n2) },
		bad:   func(s *script) { s.countsLate(n1) },
		fails: SetOf(CommitDurable, LeaderCompleteness),
		first: site{CommitDurable, record.Committed, n1},
	},
	{
		name: "what a follower refuses and yet holds was an earlier message",
		good: func(s *script) {
			s.bootstrapTwo()
			s.receivesHeartbeat(n3, n1, 2, 1, 2)
			s.rejection(record.Sent, n3, n1, 2)
			s.commits(2, n3)
		},
		bad: func(s *script) {
			s.bootstrapTwo()
			s.receivesHeartbeat(n3, n1, 2, 2, 2)
			s.rejection(record.Sent, n3, n1, 2)
			s.commits(2, n3)
		},
		fails: SetOf(CommitVerified),
		first: site{CommitVerified, record.Committed, n3},
	},
	{
		name: "a follower may refuse an earlier message than the last",
		good: func(s *script) {
			s.bootstrapTwo()
			s.receivesAppend(n3, n1, 1, 1, 0)
			s.receivesAppend(n3, n1, 0, 2, 2)
			s.rejection(record.Sent, n3, n1, 1)
			s.commits(2, n3)
		},
		bad: func(s *script) {
			s.bootstrapTwo()
			s.receivesAppend(n3, n1, 2, 2, 2)
			s.rejection(record.Sent, n3, n1, 2)
			s.commits(2, n3)
		},
		fails: SetOf(CommitVerified),
		first: site{CommitVerified, record.Committed, n3},
	},
	{
		name:  "a leader may not have waited for a refusal, but hears of one of many",
		good:  func(s *script) { s.rejectsRepeatedly(maxEmptyHeartbeats) },
		bad:   func(s *script) { s.rejectsRepeatedly(maxEmptyHeartbeats + 1) },
		fails: SetOf(AppendGoesOn),
		first: site{AppendGoesOn, record.Sent, n1},
	},
	{
		name:  "a change may take one server after another",
		good:  func(s *script) { s.swaps(n3, n4, n4) },
		bad:   func(s *script) { s.swaps(n3, n4, n5) },
		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Written, n1},
	},
	{
		name: "a change may come when others have been refused",
		good: func(s *script) {
			s.bootstrapSpares()
			s.requestsChange(n1, learners)
			s.requestsChange(n1, moved)
			s.last().Success = false
			s.reconfigures(learners, n1)
		},
		bad: func(s *script) {
			s.bootstrapSpares()
			s.requestsChange(n1, learners)
			s.requestsChange(n1, moved)
			s.reconfigures(learners, n1)
		},
		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Written, n1},
	},
	{
		name: "a leader may refuse late what it was asked before its election, and nothing else",
		good: func(s *script) {
			s.starts(n1, n2, n3)
			s.invokesGet(1, 1)
			s.winsElection(n1, 1, 0, 0, n2, n3)
			s.rejectsRequest(n1, 1, 1)
		},
		bad: func(s *script) {
			s.starts(n1, n2, n3)
			s.winsElection(n1, 1, 0, 0, n2, n3)
			s.stalls(n1, vtime.Second)
			s.invokesGet(1, 1)
			s.rejectsRequest(n1, 1, 1)
		},
		fails: SetOf(Sessions),
		first: site{Sessions, record.Refused, n1},
	},
}

// receivesHeartbeat delivers an empty AppendEntries request with the given previous entry and
// commit index.
func (s *script) receivesHeartbeat(id, leader raft.ServerID, previous raft.Index, term raft.Term, commit raft.Index) {
	s.message(record.Delivered, raft.AppendEntries, leader, id,
		record.Record{Index: previous, EntryTerm: term, Commit: commit})
}
