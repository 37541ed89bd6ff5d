package check

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/record"
)

// restartsN3In restarts n3 with the given term and the log that bootstrap gave it. Its vote is for
// n1 in term 1, and for n2 in term 2.
func (s *script) restartsN3In(term raft.Term) {
	s.crashes(n3)
	s.restartsFrom(n3, term, raft.ServerID(term), 1)
	s.recovers(n3, 1, 1, "")
}

func TestLostTerm_ExcusesOnlyTheReadsThatItConfirms(t *testing.T) {
	type steps = []func(*script)
	elect := func(s *script) { s.winsElection(n2, 2, 1, 1, n3) }
	enterTerm := func(s *script) { s.entersTerm(n3, 2, raft.None) }
	electWithoutN3 := func(s *script) { s.startsElection(n2, 3); s.leads(n2, 3) }
	damage := func(s *script) { s.corruptsSilently(n3) }
	damageN2 := func(s *script) { s.corruptsSilently(n2) }
	lose := func(s *script) { s.restartsN3In(1) }
	keep := func(s *script) { s.restartsN3In(2) }
	round := (*script).heartbeatRound
	read := func(id raft.ServerID) func(*script) {
		return func(s *script) { s.acceptsRead(id, 1, 1) }
	}
	serve := func(id raft.ServerID) func(*script) {
		return func(s *script) { s.answersRead(id, 1, 1, 1) }
	}
	commit := func(s *script) { s.persistsEntry(2, 2, "", n2, n3); s.commits(2, n2) }
	index := func(s *script) { s.sendsReadIndex(n3) }
	clockJumps := func(s *script) { s.clockJumps(n1) }
	storeStalls := func(s *script) {
		s.put(record.Record{Kind: record.FaultBegan, Verb: record.StallStore, Server: n1})
	}
	confirmsInTerm3 := func(s *script) {
		s.winsElection(n1, 3, 1, 1, n3)
		s.persistsEntry(2, 3, "", n1, n3)
		s.commits(2, n1)
		s.acceptsRead(n3, 1, 1)
		s.receivesAppend(n3, n1, 3, 2, 2)
		s.acknowledges(n3, n1, 3, 2, 3)
		s.sendsReadIndex(n3)
	}
	for _, test := range []struct {
		name         string
		unrestricted bool
		steps        steps
		want         Status
	}{
		{"n3 confirms n1", true, steps{elect, damage, lose, read(n1), round, serve(n1)}, Excused},
		{"the read misses an entry", true, steps{elect, commit, damage, lose, read(n1), round, serve(n1)}, Excused},
		{"a follower serves the read", true,
			steps{elect, commit, damage, lose, read(n3), round, index, serve(n3)}, Excused},
		{"the follower has no read index", true,
			steps{elect, commit, damage, lose, read(n3), round, serve(n3)}, Violated},
		{"the scenario allows no such loss", false, steps{elect, damage, lose, read(n1), round, serve(n1)}, Violated},
		{"n1 asks for no confirmation", true, steps{elect, damage, lose, round, read(n1), serve(n1)}, Violated},
		{"n1 asks for no confirmation after a clock fault", true,
			steps{clockJumps, elect, damage, lose, round, read(n1), serve(n1)}, Violated},
		{"n1 asks for no confirmation after a stall of its store", true,
			steps{storeStalls, elect, damage, lose, round, read(n1), serve(n1)}, Violated},
		{"n1 confirms a follower's read in a later term", true,
			steps{elect, damage, lose, round, confirmsInTerm3, serve(n3)}, Violated},
		{"n3 never responds", true, steps{elect, damage, lose, read(n1), serve(n1)}, Violated},
		{"n3 keeps its term", true, steps{elect, damage, keep, read(n1), round, serve(n1)}, Violated},
		{"another disk is damaged", true, steps{elect, damageN2, lose, read(n1), round, serve(n1)}, Violated},
		{"n3 loses its term after the damage is repaired", true,
			steps{elect, damage, keep, lose, read(n1), round, serve(n1)}, Violated},
		{"the lost term had no leader", true,
			steps{enterTerm, electWithoutN3, damage, lose, read(n1), round, serve(n1)}, Violated},
	} {
		var checker Checker
		checker.Reset(noClients)
		checker.ExpectClocks(Clocks{MinElection: shortestTimeout})
		if test.unrestricted {
			checker.ExcuseDamage()
		}
		observe(&checker, build(func(s *script) {
			s.bootstrap()
			for _, step := range test.steps {
				step(s)
			}
		}))
		if got := checker.Status(ReadCurrent); got != test.want {
			t.Errorf("%s: read_current is %v, want %v; excuses: %v", test.name, got, test.want, checker.Excuses())
		}
	}
}

func TestLostTerm_ExcusesNoOtherFaultOfTheHistory(t *testing.T) {
	putsA := func(s *script, operation uint32, index raft.Index, command string) {
		s.invokes(2, operation, command, "a", 0, 0)
		s.proposesAt(n2, 2, operation, index)
		s.persistsEntry(index, 2, command, n2, n3)
		s.commits(index, n2)
		s.clientSucceeds(2, operation, index, 2, command)
	}
	for _, test := range []struct {
		name      string
		putsTwice bool
		want      Status
	}{
		{"only the read is wrong", false, Excused},
		{"a put of an existing key succeeds too", true, Violated},
	} {
		var checker Checker
		checker.Reset(0)
		checker.ExcuseDamage()
		observe(&checker, build(func(s *script) {
			s.bootstrap()
			s.winsElection(n2, 2, 1, 1, n3)
			putsA(s, 1, 2, "x")
			if test.putsTwice {
				putsA(s, 2, 3, "y")
			}
			s.corruptsSilently(n3)
			s.restartsN3In(1)
			s.invokesGet(1, 1)
			s.acceptsRead(n1, 1, 1)
			s.heartbeatRound()
			s.answersRead(n1, 1, 1, 1)
			s.settles()
		}))
		checker.Finish()
		if got := checker.Status(Linearizability); got != test.want {
			t.Errorf("%s: linearizability is %v, want %v; excuses: %v", test.name, got, test.want, checker.Excuses())
		}
	}
}
