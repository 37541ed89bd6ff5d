package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// A logChecker checks Log Matching, Leader Append-Only, and that a follower's log follows its
// leader's (AppendAgrees). Its only state is the logs in the view, which it keeps up to date.
type logChecker struct{ family }

func (c *logChecker) reset(f family) { c.family = f }

// checkAppendOnly checks that a leader appends at the end of its log.
func (c *logChecker) checkAppendOnly(r *record.Record, s *server) {
	c.exercised[LeaderAppendOnly]++
	if r.Index > 0 && r.Index <= s.last() {
		c.fail(LeaderAppendOnly, "%v, the leader of %v, overwrites %v", s.id, r.Term, r.Index)
		s.log.cut(r.Index - 1)
	}
}

func (c *logChecker) onTruncated(r *record.Record, s *server) {
	if s.logUnknown {
		return
	}
	if r.Index > s.last() {
		c.fail(LogMatching, "%v truncates its log after %v, but the log ends with %v",
			s.id, r.Index, s.last())
		s.logUnknown = true
		return
	}
	if r.Index < s.last() && s.leads(r.Term) {
		c.fail(LeaderAppendOnly, "%v, the leader of %v, deletes %v from its log",
			s.id, r.Term, r.Index+1)
	}
	if r.Index < s.last() {
		c.checkDropped(r, s)
	}
	if r.Index < s.commit {
		c.fail(StateMachineSafety, "%v deletes %v, but it knows that entries through %d are %s",
			s.id, r.Index+1, s.commit, c.own.Committed)
	}
	s.log.cut(r.Index)
}

// extend adds the record's entry to the log of s and reports whether it could. It compares the
// entry with all others of the same index and term, whose predecessors must be equal too (§5.3).
func (c *logChecker) extend(r *record.Record, s *server) (added bool) {
	next := s.last() + 1
	if (s.logUnknown || r.Index != next || next <= c.tree.tops.base) && !c.canExtend(r, s) {
		return false
	}
	var log, first prefix
	if top := c.tree.tops.find(r.Index); top != nil && c.tree.isTop(*top, s.tip(), r) {
		log, first = *top, *top // nearly always: another server has had it before
	} else {
		log, first = c.tree.extend(s.tip(), entryOf(r), s.id)
	}
	s.log.add(log)
	if r.Entry == raft.Configuration {
		c.tree.configure(log, r.Membership)
	}
	if first == empty {
		return true
	}
	c.exercised[LogMatching]++
	if first != log {
		c.failLogMatching(s, log, first)
	}
	return true
}

// canExtend reports whether the record's entry is still to be added to a log that is unknown, ends
// elsewhere, or ends before the checker's memory begins. A log has no gaps, and no entry is
// overwritten before it is dropped.
func (c *logChecker) canExtend(r *record.Record, s *server) bool {
	if c.resumesAtBase(r, s) || s.logUnknown {
		return false
	}
	if r.Index == s.last()+1 {
		s.logUnknown = true // nothing is known any more of the log before
		return false
	}
	c.fail(LogMatching, "%v appends %v, but its log ends with %v", s.id, r.Index, s.last())
	if r.Index == 0 || r.Index > s.last() {
		s.logUnknown = true
		return false
	}
	s.log.cut(r.Index - 1)
	return true
}

// resumesAtBase reports whether a log that is unknown or empty has reached the place where the
// checker's memory begins, and continues it there: a disk may have lost what it has forgotten.
// Everything there is committed, and therefore known (§5.3).
func (c *logChecker) resumesAtBase(r *record.Record, s *server) bool {
	base := c.tree.tops.base
	comes := base != 0 && r.Index == base && (s.logUnknown || r.Index == s.last()+1)
	if !comes || !c.tree.ends(stem, r) {
		return false
	}
	s.log.begin(base, stem)
	s.logUnknown = false
	return true
}

func (c *logChecker) failLogMatching(s *server, log, first prefix) {
	a, b := &c.tree.nodes[log], &c.tree.nodes[first]
	if a.entry != b.entry {
		c.fail(LogMatching, "%v and %v have different entries at index %d in the same %v",
			b.holder, s.id, a.index, a.term)
		return
	}
	c.fail(LogMatching, "%v and %v both have %v of %v, but their logs differ at index %d",
		b.holder, s.id, a.index, a.term, c.tree.nodes[c.tree.firstMissing(log, first)].index)
}

// checkAppended checks that the leader of the term has what a follower appends (§5.3).
func (c *logChecker) checkAppended(r *record.Record, s *server) {
	leader := c.leaderOf(r.Term)
	if leader == nil || leader == s || s.logUnknown || c.usesSlots {
		return
	}
	c.exercised[AppendAgrees]++
	if !leader.holds(s.tip(), r.Index) {
		c.fail(AppendAgrees, "%v appends %v, which does not match the log of %v, the leader of %v",
			s.id, c.tree.end(s.tip()), leader.id, r.Term)
	}
}

// checkDropped checks that a follower drops no entry that the leader of its term has, however old,
// short or late the message is that makes it do so (§5.3).
func (c *logChecker) checkDropped(r *record.Record, s *server) {
	leader := c.leaderOf(r.Term)
	if leader == nil || leader == s {
		return
	}
	c.exercised[AppendAgrees]++
	if dropped := *s.log.at(r.Index + 1); leader.holds(dropped, r.Index+1) {
		c.fail(AppendAgrees, "%v deletes %v, although %v, the leader of %v, has it",
			s.id, c.tree.end(dropped), leader.id, r.Term)
	}
}

// checkMatch checks that the leader of the term has every entry that a follower acknowledges to it.
func (c *logChecker) checkMatch(r *record.Record, s *server) {
	leader := c.leaderOf(r.Term)
	if leader == nil || leader == s || r.Index == 0 || c.usesSlots {
		return
	}
	c.exercised[AppendAgrees]++
	log := leader.log.find(r.Index)
	if log != nil && c.tree.nodes[*log].term == r.EntryTerm || r.Index < leader.log.base {
		return // the leader has it, or a snapshot that stands for it
	}
	if c.isInSnapshot(r, s) {
		return
	}
	c.fail(AppendAgrees, "%v acknowledges %v of %v, but %v, the leader of %v, does not have "+
		"that entry",
		s.id, r.Index, r.EntryTerm, leader.id, r.Term)
}

// isInSnapshot reports whether the snapshot on the disk of s covers the acknowledged entry. A crash
// may have lost the term in which that entry was committed. Then s cannot know that it is
// responding to a deposed leader, which ignores an entry that it does not have.
func (c *logChecker) isInSnapshot(r *record.Record, s *server) bool {
	return c.tree.end(c.tree.ancestor(s.disk.durable.snapshot, r.Index)) == lastOf(r)
}
