package coverage

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// Pattern is three records that follow one another at one server, by their kinds and, of messages
// and answers, what they say: a small piece of behaviour, which a run either shows or does not. The
// number is a hash of 16 bits: now and then two patterns share one.
type Pattern uint16

// Sampled says that one pattern in so many counts, always the same ones: all patterns are about
// Sampled times as many. More would cost a run no time that could be measured, but a line of a
// sweep names those of its run, and with all of them it would be two to six times as long.
const Sampled = 8

// Patterns are the sampled patterns that a run shows. The zero value is ready.
type Patterns struct {
	before [raft.MaxServers + 1][2]uint32 // the last two records at each server, the newer first
	seen   [1 << 16 / 64]uint64           // a bit for each pattern
	list   []Pattern
}

// Reset makes p ready for a new run. It keeps its memory.
func (p *Patterns) Reset() {
	p.before = [raft.MaxServers + 1][2]uint32{}
	for _, pattern := range p.list {
		p.seen[pattern/64] = 0
	}
	p.list = p.list[:0]
}

// Observe takes the next record of the run.
func (p *Patterns) Observe(r *record.Record) {
	now, at := symbol(r), r.Server
	if record.Kind(now) == record.Delivered { // see [Where]
		at = r.Peer
	}
	before := &p.before[at%(raft.MaxServers+1)]
	// The highest bits of a product are mixed best.
	const a, b, c = 0x9e3779b97f4a7c15, 0xbf58476d1ce4e5b9, 0x94d049bb133111eb
	three := uint64(now)*a + uint64(before[0])*b + uint64(before[1])*c
	before[0], before[1] = now, before[0]
	if three>>45%Sampled == 0 {
		p.show(Pattern(three >> 48))
	}
}

func (p *Patterns) show(pattern Pattern) {
	if p.seen[pattern/64]>>(pattern%64)&1 == 0 {
		p.seen[pattern/64] |= 1 << (pattern % 64)
		p.list = append(p.list, pattern)
	}
}

// List returns the patterns that the run has shown, in the order in which it first did. The slice
// is p's own, until its next Reset.
func (p *Patterns) List() []Pattern { return p.list }

// symbol packs the fields of a record that count for patterns, with its kind in the lowest byte.
func symbol(r *record.Record) uint32 {
	success := uint32(0)
	if r.Success {
		success = 1
	}
	return uint32(r.Kind) | uint32(r.Message)<<8 | uint32(r.Entry)<<16 | uint32(r.Outcome)<<24 |
		success<<31
}
