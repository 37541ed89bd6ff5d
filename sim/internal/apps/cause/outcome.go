package cause

import (
	"fmt"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// Outcome is the result of a variant of the case: of one run, or of many if it leaves something to
// chance.
type Outcome struct {
	Runs      int
	Same      int         // of them fail the same way as the case,
	Otherwise int         // and so many in another way,
	By        check.Check // by which judge, in the last of them
}

// Fails reports whether all runs fail the same way.
func (o Outcome) Fails() bool { return o.Same == o.Runs }

// String returns the outcome in few words.
func (o Outcome) String() string {
	text := ""
	switch {
	case o.Runs > 1:
		text = fmt.Sprintf("%d of %d fail", o.Same, o.Runs)
	case o.Same == 1:
		return "fails"
	case o.Otherwise == 0:
		return "passes"
	default:
		return fmt.Sprintf("fails differently (%v)", o.By)
	}
	if o.Otherwise > 0 {
		text += fmt.Sprintf(", %d differently (%v)", o.Otherwise, o.By)
	}
	return text
}

// add counts one more run. Requests without an answer at the end are no failure here, because the
// case ends as soon as it has failed.
func (o *Outcome) add(found lab.Conviction, first *check.Violation) {
	o.Runs++
	switch v := found.Violation; {
	case v == nil || v.Check == check.Finished && first.Check != check.Finished:
	case v.IsLike(first):
		o.Same++
	default:
		o.Otherwise++
		o.By = v.Check
	}
}

// try runs a variant of the case: once, or with [Tries] fixed seeds if it leaves to chance what the
// case did not.
func (f *finder) try(s *scenario.Scenario) (o Outcome) {
	found := f.convict(s, f.seed)
	if !f.frozen || f.convict(s, ^f.seed).Hash == found.Hash {
		o.add(found, &f.first)
		return o
	}
	for seed := range uint64(Tries) {
		o.add(f.convict(s, ^seed), &f.first)
	}
	return o
}

func (f *finder) convict(s *scenario.Scenario, seed uint64) lab.Conviction {
	if f.isOver() {
		return lab.Conviction{}
	}
	return f.lab.Convict(s, seed, f.most())
}

// isOver reports whether there is no time for another run.
func (f *finder) isOver() bool {
	f.over = f.over || f.options.GoOn != nil && !f.options.GoOn()
	return f.over
}

// most limits the events of a variant to a few times as many as the case has.
func (f *finder) most() uint64 { return 3*f.events + 1000 }
