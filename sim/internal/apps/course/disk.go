package course

import (
	"fmt"

	"raftkv/raft"
)

// write applies an output to d.written, where it is not yet durable. It ends the exercise if the
// output does not fit the log on the disk.
func (d *desk) write(out *raft.Output) {
	w := &d.written
	if out.SaveHardState {
		if w.HardState != out.HardState && d.step >= 3 {
			d.show("  saves term %d and a vote for %v", out.HardState.CurrentTerm,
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
			d.giveUp("save-out-of-range",
				fmt.Sprintf("entry %d is saved, but has no place on the disk", out.SaveFrom),
				"Is the one before it there? Of two saves in one step, only the last counts.")
		}
		d.show("  saves %s from entry %d on", termsOf(out.Entries), out.SaveFrom)
		w.Save(out.SaveFrom, out.Entries)
		d.savedFrom = out.SaveFrom
	}
	d.writes = out.SaveHardState || out.SaveFrom != 0 || out.InstallSnapshot || d.writes
}

// writeSnapshot writes the snapshot that an output installs.
func (d *desk) writeSnapshot(out *raft.Output) {
	s := &out.Snapshot
	d.show("  installs a snapshot through entry %d", s.Index)
	d.watchSnapshot(snapshotInstalled, s)
	if !out.DiscardLog {
		d.requireLogThrough(s.Index)
	}
	d.written.Install(out)
	d.installed, d.applied = s.Index, s.Index
}

// compactDisk deletes the entries through an index, which the snapshot on the disk must cover.
func (d *desk) compactDisk(through raft.Index) {
	if through > d.written.Snapshot.Index {
		d.giveUp("compaction-uncovered", "the disk is told to drop entries that no snapshot covers",
			"Where does the snapshot end?")
	}
	d.requireLogThrough(through)
	d.written.Compact(through)
}

// requireLogThrough ends the exercise if the log on the disk ends before index i.
func (d *desk) requireLogThrough(i raft.Index) {
	if i > d.written.Last().Index {
		d.giveUp("log-before-snapshot", "the disk keeps a log that ends before the snapshot",
			"When must the whole log be discarded?")
	}
}

// sync makes durable what is written, and tells the server.
func (d *desk) sync() {
	d.disk = d.written
	for syncs := 0; d.writes; syncs++ { // it may write again when it hears of it
		if syncs == 10 {
			d.show("  writes to its disk each time that it hears of a write")
			d.blame(3, "endless-writes", "the disk is written without end",
				"Figure 2, State: what has changed is saved.",
				"The end of a write is a step, too. What has changed in it?")
			return
		}
		d.writes, d.disk = false, d.written
		in := d.disk.Persisted()
		d.feed(&in)
	}
}

// slow has the disk sync only when it is told to.
func (d *desk) slow() {
	d.show("n1's disk is slow: what is saved from here on is not yet on it")
	d.isSlow = true
}
