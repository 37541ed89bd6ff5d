package text

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Decode decodes the contents of a user's text file to UTF-8. It removes byte order marks. If the
// file has no line feeds, it converts carriage returns to line feeds. A file that is neither UTF-8
// nor UTF-16 is decoded as Latin-1, which preserves all ASCII text.
func Decode(data []byte) string {
	var text string
	if order := byteOrder(data); order != nil {
		text = fromUTF16(data, order)
	} else if utf8.Valid(data) {
		text = string(data)
	} else {
		text = fromLatin1(data)
	}
	text = strings.TrimLeft(text, "\ufeff")
	text = strings.ReplaceAll(text, "\n\ufeff", "\n") // left by concatenating files
	if !strings.Contains(text, "\n") {
		text = strings.ReplaceAll(text, "\r", "\n")
	}
	return text
}

// NewReader returns a reader of a file that may be too large for [Decode]. It removes the byte
// order mark and converts UTF-16 to UTF-8. Other bytes pass unchanged.
func NewReader(in *bufio.Reader) io.Reader {
	start, _ := in.Peek(len("\ufeff"))
	if order := byteOrder(start); order != nil {
		return &utf16Reader{in: in, order: order}
	}
	if string(start) == "\ufeff" {
		_, _ = in.Discard(len(start)) // the bytes are buffered
	}
	return in
}

// A utf16Reader converts UTF-16 to UTF-8, one buffer at a time.
type utf16Reader struct {
	in      *bufio.Reader
	order   binary.ByteOrder
	decoded string // not yet returned
}

func (r *utf16Reader) Read(p []byte) (int, error) {
	for r.decoded == "" {
		data, err := r.in.Peek(r.in.Size())
		n := len(data) &^ 1
		if n == 0 {
			return 0, err
		}
		if err == nil && r.order.Uint16(data[n-2:])>>10 == 0xd800>>10 {
			n -= 2 // keep a surrogate pair together
		}
		r.decoded = strings.ReplaceAll(fromUTF16(data[:n], r.order), "\ufeff", "")
		_, _ = r.in.Discard(n) // the bytes are buffered
	}
	n := copy(p, r.decoded)
	r.decoded = r.decoded[n:]
	return n, nil
}

// IsBinary reports whether data is binary, such as a spreadsheet, rather than text. NUL bytes alone
// do not make it binary, because a crash can leave them in a log.
func IsBinary(data []byte) bool {
	return byteOrder(data) == nil && !utf8.Valid(data) && bytes.IndexByte(data, 0) >= 0
}

// byteOrder returns the byte order of a UTF-16 file, or nil for other encodings. Without a byte
// order mark, it detects UTF-16 by a zero byte in the first character.
func byteOrder(data []byte) binary.ByteOrder {
	switch {
	case len(data) < 2:
	case bytes.HasPrefix(data, []byte{0xff, 0xfe}), data[0] != 0 && data[1] == 0:
		return binary.LittleEndian
	case bytes.HasPrefix(data, []byte{0xfe, 0xff}), data[0] == 0 && data[1] != 0:
		return binary.BigEndian
	}
	return nil
}

func fromUTF16(data []byte, order binary.ByteOrder) string {
	var text strings.Builder
	text.Grow(len(data) / 2)
	before := rune(0) // the previous code unit, which may start a surrogate pair
	for ; len(data) >= 2; data = data[2:] {
		c := rune(order.Uint16(data))
		pair := utf16.DecodeRune(before, c)
		switch {
		case pair != utf8.RuneError:
			text.WriteRune(pair)
		case !utf16.IsSurrogate(c):
			text.WriteRune(c)
		}
		before = c
	}
	return text.String()
}

func fromLatin1(data []byte) string {
	var text strings.Builder
	text.Grow(len(data))
	for _, c := range data {
		text.WriteRune(rune(c))
	}
	return text.String()
}
