package incident

import (
	"cmp"
	"slices"
	"strings"
	"time"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
)

// A Downtime is a period in which a server's process or its Raft node was not running.
type Downtime struct {
	Server raft.ServerID
	// Stop is the server's own Stopping or Exited line. If it is nil, the downtime is inferred: a
	// peer saw the connection close, and then the server restarted or refused connections.
	Stop    *Event
	From    *Event // the server's last line, or the peer's first
	To      *Event // the restart or reconnection; nil if there is none
	Refused *Event // the last refused connection, or nil
}

func (d *Downtime) isOverAt(at time.Time) bool { return d.To != nil && !d.To.At.After(at) }

// A Link is a period in which one server could not reach another.
type Link struct {
	From, To raft.ServerID
	Period
	Cause *Event // the latest line whose Text is an error, or nil
}

// A Membership is the set of voters from some event on.
type Membership struct {
	Event  *Event         // nil if the voters are assumed to be the servers that the logs name
	Voters raft.ServerSet // may lack voters that no other line mentions
	Size   int
	// Changed reports that Event is a membership change, rather than the state at a start.
	Changed bool
	Added   *Event // the line about the new member that follows Event, or nil
}

// IsListed reports whether a line lists the voters. m may be nil.
func (m *Membership) IsListed() bool { return m != nil && m.Event != nil }

// Quorum returns the size of a majority.
func (m *Membership) Quorum() int { return m.Size/2 + 1 }

// An Outage is a period in which too many voters were down for a quorum.
type Outage struct {
	From, To *Event // To is nil if the outage lasts until the logs end
	Down     []*Downtime
	Members  Membership
}

// MembershipAt returns the voters at a time, or nil if they are unknown.
func (in *Incident) MembershipAt(at time.Time) *Membership {
	for i, m := range slices.Backward(in.Memberships) {
		if m.Event == nil || !m.Event.At.After(at) {
			return &in.Memberships[i]
		}
	}
	return nil
}

// trackProcess follows the writer's process through stops and starts.
func (a *analyzer) trackProcess(s *serverState, e *Event) {
	switch e.Kind {
	case lines.Stopping, lines.Exited:
		s.stop = cmp.Or(s.stop, e) // a later fatal error may be from a failed restart
	case lines.Started, lines.Restored:
		a.onStart(s, e)
	default:
		if s.stop != nil && e.At.Sub(s.stop.At) > lines.MaxShutdown {
			a.Changes, s.stop = append(a.Changes, s.stop), nil // the log lacks the start
		}
	}
	if s.closed != nil && e.At.Sub(s.closed.At) > maxSkew {
		s.closed, s.refused = nil, nil
	}
}

func (a *analyzer) onStart(s *serverState, e *Event) {
	continues := s.stop == nil && s.started != nil && s.isStarting(e)
	if s.restored = nil; e.Kind == lines.Restored {
		s.restored = e
	}
	if continues || a.mayPrecedeStop(s, e) {
		return
	}
	if s.stop != nil || a.wasSeenDown(s, e) {
		a.addDowntime(e.Server, e)
	} else if s.last != nil && s.last.Kind != lines.PeerAddress {
		a.Changes = append(a.Changes, e)
	}
	if s.started != nil || s.stop != nil {
		a.Restarts = append(a.Restarts, e)
	}
	s.started, s.stop, s.links, s.forced = e, nil, nil, false
	s.closed, s.refused, s.moved = nil, nil, false
}

// mayPrecedeStop reports whether a start may belong to the process that has already logged its
// stop. People often quote a log's last line above the log, so a restart needs a later line.
func (a *analyzer) mayPrecedeStop(s *serverState, start *Event) bool {
	if start.Text != "" && start.Text != lines.RaftStart {
		return false // the line itself shows another process
	}
	return s.stop != nil && s.stop.Gaps != start.Gaps &&
		!a.Cluster.Server(start.Server).To.After(s.stop.At)
}

// wasSeenDown reports whether the peers' connections show that s was down before a start.
func (a *analyzer) wasSeenDown(s *serverState, start *Event) bool {
	if s.closed == nil || s.last == nil {
		return false
	}
	return a.etcd || a.isRefusing(s, start)
}

// isRefusing reports whether s has refused a connection, and cannot have recovered before e.
func (a *analyzer) isRefusing(s *serverState, e *Event) bool {
	return s.refused != nil && !a.isStale(s, e)
}

// maxSkew is how much later than a peer's notice of its death a server's last line may be.
const maxSkew = 100 * time.Millisecond

