// Package stats estimates means and rates from a few values, and how far they may be wrong.
package stats

import "math"

// certainty is how often an interval holds what it is about: 95 of 100 times.
const certainty = 0.95

// Estimate is the mean of what was seen, and how far the true mean can be from it.
type Estimate struct {
	Mean float64
	Half float64 // of the interval around the mean; infinite for one value
}

// Low and High are the ends of the interval.
func (e Estimate) Low() float64 { return e.Mean - e.Half }

// High is the upper end.
func (e Estimate) High() float64 { return e.Mean + e.Half }

// Sum has the count, sum and spread of independent values that come one after the other. Explicit
// conversions keep compilers from fusing operations, which would give other last bits on other
// machines.
type Sum struct {
	count   int
	sum     float64
	squares float64 // of the distances from the mean (Welford, 1962)
}

// Add takes one more value.
func (s *Sum) Add(value float64) {
	before := s.mean()
	s.count++
	s.sum += value
	s.squares += float64((value - before) * (value - s.mean()))
}

func (s *Sum) mean() float64 { return s.sum / float64(max(1, s.count)) }

// Estimate returns their mean. It is sure enough that so many intervals hold at once: by
// Bonferroni's inequality each may fail only so many times more rarely.
func (s *Sum) Estimate(atOnce int) Estimate {
	if s.count < 2 {
		return Estimate{s.mean(), math.Inf(1)}
	}
	deviation := math.Sqrt(s.squares / float64(s.count-1) / float64(s.count))
	if deviation == 0 {
		return Estimate{Mean: s.mean()}
	}
	return Estimate{s.mean(), deviation * Student((1-certainty)/float64(atOnce), s.count-1)}
}

// Mean returns the mean of values, as [Sum.Estimate] does.
func Mean(values []float64, atOnce int) Estimate {
	var s Sum
	for _, v := range values {
		s.Add(v)
	}
	return s.Estimate(atOnce)
}

// Student returns how many estimated deviations the mean of normal values is off with that chance,
// at least: the quantile of Student's distribution with so many degrees of freedom.
func Student(chance float64, freedom int) float64 {
	const almostNormal, steps = 10_000, 60
	freedom = min(freedom, almostNormal)
	high := 1.0
	for beyond(high, freedom) > chance {
		high *= 2
	}
	low := 0.0
	for range steps {
		middle := (low + high) / 2
		if beyond(middle, freedom) > chance {
			low = middle
		} else {
			high = middle
		}
	}
	return high
}

// beyond returns how likely a value of Student's distribution is further from 0 than t, by the
// finite series for whole degrees of freedom (Abramowitz and Stegun, 26.7.3 and 26.7.4).
func beyond(t float64, freedom int) float64 {
	n := float64(freedom)
	cosine, sine := math.Sqrt(n/(n+t*t)), t/math.Sqrt(n+t*t)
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
