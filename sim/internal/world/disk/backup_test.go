package disk_test

import (
	"testing"

	"raftkv/raft"
)

// TestRestore_RecoversDurableStateOfBackup checks that restoring a backup restores the state that
// was durable when the backup was made. WriteOffline must then be able to write to the disk without
// reusing a write number.
func TestRestore_RecoversDurableStateOfBackup(t *testing.T) {
	d := newDisk(losing)
	d.Write(entries(1, 1, 1, 2))
	sync(d)
	d.Write(entries(4, 2)) // not synced
	backup := d.Copy()
	d.Write(entries(2, 3, 3))
	sync(d)
	d.FlipBit()
	last := d.Issued()
	d.Crash()
	d.Restore(backup)
	if _, err := d.Recover(); err != nil {
		t.Fatal(err)
	}
	wantTerms(t, d, 1, 1, 2)
	d.WriteOffline(entries(4, 5))
	if d.Issued() <= last {
		t.Errorf("got write number %d after Restore, want more than %d", d.Issued(), last)
	}
	d.Crash()
	if got, err := d.Recover(); err != nil || got.Lacks != (raft.Loss{}) {
		t.Errorf("Recover() = %+v, %v; want no loss and no error", got, err)
	}
	wantTerms(t, d, 1, 1, 2, 5)
}
