package linearizability

import (
	"github.com/anishathalye/porcupine"

	"raftkv/sim/internal/analysis/keymodel"
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/record"
)

// A lock history often contains many pending anonymous requests, which are interchangeable: if a
// later one can take effect at some point, an earlier one can take effect there instead. The search
// therefore assumes that they take effect in order of invocation. Without this symmetry reduction,
// the search would not finish in practice.

// turns maps each pending anonymous lock request to its rank among those with the same action and
// key.
type turns map[*record.Operation]int32

func turnsIn(m keymodel.Model, calls []porcupine.Operation) turns {
	t := make(turns)
	next := make(map[record.Operation]int32) // by action and key
	for _, call := range calls {
		o := call.Input.(*record.Operation)
		isLock := m.Row(o.Action).Operands == operation.KeyHolder
		if isLock && o.Value == record.Somebody && !returned(o) {
			group := record.Operation{Action: o.Action, Key: o.Key}
			t[o] = next[group]
			next[group]++
		}
	}
	return t
}

// takeTurn reports whether the ranks let o be linearized next. If so, it counts o in current.
func (s *search) takeTurn(current *state, o *record.Operation) bool {
	turn, waits := s.turns[o]
	if !waits {
		return true
	}
	count := &current.acquired
	if s.model.Row(o.Action).Effect == operation.Removes {
		count = &current.released
	}
	if turn != *count {
		return false
	}
	*count++
	return true
}
