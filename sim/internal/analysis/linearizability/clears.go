package linearizability

import (
	"slices"
	"sort"

	"raftkv/sim/internal/analysis/keymodel"
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/record"
)

// Pending clears are common in the histories of whole servers, and look alike, which would make the
// search exponential. But a pending clear matters only if it takes effect just before a request
// that needs the key to be missing, and an earlier clear can always take the place of a later one.
// The search therefore only counts how many it has used.

// extractPendingClears moves the clears whose outcome is unknown from h.Requests to h.clears. It
// skips a key that some request modifies, because a clear would also change the result of that.
func (h *History) extractPendingClears() {
	isModified := h.keysWith((*operation.Row).IsModifier)
	h.clears = map[string][]uint64{}
	h.Requests = slices.DeleteFunc(h.Requests, func(o record.Operation) bool {
		row := h.Model.Row(o.Action)
		isClear := row.IsBlind() && row.Effect == operation.Removes
		if !isClear || isModified[o.Key] || !h.Model.Matters(&o) || returned(&o) {
			return false
		}
		h.clears[o.Key] = append(h.clears[o.Key], o.Invoked)
		return true
	})
}

// admitClear lets the next pending clear take effect in current if o needs it. It reports whether o
// can follow the clears that have taken effect.
func (s *search) admitClear(current *state, o *record.Operation, known certainty) bool {
	used := int(current.cleared)
	end := uint64(forever)
	if known == effectReturned {
		end = o.Returned
	}
	if used > 0 && end < s.clears[used-1] {
		return false // o cannot follow a clear that was invoked after it had returned
	}
	isAvailable := used < len(s.clears) && s.clears[used] <= end
	if isAvailable && !s.suits(current.State, o, known) && s.suits(keymodel.State{}, o, known) {
		current.State = keymodel.State{}
		current.cleared++
	}
	return true
}

// suits reports whether o has its observed result in a state or, if it is pending, has an effect. A
// pending request without an effect can be linearized last instead.
func (s *search) suits(before keymodel.State, o *record.Operation, known certainty) bool {
	after, ok := s.apply(before, o, known)
	return ok && (known == effectReturned || after != before)
}

// clearsNeeded returns the fewest pending clears that a linearization of w may need. The others
// remain for later segments.
func (w *Window) clearsNeeded() int {
	suffices := func(count int) bool {
		limited := *w
		limited.clears = w.clears[:count]
		return limited.Search() != Impossible
	}
	if len(w.clears) == 0 || suffices(0) {
		return 0
	}
	return sort.Search(len(w.clears), suffices)
}
