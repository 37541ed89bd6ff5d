package random

import (
	"math"
	"math/big"
	"testing"

	"pgregory.net/rapid"
)

const precision = 256 // bits of precision of the reference values

// exactLog2 computes log2(n) with the same algorithm as log2, at higher precision.
func exactLog2(n uint64) *big.Float {
	power := new(big.Float).SetPrec(precision).SetUint64(n)
	exponent := power.MantExp(power) - 1 // the mantissa is in [0.5, 1)
	power.SetMantExp(power, 1)
	log := new(big.Float).SetPrec(precision).SetInt64(int64(exponent))
	digit := new(big.Float).SetPrec(precision).SetInt64(1)
	for range 100 {
		power.Mul(power, power)
		digit.SetMantExp(digit, -1)
		if power.Cmp(big.NewFloat(2)) >= 0 {
			power.SetMantExp(power, -1)
			log.Add(log, digit)
		}
	}
	return log
}

// exactExp2 computes 2^x from the Taylor series of e^x, with more terms than exp2.
func exactExp2(x *big.Float) *big.Float {
	ln2, _, err := big.ParseFloat(
		"0.693147180559945309417232121458176568075500134360255254120680009493393621969694715605863327",
		10, precision, big.ToNearestEven)
	if err != nil {
		panic(err)
	}
	ln2.Mul(ln2, x)
	one := new(big.Float).SetPrec(precision).SetInt64(1)
	power := new(big.Float).SetPrec(precision).SetInt64(1)
	for n := int64(60); n > 0; n-- {
		power.Mul(power, ln2)
		power.Quo(power, new(big.Float).SetInt64(n))
		power.Add(power, one)
	}
	return power
}

// inUnits returns n * 2^-bits.
func inUnits(n int64, bits int) *big.Float {
	x := new(big.Float).SetPrec(precision).SetInt64(n)
	return x.SetMantExp(x, -bits)
}

// numbers returns a generator of integers of all magnitudes in [least, greatest], including both
// bounds.
func numbers(least, greatest int64) *rapid.Generator[int64] {
	return rapid.Custom(func(t *rapid.T) int64 {
		size := rapid.IntRange(0, 63).Draw(t, "size")
		above := rapid.Int64Range(0, math.MaxInt64).Draw(t, "bits")>>(63-size) | int64(uint64(1)<<size>>1)
		return least + min(above, greatest-least)
	})
}

func TestLog2IsTooSmallByLessThanItSays(t *testing.T) {
	check := func(n uint64) {
		diff := exactLog2(n)
		diff.Sub(diff, inUnits(int64(log2(n)), fractionBits))
		if diff.Sign() < 0 || diff.Cmp(inUnits(1, 55)) >= 0 {
			t.Errorf("log2(%d) is too small by %v", n, diff)
		}
	}
	for bit := range 64 {
		check(1 << bit)
		check(1<<bit + 1)
		check(1<<63 | 1<<bit)
		check(math.MaxUint64 >> bit)
		check(math.MaxUint64 - 1<<bit)
	}
	rapid.Check(t, func(t *rapid.T) { check(rapid.Uint64Min(1).Draw(t, "n")) })
	mustPanic(t, "the logarithm of 0", func() { log2(0) })
}

func TestLog2OfPowersIsExact(t *testing.T) {
	for bit := range 64 {
		if got, want := log2(1<<bit), fixed(bit)*unit; got != want {
			t.Errorf("log2(1<<%d) is %d, want %d", bit, got, want)
		}
	}
}

func TestExp2IsTooSmallByLessThanItSays(t *testing.T) {
	check := func(f uint64) {
		x := new(big.Float).SetPrec(precision).SetUint64(f)
		diff := exactExp2(x.SetMantExp(x, -64))
		power := new(big.Float).SetPrec(precision).SetUint64(exp2(f))
		diff.Sub(diff, power.SetMantExp(power, -63))
		if diff.Sign() < 0 || diff.Cmp(inUnits(1, 60)) >= 0 || exp2(f) < 1<<63 {
			t.Errorf("exp2(%#x) is too small by %v", f, diff)
		}
	}
	for bit := range 64 {
		check(1 << bit)
		check(math.MaxUint64 >> bit)
		check(math.MaxUint64 << bit)
	}
	rapid.Check(t, func(t *rapid.T) { check(rapid.Uint64().Draw(t, "f")) })
	if got := exp2(0); got != 1<<63 {
		t.Errorf("exp2(0) is %#x, want 1<<63", got)
	}
}

