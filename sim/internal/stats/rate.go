package stats

import (
	"math"
	"strconv"
	"strings"

	"raftkv/sim/internal/text"
)

// Certain is how many deviations of the normal distribution 95 % lie within.
const Certain = 1.959963984540054

// Wilson returns between which rates something happens that has happened in so many of the runs, by
// his score interval. It holds as often as a normal value lies within so many deviations.
func Wilson(happened, runs uint64, deviations float64) (low, high float64) {
	z, f, n := deviations, float64(happened), float64(runs)
	// The conversions keep compilers from fusing operations, with other last bits.
	spread := float64(f*(n-f))/n + z*z/4
	half := float64(z * math.Sqrt(spread))
	middle, whole := f+z*z/2, n+z*z
	return max(middle-half, 0) / whole, min((middle+half)/whole, 1)
}

// AtMost returns how likely something can be, at most, that happened in none of so many runs: at a
// rate p, that many runs all lack it with a probability of (1-p)^runs, which is 5 % at the p
// returned.
func AtMost(runs uint64) float64 { return -math.Expm1(math.Log(1-certainty) / float64(runs)) }

// FewerThan says the same in words: 3 %, or 1 in 33,000.
func FewerThan(runs uint64) string {
	const rare = 0.001
	rate := AtMost(runs)
	if rate >= rare {
		return RoundedUp(100*rate, 2) + "%"
	}
	one, _ := strconv.ParseUint(RoundedDown(1/rate, 2), 10, 64)
	return "1 in " + text.Grouped(one)
}

// little is how much a result may differ between compilers, in its last bits. That must not change
// the text.
const little = 1e-12

// RoundedUp returns x in so many digits, never less than x, but for a little.
func RoundedUp(x float64, digits int) string {
	rounded, unit := inDigits(x, digits)
	if rounded < x*(1-little) {
		rounded += unit
	}
	return Rounded(rounded, digits)
}

// RoundedDown returns x in so many digits, never more than x, but for a little.
func RoundedDown(x float64, digits int) string {
	rounded, unit := inDigits(x, digits)
	if rounded > x*(1+little) {
		rounded -= unit
	}
	return Rounded(rounded, digits)
}

// inDigits returns the number of so many digits that is nearest to x, and one in the last digit
// that x has then: what is nearest to 99.9 in two digits is 100, but below it there is 99.
func inDigits(x float64, digits int) (rounded, unit float64) {
	text := strconv.FormatFloat(x, 'e', digits-1, 64)
	rounded, _ = strconv.ParseFloat(text, 64) // a formatted number can be read
	_, exponent, _ := strings.Cut(strconv.FormatFloat(x, 'e', -1, 64), "e")
	unit, _ = strconv.ParseFloat("1e"+exponent, 64)
	return rounded, unit / math.Pow10(digits-1)
}

// Rounded returns x in so many digits, without an exponent.
func Rounded(x float64, digits int) string {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(x, 'e', digits-1, 64), 64)
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}
