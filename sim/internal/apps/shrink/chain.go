package shrink

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/random"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// chainFaults has faults begin right after something happened, and not at a moment, where the case
// then fails in more worlds that are a little slower or faster.
func (h *search) chainFaults() {
	for i := range h.best.Scenario.Cluster.Faults {
		if !h.best.Scenario.Cluster.Faults[i].AtMoment() {
			continue
		}
		sturdiest, most := h.best, h.sturdiness(h.best.Scenario)
		for _, when := range h.causes(uint64(i + 1)) {
			s := h.best.Scenario.Copy()
			f := &s.Cluster.Faults[i]
			f.At, f.When = 0, when
			before := h.best
			if h.try(s) {
				if tied := h.sturdiness(s); tied > most {
					sturdiest, most = h.best, tied
				}
			}
			h.best = before
		}
		h.best = sturdiest
	}
}

// sturdiness counts the slightly slower or faster worlds in which the scenario still fails.
func (h *search) sturdiness(s *scenario.Scenario) (fails int) {
	for _, percent := range []int64{50, 75, 90, 95, 105, 110, 125, 150, 200} {
		other := *s
		latency, _ := s.Cluster.Network.Latency.Bounds()
		other.Cluster.Network.Latency = random.Constantly(latency * percent / 100)
		if !h.over && h.convict(&other, h.best.Seed).Violation != nil {
			fails++
		}
	}
	return fails
}

// causesMax is how many events before a fault are tried as its trigger.
const causesMax = 12

// causes returns the last events before a fault began, the latest first.
func (h *search) causes(number uint64) []coverage.Condition {
	var found []coverage.Condition
	var seen [record.KindCount][raft.MaxServers + 1]uint32
	began := false
	h.lab.Run(h.best.Scenario, h.best.Seed, func(r *record.Record) {
		if began = began || r.Kind == record.FaultBegan && r.Number == number; began {
			return
		}
		at := coverage.Where(r)
		seen[r.Kind][at]++
		if slices.Contains(turning, r.Kind) {
			found = append(found, coverage.Condition{
				What: coverage.OfKind(r.Kind), Server: at, Nth: seen[r.Kind][at],
			})
		}
	})
	if !began {
		return nil
	}
	slices.Reverse(found)
	return found[:min(len(found), causesMax)]
}
