package course

import (
	"fmt"

	raft "raftkv/raft/api"
)

// write applies out to d.written, where it is not yet durable. It aborts the exercise if out is
// inconsistent with the log on disk.
func (d *harness) write(out *raft.Output) {
	w := &d.written
	if out.SaveHardState {
		if w.HardState != out.HardState && d.step >= 3 {
			d.show("  saves currentTerm=%d votedFor=%v", out.HardState.CurrentTerm,
				out.HardState.VotedFor)
		}
		w.HardState = out.HardState
	}

	if out.InstallSnapshot {
		d.writeSnapshot(out)
	} else {
		d.compactDisk(out.CutThrough)
	}

	if out.SaveFrom != 0 {
		if out.SaveFrom <= w.Base.Index || out.SaveFrom > w.Last().Index+1 {
			d.abort("save-out-of-range",
				fmt.Sprintf("saved entry %d is not contiguous with the log on disk",
					out.SaveFrom),
				"Is the preceding entry on disk? If a step saves entries twice, only the last "+
					"save takes effect.")
		}
		d.show("  saves %s starting at index %d", termsOf(out.Entries), out.SaveFrom)
		w.Save(out.SaveFrom, out.Entries)
		d.savedFrom = out.SaveFrom
	}

	d.unsynced = out.SaveHardState || out.SaveFrom != 0 || out.InstallSnapshot || d.unsynced
}

// writeSnapshot writes the snapshot that out installs.
func (d *harness) writeSnapshot(out *raft.Output) {
	s := &out.Snapshot
	d.show("  installs a snapshot through entry %d", s.Index)
	d.watchSnapshot(snapshotInstalled, s)
	if !out.DiscardLog {
		d.requireLogThrough(s.Index)
	}
	d.written.Install(out)
	d.installed = s.Index
	d.applied = s.Index
}

// compactDisk deletes the entries up to and including the given index, which the snapshot on disk
// must cover.
func (d *harness) compactDisk(through raft.Index) {
	if through > d.written.Snapshot.Index {
		d.abort("compaction-uncovered", "the log is compacted beyond the end of the snapshot",
			"At which index does the snapshot end?")
	}
	d.requireLogThrough(through)
	d.written.Compact(through)
}

// requireLogThrough aborts the exercise if the log on disk ends before index i.
func (d *harness) requireLogThrough(i raft.Index) {
	if i > d.written.Last().Index {
		d.abort("log-before-snapshot",
			"the log on disk is kept although it ends before the snapshot",
			"When must the whole log be discarded?")
	}
}

// sync makes all writes durable and notifies n1.
func (d *harness) sync() {
	d.disk = d.written
	for syncs := 0; d.unsynced; syncs++ { // the notification may cause another write
		if syncs == 10 {
			d.show("  starts another write each time a write completes")
			d.blame(3, "endless-writes", "the server writes to disk in an endless loop",
				"Figure 2, State: persistent state needs to be saved only when it changes.",
				"The completion of a write is also a step. Did anything change in that step?")
			return
		}
		d.unsynced = false
		d.disk = d.written
		in := d.disk.Persisted()
		d.feed(&in)
	}
}

// holdSyncs stops the disk from syncing automatically after each input.
func (d *harness) holdSyncs() {
	d.show("n1's disk becomes slow: writes from now on are not yet durable")
	d.syncsHeld = true
}
