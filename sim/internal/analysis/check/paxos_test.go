package check

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/record"
)

// The methods of a story of Paxos: values go by the ballot in which they were first proposed, and the command.

func (s *story) promisesTo(id, to raft.ServerID, ballot raft.Term) {
	s.put(record.Record{
		Kind: record.Delivered, Server: id, Peer: to, Term: ballot, Message: raft.RequestVoteResponse, Success: true,
	})
}

func (s *story) acceptsValue(id raft.ServerID, slot raft.Index, ballot, first raft.Term, command string) {
	r := entryRecord(record.Accepted, id, slot, first, command)
	r.Term = ballot
	s.put(r)
}

// syncsSlots: the disk holds what the server has accepted since the last time.
func (s *story) syncsSlots(id raft.ServerID, write uint64) {
	s.put(record.Record{Kind: record.Written, Server: id, Number: write})
	s.put(record.Record{Kind: record.Persisted, Server: id, Number: write})
}

// chooses: a server takes the value of a slot for chosen.
func (s *story) chooses(id raft.ServerID, slot raft.Index, ballot, first raft.Term, command string) {
	r := entryRecord(record.Appended, id, slot, first, command)
	r.Term = ballot
	s.put(r)
	s.put(record.Record{Kind: record.Committed, Server: id, Index: slot, Term: ballot})
}

// proposesConfiguration: a leader accepts a configuration of its own, and writes it.
func (s *story) proposesConfiguration(id raft.ServerID, slot raft.Index, ballot raft.Term, m raft.Membership) {
	s.put(record.Record{
		Kind: record.Accepted, Server: id, Index: slot, Term: ballot, EntryTerm: ballot,
		Entry: raft.Configuration, Membership: m,
	})
	s.put(record.Record{Kind: record.Written, Server: id, Number: uint64(slot)})
}

// opensSlot1: n1 and n2 have its value on disk, and n1 knows that it is chosen.
func (s *story) opensSlot1() {
	s.acceptsValue(n2, 1, 101, 101, "x")
	s.syncsSlots(n2, 1)
	s.chooses(n1, 1, 101, 101, "x")
}

// entersFour: n4 gets a vote with slot 2. Only n1 and n2 have accepted the value of slot 3.
func (s *story) entersFour() {
	four := raft.Membership{Voters: raft.Servers(4)}
	s.starts(n4)
	for _, id := range []raft.ServerID{n1, n2} {
		r := entryRecord(record.Accepted, id, 2, 101, "four")
		r.Term, r.Entry, r.Membership = 101, raft.Configuration, four
		s.put(r)
		s.acceptsValue(id, 3, 101, 101, "y")
		s.syncsSlots(id, 3)
	}
	r := entryRecord(record.Appended, n1, 2, 101, "four")
	r.Term, r.Entry, r.Membership = 101, raft.Configuration, four
	s.put(r)
	s.put(record.Record{Kind: record.Committed, Server: n1, Index: 2, Term: 101})
}

