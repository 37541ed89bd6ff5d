package lab

import (
	"slices"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/render/inspect"
	"raftkv/sim/internal/wholeserver/postmortem"
	"raftkv/sim/internal/wholeserver/stacks"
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
	l.begin(s, nil)
	l.resetWorld(s, e.seed)
	if e.reseed != nil {
		e.reseed(l.world)
	}
	ending := l.world.Run()
	l.finishChecks(ending)
	run := &l.explainer.(*wholeExplainer).wholeRun
	run.takeViolations(&l.checker)
	isUndecided := func(c check.Check) bool { return l.checker.Status(c) == check.Undecided }
	run.hasPassed = len(run.violations) == 0 && !ending.CutShort() &&
		!slices.ContainsFunc(check.Checks(), isUndecided)
	return run
}

// withoutLosses returns the repetition in which power losses discard nothing.
func (e *wholeExplainer) withoutLosses() *wholeRun {
	if e.lossless == nil {
		s := *e.scenario
		s.Cluster.Server.Disk.LoseUnsynced = false
		e.lossless = e.repeat(new(Lab), &s)
		e.spent += e.lossless.events
	}
	return e.lossless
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

// recurs reports whether a repetition has the failure v of the run.
func (e *wholeExplainer) recurs(other *wholeRun, v *check.Violation) bool {
	return slices.ContainsFunc(other.violations, func(w *check.Violation) bool {
		return e.identify(other, w) == check.Identity(v)
	})
}

// failureEvents is the budget for the runs of one failure that its identity does not need. It
// counts events, so that the verdict is the same on every machine.
const failureEvents = 100_000

// canRepeat reports whether the budget has room for another run of the given length.
func (e *wholeExplainer) canRepeat(events uint64) bool {
	const required = 2 // the run and its confirmation
	return (required+1)*events+e.spent <= failureEvents
}

// testLossless tests whether v depends on the changes that power losses have discarded before it.
func (e *wholeExplainer) testLossless(v *check.Violation, events uint64) postmortem.Lossless {
	if !e.log.HasLosses(v.Event) {
		return postmortem.FailsAlike
	}
	if e.lossless == nil && !e.canRepeat(events) {
		return postmortem.Untested
	}
	switch other := e.withoutLosses(); {
	case other.hasPassed:
		return postmortem.Passes
	case check.IsWrongRead(v) && !e.log.NeedsLoss(v, other.wrongReads()), e.recurs(other, v):
		return postmortem.FailsAlike
	}
	return postmortem.FailsOtherwise
}

// testLosses finds the losses on which v depends, as far as the budget allows for a run of the
// given length.
func (e *wholeExplainer) testLosses(v *check.Violation, events uint64) postmortem.Reruns {
	tested := postmortem.Reruns{Lossless: e.testLossless(v, events)}
	if tested.Lossless == postmortem.FailsAlike || tested.Lossless == postmortem.Untested {
		return tested
	}
	tested.Harmless = e.log.HarmlessFiles(v, func(spares func(string) bool) bool {
		if !e.canRepeat(events) {
			tested.IsCutShort = true
			return false
		}
		other := e.repeat(&Lab{spares: spares}, e.scenario)
		e.spent += other.events
		return e.recurs(other, v)
	})
	return tested
}