// TestLogarithmsAndPowersAreThoseOfMath compares log2 and exp2 with package math. The results of
// math vary between processors, but are close enough to reveal a bug that the high-precision
// reference functions might share.
func TestLogarithmsAndPowersAreThoseOfMath(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := uint64(numbers(1, MaxSample).Draw(t, "n"))
		if got, want := float64(log2(n))/float64(unit), math.Log2(float64(n)); math.Abs(got-want) > 1e-13 {
			t.Errorf("log2(%d) is %v, want %v", n, got, want)
		}
		f := rapid.Uint64().Draw(t, "f")
		if got, want := float64(exp2(f))/(1<<63), math.Exp2(float64(f)/(1<<64)); math.Abs(got-want) > 1e-15 {
			t.Errorf("exp2(%d) is %v, want %v", f, got, want)
		}
	})
}

// rounded returns x rounded to the nearest integer and capped at MaxSample.
func rounded(x *big.Float) int64 {
	n, _ := new(big.Float).SetPrec(precision).Add(x, big.NewFloat(0.5)).Int(nil)
	if n.Cmp(big.NewInt(MaxSample)) > 0 {
		return MaxSample
	}
	return n.Int64()
}

func TestTimesPower(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := numbers(1, MaxSample).Draw(t, "n")
		exponent := fixed(rapid.Int64Range(-int64(maxExponent), int64(maxExponent)).Draw(t, "exponent"))
		want := new(big.Float).SetPrec(precision).SetInt64(n)
		want.Mul(want, exactExp2(inUnits(int64(exponent)&(int64(unit)-1), fractionBits)))
		want.SetMantExp(want, int(exponent>>fractionBits))
		// Allow for a relative error of 2^-60, which is at most 4, plus 1 for rounding.
		if got, most := timesPower(n, exponent), rounded(want); got > most || got < most-5 {
			t.Errorf("%d * 2^%v is %d, want %d", n, float64(exponent)/float64(unit), got, most)
		}
	})
}

func TestTimesPowerAtTheEdges(t *testing.T) {
	for _, c := range []struct {
		n        int64
		exponent fixed
		want     int64
	}{
		{1, 0, 1},
		{1, unit, 2},
		{1, -unit, 1}, // 0.5 rounds up
		{1, -unit - 1, 0},
		{3, -unit, 2},
		{5, -2 * unit, 1},
		{6, -2 * unit, 2},
		{7, -3 * unit, 1},
		{1, -maxExponent, 0},
		{1, 61 * unit, MaxSample / 2},
		{1, 62*unit - 1, MaxSample - 45},
		{1, 62 * unit, MaxSample},
		{1, maxExponent, MaxSample},
		{MaxSample, 0, MaxSample},
		{MaxSample, 1, MaxSample},
		{MaxSample, -1, MaxSample - 45},
		{MaxSample, -61 * unit, 2},
		{MaxSample, -62 * unit, 1},
		{MaxSample, -63 * unit, 1},
		{MaxSample, -63*unit - 1, 0},
		{MaxSample, -64 * unit, 0},
		{MaxSample, -maxExponent, 0},
		{MaxSample, maxExponent, MaxSample},
	} {
		if got := timesPower(c.n, c.exponent); got != c.want {
			t.Errorf("%d * 2^(%d units) is %d, want %d", c.n, c.exponent, got, c.want)
		}
	}
}

func TestTimes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := numbers(0, MaxSample).Draw(t, "n")
		factor := numbers(0, MaxSample).Draw(t, "factor")
		want := new(big.Float).SetPrec(precision).SetInt64(n)
		want.Mul(want, inUnits(factor, fractionBits))
		if got := times(n, fixed(factor)); got != rounded(want) {
			t.Errorf("%d * %d is %d, want %d", n, factor, got, rounded(want))
		}
	})
}

func TestProportion(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		x := numbers(0, MaxSample).Draw(t, "x")
		part := numbers(0, MaxSample).Draw(t, "part")
		whole := numbers(1, MaxSample).Draw(t, "whole")
		want := new(big.Int).Mul(big.NewInt(x), big.NewInt(part))
		want.Quo(want, big.NewInt(whole))
		if want.Cmp(big.NewInt(int64(maxExponent))) > 0 {
			want.SetInt64(int64(maxExponent))
		}
		if got := proportion(fixed(x), uint64(part), uint64(whole)); int64(got) != want.Int64() {
			t.Errorf("%d * %d / %d is %d, want %d", x, part, whole, got, want)
		}
	})
}

func TestPortionIsRoundedToTheNearest(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		step := numbers(0, MaxSample).Draw(t, "step")
		if rapid.Bool().Draw(t, "falls") {
			step = -step
		}
		fraction := rapid.Uint64().Draw(t, "fraction")
		want := new(big.Int).Mul(big.NewInt(step), new(big.Int).SetUint64(fraction))
		want.Add(want, new(big.Int).Lsh(big.NewInt(1), 63))
		want.Rsh(want, 64) // rounds toward negative infinity
		if got := portion(step, fraction); got != want.Int64() {
			t.Errorf("%d / 2^64 of %d is %d, want %d", fraction, step, got, want)
		}
	})
}
