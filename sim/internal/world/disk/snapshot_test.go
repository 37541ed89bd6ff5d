package disk_test

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/world/disk"
)

// snapshotThrough returns a snapshot that ends with the given entry.
func snapshotThrough(index raft.Index, term raft.Term) raft.Snapshot {
	return raft.Snapshot{
		LogState: raft.LogState{Index: index, Term: term}, Data: "the store",
		Membership: raft.Membership{Voters: raft.Servers(3)},
	}
}

// install returns an output that installs a leader's snapshot. If discards is true, it also
// discards the whole log.
func install(s raft.Snapshot, discards bool) *raft.Output {
	return &raft.Output{InstallSnapshot: true, Snapshot: s, DiscardLog: discards}
}

// wantLog checks the disk's snapshot, the base of its log, and the terms of its entries.
func wantLog(t *testing.T, d *disk.Disk, snapshot raft.Snapshot, base raft.LogState, terms ...raft.Term) {
	t.Helper()
	wantTerms(t, d, terms...)
	if got := d.Durable(); got.Snapshot != snapshot || got.Base != base {
		t.Fatalf("the disk holds %+v and a log after %+v, want %+v and %+v",
			got.Snapshot, got.Base, snapshot, base)
	}
}

// TestWriteSnapshot_KeepsEntriesUntilCompaction checks that the entries covered by the server's own
// snapshot stay in the log until the node compacts it, even across a crash.
func TestWriteSnapshot_KeepsEntriesUntilCompaction(t *testing.T) {
	d := newDisk(losing)
	d.Write(entries(1, 1, 1, 2, 2))
	s := snapshotThrough(3, 2)
	d.WriteSnapshot(s)
	sync(d)
	wantLog(t, d, s, raft.LogState{}, 1, 1, 2, 2)

	d.Write(&raft.Output{CutThrough: 2})
	wantLog(t, d, s, raft.LogState{}, 1, 1, 2, 2)
	d.Crash()
	wantLog(t, d, s, raft.LogState{}, 1, 1, 2, 2)

	d.Write(&raft.Output{CutThrough: 2})
	sync(d)
	wantLog(t, d, s, raft.LogState{Index: 2, Term: 1}, 2, 2)
	d.Write(entries(4, 3, 3))
	sync(d)
	wantLog(t, d, s, raft.LogState{Index: 2, Term: 1}, 2, 3, 3)
	wantReported(t, d, raft.Persistence{LogState: raft.LogState{Index: 5, Term: 3}})
}

// TestALeadersSnapshotReplacesTheLog checks that a single write installs a leader's snapshot and
// updates the log (§7).
func TestALeadersSnapshotReplacesTheLog(t *testing.T) {
	for _, test := range []struct {
		snapshot raft.Snapshot
		discards bool
		left     []raft.Term
		last     raft.LogState
	}{
		{snapshotThrough(2, 1), false, []raft.Term{2}, raft.LogState{Index: 3, Term: 2}},
		{snapshotThrough(3, 2), false, nil, raft.LogState{Index: 3, Term: 2}},
		{snapshotThrough(2, 7), true, nil, raft.LogState{Index: 2, Term: 7}},
		{snapshotThrough(9, 7), true, nil, raft.LogState{Index: 9, Term: 7}},
	} {
		d := newDisk(losing)
		d.Write(entries(1, 1, 1, 2))
		sync(d)
		d.Write(install(test.snapshot, test.discards))
		wantLog(t, d, raft.Snapshot{}, raft.LogState{}, 1, 1, 2)
		sync(d)
		wantLog(t, d, test.snapshot, test.snapshot.LogState, test.left...)
		wantReported(t, d, raft.Persistence{LogState: test.last})

		d.Write(entries(test.last.Index+1, 8))
		sync(d)
		wantTerms(t, d, append(test.left, 8)...)
	}
}

// TestCrash_KeepsSnapshotAndLogConsistent checks that a crash leaves either the old or the new
// snapshot, each with its matching log.
func TestCrash_KeepsSnapshotAndLogConsistent(t *testing.T) {
	for _, config := range []disk.Config{losing, keeping} {
		d := newDisk(config)
		d.Write(entries(1, 1, 1, 1))
		d.WriteSnapshot(snapshotThrough(2, 1))
		sync(d)
		d.Write(install(snapshotThrough(9, 3), true))
		d.Write(entries(10, 3))
		d.Crash()
		if config.LoseUnsynced {
			wantLog(t, d, snapshotThrough(2, 1), raft.LogState{}, 1, 1, 1)
		} else {
			wantLog(t, d, snapshotThrough(9, 3), raft.LogState{Index: 9, Term: 3}, 3)
		}
	}
}

// TestLieSync_ReplacedLogIsDurableAfterNextWorkingSync replaces the log while syncs falsely report
// success. It checks that the reported state changes at once, but the durable state changes only at
// the next working sync.
func TestLieSync_ReplacedLogIsDurableAfterNextWorkingSync(t *testing.T) {
	config := losing
	d := new(disk.Disk)
	d.Reset(&config, stream(1))
	d.Write(entries(1, 1, 1, 1, 1))
	sync(d)

	config.LieSync = random.One
	for _, out := range []*raft.Output{
		entries(4, 2, 2), install(snapshotThrough(4, 2), false), entries(6, 3), install(snapshotThrough(9, 3), true),
	} {
		d.Write(out)
		sync(d)
		wantLog(t, d, raft.Snapshot{}, raft.LogState{}, 1, 1, 1, 1)
	}
	wantReported(t, d, raft.Persistence{LogState: raft.LogState{Index: 9, Term: 3}})

	config.LieSync = 0
	d.Write(entries(10, 3, 3))
	sync(d)
	d.Crash()
	wantLog(t, d, snapshotThrough(9, 3), raft.LogState{Index: 9, Term: 3}, 3, 3)
}

// TestCompaction_ReusesMemoryOfDroppedWrites checks that the disk reuses the memory of dropped
// writes.
func TestCompaction_ReusesMemoryOfDroppedWrites(t *testing.T) {
	for _, lie := range []random.Ratio{0, random.One / 2} {
		config := losing
		config.LieSync = lie
		d := newDisk(config)
		next := raft.Index(1)
		add := entries(1, 1, 1, 1)
		cut := &raft.Output{}
		if n := testing.AllocsPerRun(500, func() {
			add.SaveFrom = next
			cut.CutThrough = next + 1
			d.Write(add)
			d.WriteSnapshot(snapshotThrough(next+1, 1))
			sync(d)
			d.Write(cut)
			sync(d)
			next += 3
		}); n > 1 {
			t.Errorf("lie_sync %v: a snapshot and compaction allocate %v times, want at most 1", lie, n)
		}
	}
}
