package world

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
)

// leadership is the time since when a leader can commit, while no fault begins or ends. It is only
// known where a run lasts until a leader holds. The zero leadership is none.
type leadership struct {
	leader raft.ServerID
	term   raft.Term
	since  vtime.Time
}

// isLed reports whether no fault is to come, and a leader that can commit has held for the longest
// election timeout. It takes that long until the effects of a fault show: a server that was cut off
// comes back with a higher term, or one whose clock has jumped stands for election.
func (w *World) isLed() bool {
	if !w.faults.AllBegun() || w.nemesis.Next() != vtime.Never {
		return false
	}
	leader := w.leader()
	if leader == raft.None || !w.canCommit(leader) {
		w.leadership = leadership{}
		return false
	}
	now, term := w.recorder.At(), w.servers[leader].Term()
	if w.leadership.leader != leader || w.leadership.term != term {
		w.leadership = leadership{leader, term, now}
	}
	return now.Sub(w.leadership.since) >= w.config.longestElection()
}

// canCommit reports whether a leader has committed an entry of its term, and reaches a majority.
func (w *World) canCommit(leader raft.ServerID) bool {
	membership := w.servers[leader].Membership()
	voters := membership.Electors() &^ w.blocked[leader]
	var reached raft.ServerSet
	for id := voters.Next(raft.None); id != raft.None; id = voters.Next(id) {
		if w.servers[id].State() == server.Running && !w.blocked[id].Has(leader) {
			reached = reached.With(id)
		}
	}
	return w.servers[leader].HasCommitted() && membership.HasMajority(reached)
}
