package linearizability

import (
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/names/operation"
	"raftkv/sim/record"
)

// Every order of concurrent appends leaves another value, so n of them lead to n! states. But most
// of these values are unseen: they are not a prefix of any value that a request reads or expects.
// No request can tell two unseen values apart, and appending to one leaves it unseen. The search
// therefore treats them as one value.

// seenValues holds the values that the requests of a search read or expect.
type seenValues struct {
	sorted []string
	unseen string // a short value that represents the unseen ones
}

// seenValues returns the values that requests read or expect. It returns nil if nothing extends the
// key, or if a request may depend on a value in another way, such as on its length.
func (w *Window) seenValues(requests []*record.Operation, e *evidence) *seenValues {
	if !e.isExtended || e.isModified || e.mayFill {
		return nil
	}
	s := new(seenValues)
	for _, o := range requests {
		if w.row(o).Condition == operation.IfHeld {
			return nil
		}
		s.sorted = append(s.sorted, o.Read, o.Expected)
	}
	slices.Sort(s.sorted)
	s.sorted = slices.Compact(s.sorted)
	for i := 0; s.hasPrefix(s.unseen); i++ {
		s.unseen = strconv.Itoa(i)
	}
	return s
}

// hasPrefix reports whether some value starts with prefix.
func (s *seenValues) hasPrefix(prefix string) bool {
	i, _ := slices.BinarySearch(s.sorted, prefix)
	return i < len(s.sorted) && strings.HasPrefix(s.sorted[i], prefix)
}

// merge returns the value that represents value in the search. The result is never longer, so an
// append that fits after value also fits after the result.
func (s *seenValues) merge(value string) string {
	if len(value) < len(s.unseen) || s.hasPrefix(value) {
		return value
	}
	return s.unseen
}
