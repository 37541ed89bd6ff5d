package stats

import (
	"math"
	"strconv"
	"strings"

	"raftkv/sim/internal/text"
)

// Z95 is the z-score of a two-sided 95% confidence interval.
const Z95 = 1.959963984540054

// Wilson returns the Wilson score interval for the rate of an event, given the number of runs and
// the number in which it occurred (hits). The argument deviations is the z-score for the confidence
// level; see [Z95].
func Wilson(hits, runs uint64, deviations float64) (low, high float64) {
	z := deviations
	f := float64(hits)
	n := float64(runs)
	// The float64 conversions prevent fused multiply-add, which would make the low bits depend on
	// the machine.
	spread := float64(f*(n-f))/n + z*z/4
	half := float64(z * math.Sqrt(spread))
	center := f + z*z/2
	denominator := n + z*z
	return max(center-half, 0) / denominator, min((center+half)/denominator, 1)
}

// MaxRate returns the 95% upper confidence bound on the rate of an event that never occurred in the
// given number of runs. The bound is the rate p for which (1-p)^runs = 5%.
func MaxRate(runs uint64) float64 { return -math.Expm1(math.Log(1-confidence) / float64(runs)) }

// FormatMaxRate formats the result of [MaxRate], as in "3%" or "1 in 33,000".
func FormatMaxRate(runs uint64) string {
	const rare = 0.001
	rate := MaxRate(runs)
	if rate >= rare {
		return RoundedUp(100*rate, 2) + "%"
	}
	n, _ := strconv.ParseUint(RoundedDown(1/rate, 2), 10, 64)
	return "1 in " + text.Grouped(n)
}

// epsilon is the relative error tolerated when rounding. The low bits of a result may differ
// between compilers, and that must not change the output.
const epsilon = 1e-12

// RoundedUp formats x, rounded up to the given number of significant digits. It ignores a relative
// error of up to epsilon.
func RoundedUp(x float64, digits int) string {
	rounded, unit := roundToDigits(x, digits)
	if rounded < x*(1-epsilon) {
		rounded += unit
	}
	return Rounded(rounded, digits)
}

// RoundedDown formats x, rounded down to the given number of significant digits. It ignores a
// relative error of up to epsilon.
func RoundedDown(x float64, digits int) string {
	rounded, unit := roundToDigits(x, digits)
	if rounded > x*(1+epsilon) {
		rounded -= unit
	}
	return Rounded(rounded, digits)
}

// roundToDigits rounds x to the given number of significant digits. It also returns the place value
// of the last significant digit of x before rounding. For example, with two digits, 99.9 rounds to
// 100 and unit is 1, because the next lower value is 99.
func roundToDigits(x float64, digits int) (rounded, unit float64) {
	text := strconv.FormatFloat(x, 'e', digits-1, 64)
	rounded, _ = strconv.ParseFloat(text, 64) // FormatFloat's output always parses
	_, exponent, _ := strings.Cut(strconv.FormatFloat(x, 'e', -1, 64), "e")
	unit, _ = strconv.ParseFloat("1e"+exponent, 64)
	return rounded, unit / math.Pow10(digits-1)
}

// Rounded formats x with the given number of significant digits and no exponent.
func Rounded(x float64, digits int) string {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(x, 'e', digits-1, 64), 64)
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}
