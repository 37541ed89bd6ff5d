package zoo

import (
	"math"
	"sort"
	"testing"
)

// Any change to the code can change the random values in a run, so a bug may take longer to detect
// than before purely by bad luck. To reduce this noise, a test searches until it has minDetections
// detections. The seed limit keeps the probability of a spurious test failure, over all bugs
// together, below falseAlarmRate.
const (
	minDetections  = 10
	falseAlarmRate = 0.001
)

// seedLimit returns the number of seeds within which a search must reach minDetections, given the
// results of an earlier, longer search and the number of bugs under test.
func seedLimit(earlier *Progress, bugs int) uint64 {
	return uint64(sort.Search(math.MaxInt32, func(seeds int) bool {
		return probFewer(minDetections, float64(seeds), float64(earlier.Detected[Named]),
			float64(earlier.Runs)) < falseAlarmRate/float64(bugs)
	}))
}

// probFewer returns the probability of fewer than k detections in n runs, given that m other runs
// with the same detection rate had c detections. The number of detections follows a negative
// binomial distribution.
func probFewer(k int, n, c, m float64) (prob float64) {
	share := n / (n + m)
	exactly := math.Pow(1-share, c)
	for i := range k {
		prob += exactly
		exactly *= share * (c + float64(i)) / float64(i+1)
	}
	return prob
}

// TestLatest checks seedLimit for a range of detection rates. If nothing has changed, the whole
// suite must fail with a probability below 0.1%. If a bug has become ten times harder to detect,
// its test must fail with a probability above 95%.
func TestLatest(t *testing.T) {
	const bugs, earlier = 25, 20
	for _, rate := range []float64{0.9, 0.5, 0.1, 0.01} {
		var falseAlarms, missed, all float64
		for runs := uint64(earlier); all < 1-falseAlarmRate/bugs/100; runs++ {
			// prob is the probability that the earlier search ended after exactly this number of
			// runs.
			prob := binomial(earlier-1, runs-1, rate) * rate
			all += prob
			if prob < falseAlarmRate/bugs/1e4 {
				continue
			}
			seeds := seedLimit(&Progress{Runs: runs, Detected: [criterionCount]uint64{earlier}}, bugs)
			for catches := range uint64(minDetections) {
				falseAlarms += prob * binomial(catches, seeds, rate)
				missed -= prob * binomial(catches, seeds, rate/10)
			}
			missed += prob
		}
		if falseAlarms > falseAlarmRate/bugs || missed > 0.05 {
			t.Errorf("odds of %v: a false alarm in %.2g of all runs, and %.2g of all harder bugs are missed", rate,
				falseAlarms*bugs, missed)
		}
	}
}

// binomial returns the probability of exactly the given number of detections in n runs.
func binomial(catches, n uint64, rate float64) float64 {
	if catches > n {
		return 0
	}
	k := float64(catches)
	all := float64(n)
	logFactorial := func(x float64) float64 { y, _ := math.Lgamma(x + 1); return y }
	return math.Exp(logFactorial(all) - logFactorial(k) - logFactorial(all-k) +
		k*math.Log(rate) + (all-k)*math.Log1p(-rate))
}
