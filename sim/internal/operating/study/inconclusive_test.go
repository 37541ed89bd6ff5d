package study

import (
	"math/rand/v2"
	"strings"
	"testing"

	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/lab"
)

// TestInconclusiveRuns checks that a report neither counts an inconclusive run as a failure, nor
// lets it hide a later one.
func TestInconclusiveRuns(t *testing.T) {
	for _, test := range []struct {
		statuses         [3]lab.Status
		problem, summary string
	}{
		{[...]lab.Status{lab.Pass, lab.Undecided, lab.Undecided},
			"2 of 3 seeds inconclusive. Seed 2", "inconclusive"},
		{[...]lab.Status{lab.Undecided, lab.Violated, lab.Violated},
			"2 of 3 seeds failed (1 more inconclusive). Seed 2", "failed"},
		{[...]lab.Status{lab.Violated, lab.Undecided, lab.Pass},
			"1 of 3 seeds failed (1 more inconclusive). Seed 1", "failed"},
	} {
		s := synthetic(t, "1-3", 1, func(int, *rand.Rand, *rand.Rand) float64 { return 1 })
		passing := s.runCell
		s.runCell = func(w *timelimit.Lab, cell int, seed uint64) run {
			r := passing(w, cell, seed)
			if r.Status = test.statuses[seed-1]; r.Status != lab.Pass {
				r.Failure = "the reason"
			}
			return r
		}
		r := finish(t, s)
		problems := r.problems(TextOptions{Advice: func(*Cell, uint64, uint64) string { return "" }})
		if len(problems) != 1 || !strings.Contains(problems[0].Why, test.problem) {
			t.Errorf("%v: got problems %q, want %q", test.statuses, problems, test.problem)
		}
		if !strings.Contains(r.Summary(), test.summary) {
			t.Errorf("%v: got summary %q, want %q", test.statuses, r.Summary(), test.summary)
		}
	}
}
