package text

import (
	"bytes"
	"encoding/json"
	"fmt"
	"unicode"
	"unicode/utf16"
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
