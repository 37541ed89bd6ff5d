package world

import (
	"raftkv/raft"
	"raftkv/sim/internal/stored"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// sendRequest sends the present attempt of a lane's open request, and begins to wait for the
// answer.
func (w *World) sendRequest(number, lane uint32) {
	e := w.attempt(number, lane)
	e.kind = RequestArrives
	copies := w.transmit(&e)
	l := &w.clients[number].Lanes[lane]
	l.OnTheWay += uint32(copies)
	if copies > 1 {
		l.Copied()
	}
	w.scheduleTimeout(&e)
}

// attempt returns an event about the present attempt of a lane's open request; its kind is to be
// set.
func (w *World) attempt(number, lane uint32) clientEvent {
	l := &w.clients[number].Lanes[lane]
	return clientEvent{server: l.Server, request: server.Request{
		Client: number, Operation: l.Open(), Command: l.Request().Command,
		Attempt: l.Attempt(), Lane: lane,
	}}
}

func (w *World) sendAnswer(from raft.ServerID, a *server.Answer) {
	if w.hand.halted {
		w.answerByHand(from, a)
		return
	}
	w.lane(&a.Request).NoteAnswer(a.Request.Operation, a.Request.Attempt)
	w.transmit(&clientEvent{
		kind: AnswerArrives, server: from, request: a.Request,
		outcome: a.Outcome, value: a.Value, position: a.Position, peer: a.Leader,
	})
}

// transmit gives a request or an answer to the network, schedules its deliveries, and returns how
// many there are: 0 if it is lost.
func (w *World) transmit(e *clientEvent) (copies int) {
	fate := w.clientFate(e)
	if fate.Copies == 0 {
		w.loseClientMessage(e, fate.Lost.String())
		return 0
	}
	for i := range fate.Copies {
		if e.kind == RequestArrives {
			e.request.Copy = uint32(i)
		}
		w.schedule(e, fate.Delays()[i])
	}
	return fate.Copies
}

// clientFate returns what becomes of a request or an answer on the network.
func (w *World) clientFate(e *clientEvent) network.Fate {
	now, number := w.recorder.Now(), e.request.Client
	from, to := network.Party{Client: number}, network.Party{Server: e.server}
	var fate network.Fate
	if e.kind == RequestArrives {
		fate = w.network.SendRequest(number, e.server, now, e.bytes())
	} else {
		fate = w.network.SendAnswer(e.server, number, now, e.bytes())
		from, to = to, from
	}
	if len(w.config.Network.Exceptions) > 0 {
		fate = w.network.Except(from, to, 0, now, fate)
	}
	return fate
}

// bytes returns the size of a request or an answer.
func (e *clientEvent) bytes() uint64 {
	if e.kind == RequestArrives {
		return headerBytes + uint64(len(e.request.Command))
	}
	return headerBytes + uint64(len(e.value))
}

func (w *World) loseClientMessage(e *clientEvent, why string) {
	w.recorder.Emit(record.Record{
		Kind: record.Missed, Client: e.request.Client, Operation: e.request.Operation,
		Server: e.server, Text: why,
	})
}

// onRequest gives a server the request that arrives there. It is lost if the server is down; then
// the client hears of that, unless the machine has no power.
func (w *World) onRequest(e *clientEvent) {
	if l := w.lane(&e.request); l.Open() == e.request.Operation {
		l.OnTheWay--
	}
	s := &w.servers[e.server]
	switch {
	case s.State() == server.Down && w.isOff(e.server):
		w.loseClientMessage(e, stored.LostServerDown)
		return
	case s.State() == server.Down:
		w.loseClientMessage(e, record.ConnectionRefused)
		w.failConnection(e, record.Rejected)
		return
	}
	s.Propose(e.request)
	w.carryOut(s)
}

// A client has two timeouts: one for each attempt, after which it may ask again, and one for the
// whole request, after which it gives up. Neither tells it whether the request was done.

// scheduleTimeout limits how long a client waits for the answer to an attempt.
func (w *World) scheduleTimeout(attempt *clientEvent) {
	e := *attempt
	e.kind, e.request.Copy, e.outcome = TimeIsUp, 0, record.Unknown
	w.schedule(&e, w.config.Client.Timeout)
}

// scheduleGivingUp limits how long a client keeps asking for a request that it has just begun.
func (w *World) scheduleGivingUp(number, lane uint32) {
	e := w.attempt(number, lane)
	e.kind = givesUp
	w.schedule(&e, w.config.Client.GiveUp)
}

// onGivingUp ends a request that the client has asked for long enough.
func (w *World) onGivingUp(e *clientEvent) {
	l := w.lane(&e.request)
	e.server, e.outcome = l.Asked(), l.GiveUp()
	w.endRequest(e)
}
