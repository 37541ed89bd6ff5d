package check

import "raftkv/sim/record"

// onSnapshotTaken checks that a server takes a snapshot only of what it has applied (§7).
func (j *Judges) onSnapshotTaken(r *record.Record, s *server) {
	if r.Index > s.applied {
		j.fail(StateMachineSafety, "%v takes a snapshot through %v, but it has applied "+
			"only %d", s.id, r.Index, s.applied)
	}
	j.judgeSnapshot(r, s)
}

// onSnapshotInstalled handles a leader's snapshot, which replaces a server's store and its log
// through the snapshot's last entry (Figure 13). Everything that it stands for is then committed
// and applied.
func (j *Judges) onSnapshotInstalled(r *record.Record, s *server) {
	log, known := j.judgeSnapshot(r, s)
	j.exercised[Monotonic]++
	if r.Index < s.commit {
		j.fail(Monotonic, "the commit index of %v falls from %d to %d with a snapshot",
			s.id, s.commit, r.Index)
	}
	if known && !s.logUnknown {
		j.judgeSpared(r, s, log)
	}
	if !r.Success || !known {
		s.log.begin(r.Index, log)
		s.logUnknown = !known
	}
	s.commit, s.applied, s.state = r.Index, r.Index, r.State
}

// judgeSpared checks that a server keeps the entries after the snapshot's last entry if its log had
// that entry, and only then. Otherwise they follow a different entry (Figure 13, steps 6 and 7).
func (j *Judges) judgeSpared(r *record.Record, s *server, log prefix) {
	held := s.holds(log, r.Index)
	if r.Success {
		j.exercised[LogMatching]++
	}
	switch {
	case r.Success && !held:
		j.fail(LogMatching, "%v keeps its log after a snapshot through %v, but the log does "+
			"not hold that", s.id, j.tree.end(log))
		s.logUnknown = true
	case !r.Success && held && r.Index < s.last():
		j.fail(AppendAgrees, "%v drops %v for a snapshot through %v, but its log holds that too",
			s.id, j.tree.end(*s.log.at(r.Index + 1)), j.tree.end(log))
	}
}

// judgeSnapshot compares a snapshot with what it stands for: a committed log, the store that
// results from it, and the configuration that is then in force. It returns that log, if it is
// known.
func (j *Judges) judgeSnapshot(r *record.Record, s *server) (log prefix, known bool) {
	j.exercised[StateMachineSafety]++
	if log = j.snapshotLeft(r, s); log != empty {
		return log, true
	}
	log, known = j.standsFor(r, s)
	if !known {
		return empty, false
	}
	if r.Index > j.applied.last() {
		j.fail(StateMachineSafety, "%v has a snapshot through %v, which nobody has applied",
			s.id, j.tree.end(log))
	} else if a := j.applied.at(r.Index); r.Index > j.applied.base && a.state != r.State {
		j.fail(StateMachineSafety, "%v has a snapshot through %v with a different store than %v "+
			"had there", s.id, j.tree.end(log), a.server)
	}
	if committed := j.tree.membership(log); r.Membership != committed {
		j.fail(StateMachineSafety, "%v has a snapshot through %v with a different configuration "+
			"(%v) than there was (%v)", s.id, j.tree.end(log), r.Membership, committed)
	}
	return log, true
}

// standsFor returns the log that a snapshot stands for, if it is known: everything that is
// committed through its last entry.
func (j *Judges) standsFor(r *record.Record, s *server) (log prefix, known bool) {
	last := j.lastCommitted()
	if r.Index > last && j.commitsUnknown || r.Index < j.committed.base {
		return empty, false
	}
	if r.Index > last {
		j.fail(StateMachineSafety, "%v has a snapshot through %v, but no leader has %s beyond "+
			"%d", s.id, r.Index, j.own.HasCommitted, last)
		return empty, false
	}
	c := j.commitment(r.Index)
	if j.tree.nodes[c.log].term != r.EntryTerm {
		j.fail(StateMachineSafety, "%v has a snapshot through %v of %v, but %v is %s", s.id,
			r.Index, r.EntryTerm, j.tree.end(c.log), j.own.Committed)
		return empty, false
	}
	return c.log, true
}

// onSnapshotWritten handles a write that puts a snapshot on disk, with the hard state of the same
// write, if there is one. It removes a log that does not contain the snapshot's last entry.
func (j *Judges) onSnapshotWritten(r *record.Record, s *server) {
	w := s.disk.newest()
	if w == &s.disk.durable || w.number != r.Number {
		w = j.addWrite(r, s)
	}
	log, known := j.standsFor(r, s)
	switch {
	case !known:
		w.logUnknown, w.snapshotUnknown = true, true
		return
	case !r.Success && !w.logUnknown:
		w.replace(j.tree.divergence(w.log, log))
		w.log, w.base = log, r.Index
	case !r.Success:
		w.replace(1)
		w.log, w.base, w.logUnknown = log, r.Index, j.slots.isUsed()
	case !w.logUnknown && !j.tree.begins(w.log, log):
		j.fail(Durability, "%v writes a snapshot through %v and keeps its log on disk, which "+
			"does not hold that", s.id, j.tree.end(log))
		w.logUnknown = true
	}
	w.snapshot, w.snapshotUnknown = log, false
}

// onCompacted checks that entries are dropped from a disk only once it holds a snapshot that stands
// for them, or by the write that brings it (§7).
func (j *Judges) onCompacted(r *record.Record, s *server) {
	w, held := s.disk.newest(), s.disk.durable
	if w != &s.disk.durable && w.number == r.Number {
		held = *w
	} else {
		w = j.addWrite(r, s)
	}
	w.base = max(w.base, r.Index)
	if w.logUnknown || held.snapshotUnknown {
		return
	}
	j.exercised[Durability]++
	if r.Index > j.tree.nodes[held.snapshot].index {
		j.fail(Durability, "%v drops the entries through %d from its disk, which holds %s",
			s.id, r.Index, j.snapshotName(held.snapshot))
	}
}

// snapshotName names a snapshot by the log that it stands for.
func (j *Judges) snapshotName(log prefix) string {
	if log == empty {
		return "no snapshot"
	}
	return j.say("a snapshot through %v", j.tree.end(log))
}
