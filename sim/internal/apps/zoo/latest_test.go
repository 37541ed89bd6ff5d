package zoo

import (
	"math"
	"sort"
	"testing"
)

// A bug that is found later than it was may be bad luck, since any change of the code can give its runs other
// draws. So a hunt goes on until it has enough catches, or so many seeds that there must have been as many, but
// for one run of all these tests in a thousand.
const (
	enough = 10
	alarm  = 0.001
)

// latest returns within how many seeds there must be enough catches, where so many bugs are hunted, and a longer
// hunt for this one has left that trail.
func latest(known *Trail, bugs int) uint64 {
	return uint64(sort.Search(math.MaxInt32, func(seeds int) bool {
		return fewer(enough, float64(seeds), float64(known.Caught[Named]), float64(known.Runs)) < alarm/float64(bugs)
	}))
}

// fewer returns the chance of fewer than k catches in n runs, if c of m other runs with the same odds were catches:
// how they are shared out among all these runs is a negative binomial distribution.
func fewer(k int, n, c, m float64) (chance float64) {
	share := n / (n + m)
	exactly := math.Pow(1-share, c)
	for i := range k {
		chance += exactly
		exactly *= share * (c + float64(i)) / float64(i+1)
	}
	return chance
}

// Whatever the odds of a seed are: where nothing has changed, a run of all tests fails less than once in a thousand
// times; where a bug has become ten times as hard to find, its test fails more than nineteen times in twenty.
func TestLatest(t *testing.T) {
	const bugs, known = 25, 20
	for _, odds := range []float64{0.9, 0.5, 0.1, 0.01} {
		var luck, missed, all float64
		for runs := uint64(known); all < 1-alarm/bugs/100; runs++ {
			// The chance that the longer hunt had its last catch in this run.
			chance := exactly(known-1, runs-1, odds) * odds
			all += chance
			if chance < alarm/bugs/1e4 {
				continue
			}
			seeds := latest(&Trail{Runs: runs, Caught: [words]uint64{known}}, bugs)
			for catches := range uint64(enough) {
				luck += chance * exactly(catches, seeds, odds)
				missed -= chance * exactly(catches, seeds, odds/10)
			}
			missed += chance
		}
		if luck > alarm/bugs || missed > 0.05 {
			t.Errorf("odds of %v: a false alarm in %.2g of all runs, and %.2g of all harder bugs are missed", odds,
				luck*bugs, missed)
		}
	}
}

// exactly returns the chance that so many of n runs are catches.
func exactly(catches, n uint64, odds float64) float64 {
	if catches > n {
		return 0
	}
	k, all := float64(catches), float64(n)
	ways := func(x float64) float64 { y, _ := math.Lgamma(x + 1); return y }
	return math.Exp(ways(all) - ways(k) - ways(all-k) + k*math.Log(odds) + (all-k)*math.Log1p(-odds))
}
