package coverage

import (
	raft "raftkv/raft/api"
	"raftkv/sim/record"
)

// A Pattern is a 16-bit hash of three consecutive records on one server. It covers their kinds,
// message types, entry kinds, outcomes, and success flags. Patterns are a fine-grained measure of
// coverage. Collisions occur occasionally.
type Pattern uint16

// Sampled is the sampling ratio: a fixed subset of 1/Sampled of all patterns is tracked. Sampling
// saves file size rather than time. The result file of a sweep lists the patterns of each run, and
// listing all of them would make its lines two to six times as long.
const Sampled = 8 // must be a power of two

// Patterns collects the sampled patterns of a run. The zero value is ready to use.
type Patterns struct {
	// recent holds what each server's last two symbols add to its next hash, and to the one after.
	recent [raft.MaxServers + 1]struct{ next, later uint64 }

	seen [1 << 16 / 64]uint64 // bit set of the patterns in list
	list []Pattern
}

// Reset prepares p for a new run, retaining its memory.
func (p *Patterns) Reset() {
	clear(p.recent[:])
	for _, pattern := range p.list {
		p.seen[pattern/64] = 0
	}
	p.list = p.list[:0]
}

// Observe processes the next records of the run.
func (p *Patterns) Observe(records []record.Record) {
	for i := range records {
		r := &records[i]
		current := symbol(r)
		at := r.Server
		if record.Kind(current) == record.Delivered { // see [ServerOf]
			at = r.Peer
		}
		recent := &p.recent[at%(raft.MaxServers+1)]
		// The high bits of a multiplicative hash are the best mixed.
		const a, b, c = 0x9e3779b97f4a7c15, 0xbf58476d1ce4e5b9, 0x94d049bb133111eb
		hash := uint64(current)*a + recent.next
		recent.next = uint64(current)*b + recent.later
		recent.later = uint64(current) * c
		if hash&((Sampled-1)<<45) == 0 {
			p.add(Pattern(hash >> 48))
		}
	}
}

func (p *Patterns) add(pattern Pattern) {
	if p.seen[pattern/64]>>(pattern%64)&1 == 0 {
		p.seen[pattern/64] |= 1 << (pattern % 64)
		p.list = append(p.list, pattern)
	}
}

// List returns the patterns in order of first occurrence. The slice is valid until the next Reset.
func (p *Patterns) List() []Pattern { return p.list }

// symbol packs the fields of r that patterns depend on, with the kind in the low byte.
func symbol(r *record.Record) uint32 {
	success := uint32(0)
	if r.Success {
		success = 1
	}
	return uint32(r.Kind) | uint32(r.Message)<<8 | uint32(r.Entry)<<16 | uint32(r.Outcome)<<24 |
		success<<31
}
