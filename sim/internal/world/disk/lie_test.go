package disk_test

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/world/disk"
)

// lying configures a disk whose syncs make nothing durable.
var lying = disk.Config{LoseUnsynced: true, LieSync: random.One}

func wantReported(t *testing.T, d *disk.Disk, want raft.Persistence) {
	t.Helper()
	if got := d.Persistence(); got != want {
		t.Fatalf("Persistence() = %+v, want %+v", got, want)
	}
}

func TestLieSync_ReportsUnsyncedWritesAsDurable(t *testing.T) {
	d := newDisk(lying)
	d.Write(hardState(3, 2))
	d.Write(entries(1, 1, 3))
	sync(d)
	said := raft.Persistence{
		HardState: raft.HardState{CurrentTerm: 3, VotedFor: 2},
		LogState:  raft.LogState{Index: 2, Term: 3},
	}
	wantReported(t, d, said)
	if d.Stable() != 2 || d.WantsSync() {
		t.Fatalf("Stable() = %d, WantsSync() = %v, want 2 and false, as after a working sync",
			d.Stable(), d.WantsSync())
	}
	wantTerms(t, d)
	wantHardState(t, d, 0, raft.None)

	// Later writes build on the reported state.
	d.Write(entries(2, 4, 4))
	sync(d)
	said.LogState = raft.LogState{Index: 3, Term: 4}
	wantReported(t, d, said)

	d.Crash()
	wantTerms(t, d)
	wantReported(t, d, raft.Persistence{})
	if number := d.Write(entries(1, 5)); number != 4 {
		t.Fatalf("the write after the crash has number %d, want 4", number)
	}
}

// TestLieSync_LosesNothingWithoutLoseUnsynced checks that a sync that falsely reports success
// causes no data loss unless LoseUnsynced is set.
func TestLieSync_LosesNothingWithoutLoseUnsynced(t *testing.T) {
	config := lying
	config.LoseUnsynced = false
	d := newDisk(config)
	d.Write(entries(1, 1, 1))
	sync(d)
	wantTerms(t, d)
	d.Write(entries(2, 2))
	d.Crash()
	wantTerms(t, d, 1, 2)
}

// lies reports, for each of a disk's first count syncs, whether the sync lies: it reports success
// but makes nothing durable. The function finds out by crashing the disk.
func lies(seed uint64, count int) (list []bool) {
	config := losing
	config.LieSync = random.One / 4
	for number := range count {
		d := new(disk.Disk)
		d.Reset(&config, stream(seed))
		for range number {
			d.Write(hardState(1, 1))
			sync(d)
		}
		d.Write(entries(1, 7))
		sync(d)
		d.Crash()
		list = append(list, len(d.Durable().Entries) == 0)
	}
	return list
}

// TestLieSync_NextWorkingSyncMakesEarlierWritesDurable checks that a working sync also makes
// earlier writes durable if their own syncs falsely reported success.
func TestLieSync_NextWorkingSyncMakesEarlierWritesDurable(t *testing.T) {
	config := losing
	config.LieSync = random.One / 4
	pattern := lies(1, 60)
	seen := 0
	for first, lied := range pattern[:59] {
		if !lied || pattern[first+1] {
			continue
		}
		seen++
		d := newDisk(config)
		for range first {
			d.Write(hardState(1, 1))
			sync(d)
		}
		d.Write(entries(1, 2, 2, 2)) // the sync of this write lies
		sync(d)
		d.Write(entries(3, 3)) // the sync of this write makes both durable
		sync(d)
		d.Crash()
		wantTerms(t, d, 2, 2, 3)
	}
	if seen < 3 {
		t.Fatalf("got %d lying syncs followed by a working one, want at least 3: %v", seen, pattern)
	}
}

// TestLieSync_OccursAtConfiguredRate checks that a quarter of the syncs falsely report success,
// within five standard deviations. The seed must determine which ones.
func TestLieSync_OccursAtConfiguredRate(t *testing.T) {
	const count = 400
	lists := [2][]bool{lies(1, count), lies(2, count)}
	both := 0
	for i := range count {
		if lists[0][i] && lists[1][i] {
			both++
		}
	}
	for _, list := range lists {
		lied := 0
		for _, l := range list {
			if l {
				lied++
			}
		}
		if lied < 57 || lied > 143 {
			t.Errorf("got %d lying syncs of %d, want about 100", lied, count)
		}
	}
	if both > 50 {
		t.Errorf("%d syncs lie with both seeds, want about 25", both)
	}
}

func TestLieSync_DoesNotChangeSyncDuration(t *testing.T) {
	config := losing
	config.LieSync = random.One
	honest := newDisk(losing)
	liar := newDisk(config)
	for range 50 {
		honest.Write(hardState(1, 1))
		liar.Write(hardState(1, 1))
		want, number := honest.Sync()
		got, _ := liar.Sync()
		if got != want {
			t.Fatalf("lying sync %d took %v, want %v like a working one", number, got, want)
		}
		honest.CompleteSync(number)
		liar.CompleteSync(number)
	}
}

func TestLieSync_DoesNotAllocateInSteadyState(t *testing.T) {
	config := losing
	config.LieSync = random.One / 2
	d := newDisk(config)
	save := hardState(1, 1)
	rewrite := entries(1, 1, 2, 3)
	if n := testing.AllocsPerRun(200, func() {
		d.Write(save)
		d.Write(rewrite)
		sync(d)
		d.Write(rewrite)
		sync(d)
		d.Persistence()
	}); n != 0 {
		t.Errorf("writes and syncs allocate %v times, want 0", n)
	}
}
