package disk

import "raftkv/sim/internal/world/disk/journal"

// boundaries holds the two slots in which a sync records how much of the journal is durable; see
// [journal.Boundary]. Syncs alternate between the slots, so a crash while writing one leaves the
// other intact.
type boundaries struct {
	slots   [2]boundarySlot
	newest  int // index of the slot that was written last
	written uint64
}

// boundarySlot holds one boundary, and its raw bytes if it is damaged.
type boundarySlot struct {
	journal.Boundary
	bytes []byte // nil if the boundary is intact
	torn  bool   // a crash interrupted its sync, so the server never relied on it
}

func (p *boundarySlot) isCorrupt() bool { return p.bytes != nil && !p.torn }

// lastSynced returns the boundary of the last completed sync. That is the newer boundary, or the
// older one if the newer one is torn.
func (b *boundaries) lastSynced() *boundarySlot {
	if b.slots[b.newest].torn {
		return &b.slots[1-b.newest]
	}
	return &b.slots[b.newest]
}

// next replaces the older boundary with a new one, and returns it for the caller to fill in.
func (b *boundaries) next() *journal.Boundary {
	b.written++
	b.newest = 1 - b.newest
	p := &b.slots[b.newest]
	*p = boundarySlot{}
	p.Sequence = b.written
	return &p.Boundary
}

// first returns the number of the earliest write that recovery would need with either boundary.
func (b *boundaries) first() uint64 { return min(b.slots[0].First, b.slots[1].First) }

// read returns the bytes in both slots.
func (b *boundaries) read() (bytes [2][]byte) {
	for i := range b.slots {
		bytes[i] = b.slots[i].bytes
		if bytes[i] == nil {
			bytes[i] = b.slots[i].Append(nil)
		}
	}
	return bytes
}

// intact reports whether both boundaries are intact.
func (b *boundaries) intact() bool { return b.slots[0].bytes == nil && b.slots[1].bytes == nil }
