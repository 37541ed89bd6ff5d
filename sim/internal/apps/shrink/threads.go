package shrink

import (
	"slices"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/world"
	"raftkv/sim/scenario"
)

// This file shrinks the runs of implementations with their own threads and timers, such as Go
// modules. Such a run cannot be frozen, because the implementation makes its own random choices.
// Removing even an irrelevant fault changes the timing of everything after it, so a race rarely
// survives the removal of faults one at a time.
//
// The shrinker therefore samples variants of the case (see variant.go). A variant keeps a few
// faults, preferably those close to the violation, and most variants move them to the start of a
// short run, where each stall gets a step with the same context (see steps.go). Few variants fail,
// but each is cheap, and one that fails removes many faults at once.

// The search runs in rounds. A round ends after roundRuns variants without a smaller case. After a
// round, the search ends if the case has at most goalLines lines, including the pinned defaults.
// It also ends after idleRounds rounds without a smaller case, or after lastRounds such rounds if
// only the pinned defaults exceed the goal.
const (
	roundRuns  = 60
	idleRounds = 25
	lastRounds = 4
	goalLines  = 30
)

// shrinkThreaded shrinks the current case and pins its defaults.
func (h *shrinker) shrinkThreaded() {
	h.seeds = 1
	if h.tryWithoutFaults() {
		h.best.Pinned = slices.Clone(blackBoxTimeouts)
		return
	}

	h.endAtViolation()
	if h.whole {
		h.dropLateFaults()
	}
	h.removeEachFault()

	v := variants{current: h.observe()}
	v.original = v.current
	var tidied *scenario.Scenario
	for idle := 0; idle < idleRounds && !h.stopped; idle++ {
		lines := h.best.Lines()
		h.sampleVariants(&v)
		few := len(h.best.Scenario.Cluster.Faults) <= tidyFaults
		if h.best.Scenario != tidied && (few || idle >= tidyRounds) {
			h.tidy()
			tidied = h.best.Scenario
			v.current = h.observe()
			if h.isAtGoal() {
				return
			}
		}
		if h.best.Lines() < lines {
			idle = -1
		} else if lines <= goalLines && idle+1 >= lastRounds {
			break
		}
	}

	h.pinDefaults()
}

// tryWithoutFaults tries to remove all faults. For black boxes, it then tries to remove the clients
// and the settings too, and reports whether it has. Such a failure needs no search, which is costly
// if the servers exit at every start.
func (h *shrinker) tryWithoutFaults() bool {
	s := h.best.Scenario.Copy()
	s.Cluster.Faults = nil
	if !h.try(s) || !s.Cluster.Server.IsBlackBox() {
		return false
	}
	defer h.updateSmallest()
	o := outlineOf(&h.best)
	o.keepDuration = true
	isProtocol := func(d *scenario.Setting) bool { return d.Path() == "protocol" }
	s = o.read(world.Filter(o.settings, isProtocol), &h.best)
	if s == nil {
		return false
	}
	c := &s.Cluster
	old := &h.best.Scenario.Cluster
	c.Clients = 0
	restoreBlackBox(c, old)
	c.Network.Latency = old.Network.Latency
	if !h.isFair(s) { // the default disk is slower
		c.Server.Disk.Fsync = old.Server.Disk.Fsync
	}
	return h.try(s)
}

// removeEachFault tries to remove the faults of a small case one at a time. If runs are long, a
// round of variants could use up the budget before [shrinker.tidy] does so.
func (h *shrinker) removeEachFault() {
	count := len(h.best.Scenario.Cluster.Faults)
	if count < 2 || count > tidyFaults {
		return
	}
	for i := count - 1; i >= 0; i-- {
		if s := h.best.Scenario.Copy(); i < len(s.Cluster.Faults) {
			s.Cluster.Faults = slices.Delete(s.Cluster.Faults, i, i+1)
			h.try(s)
		}
	}
	h.updateSmallest()
}

// A round ends with [shrinker.tidy] if the case has at most tidyFaults faults. With more faults,
// sampling variants usually makes faster progress, so tidy waits for tidyRounds idle rounds.
const (
	tidyFaults = 6
	tidyRounds = 3
)

// isAtGoal reports whether the current case is small enough. If so, it pins the case's defaults.
func (h *shrinker) isAtGoal() bool {
	if h.best.Lines() > goalLines {
		return false
	}
	h.pinDefaults()
	if h.best.Lines() > goalLines {
		h.best.Pinned = nil
		return false
	}
	return true
}

