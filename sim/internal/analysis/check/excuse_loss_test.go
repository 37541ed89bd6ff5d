package check

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/record"
)

// livenessAfter returns the status of Liveness for a run that never converges. In it, n2 has
// acknowledged an index to n1, which has committed x. Then the steps run, and some servers heal.
func livenessAfter(checker *Checker, acknowledged raft.Index, healed raft.ServerSet, steps func(*script)) Status {
	observe(checker, build(func(s *script) {
		s.commitsX()
		s.message(record.Delivered, raft.AppendEntriesResponse, n2, n1,
			record.Record{Term: 1, Index: acknowledged, EntryTerm: 1})
		steps(s)
		s.heals(healed, healed.Len() < 3)
		s.isStuck()
	}))
	return checker.Status(Liveness)
}

func (s *script) silentlyLosesX() { s.corruptsSilently(n2); s.restartsWithoutX(0) }

func TestSilentLoss_ExcusesLivenessOnlyIfTheLeaderCountsTheEntry(t *testing.T) {
	sendsSnapshot := func(through raft.Index) func(*script) {
		return func(s *script) {
			s.silentlyLosesX()
			s.persistsEntry(3, 1, "y", n1)
			s.message(record.Sent, raft.InstallSnapshot, n1, n2, record.Record{Index: through, EntryTerm: 1})
		}
	}
	compacts := func(through raft.Index) func(*script) {
		return func(s *script) {
			s.silentlyLosesX()
			s.persistsEntry(3, 1, "y", n1)
			s.writesCompaction(n1, through)
		}
	}
	for _, test := range []struct {
		name         string
		unrestricted bool
		acknowledged raft.Index
		steps        func(*script)
		want         Status
	}{
		{"an acknowledged entry is lost", true, 2, (*script).silentlyLosesX, Excused},
		{"the scenario allows no such loss", false, 2, (*script).silentlyLosesX, Violated},
		{"the leader knows that n2 may lack the entry", true, 1, (*script).silentlyLosesX, Violated},
		{"n2 keeps the entry", true, 2, func(s *script) { s.corruptsSilently(n2) }, Violated},
		{"n2 has another entry at that index", true, 2,
			func(s *script) { s.silentlyLosesX(); s.appends(n2, 2, 1, "z") }, Excused},
		{"n2 reports the loss", true, 2,
			func(s *script) { s.corruptsSilently(n2); s.restartsWithoutX(2) }, Violated},
		{"another disk is damaged", true, 2,
			func(s *script) { s.corruptsSilently(n3); s.restartsWithoutX(0) }, Violated},
		{"the leader steps down", true, 2, func(s *script) { s.silentlyLosesX(); s.follows(n1, 1) }, Violated},
		{"the leader is elected again", true, 2,
			func(s *script) { s.silentlyLosesX(); s.winsElection(n1, 2, 2, 1, n3) }, Violated},
		{"the leader has sent a snapshot that it believes n2 to have", true, 2, sendsSnapshot(2), Excused},
		{"the leader has sent a later snapshot", true, 2, sendsSnapshot(3), Violated},
		{"the leader has compacted the lost entry", true, 2, compacts(2), Excused},
		{"the leader has compacted the next entry", true, 2, compacts(3), Violated},
		{"n2 restarts again", true, 2, func(s *script) { s.silentlyLosesX(); s.restartsWithoutX(0) }, Excused},
		{"n2 drops an entry that it received after the damage", true, 1, func(s *script) {
			s.silentlyLosesX()
			s.persistsEntry(2, 1, "x", n2)
			s.persistsEntry(3, 1, "y", n1, n2)
			s.message(record.Delivered, raft.AppendEntriesResponse, n2, n1,
				record.Record{Term: 1, Index: 3, EntryTerm: 1})
			s.restartsWithoutX(0)
		}, Violated},
	} {
		var checker Checker
		checker.Reset(noClients)
		if test.unrestricted {
			checker.ExcuseDamage()
		}
		if got := livenessAfter(&checker, test.acknowledged, raft.SetOf(n1, n2), test.steps); got != test.want {
			t.Errorf("%s: liveness is %v, want %v; excuses: %v", test.name, got, test.want, checker.Excuses())
		}
	}
}

