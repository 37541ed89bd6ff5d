package check

import (
	"raftkv/raft"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/record"
)

// A diskChecker checks writes, syncs, and what a disk returns after a crash or damage (Durability).
// It keeps the disks in the view up to date.
type diskChecker struct {
	family
	anyDamage bool // disks may lose more than any Raft implementation can tolerate
	restarts  [raft.MaxServers + 1]restart
}

func (c *diskChecker) reset(f family) { *c = diskChecker{family: f} }

// forgetLogs follows [view.forgetLogs].
func (c *diskChecker) forgetLogs() {
	for id := range c.restarts {
		c.tree.remap(&c.restarts[id].snapshot)
	}
}

// disk has the possible states of a server's disk: the one that the disk last reported to the
// server, and the one after each write issued since. Only a report of the disk or a restart shows
// which of these it is: a server that is paused or crashes may never hear of a sync.
//
// Invariant: the numbers of the writes grow from durable through pending.
type disk struct {
	durable     diskState
	pending     []diskState // oldest first
	lostThrough uint64      // the last write of a sync that was reported but lost
	replaced    bool        // the server will start with a new disk, which numbers writes from 1
}

// diskState has the contents of a disk after a write.
type diskState struct {
	number       uint64 // of the write
	vote                // currentTerm and votedFor
	log          prefix
	replacedFrom raft.Index // the first index that the write replaced; 0 if none
	truncated    bool       // the last write to the log only removed entries

	snapshot prefix     // the log that the snapshot stands for; a snapshot file may be ahead of log
	base     raft.Index // the entries through here are dropped

	logUnknown      bool // log is not known, and not judged
	snapshotUnknown bool // the same for snapshot
}

// replace notes that the write replaces the entries from an index on; 0 means none.
func (w *diskState) replace(from raft.Index) {
	if from != 0 && (w.replacedFrom == 0 || from < w.replacedFrom) {
		w.replacedFrom = from
	}
}

// newest returns what the disk holds once all writes are durable.
func (d *disk) newest() *diskState {
	if n := len(d.pending); n > 0 {
		return &d.pending[n-1]
	}
	return &d.durable
}

// mayHold reports whether a condition is true of what the disk held when the server last heard from
// it, or of what it holds after a later write.
func (d *disk) mayHold(condition func(*diskState) bool) bool {
	for i := range d.pending {
		if condition(&d.pending[i]) {
			return true
		}
	}
	return condition(&d.durable)
}

// isLogUnknown reports whether the log that the disk holds, or may hold, is not known.
func (d *disk) isLogUnknown() bool {
	return d.mayHold(func(w *diskState) bool { return w.logUnknown })
}

// vote is a term and the candidate that a server votes for in it, or None.
type vote struct {
	term      raft.Term
	candidate raft.ServerID
}

// inWords returns the vote as something that a disk holds.
func (v vote) inWords(own *vocabulary.Vocabulary) string {
	if v.candidate == raft.None {
		return own.Say("%v and no %s", v.term, own.Vote)
	}
	return own.Say("%v and a %s %v", v.term, own.VoteFor, v.candidate)
}

// onFault notes the servers that get a new disk. Their next start must still return everything that
// the old disk had reported as durable.
func (c *diskChecker) onFault(r *record.Record) {
	if r.Verb != record.Reinstall {
		return
	}
	for id := r.Servers.Next(raft.None); id != raft.None; id = r.Servers.Next(id) {
		c.servers[id].disk.replaced = true
	}
}

// addWrite adds a new write, and returns what the disk will hold after it. At first that is the
// same as after the write before.
func (c *diskChecker) addWrite(r *record.Record, s *server) *diskState {
	s.disk.pending = append(s.disk.pending, *s.disk.newest())
	w := s.disk.newest()
	w.logUnknown = w.logUnknown || c.usesSlots // it holds what was accepted, and no log
	if r.Number <= w.number {
		c.fail(Monotonic, "%v issues write %d after write %d", s.id, r.Number, w.number)
	}
	w.number, w.replacedFrom = max(w.number, r.Number), 0
	return w
}

// onEntriesWritten notes that the write w contains log entries.
func (c *diskChecker) onEntriesWritten(r *record.Record, s *server, w *diskState) {
	if w.logUnknown = !c.canWrite(r, s, w); !w.logUnknown {
		w.replace(r.Index)
		w.log, w.truncated = *s.log.at(r.Index + raft.Index(r.Count) - 1), r.Count == 0
	}
}

// canWrite checks that a write brings the end of the server's log, unless it announces another one,
// and continues what was written before. If not, or if the server's log is not known, the log on
// disk is not known either. If the log on disk was not known, it is now: it is the server's log.
func (c *diskChecker) canWrite(r *record.Record, s *server, w *diskState) bool {
	last, end := s.last(), r.Index+raft.Index(r.Count)-1
	switch {
	case s.logUnknown:
		return false
	case r.Index > last+1 || end > last || end < last && !r.Success:
		c.fail(Durability, "%v writes %d entries starting at %v, but its log ends with %v",
			s.id, r.Count, r.Index, last)
		return false
	case r.Index <= s.log.base: // the entries before it are forgotten
	case !w.logUnknown && !c.tree.begins(w.log, *s.log.at(r.Index - 1)):
		c.fail(Durability,
			"%v writes entries starting at %v, but never wrote the entries before them",
			s.id, r.Index)
		return false
	}
	return true
}

// onPersisted checks a sync of all writes through a number, and reports whether they really are
// durable. The writes became durable in order, so an entry that a later write of the same sync
// replaced was durable too.
func (c *diskChecker) onPersisted(r *record.Record, s *server) (durable bool) {
	d := &s.disk
	if r.Number < d.durable.number {
		c.fail(Monotonic, "%v's disk reports write %d as durable after write %d",
			s.id, r.Number, d.durable.number)
		return false
	}
	if last := d.newest().number; r.Number > last {
		c.fail(Durability, "%v's disk reports write %d as durable, but the last write is %d",
			s.id, r.Number, last)
		return false
	}
	count, said := 0, &d.durable
	for ; count < len(d.pending) && d.pending[count].number <= r.Number; count++ {
		if said = &d.pending[count]; r.Number > d.lostThrough {
			c.setDurable(s, said)
		}
	}
	c.checkPersisted(r, s, said)
	switch {
	case r.Number <= d.lostThrough:
	case count == len(d.pending):
		d.pending = d.pending[:0]
	default:
		d.pending = append(d.pending[:0], d.pending[count:]...)
	}
	return r.Number > d.lostThrough
}

// setDurable records what the disk holds now.
func (c *diskChecker) setDurable(s *server, now *diskState) {
	s.disk.durable = *now
	if now.logUnknown {
		c.unknownDisks = c.unknownDisks.With(s.id)
		return
	}
	c.unknownDisks = c.unknownDisks.Without(s.id)
	c.tree.noteOnDisk(now.log, s.id)
}

// checkPersisted checks that the server wrote the state that the disk reports as durable.
func (c *diskChecker) checkPersisted(r *record.Record, s *server, d *diskState) {
	c.exercised[Durability]++
	if told := (vote{term: r.Term, candidate: r.Peer}); told != d.vote {
		c.fail(Durability, "%v's disk reports %v as durable, but the server wrote %v",
			s.id, told, d.vote)
	}
	last := &c.tree.nodes[d.log]
	if (r.Index != last.index || r.EntryTerm != last.term) && !d.logUnknown {
		c.fail(Durability, "%v's disk reports the log as durable through %v of %v, but the last "+
			"entry written is %v", s.id, r.Index, r.EntryTerm, c.tree.end(d.log))
	}
}
