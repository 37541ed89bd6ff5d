package course

import (
	"fmt"
	"slices"

	"raftkv/raft"
)

// write puts what an output saves on the disk of n1, where it is not yet durable.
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
		d.show("  installs a snapshot through entry %d", out.Snapshot.Index)
		d.watchSnapshot("installed", &out.Snapshot)
		w.Snapshot, d.installed, d.applied = out.Snapshot, out.Snapshot.Index, out.Snapshot.Index
		if out.CutThrough = out.Snapshot.Index; out.DiscardLog {
			w.Base, w.Entries = out.Snapshot.LogState, nil
		}
	}
	switch n := int(out.CutThrough) - int(w.Base.Index); {
	case out.CutThrough > w.Snapshot.Index:
		d.giveUp("the disk is told to drop entries that no snapshot covers",
			"Where does the snapshot end?")
	case n > len(w.Entries):
		d.giveUp("the disk keeps a log that ends before the snapshot",
			"When must the whole log be discarded?")
	case n > 0:
		w.Base = raft.LogState{Index: out.CutThrough, Term: w.Entries[n-1].Term}
		w.Entries = w.Entries[n:]
	}
	if kept := int(out.SaveFrom) - 1 - int(w.Base.Index); out.SaveFrom != 0 {
		if kept < 0 || kept > len(w.Entries) {
			d.giveUp(fmt.Sprintf("entry %d is saved, but has no place on the disk", out.SaveFrom),
				"Is the one before it there? Of two saves in one step, only the last counts.")
		}
		d.show("  saves %s from entry %d on", termsOf(out.Entries), out.SaveFrom)
		w.Entries, d.savedFrom = slices.Concat(w.Entries[:kept], out.Entries), out.SaveFrom
	}
	d.writes = out.SaveHardState || out.SaveFrom != 0 || out.InstallSnapshot || d.writes
}

// sync makes durable what is written, and tells the server.
func (d *desk) sync() {
	d.disk = d.written
	for syncs := 0; d.writes; syncs++ { // it may write again when it hears of it
		if syncs == 10 {
			d.show("  writes to its disk each time that it hears of a write")
			d.blame(3, "the disk is written without end",
				"Figure 2, State: what has changed is saved.",
				"The end of a write is a step, too. What has changed in it?")
			return
		}
		d.writes, d.disk = false, d.written
		in := persisted(&d.disk)
		d.feed(&in)
	}
}

// persisted returns the input that tells a server what its disk holds.
func persisted(disk *raft.Durable) raft.Input {
	has := raft.Persistence{HardState: disk.HardState, LogState: lastOn(disk)}
	return raft.Input{Type: raft.Persisted, Persistence: has}
}

// lastOn names the last entry on a disk.
func lastOn(disk *raft.Durable) raft.LogState {
	if n := len(disk.Entries); n > 0 {
		return raft.LogState{Index: disk.Base.Index + raft.Index(n), Term: disk.Entries[n-1].Term}
	}
	return disk.Base
}

// slow has the disk sync only when it is told to.
func (d *desk) slow() {
	d.show("n1's disk is slow: what is saved from here on is not yet on it")
	d.isSlow = true
}
