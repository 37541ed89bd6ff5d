package disk

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
)

// snapshotFile holds the snapshots that a server takes when [Config].SnapshotFile is set. A new
// snapshot is written to a temporary file, synced, and then renamed over the old one, so a crash
// leaves one or the other. Its sync is not ordered with those of the journal.
//
// A leader's snapshot is part of the write that drops the log, and stays in the journal. Recovery
// uses whichever snapshot is newer.
type snapshotFile struct {
	durable   raft.Snapshot
	temporary raft.Snapshot // zero if there is none
	syncs     uint64        // over all restarts
	synced    bool          // the sync of the temporary file has taken its time
}

// fileSyncs is added to the numbers of the snapshot file's syncs, to tell them from the journal's.
const fileSyncs = (vtime.MaxOrdinal + 1) / 2

// WriteSnapshotFile writes a snapshot to a temporary file and begins its sync. It returns the same
// as [Disk.Sync], or the number 0 if the disk is full.
func (d *Disk) WriteSnapshotFile(snapshot raft.Snapshot) (takes vtime.Duration, number uint64) {
	f := &d.file
	f.temporary, f.synced = snapshot, false
	if d.condition.Full || !d.reserve(len(snapshot.Data)) {
		f.temporary, d.failure = raft.Snapshot{}, DiskFull
		return 0, 0
	}
	f.syncs++
	return d.Takes(d.stream.For(d.SyncingFile())), d.SyncingFile()
}

// SyncingFile returns the number of the snapshot file's sync, or 0 if none is under way.
func (d *Disk) SyncingFile() uint64 {
	if d.file.temporary.Index == 0 || d.file.synced {
		return 0
	}
	return fileSyncs + d.file.syncs
}

// FileSynced reports whether the sync of the temporary file has completed.
func (d *Disk) FileSynced() bool { return d.file.synced && !d.condition.Stalled }

// RenameSnapshotFile makes the synced temporary file the durable snapshot. It reports false if the
// sync has failed; see [Disk.Failure].
func (d *Disk) RenameSnapshotFile() bool {
	f := &d.file
	if d.failsToSync(fileSyncs + f.syncs) {
		d.failure = SyncFailed
		return false
	}
	f.durable, d.chain.superseded = f.temporary, f.temporary.Index
	f.abandon()
	return true
}

// abandon deletes the temporary file.
func (f *snapshotFile) abandon() { f.temporary, f.synced = raft.Snapshot{}, false }

// DropStaleLog drops the log of a server that is down if it lacks the last entry of the snapshot.
// The snapshot file then reached the disk before the log did, and no entry can be appended to that
// log. The argument is the result of [Disk.Recover].
//
// A damaged log of slots may have that entry and still predate the snapshot file, so that its
// earlier slots do not hold the chosen values. Those slots are dropped, also from recovered.
func (d *Disk) DropStaleLog(recovered *raft.Durable) {
	snapshot := recovered.Snapshot
	out := raft.Output{InstallSnapshot: true, Snapshot: snapshot, DiscardLog: IsStale(recovered)}
	switch {
	case out.DiscardLog:
		d.Amend(&out)
	case d.slotwise && recovered.Lacks != raft.Loss{} && snapshot.Index == d.file.durable.Index &&
		recovered.Base.Index < snapshot.Index:
		d.Amend(&out)
		recovered.Entries = recovered.Entries[snapshot.Index-recovered.Base.Index:]
		recovered.Base = snapshot.LogState
	}
}

// IsStale reports whether a log neither has the snapshot's last entry nor begins right after it.
func IsStale(d *raft.Durable) bool {
	last := d.Snapshot.LogState
	if last.Index <= d.Base.Index {
		return last != d.Base
	}
	i := last.Index - d.Base.Index
	return i > raft.Index(len(d.Entries)) || d.Entries[i-1].Term != last.Term
}
