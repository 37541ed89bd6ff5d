package metrics

import (
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// An answer is old since the first committed change of its key that it misses, and a client goes back if it had seen
// that change when it asked.
func TestAges(t *testing.T) {
	const writeA, writeB, putB, getA, getB = 1, 2, 3, 4, 5 // digests
	m := Meter{StaleReads: true}
	start(&m)
	observe := func(when int, r record.Record) { r = at(when, r); m.Observe(&r) }
	asks := func(client uint32, digest uint64, action record.Action, key string) {
		observe(0, record.Record{Kind: record.Invoked, Client: client, Digest: digest, Action: action, Key: key})
	}
	reads := func(when int, digest uint64, key string, through raft.Index) {
		asks(1, digest, record.Get, key)
		for _, kind := range []record.Kind{record.Answered, record.Returned} {
			observe(when, record.Record{Kind: kind, Client: 1, Digest: digest, Index: through, Outcome: record.OK})
		}
	}
	commits := func(when int, index raft.Index) {
		observe(when, record.Record{Kind: record.Committed, Server: 1, Index: index})
	}
	applies := func(index raft.Index, digest, state uint64) {
		observe(0, record.Record{Kind: record.Applied, Server: 1, Index: index, Digest: digest, State: state})
	}
	asks(2, writeA, record.Write, "a")
	asks(3, writeB, record.Write, "b")
	asks(4, putB, record.Put, "b")
	commits(10, 1)
	applies(1, writeA, 1)
	commits(20, 2)
	reads(23, getB, "b", 1) // 3 ms old, though no store has applied the change yet
	applies(2, writeB, 2)
	commits(30, 3)
	applies(3, putB, 2)     // the key exists
	reads(40, getA, "a", 3) // up to date
	reads(41, getA, "a", 1) // so is this, from a store that is behind
	reads(42, getB, "b", 2) // and this
	reads(45, getB, "b", 1) // 25 ms old, and goes back

	// A survivor has only the first entry, and its second changes nothing.
	observe(50, record.Record{Kind: record.FaultBegan, Verb: record.ForceCluster, Success: true})
	commits(60, 2)
	reads(99, getB, "b", 1)

	want := Stale{Reads: 6, Longest: 25 * ms, Back: 1}
	ages := []vtime.Duration{0, 0, 0, 0, 3 * ms, 25 * ms}
	if got := m.Numbers(100, noOutage).Stale; got != want || !slices.Equal(m.ages.all, ages) {
		t.Errorf("%+v of %v, want %+v of %v", got, m.ages.all, want, ages)
	}
}
