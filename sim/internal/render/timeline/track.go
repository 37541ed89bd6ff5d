package timeline

import (
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/record"
)

// track is the running hashes of a run, 8 bytes a record, with holes where it has gaps.
type track struct {
	stretches []stretch
	position  uint64 // of the last record
}

// stretch is hashes without a hole: hashes[i] is the hash after record from+i.
// Invariant: len(hashes) > 0.
type stretch struct {
	from   uint64
	hashes []trace.Hash
}

func newTrack() *track {
	return &track{stretches: []stretch{{from: 0, hashes: []trace.Hash{0}}}}
}

func (t *track) last() *stretch { return &t.stretches[len(t.stretches)-1] }

func (t *track) add(r *record.Record) {
	s := t.last()
	s.hashes = append(s.hashes, s.hashes[len(s.hashes)-1].Add(r))
	t.position++
}

func (t *track) addGap(g trace.Gap) {
	t.position += g.Skipped
	t.stretches = append(t.stretches, stretch{from: t.position, hashes: []trace.Hash{g.After}})
}

// trackReader looks a track's hashes up in order, each in constant time.
type trackReader struct {
	*track
	at int // the stretch of the last look
}

// hash returns the hash after a record, if it is known. Positions may not fall from call to call.
func (t *trackReader) hash(position uint64) (hash trace.Hash, known bool) {
	for t.at+1 < len(t.stretches) && t.stretches[t.at+1].from <= position {
		t.at++
	}
	s := t.stretches[t.at]
	if i := position - s.from; i < uint64(len(s.hashes)) {
		return s.hashes[i], true
	}
	return 0, false
}
