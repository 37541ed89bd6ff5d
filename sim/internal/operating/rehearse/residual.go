package rehearse

import (
	"fmt"
	"slices"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
)

// test reports whether, with every seed, the remedy c removes the outage of the trial worst without
// causing a new one. It sets c.fixesAll and c.residual.
func (r *Rehearsal) test(c *remedy, worst trial, o campaign.Options) (bool, error) {
	var plans []*Rehearsal // one per seed
	was := r.outages(worst.kind())
	helps := true
	c.fixesAll = true
	err := campaign.Run(new(campaign.Lines), o, campaign.Work[*Rehearsal]{
		To: uint64(len(r.surveys)),
		At: func(number uint64) campaign.Position { return campaign.Position{Major: number} },
		Label: func(p campaign.Position) string {
			return fmt.Sprintf("%s: #%d", c.advice, p.Major)
		},
		Run: func(world *timelimit.Lab, p campaign.Position) *Rehearsal {
			return r.withRemedy(c, int(p.Major), world)
		},
		Add: func(changed *Rehearsal) bool {
			for _, step := range changed.outages(worst.kind()) {
				step = changed.original(step, len(r.steps))
				c.fixesAll = false
				helps = helps && step != worst.step && slices.Contains(was, step)
			}
			plans = append(plans, changed)
			helps = helps && !changed.surveys[0].isStuck()
			return helps
		},
	})

	if err != nil || !helps {
		return false, err
	}
	if len(plans) < len(r.surveys) {
		r.incomplete = true
		return false, nil
	}
	return r.measure(c, worst, plans, o)
}

// withRemedy returns a rehearsal of the plan as c changes it, for the seed at index n. It has the
// survey and the trials of that seed, but no outcomes.
func (r *Rehearsal) withRemedy(c *remedy, n int, world *timelimit.Lab) *Rehearsal {
	changed := &Rehearsal{plan: r.plan.Copy(), fixedLeader: r.fixedLeader, victims: r.victims}
	changed.plan.Cluster.Faults = nil
	seed := r.seeds.At(uint64(n))
	all := r.surveys[n].faults
	var runs []faultRun
	for step, i := range r.steps {
		runs = append(runs, all[i])
		changed.steps = append(changed.steps, step)
		changed.plan.Cluster.Faults = append(changed.plan.Cluster.Faults,
			r.selfContained(step, all))
	}
	c.change(changed, runs, seed, world)
	changed.surveys = []*survey{changed.survey(seed, world)}
	changed.sortSteps()
	changed.addTrials()
	return changed
}

// measure sets c.residual to the worst outcome of the trials that the recommendation covers. The
// argument plans holds the changed plan of each seed. The result is false if o.Stop is closed
// first, or if no trial applies.
//
// Repeating only the trial worst would understate the outage: a remedy can change which server is
// the leader at a step, and which step is the worst.
func (r *Rehearsal) measure(
	c *remedy, worst trial, plans []*Rehearsal, o campaign.Options,
) (bool, error) {
	var runs []campaign.Position // the indexes of a plan and of its trial
	for n, changed := range plans {
		for i, t := range changed.trials {
			if r.covers(c, worst, changed, t) {
				runs = append(runs, campaign.Position{Major: uint64(n), Minor: uint64(i)})
			}
		}
	}

	done := 0
	err := campaign.Run(new(campaign.Lines), o, campaign.Work[outcome]{
		To: uint64(len(runs)),
		At: func(number uint64) campaign.Position { return runs[number] },
		Label: func(p campaign.Position) string {
			changed := plans[p.Major]
			return c.advice + ": " + changed.describe(changed.trials[p.Minor])
		},
		Run: func(world *timelimit.Lab, p campaign.Position) outcome {
			changed := plans[p.Major]
			seed := r.seeds.At(p.Major)
			return changed.runTrial(changed.trials[p.Minor], seed, changed.surveys[0], world)
		},
		Add: func(result outcome) bool {
			if result.isWorse(&c.residual) {
				c.residual = result
			}
			done++
			return true
		},
	})

	r.incomplete = r.incomplete || done < len(runs)
	return done == len(runs) && c.residual.run != nil, err
}

// covers reports whether the recommendation of c for the trial worst makes a promise about the
// trial t of the changed plan. A recommendation for one step covers that step and those that it
// inserts. It covers the failure of a region only if one fails in the trial worst.
func (r *Rehearsal) covers(c *remedy, worst trial, changed *Rehearsal, t trial) bool {
	step := changed.original(t.step, len(r.steps))
	isInserted := step > len(r.steps)
	was := r.victims[worst.victim]
	now := changed.victims[t.victim]
	switch {
	case t.kind() != worst.kind():
		return false
	case !c.coversPlan() && step != worst.step && !isInserted:
		return false
	case now.name == was.name:
		return true
	case changed.isOutage(noStep, t.victim): // no change of the steps can help
		return false
	}
	return now.servers.Len() == 1 || was.servers.Len() > 1
}

// coversPlan reports whether c is recommended for the whole plan, and not only for the worst step.
func (c *remedy) coversPlan() bool { return c.isPlan && c.fixesAll }

// original maps a step of the modified plan r to the corresponding step of the original plan. The
// argument steps is the number of steps in the original plan.
func (r *Rehearsal) original(step, steps int) int {
	switch {
	case step == noStep:
		return noStep
	case step == len(r.steps):
		return steps
	case r.steps[step] >= steps: // inserted by the remedy
		return steps + 1
	}
	return r.steps[step]
}

// selfContained returns the fault of a step in a form that can be moved independently of the other
// faults:
//
//   - Random times are replaced by the values observed in the run.
//   - If a recovery fault, such as a heal, ended the step, the step gets a duration instead.
//   - If the step waited for a recovery fault, it gets a fixed start time instead.
func (r *Rehearsal) selfContained(step int, all []faultRun) fault.Fault {
	f := *r.fault(step)
	was := &all[r.steps[step]]
	if was.at == vtime.Never {
		return f
	}

	if f.AtWithin.Kind != 0 {
		f.At = was.at
		f.AtWithin = random.Distribution{}
	}
	if f.ForWithin.Kind != 0 {
		f.For = was.end.Sub(was.applied)
		f.ForWithin = random.Distribution{}
	}

	for i := range all {
		other := &r.plan.Cluster.Faults[i]
		if !isRecovery(other) {
			continue
		}
		if f.After != "" && f.After == other.Name {
			f.At = was.at
			f.After = ""
		}
		if f.Do.Lasts() && all[i].at == was.end && was.end > was.at {
			f.For = was.end.Sub(was.applied)
		}
	}
	return f
}

// outages returns the steps that have an outage of kind k.
func (r *Rehearsal) outages(k trialKind) (steps []int) {
	for step := noStep; step <= len(r.steps); step++ {
		for v := range r.victims {
			if k.has(trial{step: step, victim: v}) && r.isOutage(step, v) {
				steps = append(steps, step)
				break
			}
		}
	}
	return steps
}
