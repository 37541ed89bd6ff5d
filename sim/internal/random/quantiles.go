package random

import "math/bits"

// A quantiles table holds the inverse CDF of a distribution at a fixed grid of probabilities.
// Values between grid points are interpolated linearly.
//
// The grid has two sides, below and above the median. A position on a side is identified by its
// tail, the probability of a more extreme value. Each octave of tails, from one power of 2 to the
// next, is divided into 16 equal cells. Point i = 16*octave + cell has the tail
//
//	(16 + cell) * 2^(octave-36)
//
// so a cell's width is at most 1/16 of its tail, no matter how small the tail is. On both sides,
// the last point is the median and the first has the tail 2^-32. The distribution is truncated
// there: all more extreme draws yield the value of the first point.
type quantiles [2][points]int64

const (
	tailBits = 32 // the smallest tail is 2^-32
	cellBits = 4  // an octave has 2^4 cells

	octaves = tailBits - 1
	cells   = 1 << cellBits
	points  = octaves*cells + 1
)

const (
	lower = 0 // the side below the median, selected by draws below 2^63
	upper = 1
)

// at maps a draw to a value. The mapping is monotonically non-decreasing.
func (q *quantiles) at(draw uint64) int64 {
	const least = 1 << (64 - tailBits)
	side := draw >> 63
	tail := max(draw^-side, least) // on the upper side, the tail is ^draw
	octave := bits.Len64(tail/least) - 1
	cellShift := 64 - tailBits - cellBits + octave
	point := cells*(octave-1) + int(tail>>cellShift) // the shifted tail is cells + cell
	from := q[side][point]
	to := q[side][point+1]
	return from + portion(to-from, tail<<(64-cellShift))
}

// portion returns step * fraction / 2^64, rounded to the nearest integer. The step may be negative.
func portion(step int64, fraction uint64) int64 {
	hi, lo := bits.Mul64(uint64(step), fraction)
	hi -= fraction & uint64(step>>63) // correct for treating a negative step as unsigned
	return int64(hi + lo>>63)
}

// bounds returns the smallest and largest values.
func (q *quantiles) bounds() (min, max int64) { return q[lower][0], q[upper][0] }

// A gridPoint is a point on one side of the grid.
type gridPoint struct{ side, point int }

// tabulate builds a table by calling number for every grid point. The values must be non-decreasing
// in the draw.
func tabulate(number func(gridPoint) int64) *quantiles {
	q := new(quantiles)
	for side := range q {
		for point := range q[side] {
			q[side][point] = number(gridPoint{side, point})
		}
	}
	return q
}

// surprisal returns -log2 of the probability that a sample exceeds the value at p: 0 for the
// minimum, 1 for the median, 2 for the upper quartile, and 32 for the maximum. It overestimates by
// less than 2^-55.
//
// The first point of the lower side stands for all values below it. Its surprisal is defined as 0,
// so that samples can reach the distribution's true minimum.
func (p gridPoint) surprisal() fixed {
	if p.side == lower && p.point == 0 {
		return 0
	}
	const one = 1 << 63
	exceeded := uint64(cells+p.point%cells) << (63 - tailBits - cellBits + p.point/cells)
	if p.side == lower {
		exceeded = one - exceeded
	}
	return 63*unit - log2(exceeded)
}
