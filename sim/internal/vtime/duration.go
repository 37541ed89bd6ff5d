package vtime

import (
	"cmp"
	"fmt"
	"math"
	"math/bits"
	"regexp"
	"strings"
	"time"
)

// Duration is a span of virtual time in nanoseconds.
type Duration int64

// The units a Duration is written in.
const (
	Nanosecond  Duration = 1
	Microsecond          = 1000 * Nanosecond
	Millisecond          = 1000 * Microsecond
	Second               = 1000 * Millisecond
	Minute               = 60 * Second
)

// String gives the span as the standard library writes it, such as "1.5s" or "300µs".
func (d Duration) String() string { return time.Duration(d).String() }

// Scaled returns span * by / of, rounded up, or the longest span where that is longer: a timer that
// runs for so long never fires.
func Scaled(span Duration, by, of uint64) Duration {
	if by == of {
		return span
	}
	high, low := bits.Mul64(uint64(span), by)
	low, carry := bits.Add64(low, of-1, 0)
	high += carry
	if high >= of {
		return math.MaxInt64
	}
	quotient, _ := bits.Div64(high, low, of)
	return Duration(min(quotient, math.MaxInt64))
}

// A DurationError says why a text is not a span.
type DurationError struct {
	Text  string
	Wrong string // what is wrong, after the text: "has no unit"
	Want  string // what is allowed; "" if Meant says it
	Meant string // a span that was perhaps meant; "" for none that is like it
}

// Error returns a sentence for the user, which quotes the text.
func (e *DurationError) Error() string { return fmt.Sprintf("%q %s", e.Text, e.Reason()) }

// Reason is the sentence without the text.
func (e *DurationError) Reason() string {
	want := e.Want
	if want == "" {
		want = fmt.Sprintf("a value such as %q", cmp.Or(e.Meant, "50ms"))
	}
	return e.Wrong + "; want " + want
}

// ParseDuration reads a span such as "50ms" or "1m30s". A unit is required, for 0 too. A sign is
// refused, and so is a span above 0 but below a nanosecond. The error is a [*DurationError].
func ParseDuration(text string) (Duration, error) {
	if positive := strings.TrimLeft(text, "-"); positive != text {
		e := DurationError{Text: text, Wrong: "is negative"}
		if span, err := ParseDuration(positive); err == nil {
			e.Meant = span.String()
		}
		return 0, &e
	}
	span, err := time.ParseDuration(text)
	if err != nil {
		_, why, unknown := strings.Cut(err.Error(), "unknown unit ")
		if unit, _, _ := strings.Cut(why, " in duration"); unknown {
			return 0, &DurationError{
				Text: text, Wrong: "has an unknown unit, " + unit, Want: "ns, us, ms, s, m, or h",
			}
		}
	}
	switch {
	// The standard library takes a bare "0", and a plus that adds nothing but a second spelling.
	case err != nil || text == "0" || text[0] == '+':
		return 0, explain(text)
	case span == 0 && strings.ContainsAny(text, "123456789"):
		return 0, &DurationError{Text: text, Wrong: "is less than 1ns", Want: "0s or at least 1ns"}
	}
	return Duration(span), nil
}

var digits = regexp.MustCompile(`[0-9]+`)

// explain describes the mistake in a text whose units are known. If it would be a span with smaller
// numbers, they are too great.
func explain(text string) *DurationError {
	small := digits.ReplaceAllString(text, "1")
	switch {
	case strings.HasPrefix(text, "+"):
	case isSpan(small):
		return &DurationError{Text: text, Wrong: "is too long", Want: "at most 292 years"}
	case isSpan(small+"ms") && isSpan(text+"ms"):
		return &DurationError{Text: text, Wrong: "has no unit", Meant: text + "ms"}
	case isSpan(small + "ms"):
		return &DurationError{Text: text, Wrong: "has no unit"}
	}
	return &DurationError{Text: text, Wrong: "is not a duration"}
}

func isSpan(text string) bool {
	_, err := time.ParseDuration(text)
	return err == nil
}
