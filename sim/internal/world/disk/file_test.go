package disk_test

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/world/disk"
)

// saveFile writes, syncs, and renames a snapshot file.
func saveFile(t *testing.T, d *disk.Disk, s raft.Snapshot) {
	t.Helper()
	_, number := d.WriteSnapshotFile(s)
	d.CompleteSync(number)
	if !d.FileSynced() || !d.RenameSnapshotFile() {
		t.Fatalf("the snapshot file is not durable; failure %v", d.Failure())
	}
}

func TestASerialDiskCompletesOneWritePerSync(t *testing.T) {
	d := newDisk(disk.Config{LoseUnsynced: true, Serial: true})
	terms := []raft.Term{1, 2, 1}
	for _, term := range terms {
		d.Write(entries(1, term))
	}
	for _, term := range terms {
		sync(d)
		wantTerms(t, d, term)
	}
	if d.WantsSync() {
		t.Error("writes are still pending")
	}
}

func TestSnapshotFile_CanBeDurableBeforeLog(t *testing.T) {
	d := newDisk(losing)
	d.Write(entries(1, 1, 1, 1))
	sync(d)
	d.Write(hardState(2, raft.None))
	d.Write(entries(2, 2))
	begin(d)
	s := snapshotThrough(2, 2)
	saveFile(t, d, s)
	d.Crash()
	r, err := d.Recover()
	if err != nil {
		t.Fatal(err)
	}
	wantHardState(t, d, 0, raft.None)
	wantLog(t, d, s, raft.LogState{}, 1, 1, 1)

	d.DropStaleLog(&r.Durable)
	wantLog(t, d, s, s.LogState)
}

// TestACrashLosesASnapshotFileBeforeItsRename checks that a crash deletes the temporary snapshot
// file. If that file's sync completes after the crash, it must not count as the sync of a later
// file.
func TestACrashLosesASnapshotFileBeforeItsRename(t *testing.T) {
	d := newDisk(losing)
	_, before := d.WriteSnapshotFile(snapshotThrough(1, 1))
	d.CompleteSync(before)
	d.Crash()
	wantLog(t, d, raft.Snapshot{}, raft.LogState{})
	d.WriteSnapshotFile(snapshotThrough(2, 1))
	d.CompleteSync(before)
	if d.FileSynced() {
		t.Error("a sync from before the crash completed the new file")
	}
}

func TestTheNewerSnapshotIsRecovered(t *testing.T) {
	d := newDisk(losing)
	installed := snapshotThrough(5, 2)
	d.Write(install(installed, true))
	sync(d)
	saveFile(t, d, snapshotThrough(2, 1))
	wantLog(t, d, installed, installed.LogState)
}

// TestASnapshotFileAllowsCompaction checks that a compacted log can depend on the snapshot file
// alone, even when a lost write forces recovery to decode the journal.
func TestASnapshotFileAllowsCompaction(t *testing.T) {
	d := newDisk(disk.Config{LoseUnsynced: true, Capacity: 2000})
	const last = 500
	for i := raft.Index(1); i <= last; i++ {
		d.Write(entries(i, 1))
		saveFile(t, d, snapshotThrough(i, 1))
		d.Write(&raft.Output{CutThrough: i - 1})
		sync(d)
	}
	d.FaultNextWrite(disk.LostWrite)
	d.Write(entries(last+1, 1))
	sync(d)
	wantLog(t, d, snapshotThrough(last, 1), raft.LogState{Index: last - 1, Term: 1}, 1)
}

func TestFaultsAffectTheSnapshotFile(t *testing.T) {
	d := newDisk(losing)
	d.SetCondition(disk.Condition{Stalled: true})
	_, number := d.WriteSnapshotFile(snapshotThrough(1, 1))
	d.CompleteSync(number)
	if d.FileSynced() {
		t.Error("a sync completed on a stalled disk")
	}
	d.SetCondition(disk.Condition{Failing: true})
	if !d.FileSynced() || d.RenameSnapshotFile() || d.Failure() != disk.SyncFailed {
		t.Errorf("got failure %v, want a failed sync", d.Failure())
	}

	d = newDisk(disk.Config{Capacity: 1})
	if _, number := d.WriteSnapshotFile(snapshotThrough(1, 1)); number != 0 || d.Failure() != disk.DiskFull {
		t.Errorf("sync %d and failure %v, want a full disk", number, d.Failure())
	}

	d = newDisk(losing)
	saveFile(t, d, snapshotThrough(1, 1))
	d.Wipe()
	wantLog(t, d, raft.Snapshot{}, raft.LogState{})
}

// TestDamagedSlotsBeforeASnapshotFileAreDropped loses the write that puts the chosen value into
// slot 1. It checks that recovery then drops the slots that the snapshot file covers.
func TestDamagedSlotsBeforeASnapshotFileAreDropped(t *testing.T) {
	d := newDisk(losing)
	d.KeepSlots()
	d.Write(entries(1, 1, 3, 3))
	d.FaultNextWrite(disk.LostWrite)
	d.Write(entries(1, 2, 3, 3))
	sync(d)
	s := snapshotThrough(2, 3)
	saveFile(t, d, s)
	d.Crash()
	r, err := d.Recover()
	if err != nil {
		t.Fatal(err)
	}
	d.DropStaleLog(&r.Durable)
	if r.Base != s.LogState || len(r.Entries) != 1 {
		t.Errorf("recovered %d slots after %+v, want 1 after the snapshot", len(r.Entries), r.Base)
	}
	wantLog(t, d, s, s.LogState, 3)
}
