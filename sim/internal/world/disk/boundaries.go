package disk

import "raftkv/sim/internal/world/disk/journal"

// boundaries are the two places on a disk where syncs write their boundaries, in turn, so that a
// crash in the middle of one leaves the other.
type boundaries struct {
	places  [2]place
	newest  int // the place that was written last
	written uint64
}

// place holds a boundary, or other bytes if something happened to it.
type place struct {
	journal.Boundary
	bytes []byte // nil if the boundary is whole
	torn  bool   // a crash interrupted its sync, so nobody relies on it
}

func (p *place) isRotten() bool { return p.bytes != nil && !p.torn }

// lastSynced returns the boundary of the last sync that completed: the newer one, unless it is
// torn.
func (b *boundaries) lastSynced() *place {
	if b.places[b.newest].torn {
		return &b.places[1-b.newest]
	}
	return &b.places[b.newest]
}

// next replaces the older boundary by a new one, for the caller to fill in.
func (b *boundaries) next() *journal.Boundary {
	b.written++
	b.newest = 1 - b.newest
	p := &b.places[b.newest]
	*p = place{}
	p.Sequence = b.written
	return &p.Boundary
}

// first returns the number of the first write that either of the two needs.
func (b *boundaries) first() uint64 { return min(b.places[0].First, b.places[1].First) }

// read returns the bytes in both places.
func (b *boundaries) read() (bytes [2][]byte) {
	for i := range b.places {
		if bytes[i] = b.places[i].bytes; bytes[i] == nil {
			bytes[i] = b.places[i].Append(nil)
		}
	}
	return bytes
}

// areWhole reports whether both can be read.
func (b *boundaries) areWhole() bool { return b.places[0].bytes == nil && b.places[1].bytes == nil }
