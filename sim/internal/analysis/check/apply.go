package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// application is the first application of an entry at an index: the entry, the result and the
// server.
type application struct {
	entry
	state  uint64 // the digest of the store afterwards
	server raft.ServerID
}

// onApplied checks State Machine Safety. In each of its lives, a server applies the entries of its
// log in order, each once, and only when it knows that they are committed. All servers apply the
// same entry at an index, with the same result.
func (j *Judges) onApplied(r *record.Record, s *server) {
	before := s.applied
	s.applied, s.state = r.Index, r.State
	j.exercised[Monotonic]++
	if r.Index != before+1 || r.Index > s.commit {
		j.failApplyOrder(r, s, before)
	}
	if log := s.log.find(r.Index); log == nil || !j.tree.ends(*log, r) {
		j.judgeAppliedEntry(r, s)
	}
	if first := j.applied.find(r.Index); first == nil || r.Index == j.applied.base {
		j.noteApplied(r, s)
	} else {
		j.exercised[StateMachineSafety]++
		if first.entry != entryOf(r) || first.state != r.State {
			j.failApplied(r, s, first)
		}
	}
	if c := j.committed.find(r.Index); c != nil && c.answered && !j.tree.ends(c.log, r) {
		j.failAcknowledged(s, "applies", r.Index)
	}
	if r.Outcome != 0 {
		j.judgeApplied(r)
	}
	if r.Entry == raft.Configuration {
		j.leaderships[s.id].unanswered = 0 // other Rafts use it from now on
	}
}

// failApplyOrder fails a server that applies another entry than the next one, or one that it does
// not know to be committed.
func (j *Judges) failApplyOrder(r *record.Record, s *server, before raft.Index) {
	if r.Index < before {
		j.fail(Monotonic, "%v applies %v after %v", s.id, r.Index, before)
	} else if r.Index != before+1 {
		j.fail(StateMachineSafety, "%v applies %v after %v", s.id, r.Index, before)
	}
	if r.Index > s.commit {
		j.fail(StateMachineSafety, "%v applies %v, but it knows only of %d as %s", s.id, r.Index,
			s.commit, j.own.Committed)
	}
}

// judgeAppliedEntry fails a server that applies an entry that its log does not have, as far as the
// log is known.
func (j *Judges) judgeAppliedEntry(r *record.Record, s *server) {
	switch {
	case s.logUnknown || r.Index < s.log.base:
	case r.Index > s.last():
		j.fail(StateMachineSafety, "%v applies %v, but its log ends with %v",
			s.id, r.Index, s.last())
	default:
		j.fail(StateMachineSafety, "%v applies an %v of %v that is not %v in its log",
			s.id, r.Index, r.EntryTerm, j.tree.end(*s.log.at(r.Index)))
	}
}

// noteApplied remembers the entry if s is the first server to apply one at this index.
func (j *Judges) noteApplied(r *record.Record, s *server) {
	if r.Index == j.applied.last()+1 {
		j.applied.add(application{entry: entryOf(r), state: r.State, server: s.id})
		j.judgeAppliedOnce(r)
	}
}

// failApplied fails a server that applies another entry than the first server did at this index, or
// with another result.
func (j *Judges) failApplied(r *record.Record, s *server, first *application) {
	switch {
	case first.entry != entryOf(r):
		j.fail(StateMachineSafety, "%v applies an %v of %v, but %v applied another "+
			"one, of %v", s.id, r.Index, r.EntryTerm, first.server, first.term)
	case first.server != s.id:
		j.fail(StateMachineSafety, "the stores of %v and %v differ after %v, though the "+
			"entries do not", first.server, s.id, r.Index)
	default:
		j.fail(StateMachineSafety, "the store of %v after %v is not what it was in an "+
			"earlier life", s.id, r.Index)
	}
}
