package goserver

import (
	"strings"
	"testing"
)

// TestValuesOfSeveralTokens checks that the value in a response is the concatenation of its tokens,
// whatever separates them.
func TestValuesOfSeveralTokens(t *testing.T) {
	parts := []string{"c1-2", "a script's value", "c2-1...", "c3-1" + strings.Repeat(".", 100), "c1-2"}
	for _, separator := range []string{"", `", "`} {
		var v values
		var wire []string
		for _, part := range parts {
			wire = append(wire, v.encode(part))
		}
		r := response{status: "200", values: abbreviations{}}
		r.text = r.values.abbreviate(`["` + strings.Join(wire, separator) + `"]`)
		if got, count := v.decodeAll(r); got != strings.Join(parts, "") || count != len(parts) {
			t.Errorf("%s has %d tokens with the value %q", r.text, count, got)
		}
	}
}
