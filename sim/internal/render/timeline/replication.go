package timeline

import (
	"fmt"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/record"
)

// tellLog: what a leader appends and sends, what a follower drops and takes instead. What a
// follower just appends is told when its disk holds it.
func (s *Story) tellLog(c *scene, server *shadow) {
	if !c.dropped.empty() {
		s.tellOf(c.server, s.dropText(c))
	}
	if c.appended.empty() {
		return
	}
	if server.Role == raft.Leader {
		s.tellOf(c.server, s.appendText(c)+s.sendText(c, server))
		return
	}
	s.tellCatchUp(c, server)
}

func (s *Story) dropText(c *scene) string {
	what := s.say("truncates %v%s%s", c.dropped, s.terms(c.firstTerm, c.lastTerm),
		s.labelOne(c.dropped, c.firstTerm))
	other := pick(c.dropped.one(), "a different entry", "different entries")
	switch from := &c.delivered; {
	case from.Server == raft.None:
	case from.Message == raft.RequestVoteResponse: // a new leader takes over the log of a voter
		what += s.say(": %v has %s there", from.Server, other)
	default:
		what += s.say(": %v (the leader of %v) has %s there", from.Server, from.Term, other)
	}
	return what + s.waiting(c.server, span{c.dropped.from, forever})
}

// labelOne tells in brackets what an entry asks for, if there is but one, and that is known.
func (s *Story) labelOne(entries span, term raft.Term) string {
	if !entries.one() {
		return ""
	}
	return s.label(entries.from, term)
}

// label tells in brackets what the entry asks for, if that is known.
func (s *Story) label(index raft.Index, term raft.Term) string {
	text := s.entries[raft.LogState{Index: index, Term: term}]
	if text == "" {
		return ""
	}
	return " (" + text + ")"
}

func (s *Story) appendText(c *scene) string {
	if c.proposed.Kind != 0 {
		return s.say("%s %s's %s %s%s %v", s.words.Proposes, record.ClientName(c.proposed.Client),
			s.command(c.proposed.Digest), pick(c.takenOnce, "again, ", ""), s.words.As,
			c.proposed.Index)
	}
	return s.say("%s %v%s", s.words.Proposes, c.appended, s.labelOne(c.appended, c.appendedTerm))
}

// sendText names the servers to which a leader sends the entries that it has just appended. The
// entries wait if enough is on its way to all others.
func (s *Story) sendText(c *scene, server *shadow) string {
	if c.sent.to == 0 || c.sent.entries().empty() {
		return pick(s.followed.Membership(c.server).Members().Len() > 1, ", not sent yet", "")
	}
	what, more := c.appended.it(), ""
	switch sent := c.sent.entries(); {
	case sent.least < c.appended.to:
		what, more = s.say("%v", sent.span), " (only part to some)"
	case sent.differ:
		more = fmt.Sprintf(" (%d-%d to some)", sent.from, sent.to)
	case sent.from < c.appended.from:
		what = s.say("%v", sent.span)
	}
	return ", " + s.say(s.words.Sends, what, names(c.sent.reached())) + more +
		c.sent.lossText(server)
}

// tellCatchUp: a follower that missed something appends what others have committed, or what
// replaces its own. Of many batches the first and the last are told. A follower that is only late,
// since a majority was faster, is told with what it applies.
func (s *Story) tellCatchUp(c *scene, server *shadow) {
	late := c.appended.from <= s.committed
	catchesUp := late && server.gap || !c.dropped.empty()
	server.gap = server.gap && server.Log.Last < s.committed
	if s.crowd() || !catchesUp {
		return
	}
	begun := server.behind
	server.behind = server.Log.Last < s.committed
	if begun && server.behind {
		return
	}
	if c.delivered.Server == raft.None {
		s.tellOf(c.server, s.say("has %v on disk", c.appended))
		return
	}
	s.tellOf(c.server, s.say("%s: %s %v from %v",
		pick(server.behind, "starts catching up", "catches up"), s.words.Appends, c.appended,
		c.delivered.Server))
}

