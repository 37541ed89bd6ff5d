package cluster

import (
	"cmp"
	"slices"
	"time"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/apps/logs/lines"
)

// merge puts the events of all servers in one order. It sorts by time, but places every effect
// after its cause, which matters if timestamps are coarse.
func (c *Cluster) merge(logs []serverLog) {
	c.Events = make([]Event, 0, len(c.Log.Facts))
	next := make([]int, len(logs))
	for at := nextServer(logs, next); at >= 0; at = nextServer(logs, next) {
		m := &logs[at][next[at]]
		next[at]++
		m.placed = true
		if m.cause != nil && m.cause.placed && m.from.Before(m.cause.from) {
			m.from = m.cause.from
		}
		m.At, m.Order = m.from, len(c.Events)
		c.Events = append(c.Events, m.Event)
		c.Resolution = max(c.Resolution, m.resolution())
	}
	c.Resolution = cmp.Or(c.Resolution, c.Events[0].Resolution)
	byTime := func(a, b Event) int { return a.At.Compare(b.At) }
	c.Start, c.End = slices.MinFunc(c.Events, byTime).At, slices.MaxFunc(c.Events, byTime).At
}

// resolution returns the resolution of an event about processes, roles, or votes, or else 0.
func (m *entry) resolution() time.Duration {
	if k := m.Kind; k > lines.TransferReceived || k == lines.Exited || k == lines.LeaderAnnounced {
		return 0
	}
	return m.Resolution
}

// nextServer returns the server whose next event comes first, skipping events that wait for their
// cause unless all do. It returns -1 if no events are left.
func nextServer(logs []serverLog, next []int) int {
	first := -1
	for i, log := range logs {
		if next[i] == len(log) {
			continue
		}
		if first < 0 || log[next[i]].goesBefore(&logs[first][next[first]]) {
			first = i
		}
	}
	return first
}

// goesBefore reports whether m should be placed before o, an entry of another server.
func (m *entry) goesBefore(o *entry) bool {
	if m.waits() != o.waits() {
		return o.waits()
	}
	return m.from.Add(m.setBack - o.setBack).Before(o.from)
}

// waits reports whether m has a cause that is not yet placed and that the clocks do not rule out.
func (m *entry) waits() bool {
	return m.cause != nil && !m.cause.placed && !m.cause.from.After(m.to.Add(time.Second))
}

// A messageKey identifies a message in the logs of both its sender and its receiver.
type messageKey struct {
	what     lines.Kind // the kind of the sender's fact
	from, to raft.ServerID
	message  raft.MessageType
	term     raft.Term
}

// link sets the cause of each entry that logs the receipt of a message to the entry that logs its
// sending. Indistinguishable messages are not linked.
func link(logs []serverLog) {
	causes, arrived := make(map[messageKey]*entry), make(map[messageKey]*entry)
	for _, log := range logs {
		for i := range log {
			key := log[i].sends()
			if _, twice := causes[key]; twice {
				causes[key] = nil
			} else if key.what != 0 {
				causes[key] = &log[i]
			}
		}
	}
	for _, log := range logs {
		for i := range log {
			m, key := &log[i], log[i].receives()
			if key.what == 0 || key.term == 0 || m.Peer == m.Server {
				continue
			}
			if other := arrived[key]; other != nil && other.Kind == m.Kind && key.to != raft.None {
				other.cause = nil
				continue
			}
			m.cause, arrived[key] = causes[key], m
		}
	}
}

// sends returns the message that m logs as sent.
func (m *entry) sends() messageKey {
	if m.Term == 0 || m.Count > 0 {
		return messageKey{}
	}
	switch m.Kind {
	case lines.VoteRequested:
		return messageKey{lines.VoteRequested, m.Server, m.Peer, m.Message, m.Term}
	case lines.VoteGranted, lines.VoteRejected:
		return messageKey{lines.VoteGranted, m.Server, m.Peer, m.Message, m.Term}
	case lines.BecameLeader:
		return messageKey{lines.BecameLeader, m.Server, raft.None, 0, m.Term}
	case lines.TransferStarted:
		return messageKey{lines.TransferStarted, m.Server, m.Peer, 0, m.Term}
	}
	return messageKey{}
}

// receives returns the message that m logs as received.
func (m *entry) receives() messageKey {
	switch m.Kind {
	case lines.VoteGranted, lines.VoteRejected:
		return messageKey{lines.VoteRequested, m.Peer, m.Server, m.Message, m.Term}
	case lines.GrantReceived, lines.RejectionReceived:
		return messageKey{lines.VoteGranted, m.Peer, m.Server, m.Message, m.Term}
	case lines.TransferReceived:
		return messageKey{lines.TransferStarted, m.Peer, m.Server, 0, m.Term}
	case lines.LeaderSeen:
		return messageKey{lines.BecameLeader, m.Leader, raft.None, 0, m.Term}
	case lines.HigherTerm:
		if m.Message == raft.RequestVote {
			return messageKey{lines.VoteRequested, m.Peer, m.Server, m.Message, m.Term}
		}
		return messageKey{lines.BecameLeader, m.Peer, raft.None, 0, m.Term}
	}
	return messageKey{}
}
