package export

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/marker"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// crowdMin is the number of servers from which on only those messages are drawn that decide
// something: a vote that makes a leader, an answer that commits.
const crowdMin = 10

// How many lines a diagram has: of what leads to the focus, and of what follows; or, without a
// focus, from the beginning. More could not be read, nor pasted into an issue.
const (
	linesBefore = 36
	linesAfter  = 8
)

// linesWhole is how many lines before the focus have all that is drawn. Earlier lines lose their
// messages before their notes: a failure contradicts earlier leaders and commits, which are notes.
const linesWhole = 24

// idleMin is how long nothing is drawn until a line tells that time has passed.
const idleMin = 100 * vtime.Millisecond

// writeMermaid writes a sequence diagram of a part of the run. A message is drawn when it arrives.
// Heartbeats are left out, and so are answers that say nothing new.
func writeMermaid(w io.Writer, run *Run) error {
	m := mermaid{
		focus: run.Focus, part: run.Part, left: linesBefore + linesAfter,
		told: make(map[[2]raft.ServerID]told), crowd: run.Header.Nodes >= crowdMin,
	}
	if m.part.To != 0 {
		m.left = math.MaxInt // it is known where it ends
	}
	m.own = vocabulary.Of(run.Header.Protocol).From(run.Header.Origin)
	steps := steps{tell: m.write, own: m.own, part: m.part, before: m.servers.Observe}
	var last record.Record
	observe := func(r *record.Record) {
		steps.observe(r)
		last.Event, last.At = r.Event, r.At
	}
	gap := func(g trace.Gap) {
		steps.end()
		m.note(place{}, last.At, fmt.Sprintf("%d records omitted", g.Skipped))
	}
	if err := run.play(observe, gap); err != nil {
		return err
	}
	steps.end()
	switch {
	case m.focus.Event > last.Event:
		return fmt.Errorf("%s has no event %d; the last is %d", run.Name, m.focus.Event, last.Event)
	case m.focus.At > last.At:
		return fmt.Errorf("%s has no events at %v; it ends at %v", run.Name, m.focus.At, last.At)
	}
	m.reach()
	_, err := io.WriteString(w, m.text(&run.Header))
	return err
}

type mermaid struct {
	own     *vocabulary.Vocabulary
	crowd   bool
	focus   Focus
	part    Part
	reached bool
	left    int // how many lines there may still be, once the focus is reached, or without one
	lines   []line

	servers tracker.Servers           // their roles: of logs the facts say too little
	told    map[[2]raft.ServerID]told // what was drawn last from one to the other
	folded  int                       // messages that were not drawn since the last line
	drawn   vtime.Time                // the moment of the last line
}

// told has the last messages that the diagram has shown of a link.
type told struct {
	agreed raft.LogState // how far the log of one agrees with the other's
	lost   string        // the last message that was lost
}

// line is a line of the diagram. An arrow goes from one place to another; a note is over a place,
// or over all of them.
type line struct {
	from, to place
	arrow    string // "" for a note
	text     string // as Mermaid reads it
	idle     bool   // a note that time has passed
}

func arrowFrom(from place, arrow string, to place, text string) line {
	return line{from: from, to: to, arrow: arrow, text: text}
}

// isPassing reports whether a line says little once it is past: a message, or that nothing
// happened.
func (l line) isPassing() bool { return l.arrow != "" || l.idle }

func (m *mermaid) hasFocus() bool { return m.focus.Event != 0 || m.focus.At != 0 }

func (m *mermaid) write(s *step) {
	beyond := s.event > m.focus.Event
	if m.focus.Event == 0 {
		beyond = s.at > m.focus.At
	}
	if beyond {
		m.reach()
	}
	decides := slices.ContainsFunc(s.facts, func(f fact) bool {
		return f.Kind != record.Delivered && f.Kind != record.Lost && m.isNews(s, &f)
	})
	for i := range s.facts {
		f := &s.facts[i]
		switch {
		case f.Kind == record.Delivered || f.Kind == record.Lost:
			if m.crowd && !decides {
				m.folded++
				continue
			}
			m.writeMessage(s, f)
		case f.Client != 0:
			m.writeTalk(s, f)
		case m.isNews(s, f):
			m.note(s.place, s.at, f.words())
		}
		m.servers.Observe(&f.Record)
	}
}

