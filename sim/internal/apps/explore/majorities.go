package explore

import (
	"fmt"
	"slices"

	raft "raftkv/raft/api"
)

// majorityRule checks the quorum invariants: every leader was elected by a majority, and every
// committed entry is durable on a majority. It returns the violation, or nil. Each index is checked
// separately, because the log of a Paxos acceptor may have gaps.
func (s *stepTable) majorityRule(c *cluster) *Violation {
	for _, at := range c.Servers[:s.count] {
		leader := s.servers[at].state
		voters := s.serversWhere(c, func(voter *serverState) bool {
			return hasElected(voter, leader)
		})
		if leader.Role == raft.Leader && !leader.isSoleVoter() &&
			!s.scope.isMajority(voters, leader.electedIn()) {
			return &Violation{ElectedByMajority, fmt.Sprintf(
				"%v is leader in term %d without a majority: only %v can have voted for it",
				leader.ID(), leader.CurrentTerm, voters)}
		}
		if v := s.hintRule(c, leader); v != nil {
			return v
		}
	}

	for i, entry := range s.committed[c.Committed].entries {
		index := raft.Index(i + 1)
		if i < s.bootstrapped {
			continue // a server that loses this entry writes it again
		}
		disks := s.serversWhere(c, func(srv *serverState) bool {
			return srv.stored(index) == entry
		})
		var counted []raft.Membership
		for _, at := range c.Servers[:s.count] {
			counted = append(counted, s.servers[at].state.committedIn(index)...)
		}
		if !s.scope.isMajority(disks, counted) {
			return &Violation{CommitDurable, fmt.Sprintf(
				"entry %d is committed but is not durable on a majority", index)}
		}
	}
	return nil
}

// hintRule checks that no server contradicts the leader that srv has guessed. It returns the
// violation, or nil.
func (s *stepTable) hintRule(c *cluster, srv *serverState) *Violation {
	if !srv.guessesLeader {
		return nil
	}
	others := s.serversWhere(c, func(o *serverState) bool {
		return o.CurrentTerm == srv.CurrentTerm && o.Leader != raft.None && o.Leader != srv.Leader
	})
	if others == 0 {
		return nil
	}
	return &Violation{ElectedByMajority, fmt.Sprintf(
		"%v follows %v as the leader of term %d, but %v names another leader",
		srv.ID(), srv.Leader, srv.CurrentTerm, others.Next(raft.None))}
}

// isMajority reports whether the given servers form a majority in at least one of configs. If
// configs is empty, it tries every configuration of the scope. Servers that were permanently
// removed before the start state count toward the majority.
func (s *Scope) isMajority(servers raft.ServerSet, configs []raft.Membership) bool {
	servers |= s.absent()
	if len(configs) > 0 {
		has := func(m raft.Membership) bool { return m.HasMajority(servers) }
		return slices.ContainsFunc(configs, has)
	}
	isOf := func(voters raft.ServerSet) bool { return 2*(servers&voters).Len() > voters.Len() }
	return isOf(s.founders().Voters) || slices.ContainsFunc(s.Changes[:], isOf) ||
		(s.start != nil && slices.ContainsFunc(s.start.voters, isOf))
}

// electedIn returns the configuration in which a leader was elected. It returns nil for a guest, or
// if the first entry of the leader's term has been compacted.
func (s *serverState) electedIn() []raft.Membership {
	native, isNative := s.core.(*node)
	for i := s.Last.Index; isNative && i >= s.Snapshot.Index; i-- {
		if i == 0 || s.entry(i).Term < s.CurrentTerm {
			return []raft.Membership{native.raft.MembershipAt(i)}
		}
	}
	return nil
}

// committedIn returns the configurations whose majority s may have used to commit the entry at
// index. They are known only if all of the following hold; otherwise committedIn returns nil:
//
//   - s runs raftkv/raft.
//   - index is the commit index of s, and the entry is from its current term.
//   - s is the leader, or has stepped down because the commit removed it from the cluster.
func (s *serverState) committedIn(index raft.Index) []raft.Membership {
	native, isNative := s.core.(*node)
	hasLeft := s.VotedFor == s.ID() && s.Leader == raft.None && !s.Membership.Electors().Has(s.ID())
	if !isNative || s.Commit.Index != index || s.Commit.Term != s.CurrentTerm ||
		(s.Role != raft.Leader && !hasLeft) {
		return nil
	}
	return []raft.Membership{native.raft.MembershipAt(index), s.Membership}
}

// serversWhere returns the servers of c that satisfy a predicate.
func (s *stepTable) serversWhere(c *cluster, match func(*serverState) bool) (set raft.ServerSet) {
	for _, at := range c.Servers[:s.count] {
		if srv := s.servers[at].state; match(srv) {
			set = set.With(srv.ID())
		}
	}
	return set
}
