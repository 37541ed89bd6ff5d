// Package journal is the format in which a server's state is stored on its disk, and how it is read
// after a crash.
//
// A journal is a chain of records, one for each write, and two boundaries. When a sync has made the
// records durable, it replaces the older boundary by one for the end of the chain. So recovery can
// distinguish records that must be there from those that a crash may have spared:
//
//   - Through the newest boundary that can be read, all records must be there. If one is missing,
//     the log ends before it, and the server learns how far it went (raft.HardState.Lacks).
//   - After that boundary, nothing was promised to anybody. Records there count, up to the first
//     damaged one.
//
// This fails if a record is damaged together with the only boundary that knows of it: by the other
// boundary, the record was never promised. If neither boundary can be read, nobody knows what the
// server has promised, and it must never run again.
//
// Start reading at [Recover]. record.go has the bytes, and replay.go the state that records lead
// to.
package journal

import (
	"errors"
	"fmt"

	"raftkv/raft"
	"raftkv/sim/internal/stored"
)

// Recovery is the content that can be read from a disk after a crash.
type Recovery struct {
	raft.Durable
	Through uint64 // the last record that is kept; 0 for none
	Newest  int    // the index of the boundary that was used
	// Damage names the durable data that could not be read; "" if there is nothing.
	Damage string
}

// ErrNoBoundary says that neither boundary can be read.
var ErrNoBoundary = errors.New(stored.NoBoundary)

// Recover reads a journal from its two boundaries and its records. The function chain returns the
// bytes of the records from a number on; 0 stands for the first of all. Any bytes are allowed.
// Damaged records are left out. If the server has a snapshot outside the journal, external is its
// last index. The error is [ErrNoBoundary] or nil.
func Recover(
	boundaries [2][]byte, external raft.Index, chain func(first uint64) []byte,
) (Recovery, error) {
	newest, at := Boundary{}, -1
	for i := range boundaries {
		b, err := readBoundary(boundaries[i])
		if err == nil && (at < 0 || b.Sequence > newest.Sequence) {
			newest, at = b, i
		}
	}
	if at < 0 {
		return Recovery{}, ErrNoBoundary
	}
	var replay Replay
	damage := replay.read(chain(newest.First), &newest)
	if replay.Through() >= newest.Number {
		damage = "" // it only concerns what was never promised
	}
	if replay.lacksSnapshot(external) {
		replay.Reset()
	}
	return Recovery{
		Durable: replay.Durable(&newest), Through: replay.Through(), Newest: at, Damage: damage,
	}, nil
}

// read adds the records up to the first one that is damaged or misplaced, and returns what is wrong
// there.
func (p *Replay) read(records []byte, b *Boundary) (damage string) {
	for len(records) > 0 {
		r, rest, err := readRecord(records)
		if err != nil {
			return fmt.Sprintf(stored.JournalUnreadable, p.Through(), err)
		}
		if !p.goesOnWith(&r, b) {
			return fmt.Sprintf(stored.JournalMisplaced, r.Number, p.Through())
		}
		p.Add(&r)
		records = rest
	}
	return fmt.Sprintf(stored.JournalEnds, p.Through())
}

// goesOnWith reports whether the record is the next in the chain, or the first one that is needed.
// Records of an earlier chain that recovery has dropped may still follow the last one.
func (p *Replay) goesOnWith(r *Record, b *Boundary) bool {
	if p.Through() == 0 && b.Number != 0 {
		return r.Number == b.First
	}
	return r.Previous == p.Through() && r.Number > p.Through() && r.Number >= b.First
}