// reach notes that the focus is reached, and what is wrong there.
func (m *mermaid) reach() {
	if m.reached || !m.hasFocus() {
		return
	}
	if m.focus.Text != "" {
		m.note(place{}, m.focus.At, text.Clipped(m.focus.Text, 2*textMax))
	}
	m.reached = true
	if m.part == (Part{}) {
		m.left = linesAfter
	}
}

// The arrows.
const (
	asks    = "->>"
	answers = "-->>"
	fails   = "-x"
)

// writeMessage draws a message that arrives or is lost, unless it says nothing new.
func (m *mermaid) writeMessage(s *step, f *fact) {
	r := &f.Record
	if m.isRoutine(r) {
		m.folded++
		return
	}
	arrow, text := asks, m.own.Message(r)
	switch r.Message {
	case raft.RequestVoteResponse, raft.PreVoteResponse, raft.AppendEntriesResponse,
		raft.InstallSnapshotResponse:
		arrow = answers
	}
	if r.Kind == record.Lost {
		arrow, text = fails, text+" ("+textOf(r)+")"
	}
	m.add(s.at, arrowFrom(place{server: r.Server}, arrow, place{server: r.Peer}, text))
}

// isRoutine reports whether a message says nothing new: a heartbeat, an answer that only repeats
// what the diagram shows, a vote that comes after the election, or another loss of the same
// message. What is new in it counts as shown from then on.
func (m *mermaid) isRoutine(r *record.Record) bool {
	link := [2]raft.ServerID{r.Server, r.Peer}
	known := m.told[link]
	defer func() { m.told[link] = known }()
	switch r.Message {
	case raft.AppendEntries:
		if r.Count == 0 {
			return true
		}
	case raft.AppendEntriesResponse:
		now, before := raft.LogState{Index: r.Index, Term: r.EntryTerm}, known.agreed
		if !r.Success {
			known.agreed = raft.LogState{}
			break
		}
		if r.Kind == record.Lost || now.Index <= before.Index && now.Term <= before.Term {
			return true
		}
		known.agreed = now
	case raft.RequestVoteResponse:
		return m.servers.Server(r.Peer).Role != raft.Candidate
	case raft.PreVoteResponse:
		return m.servers.Server(r.Peer).Role != raft.PreCandidate
	}
	if r.Kind != record.Lost {
		known.lost = ""
		return false
	}
	before := known.lost
	known.lost = m.own.Message(r)
	return known.lost == before
}

// writeTalk draws what clients ask, and what they are told.
func (m *mermaid) writeTalk(s *step, f *fact) {
	client, server := place{client: f.Client}, place{server: f.Server}
	switch r := &f.Record; {
	case r.Kind == record.Invoked:
		m.add(s.at, arrowFrom(client, asks, server, request(r)))
	case r.Kind == record.Retried:
		m.add(s.at, arrowFrom(client, asks, server, fmt.Sprintf("retry request %d", r.Operation)))
	case r.Kind == record.Refused:
		m.add(s.at, arrowFrom(server, answers, client, "rejected: "+textOf(r)))
	case r.Kind == record.Missed:
		m.note(client, s.at, f.words())
	case r.Kind != record.Returned || r.Outcome == record.Rejected:
	case r.Outcome == record.Unknown:
		m.note(client, s.at, fmt.Sprintf("gives up on request %d", r.Operation))
	default:
		m.add(s.at, arrowFrom(server, answers, client, answer(r)))
	}
}