// isStarting reports whether e continues the start that s has already logged. A program logs that
// it starts, possibly twice, then that its Raft node has loaded its state, and possibly a failure.
func (s *serverState) isStarting(e *Event) bool {
	if s.started.Kind != lines.Started || s.restored != nil {
		return e.Text == lines.FailedStart && e.At.Sub(s.started.At) < time.Second
	}
	return e.Kind == lines.Restored || e.Settings.Version == "" || s.started.Settings.Version == ""
}

func (a *analyzer) addDowntime(id raft.ServerID, to *Event) {
	s := &a.servers[id]
	d := &Downtime{Server: id, Stop: s.stop, From: s.closed, To: to, Refused: s.refused}
	if s.stop != nil {
		d.From = s.last
	}
	if d.Refused != nil && to != nil && d.Refused.Last().After(to.At) {
		d.Refused = nil
	}
	a.Downtimes = append(a.Downtimes, d)
	s.downtimes = append(s.downtimes, d)
}

// trackLinks follows the writer's connections to its peers.
func (a *analyzer) trackLinks(s *serverState, e *Event) {
	if e.Kind == lines.LeaderSeen && e.Leader != raft.None {
		s.reconnect(e.Leader, e)
		a.Reached = a.Reached.With(e.Leader)
	}
	if e.Peer == raft.None || e.Peer == e.Server {
		return
	}
	peer := &a.servers[e.Peer]
	switch e.Kind {
	case lines.PeerUnreachable:
		at := slices.IndexFunc(s.links, func(l *Link) bool { return l.To == e.Peer })
		if s.stop != nil || at < 0 && a.precedesContact(e, s.heard[e.Peer]) {
			return // the writer is closing its own connections, or the failure is old
		}
		if at < 0 {
			at, s.links = len(s.links), append(s.links, &Link{From: e.Server, To: e.Peer})
		}
		link := s.links[at]
		if link.extend(e); e.Text != "" && (link.Last == e || link.Cause == nil) {
			link.Cause = e
		}
		a.noteFailure(peer, e)
	case lines.PeerActive, lines.GrantReceived, lines.RejectionReceived:
		if e.Kind == lines.RejectionReceived && e.Self == "" {
			return // hashicorp/raft logs a failed request as a rejection
		}
		if s.reconnect(e.Peer, e); s.leading != nil && !a.etcd && e.Kind == lines.PeerActive {
			s.leading.regain(e.Peer)
		}
		a.noteAlive(e.Peer, e)
	case lines.VoteGranted, lines.VoteRejected, lines.VoteIgnored, lines.TransferReceived:
		if a.noteAlive(e.Peer, e); a.etcd {
			s.reconnect(e.Peer, e) // etcd receives messages on streams that it has dialed
		}
	}
}

// precedesContact reports whether a failure may be older than the last contact with its peer. A
// timeout is that of an earlier request, and etcd logs the result of a probe up to 5s later.
func (a *analyzer) precedesContact(e *Event, contact time.Time) bool {
	age := e.Last().Sub(contact)
	if e.Message == lines.Probe {
		return age < 5*time.Second
	}
	return age < time.Second && strings.Contains(e.Text, "timeout")
}

func (s *serverState) reconnect(peer raft.ServerID, e *Event) {
	s.heard[peer] = e.At
	s.links = slices.DeleteFunc(s.links, func(l *Link) bool { return l.To == peer })
}

// noteAlive handles a line that shows a message from a server. If the server's own log ends before
// its restart, this line ends its downtime.
func (a *analyzer) noteAlive(id raft.ServerID, e *Event) {
	a.Reached = a.Reached.With(id)
	s, logEnd := &a.servers[id], a.Cluster.Server(id).To
	switch {
	case s.stop != nil && a.failsWithin(maxDelay, id, e),
		s.refused != nil && a.failsWithin(time.Second, id, e):
		return // the network or a pause of the receiver may have delayed the message
	case s.stop != nil && !s.stop.Undated && e.At.Sub(logEnd) > time.Second+e.Resolution:
		a.addDowntime(id, e)
		s.stop = nil
	case s.closed == nil, e.Kind != lines.PeerActive && e.At.Sub(s.closed.At) <= maxSkew:
		return // the message may have been in flight
	case s.stop == nil && a.isRefusing(s, e) && logEnd.Sub(s.closed.At) <= maxSkew:
		a.addDowntime(id, e)
	}
	s.closed, s.refused = nil, nil
}

// failsWithin reports whether a connection to a server fails within d after e.
func (a *analyzer) failsWithin(d time.Duration, id raft.ServerID, e *Event) bool {
	later := a.Cluster.Events[e.Order:min(len(a.Cluster.Events), e.Order+maxLookBack)]
	return slices.ContainsFunc(later, func(x Event) bool {
		failsNow := x.Kind == lines.PeerUnreachable && x.Message != lines.Probe
		return failsNow && x.Peer == id && x.At.Sub(e.At) < d
	})
}

