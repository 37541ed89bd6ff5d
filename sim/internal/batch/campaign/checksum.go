package campaign

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
)

// errChecksum is the error for a line that has changed since it was written.
var errChecksum = errors.New("checksum mismatch")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Line encodes value as a line of JSON with a checksum.
func Line(value any) []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(value); err != nil {
		panic("campaign: " + err.Error()) // all line types can be encoded
	}
	return AddChecksum(bytes.TrimSpace(b.Bytes()))
}

// AddChecksum returns a JSON object as a line of a results file. It adds a final field with the
// checksum of the preceding bytes, and a newline.
func AddChecksum(object []byte) []byte {
	const room = len(`,"checksum":"01234567"}` + "\n")
	body := object[:len(object)-1]
	line := append(make([]byte, 0, len(body)+room), body...)
	return appendChecksum(line, body)
}

// appendChecksum appends to b the text that follows body in its line.
func appendChecksum(b, body []byte) []byte {
	return fmt.Appendf(b, `,"checksum":"%08x"}`+"\n", crc32.Checksum(body, castagnoli))
}

// IsIntact reports whether line is an unmodified result of [AddChecksum]. It detects every
// single-bit error.
func IsIntact(line []byte) bool {
	end := bytes.LastIndexByte(line, ',')
	return end > 0 && bytes.Equal(line[end:], appendChecksum(nil, line[:end]))
}

// normalizeNewline replaces a trailing CRLF, which an editor may have introduced, with LF.
func normalizeNewline(line []byte) []byte {
	if text, ok := bytes.CutSuffix(line, []byte("\r\n")); ok {
		return append(bytes.Clone(text), '\n')
	}
	return line
}
