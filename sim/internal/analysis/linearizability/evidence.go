package linearizability

import (
	"raftkv/sim/internal/analysis/keymodel"
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/record"
)

// A pending request (one without a response) may take effect at any time after its invocation, or
// never. A few dozen pending requests make the search intractable, but the responses to other
// requests often resolve them:
//
//   - If a client observed a value that only one request writes, that request took effect before
//     the client's response.
//   - A pending write can be ignored if no response since its invocation is consistent with its
//     value. Even if the write took effect, the value was overwritten before anyone observed it.
//
// Neither holds if an operation builds on the old value, as an append does.

// certainty describes what is known about whether a request took effect.
type certainty uint8

const (
	effectUnknown  certainty = iota + 1 // it may or may not have taken effect
	effectObserved                      // it is pending, but its value was observed
	effectReturned                      // its client has received a response
	effectAssumed                       // it takes effect regardless of the key's state
)

// evidence summarizes what the responses up to some time reveal about the values of a key.
type evidence struct {
	model  keymodel.Model
	isVoid bool // the rules above do not hold for the key

	writers      map[string]int    // number of requests that write each value
	expected     map[string]bool   // values that a pending compare-and-set expects
	first        map[string]uint64 // time of the first response that shows each value
	last         map[string]uint64 // time of the last response that shows each value
	lastWildcard uint64            // time of the last response that matches almost any value
}

func (w *Window) gatherEvidence(requests []*record.Operation, cutoff uint64) *evidence {
	e := &evidence{
		model: w.Model, isVoid: w.hasModifier(requests),
		writers: make(map[string]int), expected: make(map[string]bool),
		first: make(map[string]uint64), last: make(map[string]uint64),
	}
	if w.Start.Present {
		e.writers[w.Start.Value]++
	}
	for _, o := range requests {
		if w.row(o).StoresValue() {
			e.writers[o.Value]++
		}
		if returned(o) && o.Returned <= cutoff {
			e.noteResponse(o)
		} else {
			e.notePending(o)
		}
	}
	return e
}

// noteResponse notes the values with which the response to o is consistent.
func (e *evidence) noteResponse(o *record.Operation) {
	condition := e.model.Row(o.Action).Condition
	switch value, isShown := e.valueShown(o); {
	case isShown:
		e.noteObserved(value, o.Returned)
	case o.Outcome == record.KeyMissing:
	case o.Outcome != record.OK, condition == operation.IfPresent, condition == operation.IfHeld:
		e.lastWildcard = max(e.lastWildcard, o.Returned)
	}
}

// notePending notes the values without which the pending request o could not leave a trace.
func (e *evidence) notePending(o *record.Operation) {
	switch row := e.model.Row(o.Action); {
	case row.Condition == operation.IfExpected:
		e.expected[o.Expected] = true
	case row.Condition == operation.IfPresent && row.Effect == operation.Overwrites:
		e.lastWildcard = forever
	}
}

// valueShown returns the value that the key had before o, and whether o's response shows it.
func (e *evidence) valueShown(o *record.Operation) (value string, ok bool) {
	row := e.model.Row(o.Action)
	if row.IsRead() {
		return o.Read, o.Outcome == record.OK
	}
	return o.Expected, o.Outcome == record.OK && row.Condition == operation.IfExpected
}

func (e *evidence) noteObserved(value string, at uint64) {
	if first, observed := e.first[value]; !observed || at < first {
		e.first[value] = at
	}
	e.last[value] = max(e.last[value], at)
}

// isUnwrittenValue reports whether o observed an impossible value: one that is neither the initial
// value nor written by any request.
func (e *evidence) isUnwrittenValue(o *record.Operation) bool {
	value, isShown := e.valueShown(o)
	return isShown && e.writers[value] == 0 && !e.isVoid
}

// resolve returns whether the pending request o is known to have taken effect, and the latest time
// at which it can have done so. The time is 0 if the request can be ignored.
func (e *evidence) resolve(o *record.Operation) (c certainty, until uint64) {
	if e.isVoid || e.model.Row(o.Action).Effect != operation.Overwrites {
		return effectUnknown, forever
	}
	first, observed := e.first[o.Value]
	switch {
	case observed && e.writers[o.Value] == 1 && first > o.Invoked:
		return effectObserved, first
	case max(e.last[o.Value], e.lastWildcard) < o.Invoked && !e.expected[o.Value]:
		return effectUnknown, 0
	}
	return effectUnknown, forever
}
