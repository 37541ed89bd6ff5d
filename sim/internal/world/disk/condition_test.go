package disk_test

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/world/disk"
)

func stall(d *disk.Disk)       { d.SetCondition(disk.Condition{Stalled: true}) }
func clearFaults(d *disk.Disk) { d.SetCondition(disk.Condition{}) }

// TestSlowDisk_AddsIndependentDelayToSync checks that each sync that begins on a slow disk takes
// its normal time plus a random delay.
func TestSlowDisk_AddsIndependentDelayToSync(t *testing.T) {
	plain := newDisk(losing)
	slow := newDisk(losing)
	var seen [10]int
	alike := 0
	for i := range 1000 {
		slow.SetCondition(disk.Condition{})
		if i%2 == 1 {
			slow.SetCondition(disk.Condition{Slow: random.UniformBetween(1000, 1009)})
		}
		plain.Write(hardState(1, 1))
		slow.Write(hardState(1, 1))
		want, number := plain.Sync()
		got, _ := slow.Sync()
		slow.SetCondition(disk.Condition{}) // only the condition at the start of a sync matters
		more := int64(got - want)
		if (i%2 == 0 && more != 0) || (i%2 == 1 && (more < 1000 || more > 1009)) {
			t.Fatalf("sync %d took %dns longer, want 1000 to 1009 on a slow disk and otherwise 0", number, more)
		}
		if more != 0 {
			seen[more-1000]++
			if more-1000 == int64(want)-10 {
				alike++
			}
		}
		plain.CompleteSync(number)
		slow.CompleteSync(number)
	}
	if alike > 100 { // expect one in eleven if the two draws are independent
		t.Errorf("got %d of 500 delays that equal the offset of the base latency, want at most 100", alike)
	}
	for length, count := range seen { // expect 50 each, within five standard deviations
		if count < 16 || count > 84 {
			t.Errorf("got %d of 500 syncs that took %dns longer, want about 50", count, 1000+length)
		}
	}
}

// TestAStalledDiskCompletesNothing checks that a sync that is due during a stall completes only
// when the stall ends, whether it began before or during the stall.
func TestAStalledDiskCompletesNothing(t *testing.T) {
	for _, before := range []bool{true, false} {
		d := newDisk(losing)
		d.Write(entries(1, 1))
		if !before {
			stall(d)
		}
		number := begin(d)
		stall(d)
		d.CompleteSync(number)
		d.Write(entries(2, 1)) // writes can still be issued
		if d.Stable() != 0 || d.Issued() != 2 || d.WantsSync() || d.Syncing() != number {
			t.Fatalf("Stable() = %d, Issued() = %d, WantsSync() = %v, Syncing() = %d, want 0, 2, false, %d",
				d.Stable(), d.Issued(), d.WantsSync(), d.Syncing(), number)
		}
		wantTerms(t, d)
		stall(d) // a repeated stall has no effect
		wantTerms(t, d)
		clearFaults(d)
		wantTerms(t, d, 1)
		if d.Stable() != 1 || !d.WantsSync() || d.Syncing() != 0 {
			t.Fatalf("Stable() = %d, WantsSync() = %v, Syncing() = %d, want 1, true, 0",
				d.Stable(), d.WantsSync(), d.Syncing())
		}
		d.CompleteSync(number)
		sync(d)
		wantTerms(t, d, 1, 1)
	}
}

// TestStall_DoesNotCompleteSyncThatIsNotDue checks that a sync that is not yet due when a stall
// ends completes at its normal time.
func TestStall_DoesNotCompleteSyncThatIsNotDue(t *testing.T) {
	d := newDisk(losing)
	d.Write(entries(1, 1))
	number := begin(d)
	stall(d)
	clearFaults(d)
	wantTerms(t, d)
	d.CompleteSync(number)
	wantTerms(t, d, 1)
}

// TestStall_ContinuesAfterCrash checks that a crash cancels the current sync but does not end a
// stall, so a sync after the restart still waits for the stall to end.
func TestStall_ContinuesAfterCrash(t *testing.T) {
	for _, config := range []disk.Config{losing, keeping} {
		d := newDisk(config)
		d.Write(entries(1, 1))
		old := begin(d)
		stall(d)
		d.CompleteSync(old)
		d.Crash()
		kept := []raft.Term{1}
		if config.LoseUnsynced {
			kept = nil
		}
		wantTerms(t, d, kept...)

		d.Write(entries(1, 2))
		newer := begin(d)
		d.CompleteSync(old)
		clearFaults(d)
		wantTerms(t, d, kept...) // no sync has been due since the restart
		stall(d)
		d.CompleteSync(newer)
		wantTerms(t, d, kept...)
		clearFaults(d)
		wantTerms(t, d, 2)
	}
}

func TestReset_ClearsCondition(t *testing.T) {
	d := newDisk(losing)
	d.SetCondition(disk.Condition{Stalled: true, Slow: random.Constantly(1000)})
	d.Write(entries(1, 1))
	d.CompleteSync(begin(d))
	d.Reset(&losing, stream(1))
	d.Write(entries(1, 1))
	takes, number := d.Sync()
	d.CompleteSync(number)
	if takes >= 1000 {
		t.Errorf("sync after Reset took %v, want less than 1µs", takes)
	}
	wantTerms(t, d, 1)
}
