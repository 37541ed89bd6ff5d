package disk_test

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/world/disk"
)

// TestRecover_ReportsLostWriteToEarlierSlot loses a write that does not change the last entry. It
// checks that recovery reports data loss for a log of independent slots, but not for an ordinary
// log.
func TestRecover_ReportsLostWriteToEarlierSlot(t *testing.T) {
	for _, slotwise := range []bool{false, true} {
		d := newDisk(losing)
		if slotwise {
			d.KeepSlots()
		}
		d.Write(entries(1, 1, 1, 1))
		sync(d)
		d.FaultNextWrite(disk.LostWrite)
		d.Write(entries(2, 2, 1)) // changes the second entry but not the third
		sync(d)
		d.Crash()
		r, err := d.Recover()
		if err != nil {
			t.Fatal(err)
		}
		if want := (raft.LogState{Index: 3, Term: 1}); slotwise && r.Lacks.LogState != want {
			t.Errorf("log of slots: got loss %+v, want %+v", r.Lacks, want)
		}
		if !slotwise && r.Lacks != (raft.Loss{}) {
			t.Errorf("ordinary log with the same last entry: got loss %+v, want none", r.Lacks)
		}
	}
}
