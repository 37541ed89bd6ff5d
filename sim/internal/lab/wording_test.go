package lab

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// verdictOf returns the verdict of r as text.
func verdictOf(t *testing.T, r *Result) string {
	t.Helper()
	var b strings.Builder
	if err := r.WriteVerdict(&b, 0); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

var valuePattern = regexp.MustCompile(`[nc#]?\d+(\.\d+)?`)

// valuesIn returns the numbers, servers, clients, and fault numbers in a message. They do not depend on its wording.
func valuesIn(message string) []string { return valuePattern.FindAllString(message, -1) }

// mentions reports whether each of the space-separated values is among valuesIn(message).
func mentions(message, values string) bool {
	all := valuesIn(message)
	return !slices.ContainsFunc(strings.Fields(values), func(v string) bool { return !slices.Contains(all, v) })
}

// unmetKeys returns the keys of the unmet expectations of r, separated by spaces.
func unmetKeys(r *Result) string {
	var keys []string
	for _, e := range r.UnmetExpectations {
		keys = append(keys, e.Key)
	}
	return strings.Join(keys, " ")
}
