package vocabulary

import "fmt"

// Mismatch returns a clause that shows where two values differ, for a message that quotes at most
// shown bytes of each. It returns "" if the values are equal, or if those bytes already differ.
func Mismatch(got, want string, shown int) string {
	if got == want || commonPrefix(got, want) < shown {
		return ""
	}
	// A short value may be the abbreviation of a very long one, in which offsets mean nothing.
	const short = 100
	if min(len(got), len(want)) <= short {
		whole := func(value string) string {
			if len(value) > short {
				return fmt.Sprintf("a value of %d bytes", len(value))
			}
			return fmt.Sprintf("%+q", value)
		}
		return fmt.Sprintf("; in full, that is %s instead of %s", whole(got), whole(want))
	}
	return MismatchOffset(got, want)
}

// MismatchOffset returns a clause that shows the first difference between two complete values.
func MismatchOffset(a, b string) string {
	const excerpt = 16
	at := commonPrefix(a, b)
	return fmt.Sprintf("; the values have %d and %d bytes, and first differ at offset %d: "+
		"%+.*q versus %+.*q", len(a), len(b), at, excerpt, a[at:], excerpt, b[at:])
}

// commonPrefix returns the number of bytes with which both a and b begin.
func commonPrefix(a, b string) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}
