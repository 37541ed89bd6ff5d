// Package stats computes confidence intervals for means and rates, and rounds them for display.
package stats

import "math"

// confidence is the confidence level of all intervals.
const confidence = 0.95

// An Estimate is a sample mean with its confidence interval.
type Estimate struct {
	Mean      float64
	HalfWidth float64 // half-width of the interval; infinite for fewer than two values
}

// Low returns the lower bound of the interval.
func (e Estimate) Low() float64 { return e.Mean - e.HalfWidth }

// High returns the upper bound of the interval.
func (e Estimate) High() float64 { return e.Mean + e.HalfWidth }

// Accumulator tracks the count, sum, and variance of a stream of independent values. Its explicit
// conversions prevent fused multiply-add, which would make the low bits depend on the machine.
type Accumulator struct {
	count   int
	sum     float64
	squares float64 // sum of squared deviations from the mean (Welford, 1962)
}

// Add adds a value to the sample.
func (s *Accumulator) Add(value float64) {
	before := s.mean()
	s.count++
	s.sum += value
	s.squares += float64((value - before) * (value - s.mean()))
}

func (s *Accumulator) mean() float64 { return s.sum / float64(max(1, s.count)) }

// Estimate returns the mean and its confidence interval. The parameter intervals is the number of
// intervals that must hold simultaneously with 95% confidence, and is used for the Bonferroni
// correction.
func (s *Accumulator) Estimate(intervals int) Estimate {
	if s.count < 2 {
		return Estimate{s.mean(), math.Inf(1)}
	}
	stdErr := math.Sqrt(s.squares / float64(s.count-1) / float64(s.count))
	if stdErr == 0 {
		return Estimate{Mean: s.mean()}
	}
	return Estimate{s.mean(), stdErr * CriticalT((1-confidence)/float64(intervals), s.count-1)}
}

// Mean returns the mean of values and its confidence interval, as [Accumulator.Estimate] does.
func Mean(values []float64, intervals int) Estimate {
	var s Accumulator
	for _, v := range values {
		s.Add(v)
	}
	return s.Estimate(intervals)
}

// CriticalT returns the two-sided critical value of Student's t-distribution for significance level
// alpha and the given degrees of freedom.
func CriticalT(alpha float64, freedom int) float64 {
	const almostNormal, steps = 10_000, 60
	freedom = min(freedom, almostNormal)
	high := 1.0
	for tailProbability(high, freedom) > alpha {
		high *= 2
	}
	low := 0.0
	for range steps {
		middle := (low + high) / 2
		if tailProbability(middle, freedom) > alpha {
			low = middle
		} else {
			high = middle
		}
	}
	return high
}

// tailProbability returns P(|T| > t) for Student's t-distribution. It uses the finite series for
// integer degrees of freedom (Abramowitz and Stegun, 26.7.3 and 26.7.4).
func tailProbability(t float64, freedom int) float64 {
	n := float64(freedom)
	cosine := math.Sqrt(n / (n + t*t))
	sine := t / math.Sqrt(n+t*t)
	odd := freedom%2 == 1
	term, first := 1.0, 2
	if odd {
		term, first = cosine, 3
	}
	sum := term
	for k := first; k <= freedom-2; k += 2 {
		term *= cosine * cosine * float64(k-1) / float64(k)
		sum += term
	}
	switch {
	case !odd:
		return 1 - sine*sum
	case freedom == 1:
		sum = 0
	}
	return 1 - 2/math.Pi*(math.Atan2(t, math.Sqrt(n))+sine*sum)
}
