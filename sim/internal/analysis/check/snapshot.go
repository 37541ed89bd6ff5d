package check

import "raftkv/sim/record"

// A snapshotChecker checks that each snapshot matches the committed log that it covers, and that
// compaction drops only entries that a snapshot covers (§7).
type snapshotChecker struct {
	family
	commit *commitChecker
	disk   *diskChecker
}

func (c *snapshotChecker) reset(f family, commit *commitChecker, disk *diskChecker) {
	*c = snapshotChecker{f, commit, disk}
}

// onSnapshotTaken checks that a server takes a snapshot only of what it has applied (§7).
func (c *snapshotChecker) onSnapshotTaken(r *record.Record, s *server) {
	if r.Index > s.applied {
		c.fail(StateMachineSafety,
			"%v takes a snapshot through %v, but it has applied only through %d",
			s.id, r.Index, s.applied)
	}
	c.checkSnapshot(r, s)
}

// onSnapshotRecovered handles a snapshot that a server starts with. The server has committed and
// applied everything that the snapshot stands for.
func (c *snapshotChecker) onSnapshotRecovered(r *record.Record, s *server) {
	log, known := c.checkSnapshot(r, s)
	s.log.begin(r.Index, log)
	s.logUnknown = !known
	s.commit, s.applied, s.state = r.Index, r.Index, r.State
	c.disk.onSnapshotRecovered(s, log)
	if !c.anyRaft && r.EntryTerm > s.term {
		s.snapshotTerm = r.EntryTerm
	}
}

// onSnapshotInstalled handles a leader's snapshot, which replaces a server's store and its log
// through the snapshot's last entry (Figure 13). Everything that it stands for is then committed
// and applied.
func (c *snapshotChecker) onSnapshotInstalled(r *record.Record, s *server) {
	log, known := c.checkSnapshot(r, s)
	c.exercised[Monotonic]++
	if r.Index < s.commit {
		c.fail(Monotonic, "%v's commit index decreases from %d to %d when it installs a snapshot",
			s.id, s.commit, r.Index)
	}
	if known && !s.logUnknown {
		c.checkSpared(r, s, log)
	}
	if !r.Success || !known {
		s.log.begin(r.Index, log)
		s.logUnknown = !known
	}
	s.commit, s.applied, s.state = r.Index, r.Index, r.State
}

// checkSpared checks that a server keeps the entries after the snapshot's last entry if its log had
// that entry, and only then. Otherwise they follow a different entry (Figure 13, steps 6 and 7).
func (c *snapshotChecker) checkSpared(r *record.Record, s *server, log prefix) {
	held := s.holds(log, r.Index)
	if r.Success {
		c.exercised[LogMatching]++
	}
	switch {
	case r.Success && !held:
		c.fail(LogMatching, "%v keeps its log after installing a snapshot through %v, but the "+
			"log does not contain that entry", s.id, c.tree.end(log))
		s.logUnknown = true
	case !r.Success && held && r.Index < s.last():
		c.fail(AppendAgrees, "%v discards %v when installing a snapshot through %v, although its "+
			"log matches the snapshot", s.id, c.tree.end(*s.log.at(r.Index + 1)), c.tree.end(log))
	}
}

// checkSnapshot compares a snapshot with what it stands for: a committed log, the store that
// results from it, and the configuration that is then in force. It returns that log, if it is
// known.
func (c *snapshotChecker) checkSnapshot(r *record.Record, s *server) (log prefix, known bool) {
	c.exercised[StateMachineSafety]++
	if log = c.snapshotLeft(r, s); log != empty {
		return log, true
	}
	log, known = c.standsFor(r, s)
	if !known {
		return empty, false
	}
	applied := &c.commit.applied
	if r.Index > applied.last() {
		c.fail(StateMachineSafety, "%v has a snapshot through %v, which no server has applied",
			s.id, c.tree.end(log))
	} else if a := applied.at(r.Index); r.Index > applied.base && a.state != r.State {
		c.fail(StateMachineSafety,
			"%v has a snapshot through %v, but the state in it differs from %v's state at "+
				"that index",
			s.id, c.tree.end(log), a.server)
	}
	if committed := c.tree.membership(log); r.Membership != committed {
		c.fail(StateMachineSafety,
			"%v has a snapshot through %v with configuration (%v) instead of (%v)",
			s.id, c.tree.end(log), r.Membership, committed)
	}
	return log, true
}

