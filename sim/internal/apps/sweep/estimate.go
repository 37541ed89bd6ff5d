package sweep

import (
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/analysis/stats"
)

// newPatterns formats the Good-Turing estimate of the number of new patterns in the next run; see
// [Line] for the definition of a pattern. The argument once is the number of patterns seen in
// exactly one run. The estimate is once/runs, scaled up because only a sample of the patterns is
// recorded. If once is 0, newPatterns formats an upper bound, computed as if once were 1.
func newPatterns(once, runs uint64) string {
	about := "about "
	if once == 0 {
		once, about = 1, "fewer than about "
	}
	return about + stats.Rounded(coverage.Sampled*float64(once)/float64(runs), 2)
}

// failureRateInterval returns the 95% confidence interval of the failure rate in percent, rounded
// outward to two significant digits.
func failureRateInterval(failed, runs uint64) (low, high string) {
	lo, hi := stats.Wilson(failed, runs, stats.Z95)
	return stats.RoundedDown(100*lo, 2), stats.RoundedUp(100*hi, 2)
}

// percent formats part/whole as a percentage with two significant digits.
func percent(part, whole uint64) string {
	return stats.Rounded(100*float64(part)/float64(whole), 2)
}
