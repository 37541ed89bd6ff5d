package disk

import (
	"testing"

	raft "raftkv/raft/api"

	"pgregory.net/rapid"
)

// TestChain_ContinuedSearchFindsTheSameWrite compares each search with a scan of all earlier writes.
func TestChain_ContinuedSearchFindsTheSameWrite(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var c chain
		var state logSummary
		issued, index := uint64(0), rapid.Map(rapid.IntRange(0, 5), func(i int) raft.Index { return raft.Index(i) })
		position := func() int { return rapid.IntRange(1, len(c.writes)).Draw(t, "count") }
		for _, action := range rapid.SliceOfN(rapid.IntRange(0, 19), 20, 100).Draw(t, "actions") {
			switch {
			case action < 10 || len(c.writes) == 0:
				issued++
				w := c.add(issued, &state)
				w.before.Index = index.Draw(t, "before")
				w.count = action % 2
				c.entries = append(c.entries, make([]raft.Entry, w.count)...)
				if action < 3 {
					w.snapshot = new(raft.Snapshot)
					w.snapshot.Index = index.Draw(t, "snapshot")
				}
			case action == 10:
				state.base.Index = index.Draw(t, "base")
			case action == 11:
				c.superseded = index.Draw(t, "superseded")
			case action == 12:
				c.truncate(position())
			case action == 13:
				c.trimBefore(c.writes[position()-1].number)
			default:
				count := position()
				newest := c.writes[count-1]
				snapshot := newest.number
				log := newest.number
				for _, w := range c.writes[:count-1] {
					if w.snapshot != nil && w.snapshot.Index > c.superseded {
						snapshot = w.number
					}
					if w.count > 0 && w.before.Index <= newest.base.Index {
						log = w.number
					}
				}
				if got, want := c.needed(count), min(snapshot, log); got != want {
					t.Fatalf("needed(%d): got write %d, want %d", count, got, want)
				}
			}
		}
	})
}
