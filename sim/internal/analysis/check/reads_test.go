package check

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/stored"
	"raftkv/sim/record"
)

// readsStale: n2 answers that a key is missing, from a store through that entry. The second has made it.
func (s *story) readsStale(through raft.Index) {
	s.opens()
	s.invokes(1, 1, "x", "a", 0, 0)
	s.makes(n1, 1, 1, 2)
	s.keeps(2, 1, "x", n1, n2)
	s.commits(2, n1)
	s.returns(1, 1, 2, "x", record.OK)
	s.begs(1, 2)
	s.add(record.Record{
		Kind: record.TakenToRead, Server: n2, Client: 1, Operation: 2, Success: true,
	})
	s.answersRead(n2, 1, 2, through)
}

// readVerdicts are stories of reads without an entry (thesis §6.4), and their twins.
var readVerdicts = []verdict{
	{
		name:  "a deposed leader reads what it has applied",
		fails: SetOf(ReadCurrent),
		first: site{ReadCurrent, record.Answered, n1},
		// The read was taken before entry 2 was committed: it need not see it.
		good: func(s *story) {
			s.opens()
			s.takesToRead(n1, 1, 1)
			s.keeps(2, 1, "", n1, n3)
			s.commits(2, n1)
			s.answersRead(n1, 1, 1, 1)
		},
		bad: func(s *story) {
			s.opens()
			s.keeps(2, 1, "", n1, n3)
			s.commits(2, n1)
			s.takesToRead(n1, 1, 1)
			s.answersRead(n1, 1, 1, 1)
		},
	},
	{
		name:  "a deposed leader takes a read",
		fails: SetOf(ReadCurrent),
		first: site{ReadCurrent, record.Answered, n1},
		// The client asks again, and again too late; but the first time it was early enough.
		good: func(s *story) {
			s.opens()
			s.takesToRead(n1, 1, 1)
			s.elects(n2, 2, 1, 1, n3)
			s.takesToRead(n1, 1, 1)
			s.answersRead(n1, 1, 1, 1)
		},
		bad: func(s *story) {
			s.opens()
			s.elects(n2, 2, 1, 1, n3)
			s.takesToRead(n1, 1, 1)
			s.elects(n3, 3, 1, 1, n2) // when it answers another has been elected since
			s.answersRead(n1, 1, 1, 1)
		},
	},
	{
		name:  "a server answers what it has not taken",
		fails: SetOf(ReadCurrent),
		first: site{ReadCurrent, record.Answered, n2},
		good: func(s *story) {
			s.opens()
			s.takesToRead(n1, 1, 1)
			s.takesToRead(n2, 1, 1) // the client has asked again
			s.answersRead(n2, 1, 1, 1)
			s.answersRead(n1, 1, 1, 1)
		},
		bad: func(s *story) {
			s.opens()
			s.takesToRead(n1, 1, 1)
			s.answersRead(n2, 1, 1, 1)
		},
	},
	{
		name:  "a server that may miss writes answers what never was",
		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.Answered, n2},
		good:  func(s *story) { s.readsStale(1) }, // when the key was missing
		bad:   func(s *story) { s.readsStale(2) },
	},
	{
		name:  "a client hears another answer than was given",
		fails: SetOf(Acknowledged),
		first: site{Acknowledged, record.Returned, n1},
		good: func(s *story) {
			s.opens()
			s.takesToRead(n1, 1, 1)
			s.answersRead(n1, 1, 1, 1)
		},
		bad: func(s *story) {
			s.opens()
			s.takesToRead(n1, 1, 1)
			s.put(record.Record{
				Kind: record.Answered, Server: n1, Client: 1, Operation: 1, Index: 1,
				Outcome: record.KeyMissing,
			})
			s.put(record.Record{
				Kind: record.Returned, Server: n1, Client: 1, Operation: 1, Index: 1,
				Outcome: record.OK, Value: "x",
			})
		},
	},
}

func TestReadVerdicts(t *testing.T) { testVerdicts(t, readVerdicts, judgeAll) }

// Refusals of a leader need a reason that there can be.
func TestALeaderMayRefuseForAReason(t *testing.T) {
	for _, test := range []struct {
		name   string
		why    raft.Refusal
		before func(*story)
		fails  bool
	}{
		{"it leads", raft.NotLeader, func(*story) {}, true},
		{"nobody asked it to hand over", raft.Transferring, func(*story) {}, true},
		{"it was asked to hand over", raft.Transferring, func(s *story) {
			s.put(record.Record{Kind: record.TransferAsked, Server: n1, Peer: n2, Success: true})
		}, false},
		{"all is committed", raft.TooManyProposals, func(*story) {}, true},
		{"an entry is not committed", raft.TooManyProposals, func(s *story) {
			s.appends(n1, 2, 1, "x")
		}, false},
	} {
		j := judge(tell(func(s *story) {
			s.opens()
			test.before(s)
			s.put(record.Record{
				Kind: record.Refused, Server: n1, Client: 1, Operation: 9, Term: 1,
				Text: stored.Refusal(test.why),
			})
		}))
		if got := j.Status(Sessions) == Violated; got != test.fails {
			t.Errorf("%s: failed is %v", test.name, got)
		}
	}
}

// The witness gives a read its place after the entries that it saw.
func TestAWitnessPlacesReads(t *testing.T) {
	read := func(client uint32, index raft.Index, invoked, returned uint64) logged {
		return logged{Operation: record.Operation{
			Client: client, Number: 1, Action: record.Get, Key: "a", Outcome: record.KeyMissing,
			Invoked: invoked, Returned: returned, Position: raft.LogState{Index: index},
		}}
	}
	put := func(client uint32, key string, at uint64, index raft.Index) logged {
		return logged{commits: at, Operation: record.Operation{
			Client: client, Number: 1, Action: record.Put, Key: key, Value: "x", Outcome: record.OK,
			Invoked: at - 5, Returned: at + 5, Position: raft.LogState{Index: index, Term: 1},
		}}
	}
	seen := func(o logged) logged {
		o.Outcome, o.Read = record.OK, "x"
		return o
	}
	for _, test := range []struct {
		name  string
		reads []logged
		want  bool
	}{
		{"before and after", []logged{read(1, 2, 9, 15), seen(read(2, 3, 30, 40))}, true},
		{"two at once", []logged{read(1, 2, 10, 25), read(2, 2, 11, 22)}, true},
		{"a stale one", []logged{read(1, 2, 30, 40)}, false},
		{"one that reads too early", []logged{seen(read(1, 2, 12, 14))}, false},
	} {
		all := append(test.reads, put(8, "b", 7, 2), put(9, "a", 20, 3))
		if got := judgeLogged(all, keptMin).linearizability.keys.unexplained == 0; got != test.want {
			t.Errorf("%s: explained is %v", test.name, got)
		}
	}
}
