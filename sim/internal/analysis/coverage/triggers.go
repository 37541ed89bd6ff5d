package coverage

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/record"
)

// Triggers waits for conditions, each of which is met once. The zero value waits for none.
//
// Most conditions name a kind of record: only if one names another mark does a [Watch] look at the
// records too, which takes many times as long as all else here.
type Triggers struct {
	awaited Set // marks that some condition waits for
	waiting [markCount][]trigger
	met     []int

	// seen counts records by kind and by the server where they happened.
	seen    [record.KindCount][raft.MaxServers + 1]uint32
	watch   Watch
	watches bool // some condition is for a mark that is no kind
}

type trigger struct {
	number int // of the condition
	left   uint32
	Condition
}

// Reset makes t ready for a new run, and wait for nothing. It keeps its memory.
func (t *Triggers) Reset() {
	t.awaited = Set{}
	for m := range t.waiting {
		t.waiting[m] = t.waiting[m][:0]
	}
	clear(t.seen[:])
	t.watch.Reset()
	t.watches = false
}

// Add makes t wait for one more condition, of that number. Before the first record any will do.
// Later it must be for a kind of record at one server, and not be met yet.
func (t *Triggers) Add(number int, c Condition) {
	left := c.Nth
	if c.What.IsKind() && c.Server != raft.None {
		left -= t.seen[c.What][c.Server]
	}
	t.watches = t.watches || !c.What.IsKind()
	t.awaited = t.awaited.With(c.What)
	t.waiting[c.What] = append(t.waiting[c.What], trigger{number, left, c})
}

// Seen returns how many records of a kind have happened to a server.
func (t *Triggers) Seen(kind record.Kind, id raft.ServerID) uint32 { return t.seen[kind][id] }

// Observe takes the next record of the run, and returns the numbers of the conditions that are met
// now, in ascending order. The slice is t's own, until the next record.
func (t *Triggers) Observe(r *record.Record) []int {
	if r.Kind >= record.KindCount {
		return nil // there is no such kind
	}
	if at := Where(r); at <= raft.MaxServers {
		t.seen[r.Kind][at]++
	}
	if t.watches {
		t.watch.Observe(r)
	} else if !t.awaited.Has(Mark(r.Kind)) {
		return nil // as with most
	}
	t.met = t.met[:0]
	if !t.watches {
		t.count(r, Mark(r.Kind))
		return t.met
	}
	marks := t.watch.Made().And(&t.awaited)
	for m := marks.Next(0); m != 0; m = marks.Next(m) {
		t.count(r, m)
	}
	slices.Sort(t.met)
	return t.met
}

// count counts the record for the conditions on a mark, in the order of their numbers.
func (t *Triggers) count(r *record.Record, m Mark) {
	before := len(t.met)
	for i := range t.waiting[m] {
		w := &t.waiting[m][i]
		if !w.matches(r) {
			continue
		}
		if w.left--; w.left == 0 {
			t.met = append(t.met, w.number)
		}
	}
	if len(t.met) == before {
		return // as with most
	}
	t.waiting[m] = slices.DeleteFunc(t.waiting[m], func(w trigger) bool { return w.left == 0 })
	if len(t.waiting[m]) == 0 {
		t.awaited = t.awaited.Without(m)
		t.watches = t.watches && t.awaited != Set{}
	}
}

// First returns a sink that notes the event in which a mark first occurs.
func First(m Mark, event *uint64) record.Sink {
	var waits Triggers
	waits.Add(0, Condition{What: m, Nth: 1})
	return func(r *record.Record) {
		if len(waits.Observe(r)) > 0 {
			*event = r.Event
		}
	}
}
