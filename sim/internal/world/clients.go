package world

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// clientState is a client in the world. Client 0 makes no requests: it is the operator.
type clientState struct {
	client.Client
	events uint64 // so far: the ordinal of its last event
}

// lane returns the client's lane on which a request is made.
func (w *World) lane(r *server.Request) *client.Lane { return &w.clients[r.Client].Lanes[r.Lane] }

func (w *World) resetClients() {
	w.clientEvents.reset()
	w.leaderless, w.open, w.outage = 0, 0, outage{ended: w.outage.ended[:0]}
	for len(w.clients) <= int(w.config.Clients) {
		w.clients = append(w.clients, clientState{})
	}
	w.clients = w.clients[:w.config.Clients+1]
	for number := range w.clients {
		w.clients[number].Reset(uint32(number), &w.config.Client, w.seed)
		w.clients[number].events = 0
	}
	w.requestsLeft = w.config.Requests()
}

// startClients makes every client think about its first request, or schedules its arrival.
func (w *World) startClients() {
	for number := uint32(1); number <= w.config.Clients; number++ {
		if w.clients[number].IsOpenLoop() {
			w.scheduleArrival(number)
		} else {
			w.think(number, 0)
		}
	}
}

// think makes a client think about its next request, if it has any left.
func (w *World) think(number, lane uint32) {
	c := &w.clients[number]
	if c.Left() == 0 {
		return
	}
	w.wake(number, lane, c.Think(w.recorder.Now()))
}

// wake makes a lane begin its next request after a while, or ask again for the one that is open
// now.
func (w *World) wake(number, lane uint32, after vtime.Duration) {
	operation := w.clients[number].Lanes[lane].Open()
	w.schedule(&clientEvent{kind: WakesUp, request: server.Request{
		Client: number, Lane: lane, Operation: operation,
	}}, after)
}

// scheduleArrival schedules the next request of a client in an open loop, if there is any left.
func (w *World) scheduleArrival(number uint32) {
	if gap, ok := w.clients[number].Gap(); ok {
		w.schedule(&clientEvent{kind: RequestComes, request: server.Request{Client: number}}, gap)
	}
}

// onRequestComes handles the arrival of a request in an open loop: a lane takes it, or it waits in
// line.
func (w *World) onRequestComes(number uint32) {
	c := &w.clients[number]
	c.Arrive()
	w.scheduleArrival(number)
	if lane, ok := c.FreeLane(); ok {
		c.Take()
		w.ask(number, lane)
	}
}

// moveOn lets a lane whose request has ended go on to the next one.
func (w *World) moveOn(number, lane uint32) {
	c := &w.clients[number]
	switch {
	case w.second.began: // no request begins any more
	case !c.IsOpenLoop():
		w.think(number, lane)
	case c.InLine() > 0:
		c.Take()
		w.ask(number, lane)
	default:
		c.Release(lane)
	}
}

// ask makes a lane ask for its next request, or again for the open one. If it knows no server to
// ask, it waits until there is a leader.
func (w *World) ask(number, lane uint32) {
	c := &w.clients[number]
	l := &c.Lanes[lane]
	if l.Open() == 0 && w.second.began {
		return // no request begins any more
	}
	if l.Open() == 0 && w.config.Client.Route != client.Discover {
		w.redirect(l)
	}
	c.Choose(l, w.members)
	if l.Server == raft.None {
		l.Server = w.leader()
	}
	if l.Server == raft.None {
		w.watchOutage()
		l.Leaderless = true
		w.leaderless++
		return
	}
	if l.Open() == 0 {
		w.beginRequest(number, lane)
	} else {
		l.AskAgain()
		w.recorder.Emit(record.Record{
			Kind: record.Retried, Client: number, Operation: l.Open(), Server: l.Server,
			Digest: record.Digest(l.Request().Command), Number: uint64(l.Attempt()),
		})
	}
	w.sendRequest(number, lane)
}

// redirect gives a lane the new leader to ask, if there is one and the lane's server no longer
// leads. A server that was deposed and does not know it yet is still asked: that is how stale reads
// show.
func (w *World) redirect(l *client.Lane) {
	if l.Server == raft.None {
		return
	}
	s := &w.servers[l.Server]
	if s.State() != server.Down && s.Role() == raft.Leader {
		return
	}
	if leader := w.leader(); leader != raft.None {
		l.Server = leader
	}
}

// beginRequest begins a lane's next request. The client never gives up one that opens a session,
// which is not its own.
func (w *World) beginRequest(number, lane uint32) {
	c := &w.clients[number]
	l := &c.Lanes[lane]
	request := c.Begin(l)
	w.watchOutage()
	w.open++
	o := &request.Operation
	r := w.recorder.Open(record.Invoked)
	r.Client, r.Operation, r.Server = o.Client, o.Number, l.Server
	r.Action, r.Key, r.Value = o.Action, o.Key, record.ValueOf(o.Value)
	r.Digest, r.Index, r.Number = record.Digest(request.Command), request.Session, request.Sequence
	w.recorder.Close()
	o.InvokedAt = w.recorder.Now()
	if w.config.Client.GiveUp > 0 && !request.Opens() {
		w.scheduleGivingUp(number, lane)
	}
}

// onAnswer handles an answer to a client's open request, or that none came in time. The request
// ends if the client knows now what came of it; otherwise it asks again after a while.
func (w *World) onAnswer(e *clientEvent) {
	if e.unconnected && e.outcome == record.Rejected {
		w.reconnect(e.request.Client, e.request.Lane)
		return
	}
	outcome := w.lane(&e.request).Hear(e.outcome, e.peer)
	if outcome == 0 {
		w.wake(e.request.Client, e.request.Lane, w.config.Client.Retry)
		return
	}
	e.outcome = outcome
	w.endRequest(e)
}

// endRequest ends a lane's open request with what its client knows now.
func (w *World) endRequest(e *clientEvent) {
	number, lane := e.request.Client, e.request.Lane
	l := w.lane(&e.request)
	w.watchOutage()
	if l.Leaderless {
		l.Leaderless = false
		w.leaderless--
	}
	opens, operation := l.Request().Opens(), l.Open()
	if !opens && e.outcome.Answered() {
		w.endOutage()
	}
	l.End(e.outcome, e.position.Index)
	w.open--
	r := w.recorder.Open(record.Returned)
	r.Client, r.Operation, r.Server = number, operation, e.server
	r.Outcome, r.Value = e.outcome, record.ValueOf(e.value)
	r.Index, r.EntryTerm = e.position.Index, e.position.Term
	r.Digest, r.Count = record.Digest(e.request.Command), l.OnTheWay
	if e.unconnected {
		r.Text = record.ConnectionClosed
	}
	if opens {
		r.Action = record.OpenSession
	}
	w.recorder.Close()
	if opens {
		w.ask(number, lane)
		return
	}
	w.requestsLeft--
	w.moveOn(number, lane)
}

// wakeLeaderless wakes the lanes that wait for a leader, if there is one now.
func (w *World) wakeLeaderless() {
	if w.leaderless == 0 || w.leader() == raft.None {
		return
	}
	w.watchOutage()
	for number := range w.clients {
		c := &w.clients[number]
		for lane := range c.Lanes {
			if l := &c.Lanes[lane]; l.Leaderless {
				l.Leaderless = false
				w.wake(uint32(number), uint32(lane), 0)
			}
		}
	}
	w.leaderless = 0
}