// noteFailure records what a peer's failed connection shows about the process of s. A closed or
// refused connection suggests that the process ended. A timeout suggests nothing.
func (a *analyzer) noteFailure(s *serverState, e *Event) {
	refused := strings.Contains(e.Text, "refused")
	closed := refused || strings.HasSuffix(e.Text, "EOF") ||
		strings.Contains(e.Text, "reset by peer")
	mayBeRunning := e.Text != "" && !closed && !strings.Contains(e.Text, "pipe")
	if mayBeRunning || a.isStale(s, e) {
		s.closed, s.refused = nil, nil
	}
	if s.moved {
		return // it may still listen on its old address
	}
	if closed && s.closed == nil {
		s.closed = e
	}
	if refused && (s.refused == nil || e.Last().After(s.refused.Last())) {
		s.refused = e
	}
}

// isStale reports whether s may have recovered unnoticed between its last failed connection and e.
// hashicorp/raft does not always log a recovery.
func (a *analyzer) isStale(s *serverState, e *Event) bool {
	return !a.etcd && s.closed != nil && e.At.Sub(cmp.Or(s.refused, s.closed).Last()) > maxSilence
}

// maxSilence limits the age of a current failure. A recurring failure counts as current only if it
// was logged within this time of the end of the log. Both libraries retry and log more often.
const maxSilence = time.Minute

// finishDowntimes adds the downtimes that last until the logs end.
func (a *analyzer) finishDowntimes() {
	for i := range a.Cluster.Servers {
		id := raft.ServerID(i + 1)
		s := &a.servers[id]
		if s.stop != nil || a.refusesUntilEnd(id) {
			a.addDowntime(id, nil)
		} else if s.closed != nil && a.etcd && s.startsNext() {
			a.addDowntime(id, s.next) // the restart is after the period of interest
		}
	}
	slices.SortStableFunc(a.Downtimes, func(x, y *Downtime) int {
		return x.From.At.Compare(y.From.At)
	})
}

// refusesUntilEnd reports whether a server was refusing connections at the end of the period of
// interest, and its own log does not contradict that.
func (a *analyzer) refusesUntilEnd(id raft.ServerID) bool {
	s := &a.servers[id]
	if s.refused == nil || a.To.Sub(s.refused.Last()) > maxSilence {
		return false
	}
	logContinues := a.Cluster.Server(id).To.After(s.closed.At.Add(maxSkew))
	return !logContinues || a.To.Before(a.Cluster.End)
}

// startsNext reports whether the server's first line after the period of interest is a start.
func (s *serverState) startsNext() bool { return s.next != nil && s.next.IsStart() }

func (a *analyzer) trackMembership(s *serverState, e *Event) {
	switch e.Kind {
	case lines.Started, lines.Restored:
		if s.joining = a.etcd; len(e.Fact.Voters) > 0 {
			s.config = e
			// A starting server may have missed a change.
			if m := a.lastMembership(); !s.joining && (m == nil || !m.Changed) {
				a.setMembership(Membership{Event: e})
			}
		}
	case lines.ForcedNew:
		s.forced, a.Forced = true, e
		a.Changes = append(a.Changes, e)
	case lines.Configuration:
		if !s.joining && s.isReplay(e) { // the log lacks the start
			s.joining = true
			a.Memberships = slices.DeleteFunc(a.Memberships, func(m Membership) bool {
				return m.Event == s.config || len(a.Leaderships) == 0 && m.Event.Server == e.Server
			})
		}
		if s.config = e; !s.joining {
			a.setMembership(Membership{Event: e, Changed: true})
		}
	case lines.PeerAddress:
		if a.etcd {
			a.onMemberAdded(s, e)
		}
	case lines.BecameCandidate, lines.BecamePreCandidate:
		// Only voters campaign. hashicorp/raft does not log the changes that a follower receives.
		if !a.etcd && !a.Cluster.Server(e.Server).Nameless {
			a.Memberships = slices.DeleteFunc(a.Memberships, func(m Membership) bool {
				return m.Event == s.config && !m.Changed && !m.Voters.Has(e.Server)
			})
		}
	case lines.Published:
		if s.joining = false; s.config != nil {
			a.setMembership(Membership{Event: s.config})
		}
	case lines.MemberRemoved, lines.MemberMoved:
		if e.Kind == lines.MemberMoved {
			a.servers[e.Peer].moved = true
		}
		if !s.joining || s.forced {
			a.Changes = append(a.Changes, e)
		}
	}
}

