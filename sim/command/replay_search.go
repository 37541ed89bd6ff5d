package command

import (
	"fmt"
	"math"
	"time"

	"raftkv/sim/internal/apps/replay"
	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/text"
	"raftkv/sim/scenario"
)

// search looks for the saved failure in variants of the run, if the run itself no longer
// reproduces that failure. It returns the signal that has ended the search, or 0.
func (r *replayer) search(sh *shell, s *scenario.Scenario) interruption {
	if !r.saved.MayHaveFailed() {
		return 0
	}

	defer sh.during("looking for the saved failure")()
	result := (&timelimit.Lab{Thorough: true, Controls: &sh.controls}).Run(s, *s.Seed, nil)
	if result.Stuck != "" {
		r.hung = &result
		return 0
	}
	if !replay.NeedsSearch(s, r.saved.Saved, &result) {
		return 0
	}

	stop := newStopContext(r.budget)
	line := newProgressLine(sh)
	defer stop.release()
	defer sh.paint("")
	if s.RunsModule() { // other searches take about a second
		sh.tell("sim: the saved run no longer shows its failure; searching similar runs " +
			"(Ctrl-C reports the result so far)")
	}

	budget := replay.Full
	budget.MinRuns = 50 // a whole server can spend all events in a few runs, and pass a wrong fix
	if r.budget > 0 {
		budget.Runs = math.MaxInt32
		budget.Events = math.MaxUint64
	}
	budget.Workers = r.workers
	budget.Stop = stop.Done()
	budget.Progress = func(o *replay.Outcome) {
		line.show(func(after time.Duration) string {
			return fmt.Sprintf("%s in %v, %d passed", text.Count(o.Runs, "similar run"),
				after.Round(time.Second), o.Passed)
		})
	}

	r.searched = replay.Search(s, r.saved.Saved, &result, budget)
	r.hung = r.searched.Hung
	if r.searched.Failing != nil {
		sh.controls = r.searched.Controls
	}
	return stop.caught()
}
