package check

import (
	raft "raftkv/raft/api"
	"raftkv/sim/record"
)

// An application records the first time that any server applied an entry at an index.
type application struct {
	entry
	state  uint64 // digest of the store after the entry
	server raft.ServerID
}

// onApplied checks State Machine Safety. In each incarnation, a server must apply the entries of
// its log in order, once each, and only after it knows that they are committed. All servers must
// apply the same entry at each index, with the same result.
func (c *commitChecker) onApplied(r *record.Record, s *serverView) {
	before := s.applied
	s.applied = r.Index
	s.state = r.State
	s.appliedAt = r.At

	c.exercised[Monotonic]++
	if r.Index != before+1 || r.Index > s.commit {
		c.failApplyOrder(r, s, before)
	}
	if log := s.log.find(r.Index); log == nil || !c.tree.endsWith(*log, r) {
		c.checkAppliedEntry(r, s)
	}

	if first := c.applied.find(r.Index); first == nil || r.Index == c.applied.base {
		c.noteApplied(r, s)
	} else {
		c.exercised[StateMachineSafety]++
		if first.entry != entryOf(r) || first.state != r.State {
			c.failApplied(r, s, first)
		}
	}

	committed := c.committed.find(r.Index)
	if committed != nil && committed.answered && !c.tree.endsWith(committed.log, r) {
		c.client.failAcknowledged(s, "applies", r.Index)
	}
	if r.Outcome != 0 {
		c.session.checkApplied(r)
	}
}

// failApplyOrder reports a server that applies an entry out of order, or before it knows that the
// entry is committed.
func (c *commitChecker) failApplyOrder(r *record.Record, s *serverView, before raft.Index) {
	if r.Index < before {
		c.fail(Monotonic, "%v applies %v after %v", s.id, r.Index, before)
	} else if r.Index != before+1 {
		c.fail(StateMachineSafety, "%v applies %v after %v", s.id, r.Index, before)
	}
	if r.Index > s.commit {
		c.fail(StateMachineSafety, "%v applies %v, but as far as it knows, the log is %s only "+
			"through %d",
			s.id, r.Index, c.vocab.Committed, s.commit)
	}
}

// checkAppliedEntry reports a violation if a server applies an entry that is not in its log. The
// check is skipped if the checker does not know that part of the log.
func (c *commitChecker) checkAppliedEntry(r *record.Record, s *serverView) {
	switch {
	case s.logUnknown || r.Index < s.log.base:
	case r.Index > s.last():
		c.fail(StateMachineSafety, "%v applies %v, but its log ends with %v",
			s.id, r.Index, s.last())
	default:
		c.fail(StateMachineSafety, "%v applies %v of %v, which differs from %v in its log",
			s.id, r.Index, r.EntryTerm, c.tree.last(*s.log.at(r.Index)))
	}
}

// noteApplied records the entry if s is the first server to apply an entry at its index.
func (c *commitChecker) noteApplied(r *record.Record, s *serverView) {
	if r.Index == c.applied.last()+1 {
		c.applied.add(application{entry: entryOf(r), state: r.State, server: s.id})
		c.session.checkAppliedOnce(r)
	}
}

// failApplied reports that a server applied a different entry, or reached a different state, than
// the first server to apply that index.
func (c *commitChecker) failApplied(r *record.Record, s *serverView, first *application) {
	switch {
	case first.entry != entryOf(r):
		c.fail(StateMachineSafety, "%v applies %v of %v, but %v applied something else at "+
			"that position, from %v",
			s.id, r.Index, r.EntryTerm, earlierActor(first.server, s.id), first.term)
	case first.server != s.id:
		c.fail(StateMachineSafety, "the state machines of %v and %v differ after %v, although "+
			"they applied the same entries", first.server, s.id, r.Index)
	default:
		c.fail(StateMachineSafety,
			"%v's state machine after %v differs from what it was before the restart",
			s.id, r.Index)
	}
}

// earlierActor names the server that acted first, in a sentence whose subject is current.
func earlierActor(first, current raft.ServerID) string {
	if first == current {
		return "it earlier"
	}
	return first.String()
}

// earlierState names the state of the server that first applied an index, in a sentence whose
// subject is current.
func earlierState(first, current raft.ServerID) string {
	if first == current {
		return "the state that it had when it first applied that index"
	}
	return first.String() + "'s state at that index"
}
