package world

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// A succession tracks the leaders for the faults and clients that aim at them. It uses only what a
// black box reveals: its role and term, or else its traffic.
type succession struct {
	cluster *cluster
	guess   *leaderGuess // nil if the servers report their roles

	// isWatched reports that the nemesis or the clients react to each new leader. Only then are the
	// remaining fields updated.
	isWatched bool
	latest    raft.ServerID // the last server that has seemed to be leader, or None
	term      raft.Term     // its term, which may be a guess too
	isProven  bool          // a write has been acknowledged since then
	proven    raft.ServerID // the value of latest when a write was last acknowledged
	previous  raft.ServerID // the last other value of proven, or None

	isWriting []bool // for each client, whether its last request was a write
	news      news
}

// news holds the events that have occurred since the last call of [World.followLeaders].
type news struct {
	from, to     raft.ServerID // of a message that has been delivered
	acknowledged bool          // a client has had the result of a write
	reorganizing raft.ServerID // a server that has begun to replace a file or a snapshot
}

// reset returns the sink that must receive the records of the run, which passes them on to sink.
func (s *succession) reset(config *Config, c *cluster, sink record.Sink) record.Sink {
	*s = succession{cluster: c}
	s.isWatched = config.Client.Route == client.Challenge ||
		(config.Nemesis != nil && config.Nemesis.Kinds[fault.Churn] > 0)
	if c.blackBoxes && config.Server.HidesRoles() {
		shortest, _ := config.Server.ElectionTimeout.Bounds()
		s.guess = newLeaderGuess(c.identities.Len(), vtime.Duration(shortest))
	} else if !s.isWatched {
		return sink
	}
	s.isWriting = make([]bool, config.Clients+2) // manual steps have a client of their own
	return func(r *record.Record) {
		if sink != nil {
			sink(r)
		}
		if s.guess != nil {
			s.guess.observe(r)
		}
		s.observe(r)
	}
}

func (s *succession) observe(r *record.Record) {
	switch r.Kind {
	case record.Delivered:
		if s.cluster.servers[r.Server].Machine().CarriesData(r.Key) {
			s.news.from = r.Server
			s.news.to = r.Peer
		}
	case record.Invoked:
		s.isWriting[r.Client] = operation.Of(r.Action).IsChange()
	case record.Returned:
		s.news.acknowledged = s.news.acknowledged || (s.isWriting[r.Client] && r.Outcome.Answered())
	case record.SnapshotTaken, record.SnapshotInstalled:
		s.news.reorganizing = r.Server
	case record.Written:
		if r.Text != "" && r.Text != frozen.FileWrite {
			s.news.reorganizing = r.Server
		}
	}
}

// leader returns the running server that is, or appears to be, the leader, or None.
func (s *succession) leader() raft.ServerID {
	if s.guess == nil {
		return s.cluster.leader()
	}
	if id := s.guess.leader; id != raft.None && s.cluster.servers[id].State() == server.Running {
		return id
	}
	return raft.None
}

// lastLeader is like leader, but a guess may also name a server that has stopped since.
func (s *succession) lastLeader() raft.ServerID {
	if s.guess == nil {
		return s.cluster.leader()
	}
	return s.guess.leader
}

// advance reports whether a new leader has appeared since the last call.
func (s *succession) advance() bool {
	id := s.leader()
	if id == raft.None {
		return false
	}
	term := s.cluster.servers[id].Term()
	if s.guess != nil {
		term = s.guess.term
	}
	if term < s.term || (term == s.term && id == s.latest) {
		return false // a lower term is that of a deposed leader that has outlived its successor
	}
	if id != s.proven {
		s.previous = s.proven
	}
	s.latest = id
	s.term = term
	s.isProven = false
	return true
}

// followLeaders lets the nemesis and the clients react to the last event.
func (w *World) followLeaders() {
	s := &w.succession
	nemesis := &w.faults.nemesis
	now := w.recorder.Now()
	event := s.news
	s.news = news{}
	if w.phase.healed || !w.clients.challengers.haveBegun {
		return
	}

	switch {
	case s.advance():
		nemesis.OnNewLeader(now)
		w.clients.challenge(s.latest)
	case s.latest == raft.None:
	case event.from == s.latest:
		nemesis.OnLeaderMessage(now)
	case event.to == s.latest:
		nemesis.OnLeaderHeard(now)
		w.clients.onLeaderHeard()
	case event.acknowledged:
		nemesis.OnAcknowledged(now)
		w.clients.challengers.served[s.latest] = len(w.clients.challengers.acknowledged)
		if !s.isProven {
			w.clients.challengePrevious(s.latest, s.previous)
		}
		s.proven = s.latest
		s.isProven = true
	}

	if event.reorganizing != raft.None {
		nemesis.OnReorganizing(now, event.reorganizing)
	}
}
