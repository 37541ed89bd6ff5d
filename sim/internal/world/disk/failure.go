package disk

import (
	"fmt"

	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/random"
)

// Failure is an error that the disk has reported to its server. After a failure it is unknown which
// recent writes reached the disk, even if they are retried. The server must stop and recover its
// state from the disk.
type Failure uint8

// The kinds of failure.
const (
	DiskFull   Failure = iota + 1 // a write did not fit
	SyncFailed                    // a sync returned an error
)

// String returns the string that records store for the failure.
func (f Failure) String() string {
	switch f {
	case DiskFull:
		return frozen.DiskFull
	case SyncFailed:
		return frozen.SyncFailed
	}
	return fmt.Sprintf("Failure(%d)", uint8(f))
}

// Failure returns the failure that has occurred since the server started, or 0 if there is none.
func (d *Disk) Failure() Failure { return d.failure }

// isFull reports whether the disk has no room for the last write.
func (d *Disk) isFull() bool {
	return d.condition.Full || (d.config.Capacity != 0 && d.exceedsCapacity())
}

// exceedsCapacity reports whether the last write does not fit.
func (d *Disk) exceedsCapacity() bool {
	return !d.reserve(len(d.chain.writeBytes(len(d.chain.writes) - 1)))
}

// reserve accounts for bytes that were just added to the chain or the snapshot file, and reports
// whether they fit. Obsolete writes do not count toward the capacity.
func (d *Disk) reserve(bytes int) bool {
	if d.config.Capacity == 0 {
		return true
	}
	d.freeBytes -= int64(bytes)
	if d.freeBytes < 0 { // recount, because some writes may have become obsolete
		used := len(d.file.durable.Data) + len(d.file.temporary.Data)
		if count := len(d.chain.writes); count > 0 {
			used += len(d.chain.bytes(d.chain.needed(count), count))
		}
		d.freeBytes = int64(d.config.Capacity) - int64(used)
	}
	return d.freeBytes >= 0
}

func (d *Disk) failsToSync(sync uint64) bool {
	if d.condition.Failing {
		return true
	}
	fails := d.config.SyncFailure
	return fails != 0 && !d.condition.Healed && fails.Hit(d.stream.Draw(sync, random.SyncFailure))
}
