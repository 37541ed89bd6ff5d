package check

import (
	"raftkv/sim/record"
)

// cell is the value of one key, if any, in the checker's model of the store. The model is written
// from what the store promises its clients, not from the store's code.
type cell struct {
	present bool
	value   string // "" unless present
}

// do returns the cell after a request for the key, and the result of the request. A put succeeds
// only if the key is missing, a delete and a get only if it is present, and a write always: so does
// the store of a run.
func (c cell) do(action record.Action, value string) (
	after cell, outcome record.Outcome, read string,
) {
	switch {
	case action == record.Put && c.present:
		return c, record.KeyExists, ""
	case action == record.Put || action == record.Write:
		return cell{present: true, value: value}, record.OK, ""
	case !c.present:
		return c, record.KeyMissing, ""
	case action == record.Delete:
		return cell{}, record.OK, ""
	}
	return c, record.OK, c.value
}

// answers reports whether a request that finds the cell like this gets the result that o got.
func (c cell) answers(o *record.Operation) (after cell, ok bool) {
	switch o.Action {
	case record.Clear:
		return cell{}, o.Outcome == record.OK
	case record.CompareAndSet:
		if !c.present || c.value != o.Expected {
			return c, o.Outcome == record.Differs
		}
		return cell{present: true, value: o.Value}, o.Outcome == record.OK
	case record.Acquire:
		if c.present {
			return c, false
		}
		return cell{present: true, value: o.Value}, o.Outcome == record.OK
	case record.Release:
		if !c.isHeldBy(o.Value) {
			return c, false
		}
		return cell{}, o.Outcome == record.OK
	}
	after, outcome, read := c.do(o.Action, o.Value)
	return after, outcome == o.Outcome && (o.Action != record.Get || read == o.Read)
}

// isHeldBy reports whether the cell is a lock that somebody of that name may hold.
func (c cell) isHeldBy(holder string) bool {
	isKnown := c.value != record.Somebody && holder != record.Somebody
	return c.present && (c.value == holder || !isKnown)
}
