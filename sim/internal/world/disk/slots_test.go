package disk_test

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/world/disk"
)

// Where slots are written one by one, the last one does not show that the others are there. A loss counts until it is
// made up for, also after a later one that reaches less far.
func TestLostSlotsAreNoted(t *testing.T) {
	for _, slotwise := range []bool{false, true} {
		d := newDisk(losing)
		if slotwise {
			d.KeepSlots()
		}
		d.Write(entries(1, 1, 1, 1))
		sync(d)
		d.LetStray(disk.Vanishes)
		d.Write(entries(2, 2, 1)) // the second anew, and the third as it was
		sync(d)
		d.Crash()
		r, err := d.Recover()
		if err != nil {
			t.Fatal(err)
		}
		if want := (raft.LogState{Index: 3, Term: 1}); slotwise && r.Lacks.LogState != want {
			t.Errorf("it lacks %+v, want %+v", r.Lacks, want)
		}
		if !slotwise && r.Lacks != (raft.Loss{}) {
			t.Errorf("a log that ends as it did lacks %+v", r.Lacks)
		}
	}
}
