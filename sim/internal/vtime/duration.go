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

// Duration is a length of virtual time in nanoseconds.
type Duration int64

// Common durations.
const (
	Nanosecond  Duration = 1
	Microsecond          = 1000 * Nanosecond
	Millisecond          = 1000 * Microsecond
	Second               = 1000 * Millisecond
	Minute               = 60 * Second
)

// String formats d like a [time.Duration], such as "1.5s" or "300µs".
func (d Duration) String() string { return time.Duration(d).String() }

// Scaled returns d * num / den, rounded up. If the result overflows, Scaled returns the maximum
// Duration. A timer set to that duration never fires.
func Scaled(d Duration, num, den uint64) Duration {
	if num == den {
		return d
	}
	high, low := bits.Mul64(uint64(d), num)
	low, carry := bits.Add64(low, den-1, 0)
	high += carry
	if high >= den {
		return math.MaxInt64
	}
	quotient, _ := bits.Div64(high, low, den)
	return Duration(min(quotient, math.MaxInt64))
}

// A DurationError describes why a string is not a valid duration.
type DurationError struct {
	Text       string
	Problem    string // the problem, phrased to follow Text, such as "has no unit"
	Want       string // description of the valid values; if "", an example is shown
	Suggestion string // valid duration that the user probably meant, or ""
}

// Error returns a message for the user that quotes e.Text.
func (e *DurationError) Error() string { return fmt.Sprintf("%q %s", e.Text, e.Reason()) }

// Reason returns the error message without the quoted text.
func (e *DurationError) Reason() string {
	want := e.Want
	if want == "" {
		want = fmt.Sprintf("a value such as %q", cmp.Or(e.Suggestion, "50ms"))
	}
	return e.Problem + "; want " + want
}

// ParseDuration parses a duration such as "50ms" or "1m30s". A unit is required, even for 0. It
// rejects a sign, and a nonzero value of less than a nanosecond. Any error is a [*DurationError].
func ParseDuration(text string) (Duration, error) {
	if positive := strings.TrimLeft(text, "-"); positive != text {
		e := DurationError{Text: text, Problem: "is negative"}
		if d, err := ParseDuration(positive); err == nil {
			e.Suggestion = d.String()
		}
		return 0, &e
	}
	d, err := time.ParseDuration(text)
	if err != nil {
		_, why, unknown := strings.Cut(err.Error(), "unknown unit ")
		if unit, _, _ := strings.Cut(why, " in duration"); unknown {
			return 0, &DurationError{
				Text: text, Problem: "has an unknown unit, " + unit, Want: "ns, us, ms, s, m, or h",
			}
		}
	}
	switch {
	// The standard library accepts a bare "0" and a redundant plus sign; reject both.
	case err != nil || text == "0" || text[0] == '+':
		return 0, diagnose(text)
	case d == 0 && strings.ContainsAny(text, "123456789"):
		return 0, &DurationError{Text: text, Problem: "is less than 1ns",
			Want: "0s or at least 1ns"}
	}
	return Duration(d), nil
}

var digits = regexp.MustCompile(`[0-9]+`)

// diagnose returns the error for a duration that is invalid for a reason other than an unknown
// unit. It detects overflow by checking whether the text would parse with smaller numbers.
func diagnose(text string) *DurationError {
	small := digits.ReplaceAllString(text, "1")
	switch {
	case strings.HasPrefix(text, "+"):
	case isDuration(small):
		return &DurationError{Text: text, Problem: "is too long", Want: "at most 292 years"}
	case isDuration(small+"ms") && isDuration(text+"ms"):
		return &DurationError{Text: text, Problem: "has no unit", Suggestion: text + "ms"}
	case isDuration(small + "ms"):
		return &DurationError{Text: text, Problem: "has no unit"}
	}
	return &DurationError{Text: text, Problem: "is not a duration"}
}

func isDuration(text string) bool {
	_, err := time.ParseDuration(text)
	return err == nil
}
