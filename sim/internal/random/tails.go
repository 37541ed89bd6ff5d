package random

import (
	"fmt"
	"math/bits"
)

// MaxSample is the upper limit on the parameters and samples of the exponential, lognormal, Pareto,
// and empirical distributions. Larger samples are capped. In nanoseconds, it is 146 years.
//
// The constructors in this file precompute a quantile table. Each documents a bound on the relative
// error of its samples, compared with the true quantiles. Rounding to an integer adds an error of
// at most 1. Only two cells of the table can exceed the bound. One is the cell at the minimum,
// which fewer than one draw in 2^31 selects. The other is the cell in which values reach MaxSample.
const MaxSample int64 = 1 << 62

// ExponentialOf returns the exponential distribution with the given mean. Its median is 0.69 times
// the mean, and its p99 is 4.6 times the mean. It panics unless 1 <= mean <= [MaxSample].
//
// Samples range from 0 to 22.2 times the mean, which truncates a tail of probability 2^-32. The
// relative error is below 0.04% for samples and below 0.01% for their mean.
func ExponentialOf(mean int64) Distribution {
	if mean < 1 || mean > MaxSample {
		panic(fmt.Sprintf("random: invalid exponential distribution: mean %d", mean))
	}
	return withTable(Distribution{Kind: Exponential, Mean: mean}, exponential(0, mean))
}

// ShiftedExponentialOf returns the distribution of min plus an exponential variable, such that the
// sum has the given mean. It models a fixed propagation delay plus queueing. It panics unless 0 <=
// min < mean <= [MaxSample].
//
// Samples range from min to min + 22.2*(mean-min), which truncates a tail of probability 2^-32. The
// relative error is below 0.04% for samples and below 0.01% for their mean.
func ShiftedExponentialOf(min, mean int64) Distribution {
	if min < 0 || mean <= min || mean > MaxSample {
		panic(fmt.Sprintf("random: invalid shifted exponential: min %d, mean %d", min, mean))
	}
	return withTable(Distribution{Kind: ShiftedExponential, Mean: mean}, exponential(min, mean))
}

// LognormalOf returns the lognormal distribution with the given median and 99th percentile. It
// models latencies that result from many multiplicative causes. It panics unless 0 < median < p99
// <= [MaxSample].
//
// Let s = ln(p99/median)/2.326 be the standard deviation of the logarithm. Samples range from
// median/e^(6.23*s) to median*e^(6.23*s), which truncates a tail of probability 2^-32 on each side.
// Their relative error is below s*(s+1)/3000: 0.07% if p99 is 10 times the median, and 0.2% if it
// is 100 times the median.
func LognormalOf(median, p99 int64) Distribution {
	if median < 1 || p99 <= median || p99 > MaxSample {
		panic(fmt.Sprintf("random: invalid lognormal distribution: median %d, p99 %d", median, p99))
	}
	ratio := log2(uint64(p99)) - log2(uint64(median))
	table := tabulate(func(at gridPoint) int64 {
		exponent := proportion(ratio, zScores[at.point], zScoreAt99)
		if at.side == lower {
			exponent = -exponent
		}
		return timesPower(median, exponent)
	})
	return withTable(Distribution{Kind: Lognormal, Median: median, P99: p99}, table)
}

// ParetoOf returns the Pareto distribution with the given minimum and 99th percentile. Its tail
// follows a power law, so p99.99/p99 equals p99/min. It panics unless 0 < min < p99 <= [MaxSample].
//
// Let a = ln(p99/min)/ln(100). A sample exceeds min/t^a with probability t. Samples range from min
// to min*2^(32*a), which truncates a tail of probability 2^-32. Their relative error is below
// a*(a+1)/2000: 0.04% if p99 is 10 times min, and 0.1% if it is 100 times min. Without truncation,
// the mean would be infinite for a >= 1, and the variance for a >= 1/2.
func ParetoOf(min, p99 int64) Distribution {
	if min < 1 || p99 <= min || p99 > MaxSample {
		panic(fmt.Sprintf("random: invalid Pareto distribution: min %d, p99 %d", min, p99))
	}
	ratio := log2(uint64(p99)) - log2(uint64(min))
	surprisalAt99 := uint64(log2(100))
	table := tabulate(func(at gridPoint) int64 {
		surprisal := uint64(surprisals[at.side][at.point])
		return timesPower(min, proportion(ratio, surprisal, surprisalAt99))
	})
	return withTable(Distribution{Kind: Pareto, P99: p99}, table)
}

// exponential returns the quantile table of a shifted exponential distribution with the given
// minimum and mean.
func exponential(least, mean int64) *quantiles {
	return tabulate(func(at gridPoint) int64 {
		above := times(mean-least, fixed(unitExponential[at.side][at.point]))
		return min(least+above, MaxSample) // the sum cannot overflow, since least < mean
	})
}

// surprisals holds [gridPoint.surprisal] for each point.
var surprisals = *tabulate(func(at gridPoint) int64 { return int64(at.surprisal()) })

// unitExponential holds the quantiles of the exponential distribution with mean 1, in fixed point.
var unitExponential = *tabulate(func(at gridPoint) int64 {
	nats, _ := bits.Mul64(uint64(surprisals[at.side][at.point]), ln2)
	return int64(nats)
})

// withTable returns d with the given table and the table's bounds.
func withTable(d Distribution, table *quantiles) Distribution {
	d.table = table
	d.Min, d.Max = table.bounds()
	return d
}
