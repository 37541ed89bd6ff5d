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
		r := newResponse("200", `["`+strings.Join(wire, separator)+`"]`)
		if got, count := v.decodeAll(r, r.text); got != strings.Join(parts, "") || count != len(parts) {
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
		`"c1-2\u0026c2-10\\u003cc1-3"`:       "c1-2 c2-10 c1-3",
		`["c1\u002d2"]`:                      "c1-2",
		`"YzEtMg\u003d\u003d"`:               "c1-2",
		"WyJjMS0yIiwiYzItMTAiLCJjMS0zIl0=":   "c1-2 c2-10 c1-3", // a JSON array
		`Pj8\/YzEtMj8\/`:                     "c1-2",            // with slashes, as PHP writes them
		"Pj8_YzEtMj8_":                       "c1-2",            // in the alphabet for URLs
		"lists/YzEtMg==":                     "c1-2",
		"c1-2%2Cc2-10%c1-3":                  "c1-2 c2-10 c1-3",
		"[]":                                 "",
	} {
		if got := strings.Join(findTokens(body), " "); got != want {
			t.Errorf("%s has the tokens %q, want %q", body, got, want)
		}
	}
}

func TestListPattern(t *testing.T) {
	const lists = minimal + `append = "POST localhost:800{i}/{key} {value}"` + "\n"
	r := newResponse("200", `{"items":["c1-2","c2-1"],"last":"c2-1"}`)
	for keys, want := range map[string]string{
		"": "c1-2c2-1c2-1", `list_pattern = '\[(.*)\]'`: "c1-2c2-1", `list_pattern = '"c[^"]*"[],]'`: "c1-2c2-1",
	} {
		d := parse(t, lists+keys)
		if got, _ := new(values).decodeAll(r, d.listIn(r)); got != want {
			t.Errorf("with %q, the list is %q, want %q", keys, got, want)
		}
	}
}

func TestEmptyElements(t *testing.T) {
	for _, c := range []struct {
		method, list string
		want         bool
	}{
		{"GET", `["c1-2", "c1-3"]`, false},
		{"GET", `{"error": "", "next": null, "list": "c1-2  c1-3"}`, false},
		{"GET", `["", "c1-2"]`, true},
		{"GET", `["c1-2",null]`, true},
		{methodRESP, "c1-2 c1-3 ", false},
		{methodRESP, " c1-2", true},
		{methodRESP, "c1-2  c1-3", true},
	} {
		d := description{getList: request{method: c.method}}
		if got := d.hasEmptyElement(c.list); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
