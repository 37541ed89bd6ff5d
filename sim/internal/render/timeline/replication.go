package timeline

import (
	"fmt"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/record"
)

// printLog prints the entries that a leader appends and sends, and the entries that a follower
// truncates and replaces. A follower's ordinary appends are reported once they are durable.
func (s *Printer) printLog(c *step, server *serverView) {
	if !c.truncated.empty() {
		s.printServer(c.server, s.truncateText(c))
	}
	if c.appended.empty() {
		return
	}
	if server.Role == raft.Leader {
		s.printServer(c.server, s.appendText(c)+s.sendText(c, server))
		server.takeBatches(c)
		return
	}
	s.printCatchUp(c, server)
}

func (s *Printer) truncateText(c *step) string {
	what := s.sprintf("truncates %v%s%s", c.truncated, s.terms(c.firstTerm, c.lastTerm),
		s.labelOne(c.truncated, c.firstTerm))
	other := pick(c.truncated.single(), "a different entry", "different entries")
	switch from := &c.delivered; {
	case from.Server == raft.None:
	case from.Message == raft.RequestVoteResponse: // a new leader adopts the log of a voter
		what += s.sprintf(": %v has %s there", from.Server, other)
	case s.servers[from.Server].Term == from.Term &&
		s.servers[from.Server].Log.Term(c.truncated.from) == c.firstTerm:
		what += s.sprintf(", although %v (the leader of %v) has the same entry at index %d",
			from.Server, from.Term, c.truncated.from)
	default:
		what += s.sprintf(": %v (the leader of %v) has %s there", from.Server, from.Term, other)
	}
	return what + s.dropWaiting(c.server, indexRange{c.truncated.from, maxIndex})
}

// labelOne is like label, but returns "" unless entries is a single entry.
func (s *Printer) labelOne(entries indexRange, term raft.Term) string {
	if !entries.single() {
		return ""
	}
	return s.label(entries.from, term)
}

// label returns an entry's command in parentheses, or "" if the command is unknown.
func (s *Printer) label(index raft.Index, term raft.Term) string {
	text := s.entries[raft.LogState{Index: index, Term: term}]
	if text == "" {
		return ""
	}
	return " (" + text + ")"
}

func (s *Printer) appendText(c *step) string {
	if c.proposed.Kind != 0 {
		return s.sprintf("%s %s's %s %s%s %v", s.vocab.Proposes,
			record.ClientName(c.proposed.Client), s.commandText(c.proposed.Digest),
			pick(c.reproposed, "again, ", ""), s.vocab.As, c.proposed.Index)
	}
	return s.sprintf("%s %v%s", s.vocab.Proposes, c.appended,
		s.labelOne(c.appended, c.appendedTerm))
}

// sendText names the servers to which a leader sends the entries that it has just appended. The
// entries are not sent yet if the in-flight windows of all followers are full.
func (s *Printer) sendText(c *step, server *serverView) string {
	if c.sent.to == 0 || c.sent.entries().empty() {
		return pick(s.cluster.Membership(c.server).Members().Len() > 1, ", not sent yet", "")
	}
	what, more := c.appended.it(), ""
	switch sent := c.sent.entries(); {
	case sent.least < c.appended.to:
		what, more = s.sprintf("%v", sent.indexRange), " (only part to some)"
	case sent.differ:
		more = fmt.Sprintf(" (%d-%d to some)", sent.from, sent.to)
	case sent.from < c.appended.from:
		what = s.sprintf("%v", sent.indexRange)
	}
	followers := s.cluster.Membership(c.server).Members().Without(c.server)
	if s.isLarge() && followers&^c.sent.to != 0 { // no later line will name them
		more += ", queues " + c.appended.it() + " for the others"
	}
	return ", " + s.sprintf(s.vocab.Sends, what, names(c.sent.reached())) + more +
		c.sent.lossText(server)
}

// printCatchUp prints that a follower catches up, by appending committed entries that it missed or
// by replacing conflicting entries. If the entries arrive in several batches, only the first and
// last batches are printed. A follower that is merely slower than the majority appears in the
// summary of applied entries instead.
func (s *Printer) printCatchUp(c *step, server *serverView) {
	late := c.appended.from <= s.committed
	catchesUp := late && server.missedEntries || !c.truncated.empty()
	server.missedEntries = server.missedEntries && server.Log.Last < s.committed
	if s.isLarge() || !catchesUp {
		return
	}
	begun := server.catchingUp
	server.catchingUp = server.Log.Last < s.committed
	if begun && server.catchingUp {
		return
	}
	if c.delivered.Server == raft.None {
		s.printServer(c.server, s.sprintf("has %v on disk", c.appended))
		return
	}
	s.printServer(c.server, s.sprintf("%s: %s %v from %v",
		pick(server.catchingUp, "starts catching up", "catches up"), s.vocab.Appends, c.appended,
		c.delivered.Server))
}

