package replay

import (
	"cmp"
	"slices"

	"raftkv/sim/internal/lab"
	"raftkv/sim/scenario"
)

// An Outcome is the result of a search.
type Outcome struct {
	Runs int // number of similar runs, including the failing one
	// Failing is the first similar run with the most relevant failure, with its seed. It is nil if
	// none is more relevant than the saved run.
	Failing *scenario.Scenario
	Hung    *lab.Result // the result of the failing run if it hangs, or else nil
	Unmet   int         // similar runs that, like the saved run, miss an expectation
	Passed  int         // similar runs that pass
	Others  []lab.OtherFailure

	Controls lab.Controls // of Failing

	saved      scenario.Saved
	best       relevance // of Failing, or else of the saved run
	isOriginal bool      // Failing is the run of [scenario.Saved].Origin
}

// A relevance orders the failures that a search can meet. Zero means no failure.
type relevance int

const (
	knownFailure relevance = iota + 1
	otherFailure
	savedFailure
)

// otherOf returns the failure of r if it is known to differ from the saved one, or else nil.
func otherOf(saved scenario.Saved, r *lab.Result) *lab.OtherFailure {
	if saved.Symptom == "" || len(r.Symptoms) == 0 {
		return nil
	}
	if c := r.Compare(saved); c == nil || c.SameFailure {
		return nil
	}
	return &lab.OtherFailure{
		Symptom: r.Symptoms[0], Identity: r.Identity(), Known: r.IsKnownFailure(),
	}
}

// newOutcome returns the outcome before the first similar run. r is the result of the saved run.
func newOutcome(saved scenario.Saved, r *lab.Result) Outcome {
	o := Outcome{saved: saved}
	if other := otherOf(saved, r); other != nil {
		other.Seed = r.Seed
		o.best = o.addOther(*other)
	}
	return o
}

// add counts a similar run, and reports whether it ends the search.
func (o *Outcome) add(a attempt) (isFound bool) {
	o.Runs++
	if a.passed {
		o.Passed++
	}
	if a.unmet && o.saved.Failure == scenario.FailureUnmet {
		o.Unmet++
	}
	if a.failing == nil {
		return false
	}
	found := savedFailure
	if a.other != nil {
		found = o.addOther(*a.other)
	}
	if found > o.best {
		o.best = found
		o.Failing = a.failing
		o.Hung = a.hung
		o.isOriginal = a.isOriginal
		o.Controls = a.controls
	}
	return found == savedFailure
}

// addOther counts a run that has failed in another way than the saved one.
func (o *Outcome) addOther(f lab.OtherFailure) relevance {
	i := slices.IndexFunc(o.Others, func(g lab.OtherFailure) bool {
		return g.Identity == f.Identity
	})
	if i < 0 {
		i = len(o.Others)
		o.Others = append(o.Others, f)
	}
	o.Others[i].Runs++
	o.Others[i].Seed = cmp.Or(o.Others[i].Seed, f.Seed)
	if f.Known {
		return knownFailure
	}
	return otherFailure
}

// Compare compares r with the saved run, as [lab.Result.Compare] does, and adds the outcome of the
// search. If the search found a failing run, r must be its result.
func (o Outcome) Compare(saved scenario.Saved, r *lab.Result) *lab.Comparison {
	c := r.Compare(saved)
	if o.Runs == 0 {
		return c
	}
	// r.Compare returns nil if it cannot tell r from the saved run. That happens if r has the same
	// failure and the saved file has no trace hash.
	if c == nil {
		c = &lab.Comparison{Version: saved.Version, Failure: saved.Failure, SameFailure: true}
		c.Identity = saved.Identity
	}
	c.SimilarRuns = o.Runs
	c.SimilarUnmet = o.Unmet
	c.Similar = o.Failing != nil
	if saved.Symptom != "" {
		c.Symptom = saved.Symptom
		c.Identity = saved.Identity
		c.Original = o.isOriginal
		c.SimilarPassed = o.Passed
	}
	return c
}