// tellDurable: the disk holds more of the log. That is folded, unless the leader does not hear of
// it. Where it is committed already, or commits now, other lines tell enough.
func (s *Story) tellDurable(c *scene, server *shadow) {
	news := span{c.before.Durable + 1, server.Durable}
	if s.crowd() || c.life.Kind != 0 || news.empty() || news.to <= s.committed {
		return
	}
	if c.ack.lost == "" || !c.ack.Success {
		s.disks.note(c.server, s.now)
		return
	}
	news.from = max(news.from, s.committed+1)
	s.disks.who = s.disks.who.Without(c.server)
	s.tellOf(c.server, s.say("has %v %s and sends %v an ack%s", news, s.words.OnDisk, c.ack.Peer,
		c.ack.lossText()))
}

// tellCommit: a leader commits. The followers' part is told with what they apply.
func (s *Story) tellCommit(c *scene, server *shadow) {
	if c.committed.empty() || server.Role != raft.Leader {
		return
	}
	own, old := c.committed, c.committed
	old.to = min(old.to, server.Log.Begin(server.Term)-1)
	earlier := ""
	if !old.empty() && old.to < own.to {
		own.from = old.to + 1
		earlier = s.earlierText(own, old, server)
	}
	last := server.Log.Last
	if own.to < c.appended.from {
		last = c.appended.from - 1 // what it appends then may be another configuration
	}
	s.tellOf(c.server, s.say("sees %v %s %s: %s%s%s%s", own, s.words.Holds,
		s.counted(server.Holders(own.to), s.followed.MembershipAt(c.server, last)), s.words.Decides,
		earlier, pick(server.Applied >= own.to, ", applies", ""), c.answered.text()))
}

// earlierText tells of entries of earlier terms: they commit with one of the leader's own, never by
// themselves (§5.4.2).
func (s *Story) earlierText(own, old span, server *shadow) string {
	first, last := server.Log.Term(old.from), server.Log.Term(old.to)
	return s.say(s.words.WithEarlier, own.it(), old, s.terms(first, last)) + s.labelOne(old, last)
}

func (a *answered) text() string {
	if a.count == 0 {
		return ""
	}
	return ", replies to " + a.names()
}

// names lists the clients, or counts them.
func (a *answered) names() string {
	if a.count > len(a.clients) {
		return fmt.Sprintf("%d clients", a.count)
	}
	var all []string
	for _, client := range a.clients[:a.count] {
		all = append(all, record.ClientName(client))
	}
	return strings.Join(all, " ")
}

// tellReplication: entries are refused, and the leader goes back.
func (s *Story) tellReplication(c *scene, server *shadow) {
	m := &c.delivered
	switch {
	case c.ack.Kind != 0 && !c.ack.Success && m.Message == raft.AppendEntries:
		s.tellRefusedEntries(c, server)
	case m.Message == raft.AppendEntriesResponse && !m.Success && c.sent.to.Has(m.Server):
		s.tellBackOff(c, server)
	}
}

func (s *Story) tellRefusedEntries(c *scene, server *shadow) {
	m := &c.delivered
	told := reaction{to: m.Message, peer: m.Server, term: m.Term, lost: c.ack.lost != ""}
	why := s.say("%v is stale; it is already in %v", m.Term, server.Term)
	if m.Term >= server.Term {
		told.index = m.Index
		server.gap = true
		why = s.whyNoEntries(m.Index, m.EntryTerm, &server.Log)
	}
	if s.crowd() || !server.news(told) {
		return
	}
	s.tellOf(c.server, s.say("rejects %v's %v: %s%s", m.Server, m.Message, why, c.ack.lossText()))
}

// whyNoEntries finds out what is missing before the new entries (§5.3).
func (s *Story) whyNoEntries(previous raft.Index, term raft.Term, log *tracker.Log) string {
	want := s.position(previous, term)
	if previous > log.Last {
		return s.say("it lacks %s; its log %s", want,
			pick(log.Last == 0, "is empty", s.say("ends with %v", log.Last)))
	}
	return s.say("it lacks %s; its entry at that index is from %v", want, log.Term(previous))
}

func (s *Story) tellBackOff(c *scene, server *shadow) {
	if s.crowd() {
		return
	}
	again := c.sent.entries()
	what := s.say("backs up %v's nextIndex to %d", c.delivered.Server, again.from)
	if !again.empty() {
		what = s.say("backs up %v's nextIndex and sends %v", c.delivered.Server, again)
	}
	s.tellOf(c.server, what+c.sent.lossText(server))
}
