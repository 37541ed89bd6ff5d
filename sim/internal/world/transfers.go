package world

import (
	"cmp"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
)

// handover is a transfer of the leadership that a fault wants. It is over when somebody leads in a
// later term, or has come to nothing when an election timeout has passed (§3.10).
type handover struct {
	fault     int // its place in the timeline
	successor raft.ServerID
	term      raft.Term  // of the leader that was asked
	until     vtime.Time // when it has come to nothing
	over      bool       // somebody leads in a later term
	done      bool       // that is the successor, in time
}

// askForTransfer asks the leader, which must exist, to hand over to another server: as soon as it
// has carried out what it is doing, and is free.
func (w *World) askForTransfer(fault int, successor raft.ServerID) {
	leader := w.leader()
	w.schedule(&clientEvent{kind: TransferAsked, server: leader, peer: successor}, 0)
	if fault >= len(w.config.Faults) {
		return // a nemesis takes what it finds
	}
	until := w.recorder.Now().Add(w.handoverMax())
	w.handovers = append(w.handovers, handover{
		fault: fault, successor: successor, term: w.servers[leader].Term(), until: until,
	})
	if w.faults.InForce(fault) {
		w.queue.Push(vtime.Event{Key: end(fault, until)})
	}
}

// handoverMax returns how long a transfer may take.
func (w *World) handoverMax() vtime.Duration {
	return cmp.Or(w.config.longestElection(), vtime.Second)
}

// endHandovers ends the transfers after which somebody leads now.
func (w *World) endHandovers() {
	leader := w.leader()
	for i := range w.handovers {
		h := &w.handovers[i]
		if h.over || leader == raft.None || w.servers[leader].Term() <= h.term {
			continue
		}
		h.over, h.done = true, leader == h.successor && w.recorder.Now() < h.until
		if w.faults.End(h.fault) { // another fault may wait for it
			w.applyFaults()
		}
	}
}

// transfer makes the leader handle the request to hand over. A leader that has crashed since never
// does.
func (w *World) transfer(leader, successor raft.ServerID) {
	s := &w.servers[leader]
	if s.State() == server.Down {
		return
	}
	s.TransferLeadership(successor)
	w.carryOut(s)
}
