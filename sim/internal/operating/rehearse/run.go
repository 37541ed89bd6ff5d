package rehearse

import (
	"cmp"
	"fmt"
	"slices"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/vtime"
)

// These limits bound the work of a rehearsal without -seeds. A unit of work is one request or one
// heartbeat interval in one trial.
const (
	maxSeeds = 10
	maxWork  = 1_500_000
)

// defaultSeeds returns the seeds to use if none are given: as many as the limits allow, and at
// least one. The count depends only on the plan, so that every machine prints the same report.
func (r *Rehearsal) defaultSeeds() campaign.Seeds {
	s := *r.plan
	length := lengthOf(r.plan) + r.gracePeriod()
	r.setLoad(&s, length)
	perTrial := int64(s.Cluster.Client.Requests)*int64(s.Cluster.Clients) +
		int64(length/max(s.Cluster.Server.Heartbeat, vtime.Millisecond))
	trials := int64(len(failureModes) * (len(r.steps) + 2) * len(r.victims))
	seeds, _ := campaign.ParseSeeds(fmt.Sprintf("1-%d", maxSeeds))
	return seeds.First(uint64(max(1, min(maxSeeds, maxWork/(perTrial*trials)))))
}

// Incomplete reports whether the rehearsal was stopped before all its runs were done.
func (r *Rehearsal) Incomplete() bool { return r.incomplete }

// minTrials is the minimum number of trials to run with the first seed, even if the time budget is
// spent.
const minTrials = 8

// Run first surveys the plan with all seeds to find the outages. It then measures their lengths by
// running the trials, one seed at a time, starting with the predicted outages. If o.Stop is closed,
// Run stops early. It keeps only the violations of an unfinished seed, unless that is the first.
func (r *Rehearsal) Run(seeds campaign.Seeds, o campaign.Options) error {
	if seeds.Count() == 0 {
		seeds = r.defaultSeeds()
	}
	r.seeds = seeds

	unstoppable := campaign.Options{Workers: o.Workers, OnRun: o.OnRun}
	if err := r.surveyAll(unstoppable); err != nil {
		return err
	}
	r.sortSteps()
	r.addTrials()

	for ; r.tried < len(r.surveys); r.tried++ {
		outcomes := []outcome{}
		var err error
		if r.tried == 0 {
			outcomes, err = r.runSeed(0, min(minTrials, len(r.trials)), unstoppable)
		}
		if err == nil {
			more, moreErr := r.runSeed(len(outcomes), len(r.trials), o)
			outcomes = append(outcomes, more...)
			err = moreErr
		}
		if err != nil {
			return err
		}

		r.incomplete = r.incomplete || len(outcomes) < len(r.trials)
		isDiscarded := r.incomplete && r.tried > 0
		for i, result := range outcomes {
			if !isDiscarded || result.violation != "" {
				r.addOutcome(i, result)
			}
		}
		if isDiscarded {
			break
		}
	}

	r.addSurveyFailure()
	return nil
}

// addOutcome adds the outcome of one run of the trial at the given index.
func (r *Rehearsal) addOutcome(trial int, o outcome) {
	worst := &r.worst[trial]
	isCutShort := worst.isCutShort || o.isCutShort
	if o.isWorse(worst) {
		*worst = o
	}
	worst.done = true
	worst.isCutShort = isCutShort
}

// addSurveyFailure reports the violation of a survey if no trial has one. A survey may outlast the
// trials, and its seed may have none.
func (r *Rehearsal) addSurveyFailure() {
	for _, w := range r.surveys {
		if w.failure.violation != "" && r.Status() != lab.Violated {
			r.addOutcome(r.cell(len(r.steps), noVictim), w.failure)
		}
	}
}

