package random

import "math"

// A reference describes the exact distribution in floating point: its quantile function, the
// relative error allowed for the table, and the mean of the truncated distribution.
type reference struct {
	quantile  func(side int, tail float64) float64
	tolerance float64
	mean      float64
}

// minTail is the tail probability at which the tables are truncated.
const minTail = 1.0 / (1 << tailBits)

func referenceFor(d Distribution) reference {
	switch d.Kind {
	case Exponential, ShiftedExponential:
		return exponentialReference(float64(d.Min), float64(d.Mean))
	case Lognormal:
		return lognormalReference(float64(d.Median), float64(d.P99))
	case Pareto:
		return paretoReference(float64(d.Min), float64(d.P99))
	}
	panic("no truth")
}

func exponentialReference(min, mean float64) reference {
	return reference{
		quantile: func(side int, tail float64) float64 {
			if side == lower {
				return min - (mean-min)*math.Log1p(-tail)
			}
			return min - (mean-min)*math.Log(tail)
		},
		tolerance: 0.0004,
		mean:      mean - (mean-min)*minTail,
	}
}

func lognormalReference(median, p99 float64) reference {
	s := (math.Log(p99) - math.Log(median)) / 2.3263478740408408
	normal := func(z float64) float64 { return math.Erfc(-z/math.Sqrt2) / 2 }
	end := math.Sqrt2 * math.Erfcinv(2*minTail)
	within := normal(end-s) - normal(-end-s)
	return reference{
		quantile: func(side int, tail float64) float64 {
			z := math.Sqrt2 * math.Erfcinv(2*max(tail, minTail))
			if side == lower {
				z = -z
			}
			return median * math.Exp(s*z)
		},
		tolerance: s * (s + 1) / 3000,
		mean:      median * (math.Exp(s*s/2)*within + minTail*2*math.Cosh(s*end)),
	}
}

func paretoReference(min, p99 float64) reference {
	a := (math.Log(p99) - math.Log(min)) / math.Log(100)
	beyond := math.Pow(minTail, 1-a)
	mean := min * ((1-beyond)/(1-a) + beyond)
	if math.Abs(1-a) < noise { // use the limit as a approaches 1
		mean = min * (1 - math.Log(minTail))
	}
	return reference{
		quantile: func(side int, tail float64) float64 {
			if side == lower {
				tail = 1 - tail
			}
			return min * math.Pow(tail, -a)
		},
		tolerance: a * (a + 1) / 2000,
		mean:      mean,
	}
}

// noise is the relative error that float64 arithmetic introduces for large parameters. The rounding
// of zScores causes a similar error when p99 is a large multiple of the median.
const noise = 1e-8

// accepts reports whether got is within the allowed error of the quantile with the given tail.
func (tr reference) accepts(got int64, side int, tail float64) bool {
	want := tr.quantile(side, tail)
	off := tr.tolerance + noise
	low := want*(1-off) - 1
	high := want*(1+off) + 1
	// In a cell that reaches the minimum or MaxSample, accept any value within the cell.
	in := tr.quantile(side, tail*17/16)
	out := tr.quantile(side, tail*16/17)
	if side == lower && tail < minTail*17/16 {
		low = tr.quantile(side, 0)*(1-noise) - 1
	}
	if max(in, out)*(1+noise) >= float64(MaxSample) {
		low = min(low, min(in, out, float64(MaxSample))*(1-noise)-1)
	}
	return low <= float64(got) && float64(got) <= high && got <= MaxSample
}

// withTails lists typical distributions from scenarios and a few with extreme parameters.
var withTails = []struct {
	name         string
	distribution Distribution
}{
	{"exponential", ExponentialOf(3_000_000)},
	{"exponential of 1", ExponentialOf(1)},
	{"exponential of the limit", ExponentialOf(MaxSample)},
	{"shifted exponential", ShiftedExponentialOf(1_000_000, 3_000_000)},
	{"shifted exponential from 0", ShiftedExponentialOf(0, 3_000_000)},
	{"shifted exponential, hardly", ShiftedExponentialOf(5_000_000_000, 5_000_000_001)},
	{"shifted exponential at the limit", ShiftedExponentialOf(MaxSample-1, MaxSample)},
	{"lognormal", LognormalOf(3_000_000, 40_000_000)},
	{"lognormal, narrow", LognormalOf(3_000_000, 3_100_000)},
	{"lognormal, wide", LognormalOf(1_000_000, 30_000_000_000)},
	{"lognormal of 1 and 2", LognormalOf(1, 2)},
	{"lognormal at the limits", LognormalOf(1, MaxSample)},
	{"lognormal at the limit", LognormalOf(MaxSample-1, MaxSample)},
	{"pareto", ParetoOf(1_000_000, 40_000_000)},
	{"pareto, narrow", ParetoOf(1_000_000, 1_100_000)},
	{"pareto, infinite mean", ParetoOf(1_000_000, 100_000_000)},
	{"pareto, wide", ParetoOf(1_000_000, 30_000_000_000)},
	{"pareto from 1 to 2", ParetoOf(1, 2)},
	{"pareto at the limits", ParetoOf(1, MaxSample)},
	{"pareto at the limit", ParetoOf(MaxSample-1, MaxSample)},
}

// ranks lists the commonly used percentiles.
var ranks = []struct {
	name string
	side int
	tail float64
}{
	{"p1", lower, 0.01}, {"p10", lower, 0.1}, {"p50", upper, 0.5}, {"p90", upper, 0.1},
	{"p99", upper, 0.01}, {"p99.9", upper, 0.001}, {"p99.99", upper, 0.0001},
}

// bitsOf converts a tail probability to units of 2^-64.
func bitsOf(tail float64) uint64 {
	if tail == 0.5 {
		return 1<<63 - 1
	}
	return uint64(math.Ldexp(tail, 64))
}
