package coverage

import (
	"regexp"
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/record"
)

// Triggers detects when conditions are met. Each condition fires once. The zero value has no
// conditions.
//
// Most conditions name a record kind and need only a counter. A [Watch] is many times slower, so
// Triggers runs one only if a condition names one of the [Combinations].
type Triggers struct {
	awaited Set // marks with a pending condition
	waiting [markCount][]trigger
	met     []int

	// seen counts records by kind and server.
	seen       [record.KindCount][raft.MaxServers + 1]uint32
	watch      Watch
	needsWatch bool // some condition names a combination
}

type trigger struct {
	number    int // the caller's number for the condition
	remaining uint32
	pattern   *regexp.Regexp // for Matching, or nil
	Condition
}

// Reset removes all conditions and prepares t for a new run, retaining its memory.
func (t *Triggers) Reset() {
	t.awaited = Set{}
	for m := range t.waiting {
		t.waiting[m] = t.waiting[m][:0]
	}
	clear(t.seen[:])
	t.watch.Reset()
	t.needsWatch = false
}

// Add adds condition c under the given number. Any condition may be added before the first record.
// A condition that is added later must name a record kind and a server, and must not have been met
// yet.
func (t *Triggers) Add(number int, c Condition) {
	left := c.Nth
	if c.What.IsKind() && c.Server != raft.None {
		left -= t.seen[c.What][c.Server]
	}
	t.needsWatch = t.needsWatch || !c.What.IsKind()
	t.awaited = t.awaited.With(c.What)
	added := trigger{number: number, remaining: left, Condition: c}
	if c.Matching != "" {
		added.pattern = regexp.MustCompile(c.Matching)
	}
	t.waiting[c.What] = append(t.waiting[c.What], added)
}

// IsWaiting reports whether some condition has yet to be met.
func (t *Triggers) IsWaiting() bool { return t.awaited != Set{} }

// Seen returns the number of records of the given kind that have occurred at a server.
func (t *Triggers) Seen(kind record.Kind, id raft.ServerID) uint32 { return t.seen[kind][id] }

// Observe processes the next record of the run and returns the numbers of the conditions that it
// meets, in ascending order. The slice is valid until the next call.
func (t *Triggers) Observe(r *record.Record) []int {
	if r.Kind >= record.KindCount {
		return nil // invalid kind
	}
	if at := ServerOf(r); at <= raft.MaxServers {
		t.seen[r.Kind][at]++
	}
	if t.needsWatch {
		t.watch.Observe(r)
	} else if !t.awaited.Has(Mark(r.Kind)) {
		return nil // the common case
	}
	t.met = t.met[:0]
	if !t.needsWatch {
		t.count(r, Mark(r.Kind))
		return t.met
	}
	marks := t.watch.Current().And(&t.awaited)
	for m := marks.Next(0); m != 0; m = marks.Next(m) {
		t.count(r, m)
	}
	slices.Sort(t.met)
	return t.met
}

// count advances the conditions on m that match r, and moves those that are met to t.met.
func (t *Triggers) count(r *record.Record, m Mark) {
	before := len(t.met)
	for i := range t.waiting[m] {
		w := &t.waiting[m][i]
		if !w.matches(r) || (w.pattern != nil && !w.pattern.MatchString(matchedText(r))) {
			continue
		}
		w.remaining--
		if w.remaining == 0 {
			t.met = append(t.met, w.number)
		}
	}
	if len(t.met) == before {
		return // the common case
	}
	t.waiting[m] = slices.DeleteFunc(t.waiting[m], func(w trigger) bool { return w.remaining == 0 })
	if len(t.waiting[m]) == 0 {
		t.awaited = t.awaited.Without(m)
		t.needsWatch = t.needsWatch && t.awaited != Set{}
	}
}

// First returns a sink that sets *event to the number of the event in which m first occurs.
func First(m Mark, event *uint64) record.Sink {
	var waits Triggers
	waits.Add(0, Condition{What: m, Nth: 1})
	return func(r *record.Record) {
		if len(waits.Observe(r)) > 0 {
			*event = r.Event
		}
	}
}
