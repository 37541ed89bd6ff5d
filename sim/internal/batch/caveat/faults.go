package caveat

import (
	"slices"

	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// NoFaultBegan is the reason why a batch is inconclusive if [Faultless.IsInconclusive] is true.
const NoFaultBegan = "none of the scenario's faults began in any run. Start one at a time " +
	`within the run, such as at = "1s", or change the scenario so that its trigger occurs. If ` +
	"no fault should begin, say so in expect.at_most"

// NeedsFaults reports whether the user has listed a fault in s that is meant to begin. A fault that
// expect.at_most forbids is not, and neither is one that only follows another.
func NeedsFaults(s *scenario.Scenario) bool {
	isForbidden := func(m coverage.Mark) bool {
		return slices.Contains(s.Expect.AtMost, scenario.MarkTimes{Mark: m})
	}
	mayBegin := func(f fault.Fault) bool {
		isUntriggered := !f.AtMoment() && slices.ContainsFunc(s.Expect.AtMost,
			func(m scenario.MarkTimes) bool {
				return m.Mark == f.When.What && m.Times < uint64(f.When.Nth)
			})
		return f.After == "" && !isUntriggered && !isForbidden(coverage.OfFault(f.Do))
	}
	return s.Has("fault.do") && !s.Generates() &&
		!isForbidden(coverage.OfKind(record.FaultBegan)) &&
		slices.ContainsFunc(s.Cluster.Faults, mayBegin)
}

// Faultless counts the passing runs in which none of the scenario's listed faults began.
type Faultless uint64

// minFaultless is the number of runs that show that a trigger is absent, and not only rare.
const minFaultless = 20

// IsInconclusive reports whether a batch of that many runs has not tested its faults.
func (f Faultless) IsInconclusive(runs uint64) bool {
	return runs >= minFaultless && uint64(f) == runs
}