// printDurable reports entries that have become durable. It normally adds them to a summary, but
// prints a line if the acknowledgment to the leader is lost. It skips committed entries, because
// other lines cover them.
func (s *Printer) printDurable(c *step, server *serverView) {
	durable := indexRange{c.before.Durable + 1, server.Durable}
	if s.isLarge() || c.lifecycle.Kind != 0 || durable.empty() || durable.to <= s.committed {
		return
	}
	if c.ack.lost == "" || !c.ack.Success {
		s.disks.note(c.server, s.now)
		return
	}
	durable.from = max(durable.from, s.committed+1)
	s.disks.servers = s.disks.servers.Without(c.server)
	s.printServer(c.server, s.sprintf("has %v %s and sends %v an ack%s", durable, s.vocab.OnDisk,
		c.ack.Peer, c.ack.lossText()))
}

// printCommit prints that a leader commits entries. Followers appear in the summary of applied
// entries instead.
func (s *Printer) printCommit(c *step, server *serverView) {
	if c.committed.empty() || server.Role != raft.Leader {
		return
	}
	current, old := c.committed, c.committed
	old.to = min(old.to, server.Log.FirstIndexOfTerm(server.Term)-1)
	earlier := ""
	if !old.empty() && old.to < current.to {
		current.from = old.to + 1
		earlier = s.earlierText(current, old, server)
	}
	last := server.Log.Last
	if current.to < c.appended.from {
		last = c.appended.from - 1 // the newly appended entries may change the configuration
	}
	s.printServer(c.server, s.sprintf("sees %v %s %s: %s%s%s%s", current, s.vocab.Holds,
		s.quorumText(server.Holders(current.to), s.cluster.MembershipAt(c.server, last)),
		s.vocab.Decides, earlier, pick(server.Applied >= current.to, ", applies", ""),
		c.answered.text()))
}

// earlierText describes entries from earlier terms. They commit only together with an entry from
// the leader's term (§5.4.2).
func (s *Printer) earlierText(current, old indexRange, server *serverView) string {
	first, last := server.Log.Term(old.from), server.Log.Term(old.to)
	return s.sprintf(s.vocab.WithEarlier, current.it(), old, s.terms(first, last)) +
		s.labelOne(old, last)
}

func (a *clientList) text() string {
	if a.count == 0 {
		return ""
	}
	return ", replies to " + a.names()
}

// names lists the clients, or counts them if there are many.
func (a *clientList) names() string {
	if a.count > len(a.clients) {
		return fmt.Sprintf("%d clients", a.count)
	}
	var all []string
	for _, client := range a.clients[:a.count] {
		all = append(all, record.ClientName(client))
	}
	return strings.Join(all, " ")
}

// printReplication prints that a follower rejects entries or that a leader backs up nextIndex.
func (s *Printer) printReplication(c *step, server *serverView) {
	m := &c.delivered
	switch {
	case c.ack.Kind != 0 && !c.ack.Success && m.Message == raft.AppendEntries:
		s.printRejectedEntries(c, server)
	case m.Message == raft.AppendEntriesResponse && !m.Success && c.sent.to.Has(m.Server):
		s.printBackOff(c, server)
	}
}

func (s *Printer) printRejectedEntries(c *step, server *serverView) {
	m := &c.delivered
	response := reaction{to: m.Message, peer: m.Server, term: m.Term, lost: c.ack.lost != ""}
	why := s.sprintf("%v is stale; it is already in %v", m.Term, server.Term)
	if m.Term >= server.Term {
		response.index = m.Index
		server.missedEntries = true
		why = s.whyNoEntries(m.Index, m.EntryTerm, &server.Log)
	}
	if s.isLarge() || !server.isNew(response) {
		return
	}
	s.printServer(c.server,
		s.sprintf("rejects %v's %v: %s%s", m.Server, m.Message, why, c.ack.lossText()))
}

// whyNoEntries explains why the consistency check of an AppendEntries request failed (§5.3).
func (s *Printer) whyNoEntries(previous raft.Index, term raft.Term, log *tracker.Log) string {
	want := s.position(previous, term)
	if previous > log.Last {
		return s.sprintf("it lacks %s; its log %s", want,
			pick(log.Last == 0, "is empty", s.sprintf("ends with %v", log.Last)))
	}
	return s.sprintf("it lacks %s; its entry at that index is from %v", want, log.Term(previous))
}

func (s *Printer) printBackOff(c *step, server *serverView) {
	if s.isLarge() {
		return
	}
	again := c.sent.entries()
	what := s.sprintf("backs up %v's nextIndex to %d", c.delivered.Server, again.from)
	if !again.empty() {
		what = s.sprintf("backs up %v's nextIndex and sends %v", c.delivered.Server, again)
	}
	s.printServer(c.server, what+c.sent.lossText(server))
	server.sentThrough[c.delivered.Server] = again.from - 1
	server.takeBatches(c)
}
