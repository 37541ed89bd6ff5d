// Package journal defines the on-disk format of a server's state, and recovers that state after a
// crash.
//
// A journal is a write-ahead log. It consists of a chain of records, one for each write, and two
// boundaries, which mark how much of the chain is durable. When a sync has made the records
// durable, it overwrites the older boundary with one that points to the end of the chain. Recovery
// can therefore distinguish records that must be present from unsynced records that happened to
// survive a crash:
//
//   - All records through the newest readable boundary must be present. If one is missing, the log
//     ends before it, and recovery reports how far the log extended (raft.HardState.Lacks).
//   - Records after that boundary were never acknowledged. Recovery keeps them up to the first
//     damaged one.
//
// Recovery cannot detect the loss of a record if the only boundary that covers it is also damaged,
// because according to the other boundary the record was never acknowledged. If neither boundary is
// readable, the server cannot know what it has promised and must never run again.
//
// Start reading at [Recover]. record.go defines the encoding, and replay.go rebuilds the state from
// records.
package journal

import (
	"errors"
	"fmt"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/frozen"
)

// Recovery is the state recovered from a journal after a crash.
type Recovery struct {
	raft.Durable
	Through uint64 // number of the last record kept; 0 for none
	Newest  int    // index of the boundary that was used
	// Damage describes the durable data that could not be read, or is "" if all of it was read.
	Damage string
}

// ErrNoBoundary is returned by [Recover] when neither boundary is readable.
var ErrNoBoundary = errors.New(frozen.NoBoundary)

// Recover reads a journal from its two boundaries and its records. The chain function must return
// the bytes of the records numbered first or higher. If the server has a snapshot outside the
// journal, the parameter external is the last index of that snapshot.
//
// Recover accepts arbitrary bytes, and stops at the first damaged record. The only possible error
// is [ErrNoBoundary]. The caller must erase the record after the last one kept, or a later recovery
// might be able to read it.
func Recover(
	boundaries [2][]byte, external raft.Index, chain func(first uint64) []byte,
) (Recovery, error) {
	newest := Boundary{}
	at := -1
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
		damage = "" // only unacknowledged records are affected
	}
	if replay.lacksSnapshot(external) {
		replay.Reset()
	}
	return Recovery{
		Durable: replay.Durable(&newest), Through: replay.Through(), Newest: at, Damage: damage,
	}, nil
}

// read adds records until it reaches one that is damaged or out of sequence, or the end of the
// input. It returns a description of why it stopped.
func (p *Replay) read(records []byte, b *Boundary) (damage string) {
	for len(records) > 0 {
		r, rest, err := readRecord(records)
		if err != nil {
			return fmt.Sprintf(frozen.JournalUnreadable, p.Through(), err)
		}
		if !p.isNext(&r, b) {
			return fmt.Sprintf(frozen.JournalMisplaced, r.Number, p.Through())
		}
		p.Add(&r)
		records = rest
	}
	return fmt.Sprintf(frozen.JournalEnds, p.Through())
}

// isNext reports whether r is the next record in the chain. At the start of the replay, r must be
// the first record that the boundary b needs. The check rejects stale records: records that an
// earlier recovery dropped may still be on the disk after the end of the chain.
func (p *Replay) isNext(r *Record, b *Boundary) bool {
	if p.Through() == 0 && b.Number != 0 {
		return r.Number == b.First
	}
	return r.Previous == p.Through() && r.Number > p.Through() && r.Number >= b.First
}
