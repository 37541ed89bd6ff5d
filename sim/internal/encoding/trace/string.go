package trace

import (
	"encoding/json"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"raftkv/sim/internal/text"
)

// A jsonString holds any bytes, because an implementation under test chooses some strings. See
// [text.AppendJSON] for the escape of invalid UTF-8.
type jsonString string

func (v *jsonString) appendJSON(to []byte) ([]byte, bool) {
	for _, c := range []byte(*v) {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			return append(text.AppendJSON(append(to, '"'), string(*v)), '"'), true
		}
	}
	return appendQuoted(to, string(*v)), true
}

// appendQuoted appends s in quotes. The string must not need escaping.
func appendQuoted(to []byte, s string) []byte { return append(append(append(to, '"'), s...), '"') }

// escape matches an escape sequence of JSON, or a surrogate pair. Its group is an invalid byte.
var escape = regexp.MustCompile(`(?i)\\ud[89ab]..\\ud[c-f]..|\\udc([89a-f].)|\\.`)

func (v *jsonString) parse(from []byte) (problem string) {
	problem = parse(from, (*string)(v), "a string")
	if problem != "" || !strings.Contains(string(*v), string(utf8.RuneError)) {
		return problem
	}
	// Package json has replaced each unpaired surrogate, so decode the text between them.
	var s []byte
	contents := from[1 : len(from)-1]
	start := 0
	for _, m := range escape.FindAllSubmatchIndex(contents, -1) {
		if m[2] >= 0 {
			b, _ := strconv.ParseUint(string(contents[m[2]:m[3]]), 16, 8)
			s = append(appendDecoded(s, contents[start:m[0]]), byte(b))
			start = m[1]
		}
	}
	*v = jsonString(appendDecoded(s, contents[start:]))
	return ""
}

// appendDecoded appends the text of the valid JSON string that has the given contents.
func appendDecoded(to, contents []byte) []byte {
	var s string
	json.Unmarshal(appendQuoted(nil, string(contents)), &s)
	return append(to, s...)
}
