package world

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// LosesHistory reports whether a cluster, or a server, is to go on from what was there before.
func (c *Config) LosesHistory() bool {
	return slices.ContainsFunc(c.Faults, func(f fault.Fault) bool {
		switch f.Do {
		case record.ForceCluster, record.RevertDisk, record.Reinstall:
			return true
		}
		return false
	})
}

// goOnFrom makes a server the whole cluster, as operators do when a majority is gone for good (the
// flag --force-new-cluster of etcd, the file peers.json of Consul). Raft has no rule for that: a
// configuration that no majority has accepted is written to a disk, while all servers are down.
//
// The others stay as they are. Those that ran are switched off: they know only the old
// configuration, and whoever starts a majority of them again has two clusters.
func (w *World) goOnFrom(id raft.ServerID) {
	others := w.members.Without(id)
	highest := raft.Term(0)
	w.each(w.members, func(s *server.Server) {
		if s.State() != server.Down {
			w.crash(s.ID())
			w.switchedOff = w.switchedOff.With(s.ID())
		}
		highest = max(highest, s.Disk().Persistence().CurrentTerm)
	})
	w.leftBehind, w.switchedOff = others, w.switchedOff.Without(id)
	w.servers[id].GoOnAlone(highest + 1)
	w.committed = w.servers[id].Disk().Persistence().Index // as soon as it leads
}
