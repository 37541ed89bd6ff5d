package chart

import (
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A coord is a horizontal or vertical coordinate in tenths of an SVG user unit, measured from the
// top left.
type coord int

// text formats p in SVG user units.
func (p coord) text() string {
	if p < 0 {
		return "-" + (-p).text()
	}
	whole := strconv.Itoa(int(p / 10))
	if p%10 == 0 {
		return whole
	}
	return whole + "." + strconv.Itoa(int(p%10))
}

// A scale maps values in [low, high] linearly to coordinates between from and to. For a logarithmic
// scale, low and high are logarithms.
type scale struct {
	low, high int64
	from, to  coord
}

func (s scale) at(n int64) coord {
	if n <= s.low || s.high <= s.low {
		return s.from
	}
	share := text.MulDiv(uint64(min(n, s.high)-s.low), abs(s.to-s.from), uint64(s.high-s.low))
	if s.to < s.from {
		return s.from - coord(share)
	}
	return s.from + coord(share)
}

// atLog returns the coordinate of a duration on a logarithmic scale.
func (s scale) atLog(d vtime.Duration) coord { return s.at(log2(int64(max(d, 1)))) }

func abs(p coord) uint64 { return uint64(max(p, -p)) }

// log2 returns the binary logarithm of n > 0 in units of 1/4096. It uses repeated integer squaring,
// because floating-point logarithms differ between machines.
func log2(n int64) int64 {
	whole := bits.Len64(uint64(n)) - 1
	mantissa := uint64(n) << (63 - whole) // fixed point in [1, 2), with 63 fractional bits
	log := int64(whole)
	for range 12 {
		log <<= 1
		mantissa, _ = bits.Mul64(mantissa, mantissa)
		if mantissa>>63 == 1 {
			log++
		} else {
			mantissa <<= 1
		}
	}
	return log
}

// A tick is a labeled value on an axis.
type tick struct {
	n     int64
	label string
}

const hour = 60 * vtime.Minute

// timeSteps lists the tick intervals from ten seconds to one hour.
var timeSteps = []vtime.Duration{
	10 * vtime.Second, 20 * vtime.Second, 30 * vtime.Second, vtime.Minute, 2 * vtime.Minute,
	5 * vtime.Minute, 10 * vtime.Minute, 20 * vtime.Minute, 30 * vtime.Minute, hour,
}

// timeTicks returns at most seven ticks at round times. For real servers' logs, the ticks fall on
// round times of day.
func timeTicks(origin *record.Origin, from, until vtime.Time) (ticks []tick) {
	step := timeStep(until.Sub(from) / 6)
	first := (vtime.Duration(from) + step - 1) / step * step
	if origin != nil {
		return clockTicks(origin, from, until, step)
	}
	for t := first; t <= vtime.Duration(until) && t >= first; t += step {
		ticks = append(ticks, tick{int64(t), tickLabel(t, step, vtime.Duration(until))})
	}
	return ticks
}

func clockTicks(
	origin *record.Origin, from, until vtime.Time, step vtime.Duration,
) (ticks []tick) {
	past := vtime.Duration(origin.Began.UnixNano()) % step // time since the last round time
	first := (vtime.Duration(from)+past+step-1)/step*step - past
	for t := first; t <= vtime.Duration(until) && t >= first; t += step {
		name := origin.Moment(vtime.Time(t))
		if step >= vtime.Second {
			name, _, _ = strings.Cut(name, ".")
		}
		ticks = append(ticks, tick{int64(t), name})
	}
	return ticks
}

// timeStep returns a round tick interval that is not shorter than least.
func timeStep(least vtime.Duration) vtime.Duration {
	switch {
	case least <= 5*vtime.Second:
		return vtime.Duration(roundUp(int64(least)))
	case least > hour:
		return vtime.Duration(roundUp(int64((least+hour-1)/hour))) * hour
	}
	i, _ := slices.BinarySearch(timeSteps, least)
	return timeSteps[i]
}

// tickLabel formats time t, such as "1.5s" or "20min". The unit depends on the tick interval and on
// the end of the axis.
func tickLabel(t, step, end vtime.Duration) string {
	if t == 0 {
		return "0"
	}

	unit, name := vtime.Nanosecond, "ns"
	switch {
	case step >= hour:
		unit, name = hour, "h"
	case step >= vtime.Minute:
		unit, name = vtime.Minute, "min"
	case end >= vtime.Second:
		unit, name = vtime.Second, "s"
	case end >= vtime.Millisecond:
		unit, name = vtime.Millisecond, "ms"
	case end >= vtime.Microsecond:
		unit, name = vtime.Microsecond, "µs"
	}
	return text.Decimal(int64(t), int64(unit), 3, true) + name
}

// roundUp returns the smallest number not less than n that is 1, 2, or 5 times a power of ten.
func roundUp(n int64) int64 {
	for power := int64(1); ; power *= 10 {
		for _, by := range []int64{1, 2, 5} {
			if by*power >= n {
				return by * power
			}
		}
	}
}

// powerOfTen returns the largest power of ten that does not exceed n.
func powerOfTen(n int64) int64 {
	power := int64(1)
	for n/power >= 10 {
		power *= 10
	}
	return power
}

// formatDuration formats d with three significant digits and a unit, such as "20.9ms".
func formatDuration(d vtime.Duration) string { return vocabulary.Duration(d) }

// logAxis returns a logarithmic scale that covers shortest through longest, and ticks at round
// durations.
func logAxis(shortest, longest vtime.Duration, from, to coord) (scale, []tick) {
	low := int64(max(shortest, 1))
	high := int64(max(longest, 1))
	high = roundUp(high + 1)
	down := int64(1)
	for next := down; next <= low; next = roundUp(next + 1) {
		down = next
	}
	crowded := high/down > 50
	s := scale{low: log2(down), high: log2(high), from: from, to: to}
	var ticks []tick
	for n := down; n <= high; n = roundUp(n + 1) {
		isLowest := n == down && n/powerOfTen(n) == 2 // 5 would be too close to 10
		if !crowded || isLowest || powerOfTen(n) == n {
			ticks = append(ticks, tick{log2(n), formatDuration(vtime.Duration(n))})
		}
	}
	return s, ticks
}
