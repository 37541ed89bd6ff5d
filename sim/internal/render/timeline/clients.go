package timeline

import (
	"math"

	"raftkv/raft"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// asker is a client's open request, or one that it had open, if no later one has its place.
type asker struct {
	operation uint32
	returned  bool
	attempts  uint64
	opens     bool // a session
	what      string
	at        vtime.Time
	server    raft.ServerID // that has it in its log and owes the answer
	entry     raft.LogState // that was made of it, if any was
	missed    bool          // it never arrived
	reading   bool          // that server is to read for it, without an entry
}

// asker returns the request that a record is about, or nil if it is not remembered.
func (s *Story) asker(r *record.Record) *asker {
	if int64(r.Client) >= int64(len(s.clients)) {
		return nil
	}
	all := s.clients[r.Client]
	for i := range all {
		if a := &all[i]; a.operation == r.Operation && a.what != "" {
			return a
		}
	}
	return nil
}

// askersMax is how many open requests of one client a story remembers.
const askersMax = 1 << 10

// remembered puts a request in the place of one that has returned, if there is one.
func remembered(all []asker, a asker) []asker {
	for i := range all {
		if all[i].returned || len(all) == askersMax {
			all[i] = a
			return all
		}
	}
	return append(all, a)
}

// what returns a request in words.
func (s *Story) what(r *record.Record) string {
	if a := s.asker(r); a != nil {
		return a.what
	}
	if text := s.commands[r.Digest]; text != "" {
		return text
	}
	return s.say("request %d", r.Operation)
}

// command returns a command in words.
func (s *Story) command(digest uint64) string {
	if text := s.commands[digest]; text != "" {
		return text
	}
	return "command"
}

func (s *Story) onClient(r *record.Record) {
	if r.Kind == record.Missed && s.scene.server == r.Server && r.Server != raft.None {
		if len(s.scene.missed) < missedMax {
			s.scene.missed = append(s.scene.missed, *r)
		}
		return
	}
	s.closeScene()
	switch r.Kind {
	case record.Invoked:
		s.onInvoked(r)
	case record.Retried:
		s.onRetried(r)
	case record.Returned:
		s.onReturned(r)
	case record.Missed:
		s.tellMissed(r)
	}
}

func (s *Story) onInvoked(r *record.Record) {
	what := vocabulary.Request(r.Action, r.Key, r.Value)
	remember(s.commands, r.Digest, what)
	if int64(r.Client) < int64(len(s.clients)) {
		s.clients[r.Client] = remembered(s.clients[r.Client],
			asker{operation: r.Operation, attempts: 1, what: what, at: r.At,
				opens: r.Action == record.OpenSession})
	}
	line := s.say("sends %s to %v", what, r.Server)
	if r.Action == record.OpenSession {
		line = s.say("asks %v for a new session", r.Server)
	}
	s.tell(ofClient(r.Client, line))
}

func (s *Story) onRetried(r *record.Record) {
	if a := s.asker(r); a != nil {
		a.attempts = r.Number
		a.server, a.missed = raft.None, false
	}
	s.tell(ofClient(r.Client, s.say("retries %s on %v (attempt %d)",
		s.what(r), r.Server, r.Number)))
}

func (s *Story) onReturned(r *record.Record) {
	line := ofClient(r.Client, s.what(r)+s.returnText(r))
	if r.Outcome == record.Unknown {
		line = line.wrong()
	}
	s.tell(line)
}

// returnText tells the outcome of a request as its client knows it. It also tells how long that
// took, unless the trace leaves out the record of the request.
func (s *Story) returnText(r *record.Record) string {
	took, untaken := "", false
	if a := s.asker(r); a != nil {
		took, untaken = lasting(r.At.Sub(a.at)), a.missed
		a.server, a.returned = raft.None, true
	}
	switch r.Outcome {
	case record.Unknown:
		text := s.say(": no response from %v%s", r.Server, pick(took == "", "", " after "+took))
		if r.Text != "" {
			text = s.say(": %v closed the connection", r.Server)
		}
		if r.Index != 0 {
			text = s.say(": rejected by %v because the session has expired%s", r.Server,
				pick(took == "", "", ", after "+took))
		}
		return text + "; " + s.fate(record.ClientName(r.Client), s.asker(r))
	case record.Rejected:
		if untaken {
			return s.say(": gives up after %s; no server accepted the request", took)
		}
		return s.say(": rejected by %v", r.Server)
	case record.NoSession, record.Superseded:
		return s.say(": rejected by %v (%v)", r.Server, vocabulary.Outcome(r.Outcome))
	}
	return ": " + s.result(r) + pick(took == "", "", ", after "+took)
}

// fate tells the end of a request whose client heard no answer, and cannot know it.
func (s *Story) fate(client string, a *asker) string {
	unknown := client + " cannot tell whether it took effect"
	if a == nil || a.attempts > 1 {
		return unknown
	}
	index, term := a.entry.Index, a.entry.Term
	switch committed := s.committedTerm(index); {
	case a.missed:
		return client + " cannot tell that the request never arrived"
	case index > s.committed:
		return s.say("it may still take effect as %s", s.position(index, term))
	case committed == 0:
		return unknown
	case committed == term:
		return s.say("%s cannot tell that it took effect %s %v", client, s.words.As, index)
	}
	return s.say("%s cannot tell that it had no effect: a different command is %s %s %v", client,
		s.words.Committed, s.words.As, index)
}

// committedTerm returns the term of the committed entry at index, 0 if no server knows it to be
// committed.
func (s *Story) committedTerm(index raft.Index) raft.Term {
	for id := range s.servers {
		if server := &s.servers[id]; server.Commit >= index {
			return server.Log.Term(index)
		}
	}
	return 0
}

func (s *Story) result(r *record.Record) string {
	if a := s.asker(r); r.Outcome == record.OK && a != nil && a.opens {
		return s.say("session %d", r.Index)
	}
	return vocabulary.Answer(r.Outcome, r.Value)
}

// tellMissed tells that a request never arrives.
func (s *Story) tellMissed(r *record.Record) {
	text := s.say("%s: the request to %v is lost (%s)", s.what(r), r.Server, textOf(r))
	if r.Text == record.ConnectionRefused {
		text = s.say("%s: connection refused, %v is down", s.what(r), r.Server)
	}
	s.tell(ofClient(r.Client, text).wrong())
	if a := s.asker(r); a != nil {
		a.missed = true
	}
}

// tellMissedAnswer tells that an answer never arrives.
func (s *Story) tellMissedAnswer(r *record.Record) {
	s.tell(ofClient(r.Client, s.say("%s: the response from %v is lost (%s)", s.what(r),
		r.Server, textOf(r))).wrong())
}

func (s *Story) gatherRequest(r *record.Record) {
	c := &s.scene
	a := s.asker(r)
	switch r.Kind {
	case record.Proposed:
		c.proposed = *r
		if a != nil {
			c.takenOnce = a.entry.Index != 0
			a.server, a.missed = r.Server, false
			a.entry = raft.LogState{Index: r.Index, Term: r.EntryTerm}
		}
	case record.Refused:
		if a != nil && a.reading && a.server == r.Server {
			a.server, a.reading = raft.None, false
			c.unread.add(r.Client)
			return
		}
		c.refused = *r
	case record.Answered:
		c.noteAnswer(r)
		if a != nil {
			a.server, a.reading = raft.None, false
		}
	}
}

// noteAnswer: what a leader reads from its store is of no term.
func (c *scene) noteAnswer(r *record.Record) {
	if r.EntryTerm != 0 {
		c.answered.add(r.Client)
		return
	}
	c.read.add(r.Client)
	c.readThrough = r.Index
}

// tellRequests: a request is refused; answers are lost.
func (s *Story) tellRequests(c *scene) {
	if r := &c.refused; r.Kind != 0 {
		text := s.say("rejects %s's %s: %s",
			record.ClientName(r.Client), s.what(r), s.words.Refusal(worded(r.Text)))
		if r.Peer != raft.None && r.Peer != r.Server {
			text += s.say("; redirects to %v", r.Peer)
		}
		s.tellOf(c.server, text)
	}
	for i := range c.missed {
		if c.refused.Kind != 0 || c.answered.count+c.read.count+c.unread.count > 0 {
			s.tellMissedAnswer(&c.missed[i])
		} else {
			s.tellMissed(&c.missed[i])
		}
	}
}

// forever is the end of a span that has none.
const forever = math.MaxUint64

// waiting names the clients that get no answer from the server to the requests of some entries, and
// forgets that they wait. Requests without an entry are at 0.
func (s *Story) waiting(id raft.ServerID, at span) string {
	var waiting answered
	for number, all := range s.clients {
		for i := range all {
			if a := &all[i]; a.server == id && at.has(a.entry.Index) {
				a.server = raft.None
				waiting.add(uint32(number))
			}
		}
	}
	if waiting.count == 0 {
		return ""
	}
	return "; " + waiting.names() + pick(waiting.count == 1, " gets no response",
		" get no response")
}
