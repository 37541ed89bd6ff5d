// Package vtime implements virtual time: instants and durations, the event queue, and timers that
// are cheap to rearm.
//
// The package never reads a real clock. Start reading at [Key], which defines the order of events
// in a run.
package vtime

import (
	"math"
	"strconv"
)

// Time is an instant of virtual time, in nanoseconds since the start of the run. Instants within a
// run are never negative.
type Time int64

// Never is an instant that is never reached. It is later than every other instant.
const Never Time = math.MaxInt64

// Add returns t+d, or [Never] if the sum overflows. Adding any duration to Never returns Never.
func (t Time) Add(d Duration) Time {
	if uint64(d) <= uint64(Never-t) { // fast path: d is not negative and does not overflow
		return t + Time(d)
	}
	if d > 0 || t == Never {
		return Never
	}
	return t + Time(d)
}

// Sub returns the duration t-earlier, which may be negative.
func (t Time) Sub(earlier Time) Duration { return Duration(t - earlier) }

// String formats t as seconds with six decimals, such as "0.153042s", or as "never". It truncates
// to microseconds instead of rounding, so that an instant just before a full second is not printed
// as that second.
func (t Time) String() string { return string(t.AppendTo(nil)) }

// AppendTo appends the result of [Time.String] to text and returns the extended slice. It allocates
// only if text must grow.
func (t Time) AppendTo(text []byte) []byte {
	if t == Never {
		return append(text, "never"...)
	}
	nanoseconds := uint64(t)
	if t < 0 {
		text = append(text, '-')
		nanoseconds = -nanoseconds
	}
	microseconds := nanoseconds / uint64(Microsecond)
	perSecond := uint64(Second / Microsecond)
	text = strconv.AppendUint(text, microseconds/perSecond, 10)
	text = append(text, '.')
	fraction := microseconds % perSecond
	for digit := perSecond / 10; digit > 0; digit /= 10 {
		text = append(text, byte('0'+fraction/digit%10))
	}
	return append(text, 's')
}

// A Span is the interval between two times.
type Span struct{ From, To Time }