// snapshotLeft returns the log that a snapshot stands for if it is on the disk of a server without
// which another became the whole cluster: what was committed then. Otherwise it returns empty.
func (c *snapshotChecker) snapshotLeft(r *record.Record, s *server) (log prefix) {
	if c.isLeftBehind(s) {
		s.disk.mayHold(func(w *diskState) bool {
			if c.tree.end(w.snapshot) == lastOf(r) {
				log = w.snapshot
			}
			return log != empty
		})
	}
	return log
}

// standsFor returns the log that a snapshot stands for, if it is known: everything that is
// committed through its last entry.
func (c *snapshotChecker) standsFor(r *record.Record, s *server) (log prefix, known bool) {
	last := c.lastCommitted()
	if r.Index > last && c.commitsUnknown || r.Index < c.committed.base {
		return empty, false
	}
	if r.Index > last {
		c.fail(StateMachineSafety,
			"%v has a snapshot through %v, but no leader has %s beyond index %d",
			s.id, r.Index, c.own.HasCommitted, last)
		return empty, false
	}
	committed := c.commitment(r.Index)
	if c.tree.nodes[committed.log].term != r.EntryTerm {
		c.fail(StateMachineSafety, "%v has a snapshot through %v of %v, but %v is %s", s.id,
			r.Index, r.EntryTerm, c.tree.end(committed.log), c.own.Committed)
		return empty, false
	}
	return committed.log, true
}

// onSnapshotWritten handles a write that puts a snapshot on disk, with the hard state of the same
// write, if there is one. It removes a log that does not contain the snapshot's last entry.
func (c *snapshotChecker) onSnapshotWritten(r *record.Record, s *server) {
	if r.Number == 0 {
		c.onSnapshotFile(r, s)
		return
	}
	w := s.disk.newest()
	if w == &s.disk.durable || w.number != r.Number {
		w = c.disk.addWrite(r, s)
	}
	log, known := c.snapshotLeft(r, s), true // a server may write its own again after a restart
	if log == empty {
		log, known = c.standsFor(r, s)
	}
	switch {
	case !known:
		w.logUnknown, w.snapshotUnknown = true, true
		return
	case !r.Success && !w.logUnknown:
		w.replace(c.tree.divergence(w.log, log))
		w.log, w.base = log, r.Index
	case !r.Success:
		w.replace(1)
		w.log, w.base, w.logUnknown = log, r.Index, c.usesSlots
	case !w.logUnknown && !c.tree.begins(w.log, log):
		c.fail(Durability, "%v writes a snapshot through %v and keeps an on-disk log that does "+
			"not contain that entry", s.id, c.tree.end(log))
		w.logUnknown = true
	}
	w.snapshot, w.snapshotUnknown = log, false
}

// onSnapshotFile handles a snapshot that has become durable in a separate file. The disk has it
// whichever of the pending writes complete, unless one of them brings a newer snapshot.
func (c *snapshotChecker) onSnapshotFile(r *record.Record, s *server) {
	d := &s.disk
	if r.Index <= c.tree.nodes[d.durable.snapshot].index {
		return // a leader's snapshot has overtaken it
	}
	log, known := c.standsFor(r, s)
	c.tree.noteOnDisk(log, s.id)
	add := func(w *diskState) {
		w.logUnknown = w.logUnknown || c.usesSlots // the snapshot makes accepted values a log
		if c.tree.nodes[w.snapshot].index < r.Index {
			w.snapshot, w.snapshotUnknown = log, !known
		}
	}
	add(&d.durable)
	for i := range d.pending {
		add(&d.pending[i])
	}
}

// onCompacted checks that entries are dropped from a disk only once it holds a snapshot that stands
// for them, or by the write that brings it (§7).
func (c *snapshotChecker) onCompacted(r *record.Record, s *server) {
	w, held := s.disk.newest(), s.disk.durable
	if w != &s.disk.durable && w.number == r.Number {
		held = *w
	} else {
		w = c.disk.addWrite(r, s)
	}
	w.base = max(w.base, r.Index)
	if w.logUnknown || held.snapshotUnknown {
		return
	}
	c.exercised[Durability]++
	if r.Index > c.tree.nodes[held.snapshot].index {
		c.fail(Durability, "%v compacts its on-disk log through %d, but it has persisted %s",
			s.id, r.Index, c.disk.snapshotName(held.snapshot))
	}
}
