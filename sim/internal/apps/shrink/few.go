package shrink

import (
	"slices"

	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

// turning are the kinds of records that are tried as triggers of faults, in this order: those that
// a person would name as a cause, and those after which a fault does the most harm.
var turning = []record.Kind{
	record.BecameLeader, record.BecameCandidate, record.Appended, record.Committed,
	record.Persisted, record.Delivered, record.Returned, record.Crashed, record.Restarted,
	record.Truncated, record.SnapshotTaken, record.SnapshotInstalled,
}

// whens returns the triggers to try: none, which leaves the fault its time, and then the first and
// the second record of each kind.
func whens() []coverage.Condition {
	all := []coverage.Condition{{}}
	for _, nth := range []uint32{1, 2} {
		for _, kind := range turning {
			all = append(all, coverage.Condition{What: coverage.OfKind(kind), Nth: nth})
		}
	}
	return all
}

// withFew tries the case with one or two faults that strike at the right moment, and without
// requests. Much of a case often serves only to let one fault strike then.
func (h *search) withFew() bool {
	faults := h.best.Scenario.Cluster.Faults
	if len(faults) == 0 || len(faults) > fewMax {
		return false
	}
	for _, asked := range []bool{false, true} {
		if asked && len(faults) == 1 || !asked && h.best.Scenario.Cluster.Requests() == 0 {
			continue // nothing would be left out
		}
		if h.withOne(faults, asked) || len(faults) > 2 && h.withTwo(faults, asked) {
			return true
		}
	}
	return false
}

// fewMax is the greatest number of faults of which all pairs are tried.
const fewMax = 6

// withOneStall tries the case with one of its stalls: alone, where it holds the first thread that
// comes to its line, or with all faults that are no stalls. A race takes one thread that is late.
// The others change all that comes after them, so they are hard to leave out one by one.
func (h *search) withOneStall() bool {
	var stalls, others []fault.Fault
	for _, f := range h.best.Scenario.Cluster.Faults {
		if f.Do == record.Stall {
			stalls = append(stalls, f)
		} else {
			others = append(others, f)
		}
	}
	for i, f := range slices.Backward(stalls) {
		first := f
		first.At, first.When, first.After = 0, coverage.Condition{}, ""
		switch {
		case i+stallsTried < len(stalls):
			return false
		case len(stalls)+len(others) > 1 && h.tryFaults(true, first),
			len(stalls) > 1 && h.tryFaults(true, append(slices.Clone(others), f)...):
			return true
		}
	}
	return false
}

// stallsTried is how many stalls are tried as the only one, from the last on.
const stallsTried = 20

func (h *search) withOne(faults []fault.Fault, asked bool) bool {
	for _, f := range faults {
		for _, when := range whens() {
			if h.tryFaults(asked, at(f, when)) {
				return true
			}
		}
	}
	return false
}

func (h *search) withTwo(faults []fault.Fault, asked bool) bool {
	for i := range faults {
		for j := range i {
			for _, first := range whens() {
				for _, second := range whens() {
					if h.tryFaults(asked, at(faults[j], first), at(faults[i], second)) {
						return true
					}
				}
			}
		}
	}
	return false
}

// tryFaults tries the best case with only those faults and no message exceptions and, unless asked
// is true, without requests.
func (h *search) tryFaults(asked bool, faults ...fault.Fault) bool {
	s := h.best.Scenario.Copy()
	s.Cluster.Faults, s.Cluster.Network.Exceptions = faults, nil
	if !asked {
		s.Cluster.Client.Script, s.Cluster.Client.Requests = nil, 0
	}
	return h.try(s)
}

// at returns the fault with that trigger, or with its own time if there is none.
func at(f fault.Fault, when coverage.Condition) fault.Fault {
	if when.What != 0 {
		f.At, f.When, f.After = 0, when, ""
	}
	return f
}
