package check

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/record"
)

// restart has the state that a disk has given back so far in a restart.
type restart struct {
	vote
	last       raft.Index // the last index that it has an entry or a snapshot of
	snapshot   prefix     // the log that the snapshot stands for
	hasEntries bool       // the disk has given some back
}

// duringRestart has a bit for each kind of record that can come while a disk gives back what it
// holds: the kinds by which it does so, and those that only name the server. Any other record shows
// that the disk has finished.
const duringRestart uint64 = 1<<record.Recovered | 1<<record.SnapshotRecovered |
	1<<record.Invoked | 1<<record.Proposed | 1<<record.Refused | 1<<record.TakenToRead |
	1<<record.Answered | 1<<record.Missed | 1<<record.Returned | 1<<record.Panicked |
	1<<record.FaultBegan | 1<<record.Healed | 1<<record.Finished

// onRestarted checks that a disk gives back a term and a vote that it held when the server last
// heard from it, or later. The snapshot and the entries that follow show how much of the log it
// gives back.
func (c *diskChecker) onRestarted(r *record.Record, s *server) {
	back := vote{term: r.Term, candidate: r.Peer}
	written := s.disk.mayHold(func(w *diskState) bool { return w.vote == back })
	if !s.survives && !written {
		c.fail(Durability, "%v restarts with %v, but it had persisted %v",
			s.id, back, s.disk.durable.vote)
	}
	if s.survives && !written && s.damage.cause == "" {
		c.forceFailed = false // the disk has the operator's write, whatever the server makes of it
	}
	c.restarts[s.id] = restart{vote: back, last: r.Index}
}

// onSnapshotRecovered notes the log that the snapshot on the disk of s covers.
func (c *diskChecker) onSnapshotRecovered(s *server, log prefix) { c.restarts[s.id].snapshot = log }

// onRecovered is called for each entry that a disk returns, before the entry is added to the log.
func (c *diskChecker) onRecovered(r *record.Record, s *server) {
	if restart := &c.restarts[s.id]; !restart.hasEntries {
		restart.hasEntries = true
		c.beginLog(r, s)
	}
}

// isRecovered reports whether the disk of s has returned all the entries that it announced.
func (c *diskChecker) isRecovered(s *server) bool { return s.last() >= c.restarts[s.id].last }

// beginLog checks that a snapshot stands for everything before the first entry that a disk gives
// back. The log may still have a part of that.
func (c *diskChecker) beginLog(r *record.Record, s *server) {
	if s.logUnknown || r.Index == 0 {
		return
	}
	before := r.Index - 1
	if before > s.last() {
		c.fail(Durability, "%v restarts with a gap: its log begins at %v, and it has %s",
			s.id, r.Index, c.snapshotName(c.restarts[s.id].snapshot))
		s.logUnknown = true
		return
	}
	s.log.begin(before, c.tree.ancestor(s.tip(), before))
}

// finishRestart checks that the disk returned every entry that it had reported as durable, unless a
// later write replaced it, and nothing that was never written. It returns the result of logBefore.
func (c *diskChecker) finishRestart(s *server) prefix {
	s.restarting = false
	d, snapshot := &s.disk, c.restarts[s.id].snapshot
	if !s.logUnknown && !c.tree.begins(s.tip(), snapshot) {
		s.log.begin(c.tree.nodes[snapshot].index, snapshot) // it reached the disk before the log
	}
	back := c.logBefore(s)
	if !s.logUnknown && !d.isLogUnknown() {
		c.exercised[Durability]++
		c.checkRestored(s, back)
		// If a snapshot was lost, the log may still have what it stood for.
		if s.damage.cause == "" && !d.durable.snapshotUnknown {
			c.checkSnapshotRestored(s)
		}
	}
	if s.damage.reported { // the entries that are left may be obsolete, like those that are lost
		s.damage.highestTerm = max(s.damage.highestTerm, c.tree.end(back).Term)
	}
	s.damage.cause, s.damage.reported = "", false // everything that it gives back is intact
	c.noteReplacedWrites(s, back)
	// The numbers of the writes that the crash has lost are used up.
	c.setDurable(s, &diskState{
		number: d.newest().number, vote: c.restarts[s.id].vote, log: s.tip(),
		snapshot: snapshot, base: s.log.base,
		logUnknown: s.logUnknown, snapshotUnknown: s.logUnknown,
	})
	d.pending = d.pending[:0]
	if d.replaced {
		d.durable.number, d.lostThrough, d.replaced = 0, 0, false
	}
	return back
}

// logBefore returns the log that a disk has given back, without the entries by which an operator
// has made its server the whole cluster. They are the last ones, of a term that no disk had, and
// the server has never written them.
func (c *diskChecker) logBefore(s *server) prefix {
	log := s.tip()
	wrote := func(w *diskState) bool { return c.tree.begins(w.log, log) }
	if !s.survives || s.logUnknown || s.disk.mayHold(wrote) {
		s.survives = false // its disk was full, or could not be read
		return log
	}
	for term := c.tree.end(log).Term; c.tree.end(log).Term == term; {
		log = c.tree.nodes[log].parent
	}
	s.damage.reported = s.damage.reported || s.damage.cause != ""
	return log
}

// noteReplacedWrites notes the writes before the one whose result a disk gives back. They were on
// the disk too, one after the other, though the server never heard of that.
func (c *diskChecker) noteReplacedWrites(s *server, back prefix) {
	given := func(w diskState) bool {
		return w.vote == c.restarts[s.id].vote && c.tree.begins(w.log, back)
	}
	d := &s.disk
	if s.logUnknown || d.isLogUnknown() || given(d.durable) {
		return
	}
	for i := range max(slices.IndexFunc(d.pending, given), 0) {
		c.tree.noteOnDisk(d.pending[i].log, s.id)
	}
}

func (c *diskChecker) checkRestored(s *server, back prefix) {
	d := &s.disk
	if kept := c.certainLog(d); !s.damage.reported && !c.tree.begins(back, kept) {
		c.fail(Durability, "%v restarts without %v, which it had persisted",
			s.id, c.tree.end(c.tree.firstMissing(back, kept)))
		return
	}
	// Damage can undo a truncation. If no entry is missing then, the server has no loss to report.
	undone := s.damage.cause != "" &&
		d.mayHold(func(w *diskState) bool { return w.truncated && c.tree.begins(back, w.log) })
	written := d.mayHold(func(w *diskState) bool { return c.tree.begins(w.log, back) }) ||
		(s.damage.reported || undone) && c.tree.nodes[back].disks.Has(s.id) // before the rewrite
	if !written {
		c.fail(Durability, "%v restarts with a log through %v, which it never wrote",
			s.id, c.tree.end(back))
	}
}

// checkSnapshotRestored checks that the snapshot is the one that the disk held when the server last
// heard from it, or the one of a later write.
func (c *diskChecker) checkSnapshotRestored(s *server) {
	restored := c.restarts[s.id].snapshot
	if !s.disk.mayHold(func(w *diskState) bool { return w.snapshot == restored }) {
		c.fail(Durability, "%v restarts with %s, but it had persisted %s",
			s.id, c.snapshotName(restored), c.snapshotName(s.disk.durable.snapshot))
	}
}

// snapshotName names a snapshot by the log that it stands for.
func (c *diskChecker) snapshotName(log prefix) string {
	if log == empty {
		return "no snapshot"
	}
	return c.say("a snapshot through %v", c.tree.end(log))
}
