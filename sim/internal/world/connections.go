package world

import (
	"raftkv/raft"
	"raftkv/sim/internal/stored"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// Whoever asks a process that has ended soon learns of that: its machine closes connections, and
// refuses new ones. A machine without power does neither, and so its clients wait for their
// timeout.

// isOff reports whether a server's machine has no power.
func (w *World) isOff(id raft.ServerID) bool { return w.faults.Held(record.PowerLoss).Has(id) }

// closeConnections tells the clients that wait for an answer of a server whose process has ended
// that there will be none. An answer that is on its way comes first, as on any connection.
func (w *World) closeConnections(id raft.ServerID) {
	if w.isOff(id) {
		return
	}
	for number := range w.clients {
		lanes := w.clients[number].Lanes
		for lane := range lanes {
			if lanes[lane].Awaits(id) {
				e := w.attempt(uint32(number), uint32(lane))
				w.failConnection(&e, record.Unknown)
			}
		}
	}
}

// dismiss makes a server close the connection of a client whose request it has given up, as another
// leader has replaced its entry.
func (w *World) dismiss(by raft.ServerID, request server.Request) {
	if w.hand.halted {
		w.answerByHand(by, &server.Answer{Request: request, Outcome: record.Unknown})
		return
	}
	w.failConnection(&clientEvent{server: by, request: request}, record.Unknown)
}

// failConnection tells a client that nobody has taken its request (Rejected), or that there will be
// no answer (Unknown).
func (w *World) failConnection(request *clientEvent, outcome record.Outcome) {
	e := clientEvent{
		kind: AnswerArrives, server: request.server, request: request.request,
		outcome: outcome, unconnected: true,
	}
	w.schedule(&e, w.network.RefuseClient(e.request.Client, e.server))
}

// reconnectPause is how long after a refused connection a client tries another server, at least.
const reconnectPause = 10 * vtime.Millisecond

// reconnect makes a client send a request, which nobody has taken, to another server. A client that
// never asks twice waits no longer for that than for an answer.
func (w *World) reconnect(number, lane uint32) {
	l, c := &w.clients[number].Lanes[lane], &w.config.Client
	if first := l.Attempt() == 1; first && c.Retry == 0 {
		e := w.attempt(number, lane)
		e.kind = givesUp
		deadline := l.Request().Operation.InvokedAt.Add(c.Timeout)
		w.schedule(&e, deadline.Sub(w.recorder.Now()))
	}
	l.Reconnect()
	w.wake(number, lane, max(c.Retry, reconnectPause))
}

// refuse loses a message whose addressee is down. A leader that sent it learns of that, once for
// each time that the other server is down: it then sends less.
func (w *World) refuse(event vtime.Event) {
	m := w.network.Message(event.Handle)
	from, to, number := m.From, m.To, event.Ordinal()/maxCopies
	w.loseMessage(event, stored.LostServerDown, 0)
	sender, known := &w.servers[from], &w.hosts[from].unreachable
	if known.Has(to) || sender.Role() != raft.Leader || w.isOff(to) || !sender.HearsOfCrashes() {
		return
	}
	if after, ok := w.network.Refuse(from, to, number); ok {
		*known = known.With(to)
		w.schedule(&clientEvent{kind: hearsOfCrash, server: from, peer: to}, after)
	}
}

// cares reports whether a server still leads, and a server that was down has not started again.
func (w *World) cares(id, down raft.ServerID) bool {
	s := &w.servers[id]
	return s.State() != server.Down && s.Role() == raft.Leader &&
		w.hosts[id].unreachable.Has(down)
}

func (w *World) hearOfCrash(id, down raft.ServerID) {
	s := &w.servers[id]
	s.LearnUnreachable(down)
	w.carryOut(s)
}
