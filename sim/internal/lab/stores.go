package lab

import (
	"fmt"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/render/inspect"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/world"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// A storeComparison finds two stores that differ after the same entry. It needs two runs: the first
// finds the records, and the second copies the stores at those records.
type storeComparison struct {
	first    map[raft.Index]record.Record // the first record with the state after each entry
	mismatch []record.Record              // two records with different states, or nil
	contents [2]inspect.Contents
}

// findMismatch compares the state in r with the first state after the same entry, if r is in the
// given event.
func (c *storeComparison) findMismatch(r *record.Record, event uint64) {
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

// copyContents copies a store if r is one of the two mismatched records. It must be called before
// the simulation continues.
func (c *storeComparison) copyContents(r *record.Record, w *world.World) {
	for i := range c.mismatch {
		if *r == c.mismatch[i] {
			c.contents[i] = inspect.ContentsOf(w.Server(r.Server).Store())
		}
	}
}

func (c *storeComparison) difference(vocab *vocabulary.Vocabulary) string {
	if c.mismatch == nil {
		return ""
	}
	name := func(r *record.Record) string { return fmt.Sprintf("%v (at %v)", r.Server, r.At) }
	a, b := &c.mismatch[0], &c.mismatch[1]
	return vocab.Sprintf("after %v, %s", a.Index,
		inspect.FirstDifference(c.contents[0], c.contents[1], name(a), name(b)))
}

// FinalStore returns the store with which the timeline of a run ends. r may be nil.
func FinalStore(r *Result) timeline.Store {
	if r == nil {
		return timeline.Store{}
	}
	return r.store
}

// finalStore describes the store of the server that has applied the most entries, among those that
// are up. It returns the zero value for whole servers, which do not use the built-in store, and
// after a panic, which may have left a store inconsistent.
func (l *Lab) finalStore(ending record.Ending) (final timeline.Store) {
	if _, isWhole := l.explainer.(*wholeExplainer); isWhole || ending == record.Broken {
		return final
	}
	started := l.world.Started()
	for id := started.Next(raft.None); id != raft.None; id = started.Next(id) {
		s := l.world.Server(id)
		if s.State() != server.Down && (final.Server == raft.None || s.Applied() > final.Applied) {
			final = timeline.Store{Server: id, Applied: s.Applied(), Keys: s.Store().Len()}
		}
	}
	final.AllDown = final.Server == raft.None
	if final.Keys == 0 || final.Keys > timeline.PairsMax {
		return final
	}
	store := l.world.Server(final.Server).Store()
	for _, key := range store.Keys() {
		value, _ := store.Lookup(key)
		final.Pairs = append(final.Pairs, timeline.Pair(key, value))
	}
	return final
}
