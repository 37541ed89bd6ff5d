package lab

import (
	"slices"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/lab/hint"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// An Assessment lists the checks and the expectations that a run has failed.
type Assessment struct {
	Checks     []Verdict         // one per check, in a fixed order
	Searched   uint64            // requests in the full linearizability search; see [Lab.Thorough]
	Exempt     Exemptions        // what the checks have left out
	Violation  *check.Violation  // the first violation, or nil; known failures come last
	Violations []check.Violation // the first violation of each check
	Excused    []check.Violation // violations that do not count; the message gives the reason

	Unmet             []string      // descriptions of the unmet expectations
	UnmetExpectations []Expectation // the Expectation for each element of Unmet

	Stuck string // why the run hung; if set, only its violations so far are known

	misses       []Miss          // the elements of Unmet that are limits
	missedAt     map[string]Stop // by the key of an expectation; see [MissedAt]
	isExpected   bool            // the scenario expects a violation, and no other one has occurred
	unexpected   string          // see [Lab.whyUnexpected]
	consequences check.Set       // further checks whose later violations a verdict lists
	hang         *hangPoint      // nil unless [Hung] has repeated the run
}

// assess compares r with the expectations of s, and sets its status.
func (l *Lab) assess(s *scenario.Scenario, r *Result) {
	l.compareViolation(&s.Expect, r)
	if l.manualAfter != 0 {
		l.checkSteps(&s.Expect, r)
	} else {
		l.checkCompleteRun(s, r)
		l.addHints(s, r)
	}

	// A run that has not tested its scenario shows nothing, even if no check has failed.
	if r.status() == Pass && hint.IsUntested(s, r.Hash.String(), r.missed) {
		r.inconclusive = untestedLimit
	}
	r.Status = r.status()
}

// compareViolation notes whether the scenario expects the violation of r.
func (l *Lab) compareViolation(e *scenario.Expect, r *Result) {
	r.unexpected = l.whyUnexpected(e, r)
	r.isExpected = e.Result == "fail" && r.unexpected == ""
}

// status returns the status that follows from the parts of r, as far as they are filled in. The
// cases are in the order of precedence.
func (r *Result) status() Status {
	switch {
	case r.inconclusive.Reason != "":
		return Undecided
	case r.Violation != nil && !r.isExpected:
		return Violated
	case r.Violation == nil && r.undecided():
		return Undecided
	case len(r.Unmet) > 0:
		return Unmet
	}
	return Pass
}

func (r *Result) undecided() bool {
	return r.Ending == record.Exhausted || r.Ending == record.Flooded ||
		r.Ending == record.Stormed ||
		slices.ContainsFunc(r.Checks, func(v Verdict) bool { return v.Status == check.Undecided })
}

// checked returns the part of an assessment that comes from the checker.
func (l *Lab) checked() Assessment {
	return Assessment{
		Searched:   l.checker.Searched(),
		Exempt:     l.exemptions(),
		Violation:  l.explainer.MainViolation(&l.checker),
		Violations: l.checker.Violations(),
		Excused:    l.checker.Excuses(),
	}
}

// Verdict is the result of one check.
type Verdict struct {
	Check     check.Check
	Status    check.Status
	Exercised uint64 // number of times that the check had something to verify
}

// verdicts returns the value of [Assessment.Checks] for r.
func (l *Lab) verdicts(s *scenario.Scenario, r *Result) []Verdict {
	checks := check.Checks()
	all := make([]Verdict, 0, len(checks))
	for _, c := range checks {
		v := Verdict{c, l.checker.Status(c), l.checker.Exercised(c)}
		if c == check.Liveness && v.Status == check.OK && l.finished(r).EndsWithoutLeader(s) {
			v.Exercised = 0
		}
		all = append(all, v)
	}

	status := l.checker.Status(check.Assertion)
	if status == check.Violated || (status == check.Undecided && r.Violation == nil) {
		all = append(all, Verdict{check.Assertion, status, 1})
	}
	return all
}