func TestPaxosVerdicts(t *testing.T) {
	two := raft.Membership{Voters: raft.SetOf(n1).With(n2)}
	withN4 := raft.Membership{Voters: raft.Servers(4)}
	begins := func(s *story) {
		s.starts(n1, n2, n3)
		s.promisesTo(n2, n1, 101)
		s.leads(n1, 101)
		s.acceptsValue(n1, 1, 101, 101, "x")
		s.syncsSlots(n1, 1)
	}
	for _, test := range []struct {
		name      string
		check     Check
		good, bad func(*story)
	}{
		{"in a ballot, one value is proposed for a slot", AppendAgrees,
			func(s *story) { s.acceptsValue(n2, 1, 101, 101, "x") },
			func(s *story) { s.acceptsValue(n2, 1, 101, 101, "y") }},
		{"it is proposed by the leader", AppendAgrees,
			func(s *story) { s.acceptsValue(n2, 1, 101, 101, "x") },
			func(s *story) { s.acceptsValue(n2, 2, 101, 101, "y") }},
		{"a leader adopts what those have accepted that promise its ballot", LeaderCompleteness,
			func(s *story) {
				s.promisesTo(n1, n3, 203)
				s.leads(n3, 203)
				s.acceptsValue(n3, 1, 203, 101, "x")
			},
			func(s *story) {
				s.promisesTo(n1, n3, 203)
				s.leads(n3, 203)
				s.acceptsValue(n3, 1, 203, 203, "y")
			}},
		{"what nobody of them has accepted binds no leader", LeaderCompleteness,
			func(s *story) {
				s.promisesTo(n2, n3, 203)
				s.leads(n3, 203)
				s.acceptsValue(n3, 1, 203, 203, "y")
			}, nil},
		{"a value of a lower ballot comes from one that has accepted it", LeaderCompleteness,
			func(s *story) {
				s.promisesTo(n1, n3, 203)
				s.leads(n3, 203)
				s.acceptsValue(n3, 1, 203, 101, "x")
				s.acceptsValue(n3, 2, 203, 203, "")
			},
			func(s *story) {
				s.promisesTo(n1, n3, 203)
				s.leads(n3, 203)
				s.acceptsValue(n3, 1, 203, 101, "x")
				s.acceptsValue(n3, 2, 203, 101, "x")
			}},
		{"a slot that is lost twice may have been accepted in another ballot in between", Durability,
			func(s *story) {
				s.hurts(n1)
				s.tellsOfLog(record.LogLost, n1, 1, 203)
				s.tellsOfLog(record.LogLost, n1, 1, 202)
			},
			func(s *story) {
				s.hurts(n1)
				s.tellsOfLog(record.LogLost, n1, 2, 203)
				s.tellsOfLog(record.LogLost, n1, 1, 202)
			}},
		{"a follower takes the owner of a ballot for its leader", ElectionSafety,
			func(s *story) { s.learnsLeader(n2, n1, 101) },
			func(s *story) { s.learnsLeader(n2, n3, 101) }},
		{"a leader proposes a configuration when a value of its own is chosen", ChangeInTurn,
			func(s *story) { s.opensSlot1(); s.proposesConfiguration(n1, 2, 101, two) },
			func(s *story) { s.proposesConfiguration(n1, 2, 101, two) }},
		{"and when the last configuration is", ChangeInTurn,
			func(s *story) { s.opensSlot1(); s.proposesConfiguration(n1, 2, 101, two) },
			func(s *story) {
				s.opensSlot1()
				s.proposesConfiguration(n1, 2, 101, two)
				s.proposesConfiguration(n1, 3, 101, raft.Membership{Voters: raft.SetOf(n1)})
			}},
		{"a new voter has accepted what the leader began with", ChangeInTurn,
			func(s *story) {
				s.starts(n4)
				s.opensSlot1()
				s.acceptsValue(n4, 1, 101, 101, "x")
				s.syncsSlots(n4, 1)
				s.proposesConfiguration(n1, 2, 101, withN4)
			},
			func(s *story) { s.starts(n4); s.opensSlot1(); s.proposesConfiguration(n1, 2, 101, withN4) }},
		{"a value is chosen when a majority has it on disk", CommitDurable,
			func(s *story) {
				s.acceptsValue(n2, 1, 101, 101, "x")
				s.syncsSlots(n2, 1)
				s.chooses(n1, 1, 101, 101, "x")
			},
			func(s *story) {
				s.acceptsValue(n2, 1, 101, 101, "x")
				s.chooses(n1, 1, 101, 101, "x")
			}},
		{"the voters of a slot are those of the configuration before it", CommitDurable,
			func(s *story) {
				s.opensSlot1()
				s.entersFour()
				s.acceptsValue(n4, 3, 101, 101, "y")
				s.syncsSlots(n4, 1)
				s.chooses(n1, 3, 101, 101, "y")
			},
			func(s *story) { s.opensSlot1(); s.entersFour(); s.chooses(n1, 3, 101, 101, "y") }},
		{"an acceptance leaves when the disk holds it", Durability,
			func(s *story) {
				s.acceptsValue(n2, 1, 101, 101, "x")
				s.syncsSlots(n2, 1)
				s.put(accepted(n2))
			},
			func(s *story) {
				s.acceptsValue(n2, 1, 101, 101, "x")
				s.put(accepted(n2))
			}},
		{"nobody accepts a value in a lower ballot than it has promised", Monotonic,
			func(s *story) { s.acceptsValue(n2, 1, 101, 101, "x") },
			func(s *story) {
				s.follows(n2, 203)
				s.acceptsValue(n2, 1, 101, 101, "x")
			}},
	} {
		t.Run(test.name, func(t *testing.T) {
			for tale, want := range map[*func(*story)]Status{&test.good: OK, &test.bad: Violated} {
				if *tale == nil {
					continue
				}
				var j Checker
				j.Reset(0)
				for _, r := range tell(func(s *story) { begins(s); (*tale)(s) }) {
					j.Observe(&r)
				}
				if got := j.Status(test.check); got != want {
					t.Errorf("%v is %v, want %v: %+v", test.check, got, want, j.Violations())
				}
				if j.Exercised(test.check) == 0 {
					t.Errorf("%v has compared nothing", test.check)
				}
			}
		})
	}
}

