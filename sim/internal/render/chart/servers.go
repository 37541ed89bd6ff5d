package chart

import (
	"raftkv/raft"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// servers has the times in which each server led or was away, and in which nobody could commit. A
// server leads as [tracker.Servers.Leads] defines it.
type servers struct {
	state      tracker.Leaders
	born       [raft.MaxServers + 1]vtime.Time
	leading    periods
	away       periods // down, or paused
	leaderless periods // of no server

	elections int
	last      raft.ServerID // to be elected
	latest    raft.Term     // in which one was
}

func (s *servers) observe(r *record.Record) {
	s.settle(r.At)
	s.state.Observe(r)
	switch r.Kind {
	case record.Started:
		s.born[r.Server] = r.At
	case record.BecameLeader:
		s.last, s.latest = r.Server, max(s.latest, r.Term)
		s.elections++
	}
}

// settle begins and ends periods as of the last change before now.
func (s *servers) settle(now vtime.Time) {
	changed, fresh := s.state.Changed(now)
	if !fresh {
		return
	}
	known := s.state.Known
	for id := known.Next(raft.None); id != raft.None; id = known.Next(id) {
		server := s.state.Server(id)
		s.leading.note(s.state.Leads(id), span{from: changed, server: id, term: server.Term})
		s.away.note(server.State != tracker.Running, span{from: changed, server: id})
	}
	s.leaderless.note(!s.state.Any(), span{from: changed})
}

// periods are the times in which a condition held for servers. Several may be open, one for each
// server.
type periods struct {
	open raft.ServerSet
	from [raft.MaxServers + 1]span
	over []span
	took vtime.Duration // those that are over
}

// note takes whether the condition holds from now on, and begins or ends a period if that is new.
func (p *periods) note(holds bool, now span) {
	id := now.server
	if last := &p.from[id]; p.open.Has(id) && (!holds || last.term != now.term) {
		last.to = now.from
		p.took += last.to.Sub(last.from)
		p.over = append(p.over, *last)
		p.open = p.open.Without(id)
	}
	if holds && !p.open.Has(id) {
		p.open, p.from[id] = p.open.With(id), now
	}
}

// through returns all periods, if those that are open end now.
func (p *periods) through(now vtime.Time) []span {
	var open []span
	for id := range p.from {
		if p.open.Has(raft.ServerID(id)) {
			open = append(open, p.from[id])
		}
	}
	return inOrder(p.over, open, now)
}

// leadership has the periods of all servers until some moment.
type leadership struct {
	*servers
	led        []span
	absences   []span
	leaderless []span
	withoutOne vtime.Duration // that nobody could commit
}

func (s *servers) through(now vtime.Time) *leadership {
	s.settle(vtime.Never)
	withoutOne := s.leaderless.took
	if s.leaderless.open != 0 {
		withoutOne += now.Sub(s.leaderless.from[raft.None].from)
	}
	return &leadership{
		servers: s, led: s.leading.through(now), absences: s.away.through(now),
		leaderless: s.leaderless.through(now), withoutOne: withoutOne,
	}
}

// serverName returns what a server is called, as far as there is room for it beside a picture.
func serverName(own *vocabulary.Vocabulary, id raft.ServerID) string {
	return fit(own.Own(id.String()), frameLeft-60, windows[0].letter)
}