// sampleVariants runs variants of the current case until roundRuns of them in a row have yielded no
// smaller case. A failing variant of the same size also replaces the case, because it may be easier
// to shrink.
func (h *shrinker) sampleVariants(v *variants) {
	for left := roundRuns; left > 0 && !h.stopped; {
		lines := h.best.Lines()
		spent := h.spent
		layout := v.nextLayout(&h.best)
		runs, failed := h.tryVariant(v, layout)
		v.spent[layout] += max(h.spent-spent, minVariantEvents)
		left -= max(runs, 1)
		if !failed {
			continue
		}
		h.endAtViolation()
		v.current = h.observe()
		if h.best.Lines() < lines {
			left = roundRuns
		}
	}
}

// minVariantEvents is the cost of a variant that is not run because it is invalid or too large.
const minVariantEvents = 100

// stallsPerVariant is the number of stalls that tryVariant tries to add to a variant.
const stallsPerVariant = 4

// tryVariant runs a new variant. If it passes, tryVariant adds one of the case's stalls to it and
// runs it again, several times. Occasionally it keeps an added stall, for races that need more than
// one. It returns the number of runs, and reports whether one of them became the current case.
func (h *shrinker) tryVariant(v *variants, l layout) (runs int, failed bool) {
	base := v.generate(&h.best, l)
	steps, failed := h.runVariant(base)
	if steps == nil {
		return 0, false
	}
	runs++
	for range stallsPerVariant {
		if failed || l == inPlace || h.stopped {
			break
		}
		next := v.withStall(base, steps)
		nextSteps, nextFailed := h.runVariant(next)
		if nextSteps == nil {
			continue
		}
		runs++
		failed = nextFailed
		if v.oneIn(6) {
			base, steps = next, nextSteps
		}
	}
	return runs, failed
}

// runVariant runs c and returns its steps. If c fails in the same way, it becomes the current case.
// runVariant returns nil without running c if c is nil, invalid, unfair, or too large.
func (h *shrinker) runVariant(c *Case) (steps *stepLog, failed bool) {
	if c == nil || !h.isFair(c.Scenario) || c.Lines() > h.best.Lines() {
		return nil, false
	}
	if _, err := scenario.Parse("", c.Scenario.Short()); err != nil {
		return nil, false
	}
	steps = new(stepLog)
	end := h.observer.RunUntil(c.Scenario, c.Seed, lab.AfterEvent(h.eventLimit()), steps.observe)
	h.spend(end.World.Event)
	if end.Violation == nil || (!h.whole && !end.Violation.IsLike(&h.best.Violation)) {
		return steps, false
	}
	result := h.run(c.Scenario, c.Seed)
	return steps, result.Violation != nil && h.accept(c.Scenario, c.Seed, &result)
}

// tidy removes the parts of the current case that it does not need with its own seed.
func (h *shrinker) tidy() {
	h.removeParts()
	h.removeFaultTimes()
	h.round()
	h.endAtViolation()
}

// removeFaultTimes tries to start each fault at time 0, and to let it last until the cluster heals.
func (h *shrinker) removeFaultTimes() {
	for i := range h.best.Scenario.Cluster.Faults {
		if s := h.best.Scenario.Copy(); s.Cluster.Faults[i].At != 0 {
			s.Cluster.Faults[i].At = 0
			h.try(s)
		}
		if s := h.best.Scenario.Copy(); s.Cluster.Faults[i].For != 0 {
			s.Cluster.Faults[i].For = 0
			h.try(s)
		}
	}
}

// endAtViolation tries to end the fault phase soon after the violation, and to remove the faults
// that have not begun by then. It then reports the case if it is the smallest so far.
func (h *shrinker) endAtViolation() {
	s := h.best.Scenario.Copy()
	c := &s.Cluster
	c.Faults = nil
	for _, f := range h.observe().faults {
		c.Faults = append(c.Faults, f.listed)
	}
	c.Duration = min(c.Duration, roundUp(h.best.Violation.At.Sub(0)+1, durationStep))
	old := &h.best.Scenario.Cluster
	if c.Duration < old.Duration || len(c.Faults) < len(old.Faults) {
		h.try(s)
	}
	h.updateSmallest()
}
