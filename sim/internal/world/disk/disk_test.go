package disk_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/disk"
)

var (
	losing  = disk.Config{Fsync: random.UniformBetween(10, 20), LoseUnsynced: true}
	keeping = disk.Config{Fsync: random.UniformBetween(10, 20)}
)

func stream(seed uint64) random.Stream { return random.NewStream(seed, random.Server(1)) }

func newDisk(config disk.Config) *disk.Disk {
	d := new(disk.Disk)
	d.Reset(&config, stream(1))
	return d
}

// hardState returns an output that saves a term and a vote.
func hardState(term raft.Term, vote raft.ServerID) *raft.Output {
	return &raft.Output{
		SaveHardState: true,
		HardState:     raft.HardState{CurrentTerm: term, VotedFor: vote},
	}
}

// entries returns an output that saves entries with the given terms, starting at index from.
func entries(from raft.Index, terms ...raft.Term) *raft.Output {
	return &raft.Output{SaveFrom: from, Entries: entriesOf(terms...)}
}

func entriesOf(terms ...raft.Term) []raft.Entry {
	var list []raft.Entry
	for _, term := range terms {
		list = append(list, raft.Entry{Term: term, Kind: raft.Command, Command: "x"})
	}
	return list
}

// sync begins and completes a sync.
func sync(d *disk.Disk) {
	_, number := d.Sync()
	d.CompleteSync(number)
}

func begin(d *disk.Disk) uint64 {
	_, number := d.Sync()
	return number
}

func wantTerms(t *testing.T, d *disk.Disk, want ...raft.Term) {
	t.Helper()
	var got []raft.Term
	for _, e := range d.Durable().Entries {
		got = append(got, e.Term)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("the disk holds entries of terms %v, want %v", got, want)
	}
}

func wantHardState(t *testing.T, d *disk.Disk, term raft.Term, vote raft.ServerID) {
	t.Helper()
	want := raft.HardState{CurrentTerm: term, VotedFor: vote}
	if got := d.Durable().HardState; got != want {
		t.Fatalf("the disk holds %+v, want %+v", got, want)
	}
}

func mustPanic(t *testing.T, what string, f func()) {
	t.Helper()
	defer func() {
		if recover() == nil {
			t.Errorf("%s did not panic", what)
		}
	}()
	f()
}

func TestAWriteIsDurableOnlyWhenItsSyncIsDone(t *testing.T) {
	d := newDisk(losing)
	if number := d.Write(entries(1, 1)); number != 1 {
		t.Fatalf("the first write has number %d, want 1", number)
	}
	wantTerms(t, d)
	sync := begin(d)
	wantTerms(t, d)
	if d.Stable() != 0 {
		t.Fatalf("Stable() = %d during the sync, want 0", d.Stable())
	}
	d.CompleteSync(sync)
	wantTerms(t, d, 1)
	if d.Stable() != 1 || d.WantsSync() {
		t.Fatalf("Stable() = %d, WantsSync() = %v, want 1 and false", d.Stable(), d.WantsSync())
	}
}

// TestWritesDuringASyncWaitForTheNext checks that all writes issued during one sync become durable
// together in the next (group commit).
func TestWritesDuringASyncWaitForTheNext(t *testing.T) {
	d := newDisk(losing)
	d.Write(entries(1, 1))
	first := begin(d)
	d.Write(entries(2, 1))
	d.Write(hardState(2, 3))
	if d.WantsSync() {
		t.Fatal("WantsSync() = true during a sync, want false")
	}
	d.CompleteSync(first)
	wantTerms(t, d, 1)
	wantHardState(t, d, 0, raft.None)
	if d.Stable() != 1 || d.Issued() != 3 || !d.WantsSync() {
		t.Fatalf("Stable() = %d, Issued() = %d, WantsSync() = %v, want 1, 3, true",
			d.Stable(), d.Issued(), d.WantsSync())
	}
	sync(d)
	wantTerms(t, d, 1, 1)
	wantHardState(t, d, 2, 3)
	if d.Stable() != 3 {
		t.Fatalf("Stable() = %d, want 3", d.Stable())
	}
}

func TestSync_PanicsWithoutWritesOrDuringAnotherSync(t *testing.T) {
	d := newDisk(losing)
	mustPanic(t, "a sync without writes", func() { d.Sync() })
	d.Write(hardState(1, 1))
	d.Sync()
	mustPanic(t, "a second sync", func() { d.Sync() })
	d.Write(hardState(2, 1))
	mustPanic(t, "a second sync with a pending write", func() { d.Sync() })
}

