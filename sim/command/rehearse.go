package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"raftkv/sim/internal/apps/rehearse"
	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/text"
)

// rehearseBudget is how long a rehearsal takes at most if neither its seeds nor its time are given.
const rehearseBudget = 8 * time.Second

// runRehearse is sim rehearse.
func runRehearse(sh *shell, o *options, operands []string) (code int, err error) {
	var seeds campaign.Seeds
	if o.seeds != "" {
		if seeds, err = campaign.ParseSeeds(o.seeds); err != nil {
			return exitInvalid, fmt.Errorf("-seeds: %w", err)
		}
	}
	w := campaignFlags{options: o}
	if err := w.check(); err != nil {
		return exitInvalid, err
	}
	o.scenario = operands[0]
	plan, err := o.load(sh)
	if err != nil {
		return exitInvalid, err
	}
	if seeds.Count() == 0 {
		o.budget = cmp.Or(o.budget, rehearseBudget)
	}
	stop := newStopping(o.budget)
	defer stop.release()
	r, err := rehearse.New(plan)
	if err != nil {
		return exitInvalid, err
	}
	p := progress{}
	p.start(sh, 0, o.budget)
	search := context.Context(stop) // the rest of the time is for cures
	if o.budget > 0 {
		limited, end := context.WithTimeout(stop, o.budget/2)
		defer end()
		search = limited
	}
	err = r.Run(seeds, campaign.Options{Workers: o.workers, Stop: search.Done(), Tell: p.tell})
	if err == nil {
		err = r.FindCures(campaign.Options{Workers: o.workers, Stop: stop.Done(), Tell: p.tell})
	}
	p.end(p.ran, "runs")
	if bug := (*campaign.Bug)(nil); errors.As(err, &bug) {
		return sh.reportBug(sh.args, bug, bug.Stack), nil
	}
	if code = exitPass; r.Fails() {
		code = exitViolation
	}
	return code, r.WriteText(sh.stdout, rehearse.TextOptions{
		All: o.verbose,
		Replay: func(seed uint64, set []string) string {
			return sh.name() + " " + wordsOf(o.scenario, seed, append(assigned(o.allSet), set...))
		},
		Again: func(ran string) string {
			words := sh.name() + " rehearse " + operandWord(o.scenario)
			for _, one := range assigned(o.allSet) {
				words += " -set " + text.Word(one)
			}
			return words + " -seeds " + ran
		},
	})
}
