package inspect

import (
	"fmt"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/world"
	"raftkv/sim/record"
)

// A StoreComparison finds two stores that differ after the same entry. It needs two runs: the first
// finds the records, and the second copies the stores at those records.
type StoreComparison struct {
	first    map[raft.Index]record.Record // the first record with the state after each entry
	mismatch []record.Record              // two records with different states, or nil
	contents [2]Contents
}

// FindMismatch compares the state in r with the first state after the same entry, if r is in the
// given event.
func (c *StoreComparison) FindMismatch(r *record.Record, event uint64) {
	switch r.Kind {
	case record.Applied, record.SnapshotTaken, record.SnapshotInstalled, record.SnapshotRecovered:
	default:
		return
	}
	first, seen := c.first[r.Index]
	switch {
	case c.first == nil:
		c.first = map[raft.Index]record.Record{r.Index: *r}
	case !seen:
		c.first[r.Index] = *r
	case r.Event == event && first.State != r.State && c.mismatch == nil:
		c.mismatch = []record.Record{first, *r}
	}
}

// CopyContents copies a store if r is one of the two mismatched records. It must be called before
// the simulation continues.
func (c *StoreComparison) CopyContents(r *record.Record, w *world.World) {
	for i := range c.mismatch {
		if *r == c.mismatch[i] {
			c.contents[i] = ContentsOf(w.Server(r.Server).Store())
		}
	}
}

// Difference describes the first difference between the two stores, or returns "".
func (c *StoreComparison) Difference(vocab *vocabulary.Vocabulary) string {
	if c.mismatch == nil {
		return ""
	}
	name := func(r *record.Record) string { return fmt.Sprintf("%v (at %v)", r.Server, r.At) }
	a := &c.mismatch[0]
	b := &c.mismatch[1]
	return vocab.Sprintf("after %v, %s", a.Index,
		FirstDifference(c.contents[0], c.contents[1], name(a), name(b)))
}
