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
func (j *Judges) onRestarted(r *record.Record, s *server) {
	back := vote{term: r.Term, candidate: r.Peer}
	if !s.survives && !s.disk.mayHold(func(w *diskState) bool { return w.vote == back }) {
		j.fail(Durability, "%v starts with %v, but its disk had said that it held %v",
			s.id, back, s.disk.durable.vote)
	}
	j.onStarted(r, s)
	s.term, s.restartedIn = r.Term, r.Event
	s.restarting, s.restored = true, restart{vote: back, last: r.Index}
	if r.Index == 0 {
		j.finishRestart(s)
	}
}

// onSnapshotRecovered handles a snapshot that a server starts with. The server has committed and
// applied everything that the snapshot stands for.
func (j *Judges) onSnapshotRecovered(r *record.Record, s *server) {
	log, known := j.judgeSnapshot(r, s)
	s.log.begin(r.Index, log)
	s.logUnknown = !known
	s.commit, s.applied, s.state = r.Index, r.Index, r.State
	s.restored.snapshot = log
}

func (j *Judges) onRecovered(r *record.Record, s *server) {
	if !s.restored.hasEntries {
		s.restored.hasEntries = true
		j.beginLog(r, s)
	}
	j.extend(r, s)
	if s.restarting && s.last() >= s.restored.last {
		j.finishRestart(s)
	}
}

// beginLog checks that a snapshot stands for everything before the first entry that a disk gives
// back. The log may still have a part of that.
func (j *Judges) beginLog(r *record.Record, s *server) {
	if s.logUnknown || r.Index == 0 {
		return
	}
	before := r.Index - 1
	if before > s.last() {
		j.fail(Durability, "%v starts with a log from %v on, and %s",
			s.id, r.Index, j.snapshotName(s.restored.snapshot))
		s.logUnknown = true
		return
	}
	s.log.begin(before, j.tree.ancestor(s.tip(), before))
}

// finishRestart checks that a disk gives back every entry that it held when the server last heard
// from it, except for those that a later write replaced, and nothing that was never written.
func (j *Judges) finishRestart(s *server) {
	s.restarting = false
	d, snapshot := &s.disk, s.restored.snapshot
	if !s.logUnknown && !j.tree.begins(s.tip(), snapshot) {
		s.log.begin(j.tree.nodes[snapshot].index, snapshot) // it reached the disk before the log
	}
	back := j.logBefore(s)
	if !s.logUnknown && !d.isLogUnknown() {
		j.exercised[Durability]++
		j.judgeRestored(s, back)
		// If a snapshot was lost, the log may still have what it stood for.
		if s.damage.cause == "" && !d.durable.snapshotUnknown {
			j.judgeSnapshotRestored(s)
		}
	}
	if s.damage.reported { // the entries that are left may be obsolete, like those that are lost
		s.damage.highestTerm = max(s.damage.highestTerm, j.tree.end(back).Term)
	}
	s.damage.cause, s.damage.reported = "", false // everything that it gives back is intact
	j.noteReplacedWrites(s, back)
	// The numbers of the writes that the crash has lost are used up.
	j.setDurable(s, &diskState{
		number: d.newest().number, vote: s.restored.vote, log: s.tip(),
		snapshot: snapshot, base: s.log.base,
		logUnknown: s.logUnknown, snapshotUnknown: s.logUnknown,
	})
	d.pending = d.pending[:0]
	if s.survives {
		j.goOnFrom(s, back)
	}
}

// noteReplacedWrites notes the writes before the one whose result a disk gives back. They were on
// the disk too, one after the other, though the server never heard of that.
func (j *Judges) noteReplacedWrites(s *server, back prefix) {
	given := func(w diskState) bool {
		return w.vote == s.restored.vote && j.tree.begins(w.log, back)
	}
	d := &s.disk
	if s.logUnknown || d.isLogUnknown() || given(d.durable) {
		return
	}
	for i := range max(slices.IndexFunc(d.pending, given), 0) {
		j.tree.noteOnDisk(d.pending[i].log, s.id)
	}
}

func (j *Judges) judgeRestored(s *server, back prefix) {
	d := &s.disk
	if kept := j.certainLog(d); !s.damage.reported && !j.tree.begins(back, kept) {
		j.fail(Durability, "%v starts without %v, which its disk had said that it held",
			s.id, j.tree.end(j.tree.firstMissing(back, kept)))
		return
	}
	written := d.mayHold(func(w *diskState) bool { return j.tree.begins(w.log, back) }) ||
		s.damage.reported && j.tree.nodes[back].disks.Has(s.id) // before it was rewritten
	if !written {
		j.fail(Durability, "%v starts with a log through %v, which it never wrote",
			s.id, j.tree.end(back))
	}
}

// judgeSnapshotRestored checks that the snapshot is the one that the disk held when the server last
// heard from it, or the one of a later write.
func (j *Judges) judgeSnapshotRestored(s *server) {
	restored := s.restored.snapshot
	if !s.disk.mayHold(func(w *diskState) bool { return w.snapshot == restored }) {
		j.fail(Durability, "%v starts with %s, but its disk had said that it held %s",
			s.id, j.snapshotName(restored), j.snapshotName(s.disk.durable.snapshot))
	}
}

// certainLog returns the log that a disk certainly holds, whichever of the pending writes are
// durable.
func (j *Judges) certainLog(d *disk) prefix {
	index := j.tree.nodes[d.durable.log].index
	for i := range d.pending {
		if from := d.pending[i].replacedFrom; from != 0 {
			index = min(index, from-1)
		}
	}
	return j.tree.ancestor(d.durable.log, index)
}
