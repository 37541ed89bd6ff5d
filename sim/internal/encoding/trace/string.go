package trace

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"raftkv/sim/internal/render/text"
)

// A jsonString holds any bytes, because an implementation under test chooses some strings. JSON
// has only Unicode, so a byte that is not valid UTF-8 is written as the unpaired surrogate
// U+DC00 plus the byte. No valid text contains such a code point.
type jsonString string

func (v *jsonString) appendJSON(to []byte) ([]byte, bool) {
	for _, c := range []byte(*v) {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			return append(appendEscaped(append(to, '"'), string(*v)), '"'), true
		}
	}
	return appendQuoted(to, string(*v)), true
}

// appendQuoted appends s in quotes. The string must not need escaping.
func appendQuoted(to []byte, s string) []byte { return append(append(append(to, '"'), s...), '"') }

// appendEscaped appends the contents of the JSON string for s.
func appendEscaped(to []byte, s string) []byte {
	start := 0
	for i, c := range s {
		if c == utf8.RuneError && !strings.HasPrefix(s[i:], string(utf8.RuneError)) {
			to, start = fmt.Appendf(appendText(to, s[start:i]), `\udc%02x`, s[i]), i+1
		}
	}
	return appendText(to, s[start:])
}

// appendText is like appendEscaped for valid UTF-8.
func appendText(to []byte, s string) []byte {
	var data bytes.Buffer
	enc := json.NewEncoder(&data)
	enc.SetEscapeHTML(false) // traces are not embedded in HTML
	enc.Encode(s)            // cannot fail for a string and a bytes.Buffer
	return append(to, text.EscapeJSON(data.Bytes()[1:data.Len()-len("\"\n")])...)
}

// escape matches an escape sequence of JSON, or a surrogate pair. Its group is an invalid byte.
var escape = regexp.MustCompile(`(?i)\\ud[89ab]..\\ud[c-f]..|\\udc([89a-f].)|\\.`)

func (v *jsonString) parse(from []byte) (problem string) {
	problem = parse(from, (*string)(v), "a string")
	if problem != "" || !strings.Contains(string(*v), string(utf8.RuneError)) {
		return problem
	}
	// Package json has replaced each unpaired surrogate, so decode the text between them.
	var s []byte
	contents, start := from[1:len(from)-1], 0
	for _, m := range escape.FindAllSubmatchIndex(contents, -1) {
		if m[2] >= 0 {
			b, _ := strconv.ParseUint(string(contents[m[2]:m[3]]), 16, 8)
			s, start = append(appendDecoded(s, contents[start:m[0]]), byte(b)), m[1]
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