// TestASyncCompletesOnce checks that a repeated completion of a sync does not complete the next
// sync.
func TestASyncCompletesOnce(t *testing.T) {
	d := newDisk(losing)
	d.Write(entries(1, 1))
	first := begin(d)
	d.CompleteSync(first)
	d.CompleteSync(first)
	d.Write(entries(2, 1))
	second := begin(d)
	d.CompleteSync(first)
	wantTerms(t, d, 1)
	d.CompleteSync(second)
	wantTerms(t, d, 1, 1)
}

func TestSyncing_ReturnsSyncInProgress(t *testing.T) {
	d := newDisk(losing)
	want := func(number uint64) {
		t.Helper()
		if d.Syncing() != number {
			t.Errorf("Syncing() = %d, want %d", d.Syncing(), number)
		}
	}
	want(0)
	d.Write(entries(1, 1))
	want(0)
	want(begin(d))
	d.CompleteSync(1)
	want(0)
	d.Write(entries(2, 1))
	want(begin(d))
	d.Crash()
	want(0)
}

func TestWrite_UpdatesHardStateAndEntriesIndependently(t *testing.T) {
	d := newDisk(losing)
	d.Write(hardState(3, 2))
	d.Write(entries(1, 1, 3))
	sync(d)
	d.Write(entries(3, 3))
	sync(d)
	wantHardState(t, d, 3, 2)
	d.Write(hardState(4, raft.None))
	sync(d)
	wantTerms(t, d, 1, 3, 3)
	wantHardState(t, d, 4, raft.None)
}

// TestHardStateAndEntriesOfAWriteAreAtomic checks that a crash keeps or loses the hard state and
// the entries of one write together.
func TestHardStateAndEntriesOfAWriteAreAtomic(t *testing.T) {
	both := entries(1, 5)
	both.SaveHardState = true
	both.HardState = raft.HardState{CurrentTerm: 5, VotedFor: 2}
	d := newDisk(losing)
	d.Write(both)
	d.Crash()
	wantTerms(t, d)
	wantHardState(t, d, 0, raft.None)
	d.Write(both)
	sync(d)
	d.Crash()
	wantTerms(t, d, 5)
	wantHardState(t, d, 5, 2)
}

func TestWrite_ReportsEntriesBeyondTheLog(t *testing.T) {
	for name, earlier := range map[string]*raft.Output{
		"after a gap":           entries(3, 1),
		"after a discarded log": install(snapshotThrough(1, 7), true),
	} {
		t.Run(name, func(t *testing.T) {
			d := newDisk(losing)
			d.Write(entries(1, 1, 1, 1, 1, 1))
			d.Write(earlier)
			defer func() {
				got := recover()
				if message, _ := got.(string); !strings.HasPrefix(message, "disk: ") {
					t.Errorf("got the panic %v, want a report of the disk", got)
				}
			}()
			d.Write(entries(5, 7))
		})
	}
}

func TestWrite_TruncatesLogAtSaveFrom(t *testing.T) {
	d := newDisk(losing)
	d.Write(entries(1, 1, 1, 1, 1))
	sync(d)
	d.Write(entries(3, 2))
	sync(d)
	wantTerms(t, d, 1, 1, 2)
	// Truncate and rewrite twice before the next sync.
	d.Write(entries(2, 3, 3, 3))
	d.Write(entries(4, 4))
	sync(d)
	wantTerms(t, d, 1, 3, 3, 4)
	d.Write(entries(1, 5))
	sync(d)
	wantTerms(t, d, 5)
}

func TestPersistenceNamesTheLastDurableEntry(t *testing.T) {
	d := newDisk(losing)
	if got := d.Persistence(); got != (raft.Persistence{}) {
		t.Fatalf("empty disk: Persistence() = %+v, want zero", got)
	}
	d.Write(hardState(4, 2))
	d.Write(entries(1, 1, 3))
	if got := d.Persistence(); got != (raft.Persistence{}) {
		t.Fatalf("before the sync: Persistence() = %+v, want zero", got)
	}
	sync(d)
	want := raft.Persistence{
		HardState: raft.HardState{CurrentTerm: 4, VotedFor: 2},
		LogState:  raft.LogState{Index: 2, Term: 3},
	}
	if got := d.Persistence(); got != want {
		t.Fatalf("the disk holds %+v, want %+v", got, want)
	}
}

// TestWrite_CopiesOutput checks that overwriting an output after Write changes neither pending nor
// durable writes.
func TestWrite_CopiesOutput(t *testing.T) {
	d := newDisk(losing)
	out := entries(1, 1, 1)
	d.Write(out)
	overwrite(out)
	sync(d)
	wantTerms(t, d, 1, 1)

	out = entries(3, 2)
	d.Write(out)
	begun := begin(d)
	overwrite(out)
	d.CompleteSync(begun)
	overwrite(out)
	wantTerms(t, d, 1, 1, 2)

	// A later write that reuses memory must not change the earlier writes either.
	d.Write(entries(4, 7, 7, 7))
	wantTerms(t, d, 1, 1, 2)
}