// A replica that catches up is sent values that are chosen, in the ballot of the leader that sends them. The judges may
// have forgotten which these are.
func TestForgottenSlots(t *testing.T) {
	var j Checker
	j.Reset(0)
	observe(&j, tell(func(s *story) {
		s.starts(n1, n2, n3)
		s.promisesTo(n2, n1, 101)
		s.leads(n1, 101)
		for slot, command := range []string{"x", "y"} {
			for _, id := range []raft.ServerID{n1, n2} {
				s.acceptsValue(id, raft.Index(slot+1), 101, 101, command)
				s.syncsSlots(id, uint64(slot+1))
			}
			s.chooses(n1, raft.Index(slot+1), 101, 101, command)
		}
	}))
	j.view.committed.forget(2)
	observe(&j, tell(func(s *story) { s.acceptsValue(n3, 1, 203, 101, "x") }))
	if got := j.Status(AppendAgrees); got != OK {
		t.Errorf("%v is %v: %+v", AppendAgrees, got, j.Violations())
	}
}

// A disk that has lost what its server had accepted still holds what that has promised. So the server helps a candidate
// that knows what is chosen in all the slots that are lost, and the cluster must go on.
func TestWhoCanPromiseWithADamagedDisk(t *testing.T) {
	for _, test := range []struct {
		name string
		tale func(*story)
		want Status
	}{
		{"n1 knows what is chosen in the slots that n2 has lost", func(s *story) {
			s.losesSlots(n2, 1)
			s.losesSlots(n3, 2)
		}, Violated},
		{"nobody does", func(s *story) {
			s.losesSlots(n2, 2)
			s.losesSlots(n3, 2)
		}, Excused},
		{"n1 has forgotten it", func(s *story) {
			s.losesSlots(n2, 1)
			s.losesSlots(n3, 2)
			s.comesBack(n1)
		}, Excused},
		{"but n3 has a snapshot of it", func(s *story) {
			s.losesSlots(n2, 1)
			s.losesSlots(n3, 2)
			s.takesOver(n3, n1, snapshot{index: 1, term: 101}, false)
			s.comesBack(n1)
		}, Violated},
	} {
		t.Run(test.name, func(t *testing.T) {
			var j Checker
			j.Reset(0)
			observe(&j, tell(func(s *story) {
				s.starts(n1, n2, n3)
				s.promisesTo(n2, n1, 101)
				s.leads(n1, 101)
				s.acceptsValue(n1, 1, 101, 101, "x")
				s.syncsSlots(n1, 1)
				s.opensSlot1()
				test.tale(s)
				s.follows(n1, 203)
				s.healsAll()
				s.isStuck()
			}))
			if got := j.Status(Liveness); got != test.want {
				t.Errorf("liveness is %v, want %v: %v %v", got, test.want, j.Violations(), j.Excuses())
			}
		})
	}
}

// losesSlots: a disk has lost what was accepted through a slot.
func (s *story) losesSlots(id raft.ServerID, through raft.Index) {
	s.hurts(id)
	s.crashes(id)
	s.tellsOfLog(record.LogLost, id, through, 101)
	s.restarts(id)
}

func (s *story) comesBack(id raft.ServerID) { s.crashes(id); s.restarts(id) }

func (s *story) learnsLeader(id, leader raft.ServerID, term raft.Term) {
	s.put(record.Record{Kind: record.LearnedLeader, Server: id, Peer: leader, Term: term})
}

func accepted(id raft.ServerID) record.Record {
	return record.Record{
		Kind: record.Sent, Server: id, Peer: n1, Term: 101,
		Message: raft.AppendEntriesResponse, Success: true, Index: 1,
	}
}
