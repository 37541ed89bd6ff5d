package world

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/claims"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// This file is the [operator]'s procedure for adding a server by a request. It sends the request to
// one member after another, until it succeeds.

// A join is the state of that procedure for one server.
type join struct {
	dueAt    vtime.Time // of the next attempt; a task that runs earlier is stale
	attempts int
}

func (o *operator) startJoins() {
	for _, m := range o.machines {
		if m.AwaitsJoin {
			o.scheduleJoin(m.ID, vtime.Time(m.FirstStart))
		}
	}
}

// scheduleJoin schedules the next attempt for an election timeout after the given time.
func (o *operator) scheduleJoin(id raft.ServerID, from vtime.Time) {
	o.joins[id].dueAt = from.Add(o.claims.ElectionTimeout)
	o.scheduleAt(&delayedTask{
		receiver: id,
		isStale:  func() bool { return !o.isJoinDue(id) },
		run:      func() { o.requestJoin(&o.world.cluster.servers[id]) },
	}, o.joins[id].dueAt)
}

func (o *operator) isJoinDue(id raft.ServerID) bool {
	return o.machines.Row(id).AwaitsJoin && o.recorder.Now() >= o.joins[id].dueAt
}

// requestJoin asks the next member to add s, once s has had time to start.
func (o *operator) requestJoin(s *server.Server) {
	id := s.ID()
	now := o.recorder.Now()
	started := o.world.processes.startedAt[id]
	switch {
	case s.State() == server.Down:
		o.scheduleJoin(id, now)
	case now.Sub(started) < o.claims.ElectionTimeout:
		o.scheduleJoin(id, started)
	default:
		members := o.machines.Where(hasJoined)
		timeout := callTimeouts * o.claims.ElectionTimeout
		s.Join(members.Nth(o.joins[id].attempts%members.Len()), timeout)
		o.joins[id].attempts++
		o.scheduleJoin(id, now.Add(timeout)) // a crash leaves the request without a response
		o.world.execute(s)
	}
}

func hasJoined(m *claims.Machine) bool { return m.IsMember && !m.IsAbsent && !m.AwaitsJoin }

func (o *operator) onJoinAnswer(a *server.Answer) {
	if a.Outcome == record.OK {
		o.machines.Row(a.Joiner).AwaitsJoin = false
	} else {
		o.scheduleJoin(a.Joiner, o.recorder.Now())
	}
}