// surveyAll surveys the plan with each seed.
func (r *Rehearsal) surveyAll(o campaign.Options) error {
	r.surveys = nil
	return campaign.Run(new(campaign.Lines), o, campaign.Work[*survey]{
		To:    r.seeds.Count(),
		At:    func(n uint64) campaign.Position { return campaign.Position{Major: r.seeds.At(n)} },
		Label: func(p campaign.Position) string { return "the plan itself" },
		Run: func(world *timelimit.Lab, p campaign.Position) *survey {
			return r.survey(p.Major, world)
		},
		Add: func(w *survey) bool {
			r.surveys = append(r.surveys, w)
			return true
		},
	})
}

// sortSteps orders the steps by their start times in the first survey.
func (r *Rehearsal) sortSteps() {
	slices.SortStableFunc(r.steps, func(a, b int) int {
		return cmp.Compare(r.surveys[0].faults[a].at, r.surveys[0].faults[b].at)
	})
}

// addTrials creates all trials and sorts them by priority. A region is tried only with a permanent
// failure, because no other failure mode affects several servers at once.
func (r *Rehearsal) addTrials() {
	for mode := range failureModes {
		for step := noStep; step <= len(r.steps); step++ {
			for v := range r.victims {
				// Without a victim, the mode does not matter, and only a step can cause an outage.
				isRedundant := v == noVictim && (mode > 0 || step == noStep)
				isRegion := r.victims[v].servers.Len() > 1
				if isRedundant || (isRegion && mode > 0) {
					continue
				}
				r.trials = append(r.trials, trial{step, v, mode, r.isOutage(step, v)})
			}
		}
	}
	slices.SortStableFunc(r.trials, func(a, b trial) int { return a.priority() - b.priority() })
	r.worst = make([]outcome, len(r.trials))
}

// isOutage reports whether the plan is to blame for an outage. That is the case if, with at least
// one seed, the victim's failure causes an outage during the step but not without the plan. If step
// is noStep, isOutage reports whether the failure causes an outage without the plan.
func (r *Rehearsal) isOutage(step, victim int) bool {
	for _, w := range r.surveys {
		begins, _ := r.during(noStep, w)
		from, to := r.during(step, w)
		_, state := w.worst(victim, from, to)
		_, initial := w.worst(victim, begins, begins+1)
		if from == vtime.Never {
			continue
		}
		wasTolerated := initial != needed && initial != allVoters // before the plan began
		if state == needed && (step == noStep || wasTolerated) {
			return true
		}
	}
	return false
}

// losesQuorum reports whether the cluster has no quorum, or a stalled state machine, in the trial
// at the given index. Unlike isOutage, it does not ask whether the plan is the cause.
func (r *Rehearsal) losesQuorum(trial int) bool {
	t := r.trials[trial]
	return r.worst[trial].permanent || slices.ContainsFunc(r.surveys, func(w *survey) bool {
		from, to := r.during(t.step, w)
		_, state := w.worst(t.victim, from, to)
		_, alone := w.worst(noVictim, from, to)
		return from != vtime.Never && (state == needed || alone == needed)
	})
}

// runSeed runs the trials at indexes [from, to) with the next seed. If o.Stop is closed, it returns
// the outcomes so far.
func (r *Rehearsal) runSeed(from, to int, o campaign.Options) (outcomes []outcome, err error) {
	seed := r.seeds.At(uint64(r.tried))
	w := r.surveys[r.tried]
	err = campaign.Run(new(campaign.Lines), o, campaign.Work[outcome]{
		From: uint64(from), To: uint64(to),
		At: func(number uint64) campaign.Position {
			return campaign.Position{Major: seed, Minor: number}
		},
		Label: func(p campaign.Position) string { return r.describe(r.trials[p.Minor]) },
		Run: func(world *timelimit.Lab, p campaign.Position) outcome {
			return r.runTrial(r.trials[p.Minor], seed, w, world)
		},
		Add: func(result outcome) bool {
			outcomes = append(outcomes, result)
			return true
		},
	})
	return outcomes, err
}
