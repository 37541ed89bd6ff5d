package check

import "raftkv/sim/record"

// A request without an answer may have been done at any later time, or never. A few dozen of them
// leave too many orders to try them all. But often the answers to others settle it:
//
//   - If somebody saw a value that only one request sets, that one was done before they were told.
//   - If no answer since a request was made fits the value that it sets, it makes no difference
//     whether it was done: only what overwrites the value can have come next.

// certainty reports whether a request is known to be done, at a moment.
type certainty uint8

const (
	unsure   certainty = iota + 1 // it may have been done or not
	done                          // it has set its value
	answered                      // its client has an answer
	given                         // it is done if it comes to that, whatever the key holds
)

// heard has the evidence for the values of a key in the answers until a moment.
type heard struct {
	set      map[string]int    // how many requests set a value
	expected map[string]bool   // that a compare-and-set without an answer expects
	first    map[string]uint64 // when somebody was first told of a value
	last     map[string]uint64 // and when at last
	any      uint64            // when the last answer came that fits most values
}

func (w *window) hear(requests []*record.Operation, moment uint64) *heard {
	h := &heard{
		set: make(map[string]int), expected: make(map[string]bool),
		first: make(map[string]uint64), last: make(map[string]uint64),
	}
	if w.start.present {
		h.set[w.start.value]++
	}
	for _, o := range requests {
		if o.Action.SetsValue() {
			h.set[o.Value]++
		}
		known := returned(o) && o.Returned <= moment
		switch {
		case !known:
			if o.Action == record.CompareAndSet {
				h.expected[o.Expected] = true
			}
		case o.Outcome == record.KeyExists || o.Outcome == record.Differs,
			o.Outcome == record.OK && (o.Action == record.Delete || o.Action == record.Release):
			h.any = max(h.any, o.Returned)
		case o.Outcome == record.OK && o.Action == record.Get:
			h.tell(o.Read, o.Returned)
		case o.Outcome == record.OK && o.Action == record.CompareAndSet:
			h.tell(o.Expected, o.Returned)
		}
	}
	return h
}

func (h *heard) tell(value string, at uint64) {
	if first, told := h.first[value]; !told || at < first {
		h.first[value] = at
	}
	h.last[value] = max(h.last[value], at)
}

// isFromNowhere reports whether an answer shows a value that the key never had: no request sets it.
func (h *heard) isFromNowhere(o *record.Operation) bool {
	switch {
	case o.Outcome != record.OK:
	case o.Action == record.Get:
		return h.set[o.Read] == 0
	case o.Action == record.CompareAndSet:
		return h.set[o.Expected] == 0
	}
	return false
}

// of judges a request without an answer by the answers to others: whether it was done, and the
// latest time for that. The time is 0 if it makes no difference whether it was done.
func (h *heard) of(o *record.Operation) (c certainty, until uint64) {
	if !o.Action.SetsValue() {
		return unsure, forever
	}
	first, told := h.first[o.Value]
	switch {
	case told && h.set[o.Value] == 1 && first > o.Invoked:
		return done, first
	case max(h.last[o.Value], h.any) < o.Invoked && !h.expected[o.Value]:
		return unsure, 0
	}
	return unsure, forever
}
