package stats

import (
	"math"
	"testing"
)

// TestStudent checks critical values against published tables.
func TestStudent(t *testing.T) {
	for _, test := range []struct {
		alpha   float64
		freedom int
		want    float64
	}{
		{0.05, 1, 12.7062}, {0.05, 2, 4.3027}, {0.05, 3, 3.1824}, {0.05, 10, 2.2281}, {0.05, 31, 2.0395},
		{0.01, 5, 4.0321}, {0.001, 29, 3.6594}, {0.05, 1_000_000, 1.9600}, {0.001, 60, 3.4602},
	} {
		if got := CriticalT(test.alpha, test.freedom); math.Abs(got-test.want) > 0.002 {
			t.Errorf("student(%v, %d) = %.4f, want %.4f", test.alpha, test.freedom, got, test.want)
		}
	}
}

// TestFewValues checks the interval for tiny samples. It must be infinite for one value, wide for
// two, and of zero width for equal values.
func TestFewValues(t *testing.T) {
	var s Accumulator
	s.Add(7)
	if e := s.Estimate(1); e.Mean != 7 || !math.IsInf(e.HalfWidth, 1) {
		t.Errorf("of one value: %+v", e)
	}
	s.Add(9)
	if e := s.Estimate(1); e.Mean != 8 || math.Abs(e.HalfWidth-12.706) > 0.001 { // the standard error is 1
		t.Errorf("of two values: %+v", e)
	}
	if e := Mean([]float64{5, 5, 5}, 1); e != (Estimate{Mean: 5}) {
		t.Errorf("of equal values: %+v", e)
	}
}

// TestAtMost checks that an event with the rate that MaxRate returns has a 5% probability of never
// occurring in the given number of runs.
func TestAtMost(t *testing.T) {
	for _, runs := range []uint64{1, 2, 100, 3000} {
		if none := math.Pow(1-MaxRate(runs), float64(runs)); math.Abs(none-0.05) > 1e-9 {
			t.Errorf("%d runs: none shows it with a chance of %v", runs, none)
		}
	}
}
