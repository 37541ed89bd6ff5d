package text

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// JSON encodes value as one line of JSON with non-printable characters escaped, so that it is safe
// to print to a terminal. It panics if value cannot be encoded.
func JSON(value any) []byte {
	data, err := json.Marshal(value)
	if err != nil {
		panic("text: " + err.Error())
	}
	return EscapeJSON(data)
}

// EscapeJSON escapes the non-printable characters in the output of encoding/json. The encoded
// values do not change.
func EscapeJSON(data []byte) []byte {
	const del = 0x7f // the first control character that encoding/json does not escape
	nonPrintable := func(c rune) bool { return c >= del && !unicode.IsPrint(c) }
	if !bytes.ContainsFunc(data, nonPrintable) {
		return data
	}
	var b bytes.Buffer
	for _, c := range string(data) {
		if !nonPrintable(c) {
			b.WriteRune(c)
			continue
		}
		for _, unit := range utf16.Encode([]rune{c}) {
			fmt.Fprintf(&b, `\u%04x`, unit)
		}
	}
	return b.Bytes()
}

// Bytes is a key or value that keeps invalid UTF-8 in JSON, where package json would replace it.
type Bytes string

// MarshalJSON implements [json.Marshaler].
func (b Bytes) MarshalJSON() ([]byte, error) {
	return append(AppendJSON([]byte{'"'}, string(b)), '"'), nil
}

// AppendJSON appends the contents of the JSON string for s. JSON has only Unicode, so a byte that
// is not valid UTF-8 is written as the unpaired surrogate U+DC00 plus the byte.
func AppendJSON(to []byte, s string) []byte {
	start := 0
	for i, c := range s {
		if c == utf8.RuneError && !strings.HasPrefix(s[i:], string(utf8.RuneError)) {
			to = fmt.Appendf(appendText(to, s[start:i]), `\udc%02x`, s[i])
			start = i + 1
		}
	}
	return appendText(to, s[start:])
}

// appendText is like AppendJSON for valid UTF-8.
func appendText(to []byte, s string) []byte {
	var data bytes.Buffer
	enc := json.NewEncoder(&data)
	enc.SetEscapeHTML(false) // traces are not embedded in HTML
	enc.Encode(s)            // cannot fail for a string and a bytes.Buffer
	return append(to, EscapeJSON(data.Bytes()[1:data.Len()-len("\"\n")])...)
}
