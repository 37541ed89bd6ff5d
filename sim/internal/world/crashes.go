package world

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// crash crashes a server, unless it is down already.
func (w *World) crash(id raft.ServerID) {
	s := &w.servers[id]
	if s.State() == server.Down {
		return
	}
	w.waiting -= s.HeldCount() // the messages that it holds are lost
	s.Crash()
	w.closeConnections(id)
	w.network.Disconnect(id)
	w.hosts[id].unreachable = 0
	w.abandonWork(id)
	w.catchUp(id)
}

// restart restarts a server that is down, unless its disk cannot be trusted.
func (w *World) restart(id raft.ServerID) {
	w.rotByChance(id)
	s := &w.servers[id]
	if !s.Restart() {
		w.ruined = w.ruined.With(id)
		return
	}
	for other := range w.hosts {
		w.hosts[other].unreachable = w.hosts[other].unreachable.Without(id)
	}
	w.groups.Start(id, w.recorder.Now())
	w.interrupt(s) // a guest may know at once what to apply
}

// restartPause is how long a server stays down that stopped because its disk failed. Then whatever
// supervises it starts it again.
const restartPause = vtime.Second

// stopServer stops a server that cannot go on because its disk has failed.
func (w *World) stopServer(id raft.ServerID) {
	w.crash(id)
	w.stopped = w.stopped.With(id)
	w.schedule(&clientEvent{kind: StartsAgain, server: id}, restartPause)
}

// startAgain restarts a server that had stopped, unless a fault keeps it down, or only other
// servers have healed.
func (w *World) startAgain(id raft.ServerID) {
	if !w.second.began || w.second.core.Has(id) {
		w.stopped = w.stopped.Without(id)
		w.applyFaults()
	}
}

// willStart reports whether a stopped server will start again at that time, as far as can be
// foreseen: a fault may keep it down for longer.
func (w *World) willStart(id raft.ServerID, at vtime.Time) bool {
	stays := w.ruined.Has(id) || w.second.began && !w.second.core.Has(id)
	return w.stopped.Has(id) && !stays && !w.faults.HoldsAfter(at, record.Verb.TakesDown, id)
}