func overwrite(out *raft.Output) {
	for i := range out.Entries {
		out.Entries[i] = raft.Entry{Term: 99, Kind: raft.NoOp, Command: "rewritten"}
	}
	out.HardState = raft.HardState{CurrentTerm: 99}
	out.SaveHardState = true
	out.SaveFrom = 77
}

func TestSyncTimesFollowTheirDistribution(t *testing.T) {
	d := newDisk(losing)
	var seen [21]int
	for i := range 500 {
		d.Write(hardState(raft.Term(i+1), raft.None))
		takes, number := d.Sync()
		if takes < 10 || takes > 20 {
			t.Fatalf("a sync takes %d ns, want 10 to 20", int64(takes))
		}
		seen[takes]++
		d.CompleteSync(number)
	}
	if slices.Contains(seen[10:], 0) {
		t.Fatalf("got counts %v of sync times 10 to 20ns, want each time at least once", seen[10:])
	}
}

// TestSync_DurationIsIndependentOfWritesAndCrashes checks that the duration of the n'th sync
// depends neither on the number of writes that it covers nor on crashes.
func TestSync_DurationIsIndependentOfWritesAndCrashes(t *testing.T) {
	plain := newDisk(losing)
	other := newDisk(losing)
	for n := uint64(1); n <= 50; n++ {
		plain.Write(hardState(1, 1))
		want, _ := plain.Sync()
		plain.CompleteSync(n)

		other.Write(hardState(1, 1))
		other.Write(entries(1, 1))
		got, number := other.Sync()
		if got != want || number != n {
			t.Fatalf("sync %d takes %v, want number %d and %v", number, got, n, want)
		}
		other.Crash()
	}
}

func TestAResetDiskBehavesLikeANewOne(t *testing.T) {
	used := newDisk(keeping)
	exercise(used)
	used.Write(entries(101, 8, 8, 8, 8, 8))
	used.Sync()
	used.Write(hardState(9, 9))
	used.Reset(&losing, stream(7))

	fresh := new(disk.Disk)
	fresh.Reset(&losing, stream(7))
	if got, want := exercise(used), exercise(fresh); !reflect.DeepEqual(got, want) {
		t.Fatalf("after Reset: got\n%+v, want as on a new disk\n%+v", got, want)
	}
}

// observation is the observable state of a disk.
type observation struct {
	durable        raft.Durable
	persistence    raft.Persistence
	issued, stable uint64
	wantsSync      bool
	took           vtime.Duration
}

func observe(d *disk.Disk, took vtime.Duration) observation {
	durable := d.Durable()
	durable.Entries = append([]raft.Entry{}, durable.Entries...)
	return observation{durable, d.Persistence(), d.Issued(), d.Stable(), d.WantsSync(), took}
}

// exercise exercises writes, snapshots, syncs, and crashes, and returns the state observed after
// each step.
func exercise(d *disk.Disk) (seen []observation) {
	seen = append(seen, observe(d, 0))
	for round := raft.Term(1); round <= 8; round++ {
		d.Write(hardState(round, 2))
		from := min(raft.Index(round), d.Persistence().Index+1)
		d.Write(entries(from, round, round))
		d.WriteSnapshot(snapshotThrough(from+1, round))
		took, number := d.Sync()
		seen = append(seen, observe(d, took))
		d.Write(entries(from, round))
		if round%3 == 0 {
			d.Crash()
		}
		d.CompleteSync(number)
		seen = append(seen, observe(d, 0))
		if d.WantsSync() {
			sync(d)
		}
	}
	d.Write(install(snapshotThrough(99, 9), true))
	d.Write(entries(100, 9))
	sync(d)
	return append(seen, observe(d, 0))
}

func TestDisk_DoesNotAllocateInSteadyState(t *testing.T) {
	d := newDisk(losing)
	save := hardState(1, 1)
	rewrite := entries(1, 1, 2, 3)
	if n := testing.AllocsPerRun(200, func() {
		d.Write(save)
		d.Write(rewrite)
		_, number := d.Sync()
		d.Write(rewrite)
		d.Write(rewrite)
		d.CompleteSync(number)
		sync(d)
		d.Write(save)
		d.Crash()
		d.Persistence()
	}); n != 0 {
		t.Errorf("writes, syncs and a crash allocate %v times, want 0", n)
	}
}

func TestAResetDiskDoesNotAllocate(t *testing.T) {
	d := newDisk(losing)
	long := entries(1, make([]raft.Term, 100)...)
	if n := testing.AllocsPerRun(200, func() {
		d.Reset(&losing, stream(3))
		d.Write(long)
		sync(d)
	}); n != 0 {
		t.Errorf("a run on a used disk allocates %v times, want 0", n)
	}
}
