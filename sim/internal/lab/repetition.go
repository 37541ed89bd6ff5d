package lab

import (
	"slices"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/encoding/stacks"
	"raftkv/sim/internal/render/inspect"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/wholeserver/postmortem"
	"raftkv/sim/internal/world"
	"raftkv/sim/scenario"
)

// This file repeats a failed run of whole servers with a change, to see what the failure needs.

// A wholeRun is what is kept of a run of whole servers.
type wholeRun struct {
	log        *postmortem.Log
	violations []*check.Violation // including those of [check.Checker.OtherWrongReads]
	goroutines []stacks.Goroutine // at the end; see [Lab.takeGoroutines]
	events     uint64
	hasPassed  bool // set only for a repetition
}

func (run *wholeRun) takeViolations(c *check.Checker) {
	run.violations = nil
	for _, list := range [][]check.Violation{c.Violations(), c.OtherWrongReads()} {
		for i := range list {
			run.violations = append(run.violations, &list[i])
		}
	}
}

func (run *wholeRun) wrongReads() (all []check.Violation) {
	for _, v := range run.violations {
		if check.IsWrongRead(v) {
			all = append(all, *v)
		}
	}
	return all
}

// repeat runs a variant of the scenario in l, with the same seed.
func (e *wholeExplainer) repeat(l *Lab, s *scenario.Scenario) *wholeRun {
	return e.repeatWithTiming(l, s, 0, 0)
}

// repeatWithTiming is like repeat. Unless timing is 0, it selects other latencies and other random
// numbers for the servers after the given time.
func (e *wholeExplainer) repeatWithTiming(
	l *Lab, s *scenario.Scenario, after vtime.Time, timing uint64,
) *wholeRun {
	l.begin(s, nil)
	l.resetWorld(s, e.seed)
	if e.reseed != nil {
		e.reseed(l.world)
	}
	if timing != 0 {
		l.world.RunUntil(AfterInstant(after))
		l.world.Reseed(e.seed + timing)
	}
	ending := l.world.Run()
	l.finishChecks(ending)
	run := &l.explainer.(*wholeExplainer).wholeRun
	run.takeViolations(&l.checker)
	e.repeated += run.events
	isUndecided := func(c check.Check) bool { return l.checker.Status(c) == check.Undecided }
	run.hasPassed = len(run.violations) == 0 && !ending.CutShort() &&
		!slices.ContainsFunc(check.Checks(), isUndecided)
	return run
}

// withoutFaults returns the repetition without faults, which may be the run itself.
func (e *wholeExplainer) withoutFaults() *wholeRun {
	if !e.log.HasFaults() {
		return &e.wholeRun
	}
	if e.faultless == nil {
		e.faultless = e.repeat(&Lab{keepsGoroutines: true}, faultless(e.scenario))
	}
	return e.faultless
}

func faultless(s *scenario.Scenario) *scenario.Scenario {
	calm := *s
	c := &calm.Cluster
	c.Faults, c.Nemesis = nil, nil
	c.Stalls, c.Damage, c.Heal = world.Stalls{}, world.Damage{}, world.Heal{}
	return &calm
}

// healthyGoroutines returns the goroutines of the cluster while it works, if it ever does.
func (e *wholeExplainer) healthyGoroutines() []stacks.Goroutine {
	calm := e.withoutFaults()
	if calm.hasPassed {
		return calm.goroutines
	}
	if event := calm.log.FirstAcknowledgment(); event != 0 && e.healthy == nil {
		e.healthy = inspect.Goroutines(&faultless(e.scenario).Cluster, e.seed, AfterEvent(event))
	}
	return e.healthy
}

// hangOf returns the goroutines of a run at v, or zero if they cannot explain v.
func (e *wholeExplainer) hangOf(run *wholeRun, v *check.Violation) stacks.Hang {
	if !check.LacksProgress(v) || run.log.KeepsExiting(v) {
		return stacks.Hang{}
	}
	return run.log.Hang(v, run.goroutines, e.healthyGoroutines())
}

// healthyLog returns the log of the repetition without faults if that has passed, or else nil.
func (e *wholeExplainer) healthyLog() *postmortem.Log {
	if e.faultless == nil || !e.faultless.hasPassed {
		return nil
	}
	return e.faultless.log
}

// recurs reports whether a repetition has the failure v of the run.
func (e *wholeExplainer) recurs(other *wholeRun, v *check.Violation) bool {
	if check.IsWrongRead(v) {
		return postmortem.HasAlike(v, other.wrongReads())
	}
	return slices.ContainsFunc(other.violations, func(w *check.Violation) bool {
		if check.IsWrongRead(w) {
			return false
		}
		identity, _ := e.identify(other, w)
		return identity == check.Identity(v)
	})
}
