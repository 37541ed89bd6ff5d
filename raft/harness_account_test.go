package raft_test

import (
	"fmt"
	"strings"

	"raftkv/raft"
)

// account records, line by line, the events in a cluster and the output of each step.
type account struct {
	notes  []note
	timers bool // whether to record timers too
}

// note is a line of an account. It is formatted on demand, because most accounts are never read.
type note struct {
	format string
	args   []any
}

// say adds a line. The values that args refer to must not change afterward.
func (a *account) say(format string, args ...any) {
	a.notes = append(a.notes, note{format, args})
}

func (a *account) lines() (lines []string) {
	for _, n := range a.notes {
		lines = append(lines, fmt.Sprintf(n.format, n.args...))
	}
	return lines
}

// lazyText is a [fmt.Stringer] that computes its text on demand.
type lazyText func() string

func (f lazyText) String() string { return f() }

// take returns the lines since the last call.
func (a *account) take() string {
	text := strings.Join(a.lines(), "\n")
	a.notes = nil
	return text
}

// became records the state changes and writes of a server's last step.
func (a *account) became(s *testServer) {
	if now := standingOf(&s.Node); now != standingOf(&s.before) {
		a.say("  now %v", now)
	}
	if s.Membership() != s.before.Membership() {
		a.say("  is in %s", membershipText(s.Membership()))
	}
	a.wrote(s)
}

// owed records the other effects of the last step, except for messages that were sent immediately.
func (a *account) owed(s *testServer) {
	for _, m := range s.held[s.heldBefore:] {
		a.say("  holds %v until write %d", lazyText(func() string { return messageText(m.Message) }), m.write)
	}
	a.commits(s)
	if s.out.Reading != 0 {
		a.say("  takes read %d", s.out.Reading)
	}
	if s.out.ReadThrough != 0 {
		a.say("  answers reads through %d: they see index %d", s.out.ReadThrough, s.out.ReadIndex)
	}
	if s.out.DropReads {
		a.say("  drops the reads that wait")
	}
	if s.out.Refusal != 0 {
		a.say("  refuses: %v", s.out.Refusal)
	}
	a.armed(s)
}

// standing is the role, term, and leader of a server.
type standing struct {
	role   raft.Role
	term   raft.Term
	leader raft.ServerID // set only for a follower
}

func standingOf(n *raft.Node) standing {
	s := standing{role: n.Role(), term: n.Hard().CurrentTerm}
	if s.role == raft.Follower {
		s.leader = n.Leader()
	}
	return s
}

func (s standing) String() string {
	switch s.role {
	case raft.PreCandidate:
		return fmt.Sprintf("asks whether it would win term %d", s.term+1)
	case raft.Candidate:
		return fmt.Sprintf("stands for term %d", s.term)
	case raft.Leader:
		return fmt.Sprintf("leads term %d", s.term)
	}
	if s.leader == raft.None {
		return fmt.Sprintf("follows nobody in term %d", s.term)
	}
	return fmt.Sprintf("follows %v in term %d", s.leader, s.term)
}

func (a *account) wrote(s *testServer) {
	count := 0
	if s.out.SaveHardState {
		count++
	}
	if s.out.SaveFrom != 0 {
		count++
	}
	if s.out.InstallSnapshot {
		count++
	}
	if s.out.CutThrough != 0 {
		count++
	}
	count = min(count, len(s.disk.pending)) // the writes of an invalid step are not issued
	for _, w := range s.disk.pending[len(s.disk.pending)-count:] {
		a.say("  writes %v", w)
	}
}

func (a *account) commits(s *testServer) {
	if s.out.InstallSnapshot {
		a.say("  restores [%s]", s.out.Snapshot.Data)
	}
	if s.out.ApplyThrough == 0 {
		return
	}
	first := s.before.CommitIndex() + 1
	entries := s.applied[first-1:]
	a.say("  applies %v", lazyText(func() string { return entriesText(first, entries) }))
}

func (a *account) armed(s *testServer) {
	if !a.timers {
		return
	}
	if timers := timersText(&s.out); timers != "" {
		a.say("  arms %s", timers)
	}
	if s.out.Begin.Has(raft.LeaseTimer) {
		a.say("  begins the time of a lease")
	}
}

// lost records what a server loses in a crash.
func (a *account) lost(s *testServer) {
	for _, w := range s.disk.pending {
		a.say("  loses %v", w)
	}
	for _, m := range s.held {
		a.say("  forgets to send %s", messageText(m.Message))
	}
}

func (w write) String() string {
	return fmt.Sprintf("%d: %s", w.number, w.text())
}

func (w write) text() string {
	switch {
	case w.from != 0:
		return entriesText(w.from, w.entries)
	case w.snapshot.Index != 0:
		text := fmt.Sprintf("snapshot through %d:%d", w.snapshot.Index, w.snapshot.Term)
		if w.discards {
			return text + ", in place of the log"
		} else if w.installs {
			return text + ", in place of the log that far"
		}
		return text
	case w.cut != 0:
		return fmt.Sprintf("nothing through %d any more", w.cut)
	}
	return hardStateText(w.hardState)
}
