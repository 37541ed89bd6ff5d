package check

import (
	"github.com/anishathalye/porcupine"

	"raftkv/sim/record"
)

// Many requests for a lock end without an answer, and they are all alike. If a later one can have
// an effect at some place, an earlier one can have it there instead. So the search only tries
// orders in which they have an effect in the order in which they were made. Otherwise it would
// never end.

// turns are the places of such requests among those with the same action.
type turns map[*record.Operation]int

// lock is a cell that counts the requests without an answer that had their turn.
type lock struct {
	cell
	acquired, released int
}

func turnsIn(calls []porcupine.Operation) turns {
	t := make(turns)
	next := make(map[record.Operation]int) // by action and key
	for _, call := range calls {
		o := call.Input.(*record.Operation)
		isLock := o.Action == record.Acquire || o.Action == record.Release
		if isLock && o.Value == record.Somebody && !returned(o) {
			kind := record.Operation{Action: o.Action, Key: o.Key}
			t[o] = next[kind]
			next[kind]++
		}
	}
	return t
}

// lockStep is a step of the search if there are such requests.
func (s *search) lockStep(state, input, output any) (bool, any) {
	l := state.(lock)
	if turn, waits := s.turns[input.(*record.Operation)]; waits {
		count := &l.acquired
		if input.(*record.Operation).Action == record.Release {
			count = &l.released
		}
		if turn != *count {
			return false, state
		}
		*count++
	}
	ok, after := s.step(l.cell, input, output)
	l.cell = after.(cell)
	return ok, l
}
