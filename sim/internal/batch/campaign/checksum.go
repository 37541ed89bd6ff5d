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

// Line returns a value as a line of a file.
func Line(value any) []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(value); err != nil {
		panic("campaign: " + err.Error()) // lines have nothing that JSON cannot hold
	}
	return Sealed(bytes.TrimSpace(b.Bytes()))
}

// Sealed returns an object of JSON as a line of a file: with the checksum of what stands before it
// as its last field, and a line feed.
func Sealed(object []byte) []byte {
	const room = len(`,"checksum":"01234567"}` + "\n")
	body := object[:len(object)-1]
	line := append(make([]byte, 0, len(body)+room), body...)
	return fmt.Appendf(line, `,"checksum":"%08x"}`+"\n", crc32.Checksum(body, castagnoli))
}

// IsIntact reports whether a line is one that Sealed has returned. Any single bit that has changed
// since makes it another one.
func IsIntact(line []byte) bool {
	end := bytes.LastIndexByte(line, ',')
	return end > 0 && bytes.Equal(line, Sealed(append(line[:end:end], '}')))
}

// withLineFeed returns a line as it was before an editor ended it as Windows does.
func withLineFeed(line []byte) []byte {
	if text, ok := bytes.CutSuffix(line, []byte("\r\n")); ok {
		return append(bytes.Clone(text), '\n')
	}
	return line
}
