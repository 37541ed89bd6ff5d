package cases

import (
	"cmp"
	"fmt"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/answer"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
)

// settings are the timers and the pre-vote setting of a cluster, each with its source.
type settings struct {
	program             program
	heartbeat, election time.Duration // a server waits one to two of the latter for a leader
	timersFrom          source
	preVote             bool
	preVoteFrom         source
	version             string // of etcd; "" if no line has it
}

// A source describes where a setting comes from.
type source struct {
	text    string
	guessed bool // the logs do not state the setting
}

func stated(text string) source  { return source{text: text} }
func guessed(text string) source { return source{text: text, guessed: true} }

// String returns the comment for a scenario file, in which a question mark precedes a guess.
func (s source) String() string {
	if s.guessed {
		return "? " + s.text
	}
	return s.text
}

func settingsOf(c *cluster.Cluster, lost *answer.Leadership) settings {
	s := settings{program: programOf(c)}
	s.readTimers(c, lost)
	s.readPreVote(c, lost)
	return s
}

// readTimers takes the timers of the leader, else of any server that says them, else what the lines
// let one guess.
func (s *settings) readTimers(c *cluster.Cluster, lost *answer.Leadership) {
	by := whoSaid(c, lost.Leader, func(said *lines.Settings) bool { return said.Election > 0 })
	if by != nil {
		s.election, s.heartbeat = by.Settings.Election, by.Settings.Heartbeat
		s.timersFrom = stated(asSaid(by))
	} else {
		s.guessTimers(c)
	}
	if s.heartbeat == 0 {
		s.heartbeat = s.election / 10 // in etcd by default, and always in hashicorp/raft
	}
}

// guessed reports whether no line has the timers.
func (s *settings) guessed() bool { return s.timersFrom.guessed }

// faster returns the settings with the usual timers, if the program multiplies them by default, and
// somebody may have changed that.
func (s settings) faster() (settings, bool) {
	if !s.guessed() || s.election <= usual || !s.program.ofHashicorp() {
		return s, false
	}
	s.election, s.heartbeat = usual, usual/10
	s.timersFrom = guessed("so fast was the next election; by default it is " +
		span(programs[s.program].election))
	return s, true
}

// waits says what the range of election timeouts is, with a question mark if its source has one.
func (s *settings) waits() string {
	setting := "HeartbeatTimeout"
	switch s.program {
	case etcd:
		setting = "--election-timeout"
	case swarm:
		setting = programs[swarm].multiplier
	}
	return source{"from one to two times " + setting, s.guessed()}.String()
}

// whoSaid returns the server of whose settings something is true: that one, or else the first; nil
// for none.
func whoSaid(
	c *cluster.Cluster, id raft.ServerID, isTrue func(*lines.Settings) bool,
) *cluster.Server {
	for _, servers := range [][]cluster.Server{c.Servers[id-1 : id], c.Servers} {
		for i := range servers {
			if said := servers[i].Settings; said != nil && isTrue(said) {
				return &servers[i]
			}
		}
	}
	return nil
}

func asSaid(by *cluster.Server) string { return "as " + name(by) + " said when it started" }

// guessTimers takes the usual timers, unless the servers were faster: nobody stands twice within an
// election timeout, and a leader with hashicorp/raft complains of who has not answered for its
// lease, which is half of one.
func (s *settings) guessTimers(c *cluster.Cluster) {
	usually := programs[s.program]
	s.election, s.timersFrom = usually.election, guessed(usually.name+"'s default")
	silence, wait := shortest(c)
	most, from := wait, "a server stood for election after "+span(wait)
	if s.program.ofHashicorp() && silence > 0 && (2*silence < most || most == 0) {
		most, from = 2*silence, "a leader complained after "+span(silence)+" without an answer"
	}
	const step = 50 * time.Millisecond
	if most >= step && most < s.election {
		s.election, s.timersFrom = min(most.Truncate(step), usual), guessed(from)
	}
}

// shortest returns the shortest time after which a leader complained that a server had not answered
// and, as far as the stamps show it, the shortest one from one candidacy of a server to its next.
// With hashicorp/raft a server waits as long from its start on.
func shortest(c *cluster.Cluster) (silence, wait time.Duration) {
	var last [raft.MaxServers + 1]time.Time
	least := func(least *time.Duration, d time.Duration) {
		if d > 0 && (*least == 0 || d < *least) {
			*least = d
		}
	}
	for _, e := range c.Events {
		switch e.Kind {
		case lines.Unreached:
			least(&silence, e.Took)
		case lines.Stands:
			if stood := last[e.Server]; !stood.IsZero() {
				least(&wait, e.At.Sub(stood)+e.Grain)
			}
			last[e.Server] = e.At
		case lines.TakesOver:
			last[e.Server] = time.Time{}
		case lines.Restored:
			if last[e.Server] = e.At; c.IsEtcd() {
				last[e.Server] = time.Time{}
			}
		}
	}
	return silence, wait
}

// readPreVote: a server that asks before it stands says so in its log, unless another has handed
// over to it. What the server says that deposed the leader counts first.
func (s *settings) readPreVote(c *cluster.Cluster, lost *answer.Leadership) {
	first := cmp.Or(lost.End.By, lost.Leader)
	by := whoSaid(c, first, func(said *lines.Settings) bool { return said.Version != "" })
	if by != nil {
		s.version = by.Settings.Version
	}
	by = whoSaid(c, first, func(said *lines.Settings) bool { return said.PreVote != lines.Unsaid })
	if by != nil {
		s.preVote, s.preVoteFrom = by.Settings.PreVote == lines.Yes, stated(asSaid(by))
		return
	}
	var told [raft.MaxServers + 1]bool // to stand, by a leader
	stood := raft.None
	for _, e := range c.Events {
		switch {
		case e.Kind == lines.PreStands:
			s.preVote = true
			s.preVoteFrom = stated(name(&c.Servers[e.Server-1]) + " asked before it stood")
			return
		case e.Kind == lines.TakesOver:
			told[e.Server] = true
		case e.Kind == lines.Stands && !told[e.Server] && stood == raft.None:
			stood = e.Server
		case e.Kind == lines.Stands:
			told[e.Server] = false
		}
	}
	s.preVote = stood == raft.None && lost.End.Cause != answer.Outranked
	switch {
	case stood == raft.None:
		s.preVoteFrom = guessed("no line tells")
	case !s.program.ofHashicorp():
		s.preVoteFrom = stated(name(&c.Servers[stood-1]) + " stood without asking first")
	default:
		s.preVoteFrom = guessed("no line tells of it; on since hashicorp/raft 1.7.0")
	}
}

// price is what another election timeout costs, by what an election timeout is.
func (s *settings) price(other time.Duration) string {
	if other > s.election {
		return fmt.Sprintf("after a crash of the leader nobody leads for %v to %v", other, 2*other)
	}
	return fmt.Sprintf("then a leader can be replaced that is not heard for %v", other)
}

// between returns how long servers wait for a leader, as scenarios have it.
func between(election time.Duration) string { return span(election) + ".." + span(2*election) }
