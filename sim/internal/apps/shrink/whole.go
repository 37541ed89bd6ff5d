package shrink

import (
	"slices"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
	"raftkv/sim/record"
)

// This file makes the search cheaper for whole servers. Their failures may be detected long after
// the fault that causes them, and a crash loop starts a server every second until the time limit of
// liveness.

// loopRestarts is the number of restarts after healing for which a candidate's crash loop runs.
const loopRestarts = 8

// shrinkWhole is like shrinkThreaded. It searches for a crash loop with a shorter time limit. A
// server may still recover after that, so the result counts only if it fails with the whole limit.
func (h *shrinker) shrinkWhole() {
	original := h.best
	if h.shortenCrashLoop() {
		h.shrinkThreaded()
		s := h.best.Scenario.Copy()
		s.Cluster.Settle = original.Scenario.Cluster.Settle
		result := h.lab.Convict(s, h.best.Seed, s.Cluster.MaxEvents)
		if v := result.Violation; v != nil && v.IsLike(&original.Violation) {
			h.best.Scenario = s
			h.best.Events = result.Events
			h.best.Violation = *v
			return
		}
	}
	h.first = original
	h.best = original
	h.smallest = original
	h.shrinkThreaded()
}

// shortenCrashLoop tries to lower the time limit of a case whose servers keep restarting after
// healing, and reports whether it has.
func (h *shrinker) shortenCrashLoop() bool {
	if h.best.Violation.Check != check.Liveness {
		return false
	}
	restarts := vtime.Duration(0)
	isHealed := false
	stop := lab.AfterEvent(h.best.Violation.Event)
	h.observer.RunUntil(h.best.Scenario, h.best.Seed, stop, func(r *record.Record) {
		isHealed = isHealed || r.Kind == record.Healed
		if isHealed && r.Kind == record.Restarted {
			restarts++
		}
	})
	if restarts < 2*loopRestarts {
		return false
	}
	s := h.best.Scenario.Copy()
	limit := max(s.Cluster.Settle/restarts, vtime.Second) * loopRestarts
	s.Cluster.Settle = min(s.Cluster.Settle, roundUp(limit, vtime.Second))
	h.first.Scenario = s // see isFair
	return h.try(s)
}

// dropLateFaults bisects the faults by their start, to remove those after the one that makes the
// failure certain. That leaves the run unchanged up to the first of them. It then tries to end the
// fault phase soon after the rest.
func (h *shrinker) dropLateFaults() {
	run := h.observe()
	var starts []vtime.Time
	for _, f := range run.faults {
		starts = append(starts, f.actual.At)
	}
	slices.Sort(starts)
	starts = slices.Compact(starts)

	passes, fails := 0, len(starts) // the numbers of starts with which the case passes and fails
	for fails-passes > 1 && !h.stopped {
		count := (passes + fails) / 2
		s := h.best.Scenario.Copy()
		s.Cluster.Faults = nil
		isEarly := func(f *injection) bool { return f.actual.At < starts[count] }
		for _, f := range world.Filter(run.faults, isEarly) {
			s.Cluster.Faults = append(s.Cluster.Faults, f.listed)
		}
		if h.try(s) {
			fails = count
		} else {
			passes = count
		}
	}

	if fails > 0 {
		s := h.best.Scenario.Copy()
		end := roundUp(starts[fails-1].Sub(0)+2*run.unit, durationStep)
		if end < s.Cluster.Duration {
			s.Cluster.Duration = end
			h.try(s)
		}
	}
	h.updateSmallest()
}
