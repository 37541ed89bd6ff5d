package explore

import (
	"fmt"
	"slices"

	"raftkv/raft"
)

// majorityRule returns the lemma about majorities that a state breaks, or nil. Acceptors need not
// have the entries before one.
func (s *steps) majorityRule(c *cluster) *Broken {
	for _, one := range c.Servers[:s.count] {
		leader := s.servers[one].server
		voters := s.those(c, func(voter *server) bool { return hasElected(voter, leader) })
		if leader.Role == raft.Leader && !s.scope.isMajority(voters, leader.electedIn()) {
			return &Broken{ElectedByMajority, fmt.Sprintf(
				"%v is leader in term %d without a majority: only %v can have voted for it",
				leader.ID(), leader.CurrentTerm, voters)}
		}
	}
	for i, entry := range s.committed[c.Committed].entries {
		index := raft.Index(i + 1)
		disks := s.those(c, func(one *server) bool { return one.stored(index) == entry })
		var counted []raft.Membership
		for _, at := range c.Servers[:s.count] {
			counted = append(counted, s.servers[at].committedIn(index)...)
		}
		if !s.scope.isMajority(disks, counted) {
			return &Broken{CommitDurable, fmt.Sprintf(
				"entry %d is committed but is not durable on a majority", index)}
		}
	}
	return nil
}

// isMajority reports whether servers are a majority in one of the given configurations. If none is
// given, any configuration of the scope will do. Servers that are gone for good always count.
func (s *Scope) isMajority(servers raft.ServerSet, of []raft.Membership) bool {
	servers |= s.absent()
	if len(of) > 0 {
		has := func(m raft.Membership) bool { return m.HasMajority(servers) }
		return slices.ContainsFunc(of, has)
	}
	isOf := func(voters raft.ServerSet) bool { return 2*(servers&voters).Len() > voters.Len() }
	return isOf(s.founders().Voters) || slices.ContainsFunc(s.Changes[:], isOf) ||
		s.moment != nil && slices.ContainsFunc(s.moment.voters, isOf)
}

// electedIn returns the configuration in which a leader was elected. It returns none for a guest,
// or if a snapshot has replaced the start of the term.
func (s *server) electedIn() []raft.Membership {
	own, isOwn := s.core.(*node)
	for i := s.Last.Index; isOwn && i >= s.Snapshot.Index; i-- {
		if i == 0 || s.entry(i).Term < s.CurrentTerm {
			return []raft.Membership{own.MembershipAt(i)}
		}
	}
	return nil
}

// committedIn returns the configurations that a leader may have used to commit an index, if that is
// its commitIndex. This includes a leader that the commit has removed. It returns none for a guest.
func (s *server) committedIn(index raft.Index) []raft.Membership {
	own, isOwn := s.core.(*node)
	hasLeft := s.VotedFor == s.ID() && s.Leader == raft.None && !s.Membership.Electors().Has(s.ID())
	if !isOwn || s.Commit.Index != index || s.Commit.Term != s.CurrentTerm ||
		s.Role != raft.Leader && !hasLeft {
		return nil
	}
	return []raft.Membership{own.MembershipAt(index), s.Membership}
}

// those returns the servers of a cluster of which something is true.
func (s *steps) those(c *cluster, isTrue func(*server) bool) (set raft.ServerSet) {
	for _, at := range c.Servers[:s.count] {
		if one := s.servers[at].server; isTrue(one) {
			set = set.With(one.ID())
		}
	}
	return set
}
