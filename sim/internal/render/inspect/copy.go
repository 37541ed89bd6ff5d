package inspect

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/world"
)

// A Copy is the state of a server with its entire log and store. Unlike [Server], it is meant for
// assertions and not for display. The type Server of package trial documents the fields.
type Copy struct {
	State, Role                      string
	Term, Commit, Applied, LastIndex uint64
	Log                              []raft.Entry
	Store                            map[string]string
	Voters, Outgoing, Learners       []string
}

// CopyOf returns a copy of the state of a server that runs the given protocol.
func CopyOf(w *world.World, id raft.ServerID, protocol string) Copy {
	s := w.Server(id)
	v := serverOf(w, id, nil, vocabulary.Of(protocol))
	c := Copy{
		State: v.State, Role: v.Role,
		Term: v.Term, Commit: v.Commit, Applied: v.Applied, LastIndex: v.Last.Index,
		Voters: v.Configuration.Voters.list(), Outgoing: v.Configuration.Outgoing.list(),
		Learners: v.Configuration.Learners.list(),
	}
	if !s.IsBlackBox() {
		log := logOf(s)
		for i := log.base + 1; i <= log.last; i++ {
			c.Log = append(c.Log, log.entry(i))
		}
	}
	if hasMemory(s) {
		c.Store = map[string]string{}
		for _, key := range s.Store().Keys() {
			c.Store[key], _ = s.Store().Lookup(key)
		}
	}
	return c
}
