package shrink

import (
	"fmt"

	"raftkv/sim/scenario"
)

// The length of a case depends less on its bug than on its run. A run that needs a rare coincidence
// gives a long case however much is spent on it, whereas another one with the same failure shrinks
// quickly.

// These limits are in events, and apply with a budget of up to [DefaultEvents]. They grow with a
// larger one.
const (
	originalEvents = 4_000_000  // for shrinking the given run
	findingEvents  = 10_000_000 // for finding the others
	otherEvents    = 2_000_000  // for shrinking each of them
	finalEvents    = 8_000_000  // for shrinking any run whose case has become short

	otherRuns      = 4
	generationCost = 1000 // of one scenario, in events
)

// shrinkGenerated implements [Shrink] for a run of o.Generator.
func shrinkGenerated(s *scenario.Scenario, seed uint64, o Options) (best Case, fails bool) {
	all := newShrinker(s, o)
	scale := max(1, o.Events/DefaultEvents)
	shrink := func(s *scenario.Scenario, seed, events uint64) (Case, bool) {
		h := newShrinker(s, o)
		h.options.Events = min(events*scale, o.Events-all.spent)
		h.options.Progress = func(c *Case) {
			if c.isShort() {
				h.options.Events = min(finalEvents*scale, o.Events-all.spent)
			}
			if o.Progress != nil && (!fails || c.isBetterThan(&best)) {
				o.Progress(c)
			}
		}
		defer func() { all.spend(h.spent) }()
		return h.shrink(s, seed)
	}

	best, fails = shrink(s, seed, originalEvents)
	if !fails {
		return best, false
	}

	var found, finding uint64
	for other := seed + 1; !best.isShort() && !all.stopped && found < otherRuns &&
		finding < findingEvents*scale; other++ {
		generated := o.Generator.ForSeed(other)
		if generated.Cluster.ByHand.After != 0 {
			finding += generationCost
			continue
		}
		run := all.lab.Convict(generated, other, otherEvents/100) // a longer one shrinks too slowly
		finding += run.Events + generationCost
		all.spend(run.Events + generationCost)
		if all.stopped || run.Violation == nil || !run.IsLike(&best.Violation) {
			continue
		}

		found++
		if c, ok := shrink(generated, other, otherEvents); ok && c.isBetterThan(&best) {
			best = c
			best.OtherSeed = new(other)
		}
	}

	best.Stopped = all.stopped || (best.Stopped && !best.isShort())
	return best, true
}

func (c *Case) isShort() bool { return c.Lines() <= smallLines }

// OtherSeedNote returns the sentences that follow the name of the given run if the case comes from
// another seed, and otherwise "".
func (c *Case) OtherSeedNote() string {
	if c.OtherSeed == nil {
		return ""
	}
	return fmt.Sprintf("That run did not shrink to a short case, so this one comes from seed %d, "+
		"which fails in the same way. It may have a different cause, so confirm a fix on the "+
		"original run too.", *c.OtherSeed)
}
