package disk_test

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/world/disk"
)

// crashes lists sequences of disk activity that end in a crash. Each case gives the terms of the
// surviving entries, in the field lost if LoseUnsynced is set and in kept if it is not.
var crashes = []struct {
	name       string
	setup      func(d *disk.Disk)
	lost, kept []raft.Term
}{
	{"nothing was written", func(*disk.Disk) {}, nil, nil},
	{"nothing was synced", func(d *disk.Disk) {
		d.Write(entries(1, 1))
		d.Write(entries(2, 2))
	}, nil, []raft.Term{1, 2}},
	{"a sync is in progress", func(d *disk.Disk) {
		d.Write(entries(1, 1))
		d.Sync()
	}, nil, []raft.Term{1}},
	{"all is synced", func(d *disk.Disk) {
		d.Write(entries(1, 1, 2))
		sync(d)
	}, []raft.Term{1, 2}, []raft.Term{1, 2}},
	{"one is durable, one in a sync, one waits", func(d *disk.Disk) {
		d.Write(entries(1, 1))
		sync(d)
		d.Write(entries(2, 2))
		d.Sync()
		d.Write(entries(3, 3))
	}, []raft.Term{1}, []raft.Term{1, 2, 3}},
	{"a truncation waits", func(d *disk.Disk) {
		d.Write(entries(1, 1, 1, 1))
		sync(d)
		d.Write(entries(2, 2))
	}, []raft.Term{1, 1, 1}, []raft.Term{1, 2}},
}

func TestCrash_LosesExactlyUnsyncedWrites(t *testing.T) {
	for _, test := range crashes {
		t.Run(test.name, func(t *testing.T) {
			d := newDisk(losing)
			test.setup(d)
			d.Crash()
			wantTerms(t, d, test.lost...)
		})
	}
}

func TestACrashCanKeepUnsyncedWrites(t *testing.T) {
	for _, test := range crashes {
		t.Run(test.name, func(t *testing.T) {
			d := newDisk(keeping)
			test.setup(d)
			d.Crash()
			wantTerms(t, d, test.kept...)
		})
	}
}

func TestACrashLosesAnUnsyncedVote(t *testing.T) {
	for _, test := range []struct {
		config disk.Config
		term   raft.Term
		vote   raft.ServerID
	}{{losing, 1, 2}, {keeping, 2, 3}} {
		d := newDisk(test.config)
		d.Write(hardState(1, 2))
		sync(d)
		d.Write(hardState(2, 3))
		d.Crash()
		wantHardState(t, d, test.term, test.vote)
	}
}

// TestASyncFromBeforeACrashHasNoEffect checks that a sync that began before a crash has no effect
// if it completes afterward. Neither lost writes nor new writes may become durable.
func TestASyncFromBeforeACrashHasNoEffect(t *testing.T) {
	d := newDisk(losing)
	d.Write(entries(1, 1))
	old := begin(d)
	d.Crash()
	d.CompleteSync(old)
	wantTerms(t, d)

	d.Write(entries(1, 2))
	d.CompleteSync(old)
	wantTerms(t, d)
	newer := begin(d)
	d.CompleteSync(old)
	wantTerms(t, d)
	if d.WantsSync() {
		t.Fatal("WantsSync() = true after the old sync completed, want false while the new one is in progress")
	}
	d.CompleteSync(newer)
	wantTerms(t, d, 2)
}

func TestCrash_DoesNotReuseSequenceNumbers(t *testing.T) {
	for _, config := range []disk.Config{losing, keeping} {
		d := newDisk(config)
		d.Write(entries(1, 1))
		d.Write(entries(2, 1))
		first := begin(d)
		d.Crash()
		if d.Issued() != 2 || d.Stable() != 2 {
			t.Fatalf("after a crash: Issued() = %d, Stable() = %d, want 2 and 2", d.Issued(), d.Stable())
		}
		if number := d.Write(hardState(1, 1)); number != 3 {
			t.Fatalf("the write after the crash has number %d, want 3", number)
		}
		if second := begin(d); second == first {
			t.Fatalf("got sync number %d again after the crash, want a new one", second)
		}
	}
}

func TestCrash_LeavesNoPendingSync(t *testing.T) {
	d := newDisk(losing)
	d.Write(entries(1, 1))
	d.Sync()
	d.Write(entries(2, 1))
	d.Crash()
	if d.WantsSync() {
		t.Fatal("WantsSync() = true after a crash, want false")
	}
	d.Crash()
	d.Write(entries(1, 4))
	sync(d)
	wantTerms(t, d, 4)
	if d.Stable() != d.Issued() {
		t.Fatalf("Stable() = %d, want %d", d.Stable(), d.Issued())
	}
}

// TestCrash_KeepsLogUntilSnapshotIsDurable checks that when a snapshot replaces the log, the
// disk keeps the old log until the snapshot is durable.
func TestCrash_KeepsLogUntilSnapshotIsDurable(t *testing.T) {
	for before := range 150 { // the disk searches for obsolete writes only occasionally
		d := newDisk(disk.Config{LoseUnsynced: true})
		for i := range before {
			d.Write(entries(raft.Index(i+1), 1))
			sync(d)
		}
		d.Write(entries(raft.Index(before+1), 1))
		number := begin(d)
		snapshot := raft.Snapshot{LogState: raft.LogState{Index: 1000, Term: 1}}
		d.Write(&raft.Output{InstallSnapshot: true, Snapshot: snapshot, DiscardLog: true})
		d.CompleteSync(number)
		d.Crash()
		if kept := len(d.Durable().Entries); kept != before+1 {
			t.Fatalf("got %d entries after the crash, want %d", kept, before+1)
		}
	}
}
