package world

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// clientEvent is something that happens to a client, or to its request on the way to a server.
// Client 0 is the operator of the cluster, who acts because a fault says so or a server needs it;
// what a server learns by another way than a message counts as its event too.
type clientEvent struct {
	kind    UpcomingKind
	server  raft.ServerID  // the one that is asked or concerned, or that answers
	request server.Request // names the client and its lane; Operation is 0 before it begins

	// What the client learns: from the server's answer, or Unknown from a timeout.
	outcome  record.Outcome
	value    string
	position raft.LogState

	peer  raft.ServerID // the leader that a refusal names; the successor; the server that is down
	fault int           // ChangeAsked: the place in the timeline of the fault that wants it

	unconnected bool // no server speaks: the connection has failed
}

// schedule makes an event happen after a while. It copies.
func (w *World) schedule(e *clientEvent, after vtime.Duration) {
	c := &w.clients[e.request.Client]
	c.events++
	at := w.recorder.Now().Add(after)
	w.queue.Push(vtime.Event{
		Key:    vtime.MakeKey(at, vtime.ClassClient, e.request.Client, c.events),
		Handle: w.clientEvents.add(e),
	})
}

// onClientEvent handles an event of a client. One for a server waits until the server is free.
func (w *World) onClientEvent(event vtime.Event) {
	id, e := raft.None, w.clientEvents.at(event.Handle)
	switch e.kind {
	case ChangeAsked: // for whichever server leads now
		e.server = w.leader()
		id = e.server
	case RequestArrives, TransferAsked, hearsOfCrash:
		id = e.server
	}
	if s := &w.servers[id]; id != raft.None && s.State() != server.Down && !w.isFree(s) {
		w.putInInbox(id, event)
		return
	}
	w.doClientEvent(event)
}

// doClientEvent dispatches an event whose time has come, and releases its slot. One that is stale
// is no event of the run.
func (w *World) doClientEvent(event vtime.Event) {
	e := w.clientEvents.at(event.Handle)
	if e.kind == ChangeAsked {
		w.askForChange(e.server, e.fault)
	} else if !w.isStale(e) {
		w.recorder.Next()
		w.dispatch(e)
	}
	w.clientEvents.release(event.Handle)
}

func (w *World) dispatch(e *clientEvent) {
	switch e.kind {
	case WakesUp:
		w.ask(e.request.Client, e.request.Lane)
	case RequestComes:
		w.onRequestComes(e.request.Client)
	case RequestArrives:
		w.onRequest(e)
	case AnswerArrives, TimeIsUp:
		w.onAnswer(e)
	case givesUp:
		w.onGivingUp(e)
	case TransferAsked:
		w.transfer(e.server, e.peer)
	case SwitchedOff:
		w.switchOff(e.server)
	case StartsAgain:
		w.startAgain(e.server)
	case hearsOfCrash:
		w.hearOfCrash(e.server, e.peer)
	}
}

// isStale reports whether an event comes too late to matter: the client no longer waits, or has its
// answer. Requests that are on their way arrive in any case.
func (w *World) isStale(e *clientEvent) bool {
	r := &e.request
	switch e.kind {
	case RequestArrives, TransferAsked, SwitchedOff, StartsAgain:
		return false
	case hearsOfCrash:
		return !w.cares(e.server, e.peer)
	case RequestComes:
		return w.second.began
	}
	l := w.lane(r)
	switch e.kind {
	case AnswerArrives, TimeIsUp:
		return !l.Heeds(r.Operation, r.Attempt, e.outcome)
	case givesUp:
		return l.Open() != r.Operation
	}
	if r.Operation == 0 {
		return w.second.began // it would begin another request
	}
	return !l.Pauses(r.Operation)
}
