package timeline

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
)

// skipReason returns why the store did not execute the command in the Applied record r (thesis
// §6.3). It returns "" if the store executed the command, or if the command has no session.
func skipReason(r *record.Record) string {
	switch {
	case r.Outcome == 0 || r.Success:
		return ""
	case r.Outcome == record.Superseded:
		return "the store treats it as superseded by a later request of its session"
	case r.Outcome.NotDone():
		return vocabulary.Outcome(r.Outcome)
	}
	return "the store treats it as a duplicate"
}

// noteExecuted stores whether the command in the Applied record r was executed.
func (s *Printer) noteExecuted(r *record.Record) {
	if r.Index > s.applied {
		s.applied = r.Index
		remember(s.executed, raft.LogState{Index: r.Index, Term: r.EntryTerm}, skipReason(r) == "")
	}
}

// skippedMax is the maximum number of skipped commands printed per step.
const skippedMax = 8

// gatherSkipped notes an entry whose command is not executed. All servers skip the same commands,
// so only the first server to apply the entry reports it.
func (s *Printer) gatherSkipped(r *record.Record) {
	c := &s.step
	last := s.lastSkipped
	isNew := r.EntryTerm > last.Term || (r.EntryTerm == last.Term && r.Index > last.Index)
	if s.servers[r.Server].Accepts { // the ballots in a Paxos log need not increase
		isNew = r.Index > last.Index
	}
	if !isNew || skipReason(r) == "" {
		return
	}
	s.lastSkipped = raft.LogState{Index: r.Index, Term: r.EntryTerm}
	c.skippedCount++
	if c.skippedCount <= skippedMax {
		c.skipped = append(c.skipped, *r)
	}
}

// printSkipped prints the entries that the step has applied without executing their commands.
func (s *Printer) printSkipped(c *step) {
	for i := range c.skipped {
		r := &c.skipped[i]
		s.printServer(c.server, s.sprintf("does not execute %v%s: %s", r.Index,
			s.label(r.Index, r.EntryTerm), skipReason(r)))
	}
	if more := c.skippedCount - len(c.skipped); more > 0 {
		s.printServer(c.server, "does not execute "+text.Count(more, "more command"))
	}
}
