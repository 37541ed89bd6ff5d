package tracker

import (
	"iter"
	"slices"

	"raftkv/sim/internal/vtime"
)

// Margins are the margins of a run, in their order. Neighbours differ.
type Margins []Since

// Since is a margin from a moment on, until the next.
type Since struct {
	From       vtime.Time
	More, Soon int // as [Servers.Margin] returns them
}

// Note adds the margin from a moment on.
func (m *Margins) Note(from vtime.Time, more, soon int) {
	if n := len(*m); n == 0 || (*m)[n-1].More != more || (*m)[n-1].Soon != soon {
		*m = append(*m, Since{from, more, soon})
	}
}

// Settled returns the margins of a run that ended then. Servers that were late for no longer than
// that count as caught up: no failure would have shown it.
func (m Margins) Settled(patience vtime.Duration, end vtime.Time) (settled Margins) {
	delays := false
	for i, one := range m {
		if i == 0 || !m[i-1].isLate() {
			delays = m[i:].lateUntil(end).Sub(one.From) > patience
		}
		if !delays {
			one.More = one.Soon
		}
		settled.Note(one.From, one.More, one.More)
	}
	return settled
}

func (s *Since) isLate() bool { return s.More < s.Soon }

// lateUntil returns the end of the time in which servers are late, from the first margin on.
func (m Margins) lateUntil(end vtime.Time) vtime.Time {
	for i := range m {
		if !m[i].isLate() {
			return m[i].From
		}
	}
	return end
}

// Range returns the highest margin and the lowest; -1 for both if there is none.
func (m Margins) Range() (most, least int) {
	if len(m) == 0 {
		return -1, -1
	}
	most, least = m[0].More, m[0].More
	for _, one := range m {
		most, least = max(most, one.More), min(least, one.More)
	}
	return most, least
}

// Has reports whether the margin was ever exactly that.
func (m Margins) Has(more int) bool {
	return slices.ContainsFunc(m, func(one Since) bool { return one.More == more })
}

// At returns from when to when the margin was exactly that, in a run that ends then.
func (m Margins) At(more int, end vtime.Time) iter.Seq2[vtime.Time, vtime.Time] {
	return func(yield func(from, to vtime.Time) bool) {
		for i, one := range m {
			to := end
			if i+1 < len(m) {
				to = m[i+1].From
			}
			if one.More == more && !yield(one.From, to) {
				return
			}
		}
	}
}
