package text

import (
	"math/bits"
	"strconv"
)

// Duration formats a number of nanoseconds with three digits and a unit, such as "20.9 ms".
func Duration(ns int64) string {
	const (
		microsecond = 1000
		millisecond = 1000 * microsecond
		second      = 1000 * millisecond
		minute      = 60 * second
	)

	unit := int64(1)
	name := " ns"
	switch {
	case ns >= 2*minute:
		unit, name = minute, " min"
	case ns >= 999500*microsecond:
		unit, name = second, " s"
	case ns >= 999500:
		unit, name = millisecond, " ms"
	case ns >= microsecond:
		unit, name = microsecond, " µs"
	}
	return Short(ns, unit) + name
}

// Short formats n/unit with up to three digits. It never drops digits before the decimal point.
func Short(n, unit int64) string {
	digits := 0
	for limit := 100 * unit; digits < 2 && n < limit-limit/2000; limit /= 10 {
		digits++
	}
	return Decimal(n, unit, digits, true)
}

// Decimal formats n/unit, rounded to the given number of decimal places. If trimZeros is true, it
// omits trailing zeros.
func Decimal(n, unit int64, digits int, trimZeros bool) string {
	power := int64(1)
	for range digits {
		power *= 10
	}
	whole := n / unit
	rest := int64(MulDiv(uint64(n%unit), uint64(power), uint64(unit)))
	if left := MulDiv(uint64(n%unit), 2*uint64(power), uint64(unit)); left%2 == 1 {
		rest++
	}
	whole += rest / power
	rest = rest % power
	text := strconv.FormatInt(whole, 10)
	if digits == 0 || (trimZeros && rest == 0) {
		return text
	}
	fraction := strconv.FormatInt(power+rest, 10)[1:]
	for trimZeros && fraction[len(fraction)-1] == '0' {
		fraction = fraction[:len(fraction)-1]
	}
	return text + "." + fraction
}

// MulDiv returns n*num/den, rounded down, without intermediate overflow. The result must fit in a
// uint64.
func MulDiv(n, num, den uint64) uint64 {
	high, low := bits.Mul64(n, num)
	quotient, _ := bits.Div64(high, low, den)
	return quotient
}

// Grouped formats n with commas as thousands separators.
func Grouped(n uint64) string {
	digits := strconv.FormatUint(n, 10)
	for at := len(digits) - 3; at > 0; at -= 3 {
		digits = digits[:at] + "," + digits[at:]
	}
	return digits
}
