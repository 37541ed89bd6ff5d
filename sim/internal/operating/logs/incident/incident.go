// Package incident derives leaderships, downtime, and the final state of a cluster from its events.
// Every result points to the events that support it. Leaderships come only from lines about roles
// and terms, and the cause of a loss is the earliest line that ends the leadership. Start reading
// at [Analyze].
package incident

import (
	"cmp"
	"time"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/operating/logs/cluster"
	"raftkv/sim/internal/operating/logs/lines"
)

// An Event is one log line with its servers and time resolved.
type Event = cluster.Event

// An Incident is what the logs show up to a point in time.
type Incident struct {
	Cluster  *cluster.Cluster
	From, To time.Time // the period of interest

	Leaderships []*Leadership // by term, or by time where terms are unknown
	Campaigns   []*Campaign
	Downtimes   []*Downtime
	Outages     []Outage
	Memberships []Membership
	// Changes holds the starts, membership changes, alarms, and leader announcements.
	Changes  []*Event
	Restarts []*Event       // the starts that follow earlier lines of the same server
	Forced   *Event         // the latest start with --force-new-cluster, or nil
	Problems []Problem      // most important first
	Hidden   int            // the number of harmless warnings left out of Problems
	Reached  raft.ServerSet // the servers that some peer has heard from
	State    State
}

// analyzer holds the state of one pass over the events.
type analyzer struct {
	*Incident
	etcd         bool
	servers      []serverState // indexed by ID
	lastWarnings []*Event      // by ID; computed on first use
	stalls       []*Event      // slow fsyncs and late heartbeats
}

// serverState is what the events so far show about one server.
type serverState struct {
	last, next *Event // its latest line, and its first one after the period of interest
	role       lines.Kind
	term       raft.Term

	leading, following *Leadership
	hasLed             bool
	leftTerm           raft.Term // the term that it left on losing its leader, or 0
	stepDown           *Event    // the first line of its latest change to follower
	leaderless         Period    // while it knows no leader
	campaign           *Campaign

	started  *Event
	restored *Event // the Restored line of its latest start, or nil
	stop     *Event // Stopping or Exited, until it starts again
	// Since its latest line, closed is the first time that a peer saw it close or refuse a
	// connection, and refused the last time that a peer saw it refuse one.
	closed, refused *Event
	moved           bool // its peer URL was changed after its last start
	downtimes       []*Downtime
	links           []*Link                        // to the peers that it cannot reach
	heard           [raft.MaxServers + 1]time.Time // when each peer was last in contact
	// joining is set from a start of etcd until it has caught up. Meanwhile it replays old
	// membership changes, of which config is the latest.
	joining, forced bool
	config          *Event
}

// A Period is a condition that the lines from First to Last show.
type Period struct{ First, Last *Event }

func (p *Period) extend(e *Event) {
	p.First = cmp.Or(p.First, e)
	if p.Last == nil || !e.Last().Before(p.Last.Last()) {
		p.Last = e
	}
}

// Analyze returns the incident as of time to. Earlier events than from count as context.
func Analyze(c *cluster.Cluster, from, to time.Time) *Incident {
	a := analyzer{Incident: &Incident{Cluster: c, From: from, To: to}, etcd: c.IsEtcd(),
		servers: make([]serverState, len(c.Servers)+1)}
	for i := range c.Events {
		if e := &c.Events[i]; !e.At.After(to) && !e.Ambiguous {
			a.observe(a.clip(e))
		} else if s := &a.servers[e.Server]; e.At.After(to) {
			s.next = cmp.Or(s.next, e)
		}
	}
	a.finishDowntimes()
	a.assumeMembership()
	a.findOutages()
	a.finishLeaderships()
	a.findState()
	a.findProblems()
	return a.Incident
}

// clip returns e without the merged lines that are later than the period of interest.
func (a *analyzer) clip(e *Event) *Event {
	if !e.Until.After(a.To) {
		return e
	}
	first := *e
	fact := *e.Fact
	first.Fact = &fact
	first.Until = time.Time{}
	fact.Count = 0
	fact.LastLine = 0
	return &first
}

func (a *analyzer) observe(e *Event) {
	if e.Kind == lines.BecameCandidate && a.find(e.Server, e.Term) != nil {
		return // the timestamps are too coarse to put it before the election that it won
	}
	s := &a.servers[e.Server]
	a.trackLeadership(s, e)
	a.trackCampaign(s, e)
	a.trackLeaderless(s, e)
	a.trackProcess(s, e)
	a.trackLinks(s, e)
	a.trackMembership(s, e)
	switch e.Kind {
	case lines.AlarmRaised, lines.AlarmDisarmed, lines.QuotaExceeded:
		a.trackAlarms(e)
	case lines.Started, lines.Restored:
		s.role = lines.BecameFollower
		s.term = e.Term
	case lines.BecameFollower, lines.BecamePreCandidate, lines.BecameCandidate, lines.BecameLeader:
		if e.Kind == lines.BecameLeader && s.restored != nil && a.hasOnlyOneElection() {
			a.Changes = append(a.Changes, s.restored) // the start explains the first election
		}
		s.role = e.Kind
		s.term = max(s.term, e.Term)
	case lines.SlowFsync, lines.LateHeartbeat:
		if e.Count == 0 {
			a.stalls = append(a.stalls, e)
		}
	case lines.Published:
		if s.started == nil {
			a.Changes = append(a.Changes, e)
		}
	case lines.LeaderAnnounced:
		a.Changes = append(a.Changes, e)
		a.State.Announced = e
	}
	s.last = e
}

// hasOnlyOneElection reports whether there is one log, with nothing but one leadership so far.
func (a *analyzer) hasOnlyOneElection() bool {
	return len(a.Cluster.Log.Streams) == 1 && len(a.Leaderships) == 1 &&
		len(a.Restarts)+len(a.Changes) == 0
}
