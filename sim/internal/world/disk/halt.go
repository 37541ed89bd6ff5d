package disk

import (
	"slices"

	"raftkv/raft"
)

// Halt forgets the syncs that are under way, and ends what faults do to the disk.
func (d *Disk) Halt() {
	d.through, d.overdue, d.stray, d.condition = 0, false, 0, Condition{}
	d.file.abandon()
}

// SyncThrough makes the writes through that number durable at once. The disk must be halted.
func (d *Disk) SyncThrough(write uint64) {
	if write > d.stable {
		d.syncs++
		d.through = write
		d.complete()
	}
}

// AfterCrash returns what a server would read that crashed now and started again, and the error of
// [Disk.Recover]. The disk stays as it is, and the result does not belong to it.
func (d *Disk) AfterCrash() (raft.Durable, error) {
	c := d.Copy()
	if !c.crashed {
		c.Crash()
	}
	r, err := c.Recover()
	r.Entries = slices.Clone(r.Entries)
	return r.Durable, err
}

// AfterSync returns what the halted disk is to hold when all that is issued is durable.
func (d *Disk) AfterSync() raft.Durable {
	c := d.Copy()
	if c.held < c.issued {
		c.stable = c.held // it may have lied
		c.SyncThrough(c.issued)
	}
	durable, _ := c.AfterCrash()
	return durable
}
