package stats

import (
	"math"
	"math/big"
	"regexp"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/internal/testutil/golden"
)

// TestFewerThan checks the upper bound, which approaches the rule of three (3/runs).
func TestFewerThan(t *testing.T) {
	for runs, want := range map[uint64]string{
		1: "950000", 2: "777000", 3: "632000", 10: "259000", 100: "29600", 1000: "3000",
		10_000: "300", 1_000_000: "3", 10_000_000: "0.3", 1 << 40: "0.00000273",
	} {
		if got := RoundedUp(1e6*MaxRate(runs), 3); got != want {
			t.Errorf("%d runs: fewer than %s, want %s", runs, got, want)
		}
	}
}

// TestFewerThanInWords checks that the bound is formatted as a percentage, or as "1 in N" if it is
// small. Sweep and study reports share this format.
func TestFewerThanInWords(t *testing.T) {
	number := regexp.MustCompile(`[0-9]+([.,][0-9]+)*`)
	for _, test := range []struct {
		runs uint64
		want []string // the numbers in the text
	}{
		{1, []string{"95"}}, {20, []string{"14"}}, {100, []string{"3"}}, {200, []string{"1.5"}},
		{1000, []string{"0.3"}}, {10_000, []string{"1", "3,300"}}, {1_000_000, []string{"1", "330,000"}},
	} {
		got := FormatMaxRate(test.runs)
		if !slices.Equal(number.FindAllString(got, -1), test.want) {
			t.Errorf("%d runs: got %s, want the numbers %q", test.runs, got, test.want)
		}
		golden.Printf(t, "%d runs: %s", test.runs, got)
	}
}

// TestFewerThanIsTheLeastSuchRate checks that the upper bound on the failure rate is tight. At that
// rate, the probability that all runs pass must be at most 5%. At a slightly lower rate, it must
// exceed 5%. The test computes the probabilities independently.
func TestFewerThanIsTheLeastSuchRate(t *testing.T) {
	fivePercent := bigFloat("0.05")
	for _, runs := range []uint64{1, 2, 3, 7, 10, 59, 100, 299, 1000, 2999, 12345, 100_000, 7_654_321} {
		text := RoundedUp(1e6*MaxRate(runs), 3)
		rate := new(big.Float).Quo(bigFloat(text), bigFloat("1000000"))
		if allPass(rate, runs).Cmp(new(big.Float).Mul(fivePercent, bigFloat("1.000001"))) > 0 {
			t.Errorf("%d runs: %s in a million is too low", runs, text)
		}
		less := new(big.Float).Mul(rate, bigFloat("0.99"))
		if allPass(less, runs).Cmp(fivePercent) <= 0 {
			t.Errorf("%d runs: %s in a million is too high", runs, text)
		}
	}
}

// interval returns the Wilson interval of the failure rate, in percent and rounded outward.
func interval(failed, runs uint64) (low, high string) {
	least, most := Wilson(failed, runs, Z95)
	return RoundedDown(100*least, 2), RoundedUp(100*most, 2)
}

func TestInterval(t *testing.T) {
	for _, test := range []struct {
		failed, runs uint64
		low, high    string
	}{
		{1, 1, "20", "100"}, {1, 2, "9.4", "91"}, {1, 10, "1.7", "41"}, {5, 100, "2.1", "12"},
		{10, 10, "72", "100"}, {50, 100, "40", "60"}, {1, 1_000_000, "0.000017", "0.00057"},
		{1 << 40, 1 << 40, "99", "100"},
	} {
		low, high := interval(test.failed, test.runs)
		if low != test.low || high != test.high {
			t.Errorf("%d of %d: %s to %s %%, want %s to %s", test.failed, test.runs, low, high,
				test.low, test.high)
		}
	}
}

// TestIntervalIsTheLeastSuch checks the interval against its definition. If the true rate is at
// either bound, the observed count must differ significantly from the expected count, with 95%
// confidence. If the bound moves inward by one unit in its last digit, the difference must no
// longer be significant.
func TestIntervalIsTheLeastSuch(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		runs := rapid.Uint64Range(1, 1<<40).Draw(t, "runs")
		failed := rapid.Uint64Range(1, runs).Draw(t, "failed")
		lowText, highText := interval(failed, runs)
		low := bigFloat(lowText)
		high := bigFloat(highText)
		if distanceRatio(failed, runs, low, 1) < 1-1e-6 ||
			(high.Cmp(bigFloat("100")) < 0 && distanceRatio(failed, runs, high, -1) < 1-1e-6) {
			t.Fatalf("%d of %d: %s to %s %% is too narrow", failed, runs, lowText, highText)
		}
		low.Add(low, lastDigit(lowText))
		high.Sub(high, lastDigit(highText))
		tooHigh := failed < runs && distanceRatio(failed, runs, high, -1) > 1+1e-6 // otherwise high is exactly 100
		if distanceRatio(failed, runs, low, 1) > 1+1e-6 || tooHigh {
			t.Fatalf("%d of %d: %s to %s %% is too wide", failed, runs, lowText, highText)
		}
	})
}

// distanceRatio measures how far the number of failed runs is from its expected value at the given
// rate. The result is (distance / critical distance)², using the critical distance for 95%
// confidence. If side is 1, only a count above the expected value is measured; if side is -1, only
// a count below it. A count on the other side gives 0.
func distanceRatio(failed, runs uint64, percent *big.Float, side int) float64 {
	n := new(big.Float).SetPrec(200).SetUint64(runs)
	rate := new(big.Float).Quo(percent, bigFloat("100"))
	mean := new(big.Float).Mul(n, rate)
	off := new(big.Float).Sub(new(big.Float).SetUint64(failed), mean)
	variance := new(big.Float).Mul(mean, new(big.Float).Sub(bigFloat("1"), rate))
	allowed := new(big.Float).Mul(variance, bigFloat("3.841458820694124"))
	switch {
	case off.Sign() != side:
		return 0
	case allowed.Sign() <= 0:
		return math.Inf(1)
	}
	ratio, _ := new(big.Float).Quo(new(big.Float).Mul(off, off), allowed).Float64()
	return ratio
}

// lastDigit returns the place value of the second significant digit of a number.
func lastDigit(text string) *big.Float {
	if text == "100" {
		return bigFloat("1") // the next lower value is 99
	}
	_, unit := roundToDigits(asFloat(text), 2)
	return new(big.Float).SetPrec(200).SetFloat64(unit)
}

func asFloat(text string) float64 {
	f, _ := bigFloat(text).Float64()
	return f
}

func bigFloat(text string) *big.Float {
	f, _, err := big.ParseFloat(text, 10, 200, big.ToNearestEven)
	if err != nil {
		panic(err)
	}
	return f
}

// allPass returns (1-rate)^runs, the probability that all runs pass, by repeated squaring.
func allPass(rate *big.Float, runs uint64) *big.Float {
	base := new(big.Float).Sub(bigFloat("1"), rate)
	power := bigFloat("1")
	for ; runs > 0; runs >>= 1 {
		if runs&1 == 1 {
			power.Mul(power, base)
		}
		base.Mul(base, base)
	}
	return power
}
