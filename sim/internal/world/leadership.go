package world

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/server"
)

// leaderWatch detects a stable leader, for runs that last until there is one.
type leaderWatch struct {
	*environment
	cluster *cluster     // read only
	blocked *fault.Links // read only

	current tenure // zero if no leader can commit
	since   vtime.Time
}

// tenure identifies a period in which one leader can commit and no fault begins or ends.
type tenure struct {
	leader   raft.ServerID
	term     raft.Term
	revision uint64 // the fault injector's revision
}

func (l *leaderWatch) reset(env *environment, c *cluster, blocked *fault.Links) {
	*l = leaderWatch{environment: env, cluster: c, blocked: blocked}
}

// isStable reports whether a leader has remained able to commit for as long as the longest election
// timeout, with no change in the active faults. The revision identifies the current set of active
// faults.
//
// The effects of a fault can take an election timeout to appear. For example, an isolated server
// may return with a higher term, or a server whose clock has jumped may start an election.
func (l *leaderWatch) isStable(revision uint64) bool {
	leader := l.cluster.leader()
	if leader == raft.None || !l.canCommit(leader) {
		l.current = tenure{}
		return false
	}
	now := l.recorder.At()
	if t := (tenure{leader, l.cluster.servers[leader].Term(), revision}); t != l.current {
		l.current, l.since = t, now
	}
	return now.Sub(l.since) >= l.config.longestElection()
}

// canCommit reports whether a leader can reach a majority and has committed an entry of its term,
// unless it appends none.
func (l *leaderWatch) canCommit(leader raft.ServerID) bool {
	servers := l.cluster.servers
	membership := servers[leader].Membership()
	voters := membership.Electors() &^ l.blocked[leader]
	var reached raft.ServerSet
	for id := voters.Next(raft.None); id != raft.None; id = voters.Next(id) {
		if servers[id].State() == server.Running && !l.blocked[id].Has(leader) {
			reached = reached.With(id)
		}
	}
	ready := servers[leader].HasCommitted() || servers[leader].IsIdleLeader()
	return ready && membership.HasMajority(reached)
}
