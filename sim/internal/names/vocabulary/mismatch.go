package vocabulary

import "fmt"

// Mismatch returns a clause that shows where two values differ, for a message that quotes at most
// shown bytes of each. It returns "" if the values are equal, or if those bytes already differ.
func Mismatch(got, want string, shown int) string {
	at := 0
	for at < min(len(got), len(want)) && got[at] == want[at] {
		at++
	}
	if got == want || at < shown {
		return ""
	}
	// A short value may be the abbreviation of a very long one, in which offsets mean nothing.
	const short, excerpt = 100, 16
	if min(len(got), len(want)) <= short {
		whole := func(value string) string {
			if len(value) > short {
				return fmt.Sprintf("a value of %d bytes", len(value))
			}
			return fmt.Sprintf("%+q", value)
		}
		return fmt.Sprintf("; in full, that is %s instead of %s", whole(got), whole(want))
	}
	return fmt.Sprintf("; the values have %d and %d bytes, and first differ at offset %d: "+
		"%+.*q instead of %+.*q", len(got), len(want), at, excerpt, got[at:], excerpt, want[at:])
}
