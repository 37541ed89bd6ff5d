package disk

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
)

// snapshotFile holds the snapshots that a server takes when [Config].SnapshotFile is set. A new
// snapshot is written to a temporary file, synced, and then renamed over the old one, so a crash
// leaves either the old or the new snapshot. The file's syncs are not ordered with respect to the
// journal's.
//
// A snapshot received from a leader is stored in the journal instead, as part of the write that
// discards the log. Recovery uses whichever snapshot is newer.
type snapshotFile struct {
	durable   raft.Snapshot
	temporary raft.Snapshot // zero if there is none
	syncs     uint64        // number of syncs, counted across restarts
	synced    bool          // the latency of the temporary file's sync has elapsed
}

// fileSyncBase is added to the numbers of the snapshot file's syncs, to distinguish them from the
// journal's.
const fileSyncBase = (vtime.MaxOrdinal + 1) / 2

// WriteSnapshotFile writes a snapshot to a temporary file and begins to sync it. Like [Disk.Sync],
// it returns the duration and the number of the sync. The number is 0 if the disk is full.
func (d *Disk) WriteSnapshotFile(snapshot raft.Snapshot) (latency vtime.Duration, number uint64) {
	f := &d.file
	f.temporary = snapshot
	f.synced = false
	if d.condition.Full || !d.reserve(len(snapshot.Data)) {
		f.temporary = raft.Snapshot{}
		d.failure = DiskFull
		return 0, 0
	}
	f.syncs++
	return d.SyncLatency(d.stream.For(d.SyncingFile())), d.SyncingFile()
}

// SyncingFile returns the number of the snapshot file's sync, or 0 if none is in progress.
func (d *Disk) SyncingFile() uint64 {
	if d.file.temporary.Index == 0 || d.file.synced {
		return 0
	}
	return fileSyncBase + d.file.syncs
}

// FileSynced reports whether the sync of the temporary file has completed.
func (d *Disk) FileSynced() bool { return d.file.synced && !d.condition.Stalled }

// RenameSnapshotFile makes the synced temporary file the durable snapshot. It returns false if the
// sync failed; see [Disk.Failure].
func (d *Disk) RenameSnapshotFile() bool {
	f := &d.file
	if d.failsToSync(fileSyncBase + f.syncs) {
		d.failure = SyncFailed
		return false
	}
	f.durable = f.temporary
	d.chain.superseded = f.temporary.Index
	f.abandon()
	return true
}

// abandon deletes the temporary file.
func (f *snapshotFile) abandon() {
	f.temporary = raft.Snapshot{}
	f.synced = false
}

// DropStaleLog discards the log of a server that is down if the log lacks the snapshot's last
// entry. That happens when the snapshot file becomes durable before the log does, and no entry can
// be appended to such a log. The argument must be the result of [Disk.Recover].
//
// If the log consists of independent slots (see [Disk.KeepSlots]) and is damaged, it may contain
// the snapshot's last entry and still be older than the snapshot file. The slots that the snapshot
// covers may then hold values that were not chosen, so DropStaleLog removes them from the disk and
// from the argument.
func (d *Disk) DropStaleLog(recovered *raft.Durable) {
	snapshot := recovered.Snapshot
	out := raft.Output{InstallSnapshot: true, Snapshot: snapshot, DiscardLog: IsStale(recovered)}
	switch {
	case out.DiscardLog:
		d.WriteOffline(&out)
	case d.slotwise && recovered.Lacks != raft.Loss{} && snapshot.Index == d.file.durable.Index &&
		recovered.Base.Index < snapshot.Index:
		d.WriteOffline(&out)
		recovered.Entries = recovered.Entries[snapshot.Index-recovered.Base.Index:]
		recovered.Base = snapshot.LogState
	}
}

// IsStale reports whether the log in d neither contains the snapshot's last entry nor begins right
// after it.
func IsStale(d *raft.Durable) bool {
	last := d.Snapshot.LogState
	if last.Index <= d.Base.Index {
		return last != d.Base
	}
	i := last.Index - d.Base.Index
	return i > raft.Index(len(d.Entries)) || d.Entries[i-1].Term != last.Term
}
