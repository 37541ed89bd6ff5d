package check

import (
	"math"
	"slices"
	"sort"

	"raftkv/sim/record"
)

// Pending clears are common in the histories of whole servers, and look alike, which would make the
// search exponential. But a pending clear matters only if it takes effect just before a read that
// finds the key missing, and an earlier clear can always take the place of a later one. The search
// therefore only counts how many it has used.

// extractPendingClears moves the clears whose outcome is unknown from h.Requests to h.clears.
func (h *History) extractPendingClears() {
	h.clears = map[string][]uint64{}
	h.Requests = slices.DeleteFunc(h.Requests, func(o record.Operation) bool {
		isPending := o.Action == record.Clear && affectsHistory(&o) && !returned(&o)
		if isPending {
			h.clears[o.Key] = append(h.clears[o.Key], o.Invoked)
		}
		return isPending
	})
}

// A clearState is a cell together with the number of pending clears that have taken effect.
type clearState struct {
	cell
	cleared int
}

// clearStep is like step, but lets the next pending clear take effect if a read needs it.
func (s *search) clearStep(state, input, output any) (bool, any) {
	c, o := state.(clearState), input.(*record.Operation)
	if c.cleared > 0 && output == effectReturned && o.Returned < s.clears[c.cleared-1] {
		return false, state // o cannot follow a clear that was invoked after it had returned
	}
	isAvailable := c.cleared < len(s.clears) && s.clears[c.cleared] < o.Returned
	if c.present && o.Outcome == record.KeyMissing && isAvailable {
		c = clearState{cleared: c.cleared + 1}
	}
	ok, after := s.step(c.cell, input, output)
	c.cell = after.(cell)
	return ok, c
}

// clearsNeeded returns the fewest pending clears that a linearization of w may need. The others
// remain for later segments.
func (w *window) clearsNeeded() int {
	suffices := func(count int) bool {
		limited := *w
		limited.clears = w.clears[:count]
		return limited.linearize(w.requests, math.MaxUint64) != impossible
	}
	if len(w.clears) == 0 || suffices(0) {
		return 0
	}
	return sort.Search(len(w.clears), suffices)
}