func TestSilentLoss_DoesNotExcuseAMajorityOfOtherServers(t *testing.T) {
	applies := func(s *script, id raft.ServerID) {
		s.applies(id, 1, 1, "", 0)
		s.applies(id, 2, 1, "x", 0)
	}
	converges := func(s *script) {
		s.persistsEntry(2, 1, "x", n3)
		s.commits(2, n3)
		applies(s, n3)
	}
	for _, test := range []struct {
		name  string
		steps func(*script)
		want  Status
	}{
		{"n1 and n3 converge", converges, Excused},
		{"n3 stays behind", func(*script) {}, Violated},
		{"an entry stays uncommitted", func(s *script) { converges(s); s.persistsEntry(3, 1, "y", n1, n3) }, Violated},
		{"the leader does not serve a read", func(s *script) {
			converges(s)
			s.invokesGet(1, 1)
			s.acceptsRead(n1, 1, 1)
			s.givesUp(1, 1)
		}, Violated},
		{"a membership change stays in joint consensus", func(s *script) {
			converges(s)
			s.persistsConfig(3, raft.Membership{Voters: raft.SetOf(n1, n3), Outgoing: raft.Servers(3)}, n1, n3)
			s.commits(3, n1, n3)
			s.appliesChange(n1, 3, 1, 0)
			s.appliesChange(n3, 3, 1, 0)
		}, Violated},
	} {
		var checker Checker
		checker.Reset(noClients)
		checker.ExcuseDamage()
		got := livenessAfter(&checker, 2, raft.SetOf(n1, n2, n3), func(s *script) {
			applies(s, n1)
			s.silentlyLosesX()
			test.steps(s)
		})
		if got != test.want {
			t.Errorf("%s: liveness is %v, want %v; excuses: %v", test.name, got, test.want, checker.Excuses())
		}
	}
}

// leavesOnlyN2 makes n1 and n2 persist a change that removes n1 and n3. Of its two entries, only the
// first is committed.
func (s *script) leavesOnlyN2() {
	s.persistsConfig(2, raft.Membership{Voters: raft.SetOf(n2), Outgoing: raft.Servers(3)}, n1, n2)
	s.commits(2, n1)
	s.persistsConfig(3, raft.Membership{Voters: raft.SetOf(n2)}, n1, n2)
}

func TestSilentLoss_OfAConfigurationExcusesLivenessOnlyIfNoServerCanWin(t *testing.T) {
	for _, test := range []struct {
		name         string
		unrestricted bool
		damaged      raft.ServerID
		falseSyncs   uint64 // after the bootstrap; the change takes two writes
		retired      []raft.ServerID
		want         Status
	}{
		{"the old voters are shut down", true, n2, 2, []raft.ServerID{n1, n3}, Excused},
		{"the scenario allows no such loss", false, n2, 2, []raft.ServerID{n1, n3}, Violated},
		{"another disk is damaged", true, n3, 2, []raft.ServerID{n1, n3}, Violated},
		{"n2 drops a change that its disk holds", true, n2, 0, []raft.ServerID{n1, n3}, Violated},
		{"an old voter can elect n2", true, n2, 2, []raft.ServerID{n1}, Violated},
	} {
		var checker Checker
		checker.Reset(noClients)
		if test.unrestricted {
			checker.ExcuseDamage()
		}
		observe(&checker, build(func(s *script) {
			s.bootstrap()
			s.put(record.Record{
				Kind: record.Damaged, Server: test.damaged, Text: "a false sync", Success: true,
				Number: s.disks[test.damaged].number + test.falseSyncs,
			})
			s.leavesOnlyN2()
			s.commits(3, n1)
			healed := raft.Servers(3)
			for _, id := range test.retired {
				s.add(record.Record{Kind: record.Retired, Server: id})
				healed = healed.Without(id)
			}
			s.restartsWithoutX(0)
			s.heals(healed, false)
			s.isStuck()
		}))
		if got := checker.Status(Liveness); got != test.want {
			t.Errorf("%s: liveness is %v, want %v; excuses: %v", test.name, got, test.want, checker.Excuses())
		}
	}
}

func TestMayBeElected_CountsARemovedVoterUntilItsRemovalIsCommitted(t *testing.T) {
	for _, isCommitted := range []bool{false, true} {
		var checker Checker
		checker.Reset(noClients)
		observe(&checker, build(func(s *script) {
			s.bootstrap()
			s.leavesOnlyN2()
			if isCommitted {
				s.commits(3, n1)
			}
		}))
		got := checker.liveness.mayBeElected(&checker.view.servers[n1], raft.SetOf(n1, n2))
		if want := !isCommitted; got != want {
			t.Errorf("removal committed: %v; mayBeElected(n1) = %v, want %v", isCommitted, got, want)
		}
	}
}