// isNews reports whether a fact deserves a note: roles, faults, commits of leaders, and whatever is
// rare.
func (m *mermaid) isNews(s *step, f *fact) bool {
	role := m.servers.Server(s.server).Role
	switch f.Kind {
	case record.Started:
		return s.event > 1 // it joins
	case record.Committed:
		return role == raft.Leader
	case record.BecameFollower:
		return role == raft.Leader || role == raft.Candidate
	case record.Sent, record.Retransmitted, record.TimerFired, record.Appended, record.Accepted,
		record.Applied, record.LearnedLeader:
		return false
	}
	return true
}

func (m *mermaid) note(over place, at vtime.Time, text string) {
	m.add(at, line{from: over, text: m.own.Origin.Moment(at) + " " + text})
}

// add adds a line. Until the focus is reached, earlier ones go for it.
func (m *mermaid) add(at vtime.Time, l line) {
	if idle := at.Sub(m.drawn); idle >= idleMin && m.folded > 0 {
		folded := m.folded
		m.folded, m.drawn = 0, at
		m.add(at, line{idle: true, text: fmt.Sprintf("%s (%v later; %d heartbeats and responses "+
			"omitted)",
			m.own.Origin.Moment(at), vtime.Duration(idle-idle%vtime.Millisecond), folded)})
	}
	m.folded, m.drawn = 0, at
	if m.hasFocus() && !m.reached && m.part == (Part{}) {
		if len(m.lines) == linesBefore {
			early := m.lines[:linesBefore-linesWhole]
			goes := max(0, slices.IndexFunc(early, line.isPassing))
			m.lines = slices.Delete(m.lines, goes, goes+1)
		}
		m.lines = append(m.lines, l)
		return
	}
	if m.left > 0 {
		m.left--
		m.lines = append(m.lines, l)
	}
}

// text returns the diagram: its participants in their order, then the lines.
func (m *mermaid) text(h *trace.Header) string {
	var b strings.Builder
	b.WriteString("sequenceDiagram\n    " + marker.Mermaid + "\n")
	// Even in a comment Mermaid obeys what stands between %%{ and }%%.
	fmt.Fprintf(&b, "    %%%% excerpt from %s\n", escaped(titleOf(h)))
	var among []place
	for _, l := range m.lines {
		among = append(among, l.from)
		if l.arrow != "" {
			among = append(among, l.to)
		}
	}
	slices.SortFunc(among, place.compare)
	among = slices.DeleteFunc(slices.Compact(among), func(p place) bool { return p == place{} })
	if len(among) == 0 {
		among = []place{{server: 1}}
	}
	for _, p := range among {
		fmt.Fprintf(&b, "    participant %v", p)
		if called := m.own.Own(p.String()); called != p.String() {
			fmt.Fprintf(&b, " as %s", escaped(called))
		}
		b.WriteString("\n")
	}
	all := among[0].String()
	if len(among) > 1 {
		all += "," + among[len(among)-1].String()
	}
	for _, l := range m.lines {
		switch {
		case l.arrow != "":
			fmt.Fprintf(&b, "    %v%s%v: %s\n", l.from, l.arrow, l.to, escaped(l.text))
		case l.from == place{}:
			fmt.Fprintf(&b, "    Note over %s: %s\n", all, escaped(l.text))
		default:
			fmt.Fprintf(&b, "    Note over %v: %s\n", l.from, escaped(l.text))
		}
	}
	return b.String()
}

// escaped returns a text in ASCII as Mermaid shows it: what may mean something to it stands as its
// number, #59; for a semicolon. A colon before a blank or a digit means nothing.
func escaped(text string) string {
	var b strings.Builder
	for i, c := range []byte(text) {
		letter := 'a' <= c|0x20 && c|0x20 <= 'z' || isDigit(c)
		colon := c == ':' && i+1 < len(text) && (text[i+1] == ' ' || isDigit(text[i+1]))
		if letter || colon || strings.IndexByte(" .,=()'/_-", c) >= 0 {
			b.WriteByte(c)
			continue
		}
		fmt.Fprintf(&b, "#%d;", c)
	}
	return b.String()
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
