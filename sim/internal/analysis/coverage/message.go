package coverage

import (
	"raftkv/raft"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// link is one direction between two servers. Messages are known by their numbers on it.
type link struct {
	sent      uint64 // the last
	event     uint64 // in which it was
	senders   uint64 // the last of the sender's earlier lives
	receivers uint64 // the last that was sent before the addressee's present life

	high    uint64 // the highest that arrived
	arrived uint64 // a bit for it and each of the 63 before it: whether that arrived

	times [remembered]vtime.Time // when they were sent, by number modulo remembered
}

// remembered is how many messages of each link, the last ones, are known by when they were sent and
// whether they arrived.
const remembered = 64

// How long fast, slow and late messages are on their way. Where a scenario says nothing of the
// network, a message is neither fast nor slow; a late one may come after an election.
const (
	fast = vtime.Millisecond
	slow = 10 * vtime.Millisecond
	late = 100 * vtime.Millisecond
)

// delivery describes the last message that arrived.
type delivery struct {
	event uint64
	kind  raft.MessageType
	term  raft.Term
	log   raft.LogState // of a RequestVote or a PreVote, the candidate's
}

// unreached is the servers to which a leader's messages were lost as it sent them, in one event.
type unreached struct {
	event   uint64
	servers raft.ServerSet
}

// endLife: all messages sent until now belong to an earlier life of the server.
func (w *Watch) endLife(id raft.ServerID) {
	for other := w.members.Next(raft.None); other != raft.None; other = w.members.Next(other) {
		out, in := &w.links[id][other], &w.links[other][id]
		out.senders, in.receivers = out.sent, in.sent
	}
}

func (l *link) onSent(r *record.Record) {
	l.sent, l.event = r.Number, r.Event
	l.times[r.Number%remembered] = r.At
}

// onSent takes every message but AppendEntries.
func (w *Watch) onSent(r *record.Record, s *server) {
	s.disk.onSent(r.Message)
	switch {
	case r.Success && r.Message == raft.AppendEntriesResponse:
	case r.Message == raft.TimeoutNow:
		w.mark(HandedOver)
	case r.Message == raft.InstallSnapshot:
		w.mark(SnapshotSent)
	case r.Success && r.Message == raft.RequestVoteResponse:
		w.onVoteGranted(r, s)
	case r.Success:
	case r.Message == raft.RequestVoteResponse:
		w.onVoteRefused(r)
	case r.Message == raft.PreVoteResponse:
		w.onPreVoteRefused(r)
	case r.Message == raft.AppendEntriesResponse:
		if w.answers(r, raft.AppendEntries) && w.lastDelivered.term == r.Term {
			w.mark(AppendRefused)
		}
	}
}

// onVoteRefused: a server that does not adopt the higher term hears from a leader.
func (w *Watch) onVoteRefused(r *record.Record) {
	w.mark(VoteRefused)
	if !w.answers(r, raft.RequestVote) {
		return
	}
	d := &w.lastDelivered
	if d.term == r.Term && behind(d.log, w.servers[r.Server].last) {
		w.mark(VoteRefusedOlderLog)
	}
	if d.term > r.Term {
		w.mark(VoteRefusedLoyal)
	}
}

// onPreVoteRefused: if neither its term nor its log is behind, only a leader can be the reason.
func (w *Watch) onPreVoteRefused(r *record.Record) {
	w.mark(PreVoteRefused)
	d := &w.lastDelivered
	if w.answers(r, raft.PreVote) && d.term > r.Term && !behind(d.log, w.servers[r.Server].last) {
		w.mark(PreVoteRefusedLoyal)
	}
}

// answers reports whether a message is sent in answer to one of that type.
func (w *Watch) answers(r *record.Record, to raft.MessageType) bool {
	d := &w.lastDelivered
	return d.event == r.Event && d.kind == to
}

// behind reports whether the first log is less up to date than the second (§5.4.1).
func behind(a, b raft.LogState) bool {
	return a.Term < b.Term || a.Term == b.Term && a.Index < b.Index
}

func (w *Watch) onLost(r *record.Record, s *server) {
	w.mark(MessageLost)
	switch l := &w.links[r.Server][r.Peer]; {
	case l.event != r.Event || l.sent != r.Number: // it was on its way
		if w.servers[r.Peer].role == 0 {
			w.mark(LostToDown)
		}
	case s.role == raft.Leader:
		w.onLostAtOnce(r, w.configurationOf(s))
	}
}

// onLostAtOnce: a message of a leader is lost as it is sent. The leader reaches itself.
func (w *Watch) onLostAtOnce(r *record.Record, configuration raft.Membership) {
	u := &w.unreached
	if u.event != r.Event {
		*u = unreached{event: r.Event}
	}
	had := tracker.HasMajority(w.members&^u.servers, configuration)
	u.servers = u.servers.With(r.Peer)
	if had && !tracker.HasMajority(w.members&^u.servers, configuration) {
		w.mark(LeaderCutOff)
	}
}

func (w *Watch) onDelivered(r *record.Record, at *server, l *link) {
	at.disk.releasing = false
	if r.Term < at.term {
		w.mark(StaleMessage)
	}
	if r.Message == raft.InstallSnapshot && r.Index <= at.commit {
		w.mark(SnapshotUnneeded)
	}
	number := r.Number
	if number <= l.senders {
		w.mark(FromEarlierLife)
	}
	if number <= l.receivers {
		w.mark(ToLaterLife)
	}
	if number > l.high {
		l.arrived = l.arrived<<(number-l.high) | 1
		l.high = number
	} else {
		w.onOvertaken(l, l.high-number)
	}
	if took := l.took(r.At, number); took <= fast || took > slow {
		w.noteDelay(took)
	}
	d := &w.lastDelivered
	d.event, d.kind, d.term = r.Event, r.Message, r.Term
	d.log.Index, d.log.Term = r.Index, r.EntryTerm
}

// onOvertaken tells copies from overtaken messages, as long as they are remembered. The age of a
// message is how many were sent after it on its link.
func (w *Watch) onOvertaken(l *link, age uint64) {
	switch {
	case age >= remembered:
	case l.arrived>>age&1 == 1:
		w.mark(DeliveredTwice)
	default:
		l.arrived |= 1 << age
		w.mark(Overtaken)
	}
}

// took returns how long a message was on its way. If it is too old to be remembered, it counts as
// neither fast nor slow.
func (l *link) took(at vtime.Time, number uint64) vtime.Duration {
	if l.sent-number >= remembered { // so is that of one that was never sent
		return slow
	}
	return at.Sub(l.times[number%remembered])
}

func (w *Watch) noteDelay(took vtime.Duration) {
	switch {
	case took <= fast:
		w.mark(MessageFast)
	case took > late:
		w.mark(MessageLate)
		w.mark(MessageSlow)
	case took > slow:
		w.mark(MessageSlow)
	}
}
