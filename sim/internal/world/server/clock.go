package server

import "raftkv/sim/internal/vtime"

// clock is a server's clock. It runs faster than time by drift parts per billion, or slower if
// drift is negative. drift > -1e9.
type clock struct{ drift int64 }

const billion = 1_000_000_000

// real returns how long it takes until the clock has advanced by a span. It rounds up, so that no
// timer fires early.
func (c clock) real(shown vtime.Duration) vtime.Duration {
	return vtime.Scaled(shown, billion, uint64(billion+c.drift))
}

// TrueTime returns how long a span of a clock with that drift takes.
func TrueTime(shown vtime.Duration, drift int64) vtime.Duration { return clock{drift}.real(shown) }

// shown returns by how much the clock advances in a span of time, rounded up.
func (c clock) shown(real vtime.Duration) vtime.Duration {
	return vtime.Scaled(real, uint64(billion+c.drift), billion)
}
