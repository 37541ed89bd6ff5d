package shrink

import (
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

// triggerKinds lists the kinds of records that are tried as fault triggers, in order. Each is
// either an event that a reader would recognize as a cause, or one after which a fault does the
// most harm.
var triggerKinds = []record.Kind{
	record.BecameLeader, record.BecameCandidate, record.Appended, record.Committed,
	record.Persisted, record.Delivered, record.Returned, record.Crashed, record.Restarted,
	record.Truncated, record.SnapshotTaken, record.SnapshotInstalled,
}

// triggers returns the triggers to try. The first is the empty condition, which keeps the fault's
// own start time. The rest match the first and second record of each kind in triggerKinds.
func triggers() []coverage.Condition {
	all := []coverage.Condition{{}}
	for _, nth := range []uint32{1, 2} {
		for _, kind := range triggerKinds {
			all = append(all, coverage.Condition{What: coverage.OfKind(kind), Nth: nth})
		}
	}
	return all
}

// withFew tries to reduce the scenario to one or two faults with event triggers, first without
// requests and then with them. Often most of a scenario serves only to time a single fault.
func (h *shrinker) withFew() bool {
	faults := h.best.Scenario.Cluster.Faults
	if len(faults) == 0 || len(faults) > fewMax {
		return false
	}
	for _, keepRequests := range []bool{false, true} {
		if keepRequests && len(faults) == 1 ||
			!keepRequests && h.best.Scenario.Cluster.Requests() == 0 {
			continue // nothing would be removed
		}
		if h.withOne(faults, keepRequests) || len(faults) > 2 && h.withTwo(faults, keepRequests) {
			return true
		}
	}
	return false
}

// fewMax is the maximum number of faults for which withFew tries all pairs.
const fewMax = 6

func (h *shrinker) withOne(faults []fault.Fault, keepRequests bool) bool {
	for _, f := range faults {
		for _, when := range triggers() {
			if h.tryFaults(keepRequests, withTrigger(f, when)) {
				return true
			}
		}
	}
	return false
}

func (h *shrinker) withTwo(faults []fault.Fault, keepRequests bool) bool {
	for i := range faults {
		for j := range i {
			for _, first := range triggers() {
				for _, second := range triggers() {
					if h.tryFaults(keepRequests, withTrigger(faults[j], first),
						withTrigger(faults[i], second)) {
						return true
					}
				}
			}
		}
	}
	return false
}

// tryFaults tries the current scenario with only the given faults. It removes the [[message]]
// tables, which drop, delay, or duplicate single messages. It also removes the requests unless
// keepRequests is set.
func (h *shrinker) tryFaults(keepRequests bool, faults ...fault.Fault) bool {
	s := h.best.Scenario.Copy()
	s.Cluster.Faults, s.Cluster.Network.Exceptions = faults, nil
	if !keepRequests {
		s.Cluster.Client.Script, s.Cluster.Client.Requests = nil, 0
	}
	return h.try(s)
}

// withTrigger returns f with the given trigger, or unchanged if the condition is empty.
func withTrigger(f fault.Fault, when coverage.Condition) fault.Fault {
	if when.What != 0 {
		f.At, f.When, f.After, f.Wait = 0, when, "", 0
	}
	return f
}