// isReplay reports whether a configuration of etcd is an old one that it applies again after a
// start. It then adds or removes voters in quick succession, before it knows a leader.
func (s *serverState) isReplay(e *Event) bool {
	if s.config == nil || e.Self == "" || cmp.Or(s.leading, s.following) != nil {
		return false
	}
	return e.At.Sub(s.config.At) < maxSkew && len(e.Fact.Voters) != len(s.config.Fact.Voters)
}

// onMemberAdded handles a line in which etcd lists a member with its address.
func (a *analyzer) onMemberAdded(s *serverState, e *Event) {
	if m := a.lastMembership(); m != nil && m.Event == s.last && s.last.Voters.Has(e.Peer) {
		m.Added = e
		return
	}
	isNew := s.started != nil && !s.joining && e.Message != raft.InstallSnapshot
	listsVoters := s.config != nil && s.config.Kind != lines.Restored // since etcd 3.4
	if isNew && !listsVoters {
		a.Changes = append(a.Changes, e)
	}
}

// lastMembership returns the latest membership so far, or nil.
func (a *analyzer) lastMembership() *Membership {
	if len(a.Memberships) == 0 {
		return nil
	}
	return &a.Memberships[len(a.Memberships)-1]
}

// setMembership records m unless it repeats the current membership.
func (a *analyzer) setMembership(m Membership) {
	m.Voters, m.Size = m.Event.Voters, len(m.Event.Fact.Voters)
	last := a.lastMembership()
	repeats := last != nil && last.Voters == m.Voters && last.Size == m.Size
	if m.Size > 0 && !repeats {
		a.Memberships = append(a.Memberships, m)
	}
}

// assumeMembership supplies the voters that a starting server loaded, if it then found no leader.
// If no line lists the voters, it assumes all servers that the logs name.
func (a *analyzer) assumeMembership() {
	if a.Forced != nil {
		return
	}
	last := a.lastLeadership()
	leaderResigned := last != nil && last.Own != nil
	for i := range a.servers {
		s := &a.servers[i]
		campaignsSinceStart := s.joining && s.config != nil && s.campaign != nil
		if campaignsSinceStart && (len(a.Memberships) == 0 || leaderResigned) {
			a.setMembership(Membership{Event: s.config})
		}
	}
	if len(a.Memberships) > 0 {
		return
	}
	const minVoters = 3 // fewer names are more likely an incomplete list
	// In hashicorp/raft a server has several names, which the lines may not connect.
	allLogged := !slices.ContainsFunc(a.Cluster.Servers,
		func(s cluster.Server) bool { return !s.HasLog || s.Nameless })
	m := Membership{}
	for i := range a.Cluster.Servers {
		if a.Cluster.Servers[i].HasEtcdID() || !a.etcd && allLogged {
			m.Voters, m.Size = m.Voters.With(raft.ServerID(i+1)), m.Size+1
		}
	}
	if m.Size >= minVoters && !slices.ContainsFunc(a.Changes, isRemoval) {
		a.Memberships = append(a.Memberships, m)
	}
}

// findOutages finds the periods in which the downtimes of voters overlap and leave no quorum.
func (a *analyzer) findOutages() {
	var down []*Downtime
	for _, d := range a.Downtimes {
		m := a.MembershipAt(d.From.At)
		down = slices.DeleteFunc(append(down, d), func(x *Downtime) bool {
			return m == nil || !m.Voters.Has(x.Server) || x.isOverAt(d.From.At)
		})
		if m == nil || m.Size-len(down) >= m.Quorum() {
			continue
		}
		// The outage ends when enough of these servers are back.
		slices.SortStableFunc(down, func(x, y *Downtime) int { return compareEnds(x.To, y.To) })
		o := Outage{d.From, down[m.Quorum()-(m.Size-len(down))-1].To, slices.Clone(down), *m}
		if a.Forced != nil && a.Forced.At.After(o.From.At) && compareEnds(a.Forced, o.To) < 0 {
			o.To = a.Forced
		}
		if a.ElectedBetween(o.From, o.To) {
			continue // some server had come back unnoticed
		}
		if n := len(a.Outages); n > 0 && compareEnds(d.From, a.Outages[n-1].To) < 0 {
			a.Outages[n-1].To = o.To
		} else {
			a.Outages = append(a.Outages, o)
		}
	}
}

// ElectedBetween reports whether a leader was elected after from and before to, which may be nil.
func (in *Incident) ElectedBetween(from, to *Event) bool {
	return slices.ContainsFunc(in.Leaderships, func(l *Leadership) bool {
		return l.Elected() && l.Start.At.After(from.At) && compareEnds(l.Start, to) < 0
	})
}

// compareEnds orders events by time, with nil last.
func compareEnds(x, y *Event) int {
	never := &Event{At: time.Unix(1<<40, 0)}
	return cmp.Or(x, never).At.Compare(cmp.Or(y, never).At)
}
