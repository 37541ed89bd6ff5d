package shrink

import (
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/random"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// chainFaults replaces the fixed start time of each fault with an event trigger, if that makes the
// failure more robust to changes in latency.
func (h *shrinker) chainFaults() {
	for i := range h.best.Scenario.Cluster.Faults {
		if !h.best.Scenario.Cluster.Faults[i].AtMoment() {
			continue
		}
		mostRobust := h.best
		bestScore := h.robustness(h.best.Scenario)
		for _, when := range h.precedingEvents(uint64(i + 1)) {
			s := h.best.Scenario.Copy()
			f := &s.Cluster.Faults[i]
			f.At = 0
			f.When = when
			f.Wait = 0
			before := h.best
			if h.try(s) {
				if score := h.robustness(s); score > bestScore {
					mostRobust = h.best
					bestScore = score
				}
			}
			h.best = before
		}
		h.best = mostRobust
	}
}

// robustness runs s with several multiples of its network latency and returns how many of those
// runs still fail.
func (h *shrinker) robustness(s *scenario.Scenario) (fails int) {
	for _, percent := range []int64{50, 75, 90, 95, 105, 110, 125, 150, 200} {
		other := *s
		latency, _ := s.Cluster.Network.Latency.Bounds()
		other.Cluster.Network.Latency = random.Constantly(latency * percent / 100)
		if !h.stopped && h.run(&other, h.best.Seed).Violation != nil {
			fails++
		}
	}
	return fails
}

// triggerKinds lists the kinds of records that are tried as fault triggers, in order. Each is
// either an event that a reader would recognize as a cause, or one after which a fault does the
// most harm.
var triggerKinds = []record.Kind{
	record.BecameLeader, record.BecameCandidate, record.Appended, record.Committed,
	record.Persisted, record.Delivered, record.Returned, record.Crashed, record.Restarted,
	record.Truncated, record.SnapshotTaken, record.SnapshotInstalled,
}

// triggersMax is the number of events before a fault that are tried as its trigger.
const triggersMax = 12

// precedingEvents returns trigger conditions for the events just before a fault began, latest
// first. The fault is identified by its number.
func (h *shrinker) precedingEvents(number uint64) []coverage.Condition {
	var found []coverage.Condition
	var seen [record.KindCount][raft.MaxServers + 1]uint32
	began := false
	h.lab.Run(h.best.Scenario, h.best.Seed, func(r *record.Record) {
		began = began || (r.Kind == record.FaultBegan && r.Number == number)
		if began {
			return
		}
		at := coverage.ServerOf(r)
		seen[r.Kind][at]++
		if slices.Contains(triggerKinds, r.Kind) {
			found = append(found, coverage.Condition{
				What: coverage.OfKind(r.Kind), Server: at, Nth: seen[r.Kind][at],
			})
		}
	})
	if !began {
		return nil
	}
	slices.Reverse(found)
	return found[:min(len(found), triggersMax)]
}
