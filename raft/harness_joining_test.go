package raft_test

import (
	"fmt"

	"raftkv/raft"
)

// This file implements membership changes in a cluster: servers join, become voters, and leave
// (thesis §4).

// mostServers limits how many servers a random schedule can have.
const mostServers = 7

// join starts a server that does not know the cluster.
func (c *cluster) join(o raft.Options) *testServer {
	s := &testServer{}
	id := raft.ServerID(len(c.servers) + 1)
	s.start(id, raft.Membership{}, o)
	c.servers = append(c.servers, s)
	c.account.say("%v is there", id)
	return s
}

func (c *cluster) change(id raft.ServerID, wanted raft.Membership) error {
	in := raft.Input{Type: raft.ChangeMembership, Membership: wanted}
	return c.happen(id, in, "%v is asked for %s", id, membershipText(wanted))
}

// joinAny starts another server, with options like the others'.
func joinAny(c *cluster, pick chance) error {
	if c.flavour == figure2 || len(c.servers) >= mostServers {
		return errInapplicable
	}
	s := c.join(optionsFor(pick, c.flavour))
	s.clock.drift = driftOf(pick)
	s.bug = c.servers[0].bug
	if s.bug == startsOwnCluster {
		s.start(s.ID(), raft.Membership{Voters: raft.SetOf(s.ID())}, s.Options())
	}
	return nil
}

// changeAny requests a membership change from a leader, usually a common one and sometimes a random
// one.
func changeAny(c *cluster, pick chance) error {
	return c.any(pick, c.changes, func(s *testServer) error {
		m := s.Membership()
		one := func(of raft.ServerSet) raft.ServerSet {
			if of == 0 {
				return 0
			}
			id := of.Next(raft.None)
			for range pick("server", of.Len()) {
				id = of.Next(id)
			}
			return raft.SetOf(id)
		}
		out := one(m.Voters)
		in := one(m.Learners)
		all := raft.Servers(len(c.servers))
		wanted := [...]raft.Membership{
			{Voters: m.Voters, Learners: m.Learners | one(all&^m.Members())},
			{Voters: m.Voters | m.Learners},
			{Voters: m.Voters&^out | in, Learners: m.Learners &^ in},
			{Voters: m.Voters | in, Learners: m.Learners &^ in},
			{Voters: m.Voters &^ out, Learners: m.Learners},
			{Voters: m.Voters &^ out, Learners: m.Learners | out},
			{Voters: all & raft.ServerSet(pick("voters", int(all)+1))},
		}
		return c.change(s.ID(), wanted[pick("change", len(wanted))])
	})
}

// changes reports whether a server can be sent a membership change.
func (c *cluster) changes(s *testServer) bool { return c.flavour != figure2 && leads(s) }

// replaceAny tries a whole change on a working network: all servers become learners, and then some
// of them voters.
func replaceAny(c *cluster, pick chance) error {
	return c.any(pick, c.changes, func(s *testServer) error {
		all := raft.Servers(len(c.servers))
		voters := all & raft.ServerSet(pick("voters", int(all)+1))
		for _, wanted := range []raft.Membership{
			{Voters: s.Membership().Voters, Learners: all &^ s.Membership().Voters},
			{Voters: voters, Learners: 0},
		} {
			if !leads(s) {
				return nil
			}
			if err := c.change(s.ID(), wanted); err != nil {
				return err
			}
			for range pick("rushes", 6) {
				if err := rush(c, pick); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// strandAny causes most rolled-back configurations. An isolated leader starts a change, and the
// other servers elect a leader that does not know of it.
func strandAny(c *cluster, pick chance) error {
	return c.any(pick, c.changes, func(s *testServer) error {
		return inTurn(
			func() error { return c.isolate(s.ID()) },
			func() error { return changeAny(c, pick) },
			func() error { return electAny(c, pick) },
			func() error { return heal(c, pick) },
			func() error { return rush(c, pick) },
		)
	})
}

// configurations checks that entries are committed in the right configuration. It relies only on
// what disks have held at some time. It also checks that all servers have the same configuration
// after a committed entry, whether they know it from the log or from a snapshot.
type configurations struct {
	after     map[raft.Index]raft.Membership
	held      map[raft.LogState]raft.ServerSet
	snapshots [raft.MaxServers + 1]raft.Index // last index of the newest snapshot that each server has held
}

func judgeOfConfigurations() configurations {
	return configurations{
		held: make(map[raft.LogState]raft.ServerSet), after: make(map[raft.Index]raft.Membership),
	}
}

// persisted records what a server's disk holds.
func (j *configurations) persisted(s *testServer) {
	d := &s.disk.durable
	j.snapshots[s.ID()] = max(j.snapshots[s.ID()], d.Snapshot.Index)
	for i := lastOn(*d); i > d.Base.Index; i-- {
		if !j.hold(s.ID(), raft.LogState{Index: i, Term: termOn(*d, i)}) {
			return // all earlier entries are recorded too (§5.3, Log Matching)
		}
	}
}

// hold records that the server has the entry. It reports whether that is new.
func (j *configurations) hold(id raft.ServerID, entry raft.LogState) bool {
	before := j.held[entry]
	j.held[entry] = before.With(id)
	return !before.Has(id)
}

func (j *configurations) judge(s *testServer) error {
	if s.bug != none || s.CommitIndex() == 0 {
		return nil
	}
	if err := j.commitment(s); err != nil {
		return fmt.Errorf("Commitment: %w", err)
	}
	index := s.CommitIndex()
	m := s.MembershipAt(s.CommitIndex())
	if m == (raft.Membership{}) {
		return nil // the server has joined, but has no configuration yet
	}
	if known, ok := j.after[index]; ok && known != m {
		return fmt.Errorf("Configurations: %v is in %s after entry %d, others are in %s",
			s.ID(), membershipText(m), index, membershipText(known))
	}
	j.after[index] = m
	return nil
}

// commitment checks that an entry that a leader commits is on a majority of its configuration, or
// on majorities of both parts of a joint one.
func (j *configurations) commitment(s *testServer) error {
	led := s.before.Role() == raft.Leader && s.before.Hard().CurrentTerm == s.Hard().CurrentTerm
	if !led || s.CommitIndex() == s.before.CommitIndex() {
		return nil
	}
	m := s.before.Membership()
	if m.IsJoint() && !s.Membership().IsJoint() { // the new voters alone may commit what follows
		joint := max(s.before.CommitIndex(), j.lastConfiguration(s))
		if err := j.isHeld(s, joint, m); err != nil && joint > s.before.CommitIndex() {
			return err
		}
		m = s.Membership()
	}
	return j.isHeld(s, s.CommitIndex(), m)
}

// lastConfiguration returns the index of the last configuration that s has applied, or 0.
func (j *configurations) lastConfiguration(s *testServer) raft.Index {
	index := s.CommitIndex()
	for index > 0 && s.applied[index-1].Kind != raft.Configuration {
		index--
	}
	return index
}

// isHeld checks that a majority of m holds the entry that s has applied at index.
func (j *configurations) isHeld(s *testServer, index raft.Index, m raft.Membership) error {
	if index == 0 {
		return nil
	}
	committed := raft.LogState{Index: index, Term: s.applied[index-1].Term}
	holders := j.held[committed]
	for id, through := range j.snapshots {
		if through >= committed.Index {
			holders = holders.With(raft.ServerID(id))
		}
	}
	if !m.HasMajority(holders) {
		return fmt.Errorf("%v commits %d:%d, which only %s hold, of %s", s.ID(),
			committed.Index, committed.Term, setText(holders), membershipText(m))
	}
	return nil
}
