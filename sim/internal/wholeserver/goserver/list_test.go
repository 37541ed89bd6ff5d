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

func TestFindTokens(t *testing.T) {
	for body, want := range map[string]string{
		`["c1-2","c2-10"]`:                   "c1-2 c2-10",
		"c1-2c2-10c1-2":                      "c1-2 c2-10 c1-2",
		`{"value": "c1-2\nc2-10\n"}`:         "c1-2 c2-10",
		`{"values":["YzEtMg==","YzItMTA="]}`: "c1-2 c2-10",
		`{"value":"YzEtMixjMi0xMCw="}`:       "c1-2 c2-10",
		"id 12c1-3fe2-4abc c1-2":             "c1-2",
		"[]":                                 "",
	} {
		if got := strings.Join(findTokens(body), " "); got != want {
			t.Errorf("%s has the tokens %q, want %q", body, got, want)
		}
	}
}
