package disk

import (
	"slices"

	raft "raftkv/raft/api"
)

// Halt prepares the disk for manual stepping. It cancels the syncs in progress and clears all
// active faults.
func (d *Disk) Halt() {
	d.syncThrough = 0
	d.overdue = false
	d.writeFault = 0
	d.condition = Condition{}
	d.file.abandon()
}

// SyncThrough immediately makes all writes through the given number durable. The disk must be
// halted.
func (d *Disk) SyncThrough(write uint64) {
	if write > d.stable {
		d.syncs++
		d.syncThrough = write
		d.complete()
	}
}

// AfterCrash returns the state and the error that [Disk.Recover] would return if the server crashed
// now. It does not modify the disk, and the caller owns the result.
func (d *Disk) AfterCrash() (raft.Durable, error) {
	c := d.Copy()
	if !c.crashed {
		c.Crash()
	}
	r, err := c.Recover()
	r.Entries = slices.Clone(r.Entries)
	return r.Durable, err
}

// AfterSync returns the state that the halted disk will hold once all issued writes are durable.
func (d *Disk) AfterSync() raft.Durable {
	c := d.Copy()
	if c.durable < c.issued {
		c.stable = c.durable // earlier syncs may have falsely reported success
		c.SyncThrough(c.issued)
	}
	durable, _ := c.AfterCrash()
	return durable
}
