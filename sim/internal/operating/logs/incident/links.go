package incident

import (
	"cmp"
	"slices"
	"strings"
	"time"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/operating/logs/lines"
)

// A Link is a period in which one server could not reach another.
type Link struct {
	From, To raft.ServerID
	Period
	Cause *Event // the latest line whose Text is an error, or nil
}

// trackLinks follows the writer's connections to its peers.
func (a *analyzer) trackLinks(s *serverState, e *Event) {
	if e.Kind == lines.LeaderSeen {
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
		if s.stop != nil || (at < 0 && a.precedesContact(e, s.heard[e.Peer])) {
			return // the writer is closing its own connections, or the failure is old
		}
		if at < 0 {
			at = len(s.links)
			s.links = append(s.links, &Link{From: e.Server, To: e.Peer})
		}
		link := s.links[at]
		link.extend(e)
		if e.Text != "" && (link.Last == e || link.Cause == nil) {
			link.Cause = e
		}
		a.noteFailure(peer, e)
	case lines.PeerActive, lines.GrantReceived, lines.RejectionReceived:
		if e.Kind == lines.RejectionReceived && e.Self == "" {
			return // hashicorp/raft logs a failed request as a rejection
		}
		s.reconnect(e.Peer, e)
		if s.leading != nil && !a.etcd && e.Kind == lines.PeerActive {
			s.leading.regain(e.Peer)
		}
		a.noteAlive(e.Peer, e)
	case lines.VoteGranted, lines.VoteRejected, lines.VoteIgnored, lines.TransferReceived:
		a.noteAlive(e.Peer, e)
		if a.etcd {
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
	s := &a.servers[id]
	logEnd := a.Cluster.Server(id).To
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
	s.closed = nil
	s.refused = nil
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
		s.closed = nil
		s.refused = nil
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
