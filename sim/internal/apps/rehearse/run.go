package rehearse

import (
	"cmp"
	"slices"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/vtime"
)

// usualSeeds returns the seeds of a plan if none are given: fewer if it takes long or has many
// requests, never as many as there is time for: what is an outage does not depend on the machine.
func (r *Rehearsal) usualSeeds() campaign.Seeds {
	const most, simulated, requests = 10, 30 * vtime.Minute, 60_000
	s, length := *r.plan, lengthOf(r.plan)
	r.ask(&s, length)
	perRun := int(s.Cluster.Client.Requests) * int(s.Cluster.Clients)
	seeds, _ := campaign.ParseSeeds("1-10")
	return seeds.First(uint64(max(1, min(most, int(simulated/length), requests/perRun))))
}

// urgent is how many trials are run with the first seed, however little time there is.
const urgent = 8

// Run finds out what is an outage with all seeds, and how long those are with one after the other,
// until it is stopped. Of the first seed counts what there was time for, outages first.
func (r *Rehearsal) Run(seeds campaign.Seeds, o campaign.Options) error {
	if seeds.Count() == 0 {
		seeds = r.usualSeeds()
	}
	r.seeds = seeds
	always := campaign.Options{Workers: o.Workers, Tell: o.Tell}
	if err := r.surveyAll(always); err != nil {
		return err
	}
	slices.SortStableFunc(r.steps, func(a, b int) int {
		return cmp.Compare(r.surveys[0].faults[a].at, r.surveys[0].faults[b].at)
	})
	r.addTrials()
	for ; r.tried < len(r.surveys); r.tried++ {
		came, err := []outcome{}, error(nil)
		if r.tried == 0 {
			came, err = r.runSeed(0, min(urgent, len(r.trials)), always)
		}
		if err == nil {
			more, failed := r.runSeed(len(came), len(r.trials), o)
			came, err = append(came, more...), failed
		}
		if err != nil {
			return err
		}
		if r.hurried = len(came) < len(r.trials); r.hurried && r.tried > 0 {
			break
		}
		for i := range came {
			if came[i].isWorse(&r.worst[i]) {
				r.worst[i] = came[i]
			}
		}
	}
	return nil
}

// surveyAll runs the plan with each seed.
func (r *Rehearsal) surveyAll(o campaign.Options) error {
	r.surveys = nil
	return campaign.Run(new(campaign.Lines), o, campaign.Work[*survey]{
		To:    r.seeds.Count(),
		At:    func(n uint64) campaign.Place { return campaign.Place{Major: r.seeds.At(n)} },
		Label: func(p campaign.Place) string { return "the plan itself" },
		Run: func(world *timelimit.Lab, p campaign.Place) *survey {
			return r.survey(p.Major, world)
		},
		Add: func(one *survey) bool {
			r.surveys = append(r.surveys, one)
			return true
		},
	})
}

// addTrials lists all that is tried: outages first, and the loss of machines before a crash. Of a
// region all machines are gone: nothing else strikes several servers at once.
func (r *Rehearsal) addTrials() {
	for way := range ways {
		for step := none; step <= len(r.steps); step++ {
			for v := range r.victims {
				if v == nobody && (way > 0 || step == none) ||
					r.victims[v].servers.Len() > 1 && way > 0 {
					continue
				}
				r.trials = append(r.trials, trial{step, v, way, r.isOutage(step, v)})
			}
		}
	}
	slices.SortStableFunc(r.trials, func(a, b trial) int { return a.turn() - b.turn() })
	r.worst = make([]outcome, len(r.trials))
}

// isOutage reports whether with some seed nobody is left to answer if a victim fails during a step,
// and somebody was without the plan.
func (r *Rehearsal) isOutage(step, victim int) bool {
	for _, w := range r.surveys {
		begins, _ := r.during(none, w)
		from, to := r.during(step, w)
		_, is := w.worst(victim, from, to)
		_, was := w.worst(victim, begins, begins+1)
		if is == needed && (step == none || was != needed && was != whole) {
			return true
		}
	}
	return false
}

// runSeed returns the outcomes of some trials with the next seed, up to where it was stopped.
func (r *Rehearsal) runSeed(from, to int, o campaign.Options) (came []outcome, err error) {
	seed, w := r.seeds.At(uint64(r.tried)), r.surveys[r.tried]
	err = campaign.Run(new(campaign.Lines), o, campaign.Work[outcome]{
		From: uint64(from), To: uint64(to),
		At: func(number uint64) campaign.Place {
			return campaign.Place{Major: seed, Minor: number}
		},
		Label: func(p campaign.Place) string { return r.describe(r.trials[p.Minor]) },
		Run: func(world *timelimit.Lab, p campaign.Place) outcome {
			return r.try(r.trials[p.Minor], seed, w, world)
		},
		Add: func(one outcome) bool {
			came = append(came, one)
			return true
		},
	})
	return came, err
}
