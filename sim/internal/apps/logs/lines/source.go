package lines

import (
	"bufio"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"io"
	"unicode/utf16"
	"unicode/utf8"
)

// plain returns what a file has as UTF-8: unpacked if it is gzip's, and decoded if it is in UTF-16.
func plain(from io.Reader) (io.Reader, error) {
	in := bufio.NewReader(from)
	if magic, _ := in.Peek(2); string(magic) == "\x1f\x8b" {
		unpacked, err := gzip.NewReader(in)
		if err != nil {
			return nil, err
		}
		in = bufio.NewReader(unpacked)
	}
	mark, _ := in.Peek(3)
	switch {
	case string(mark) == "\ufeff":
		in.Discard(len(mark))
	case len(mark) < 3:
	case string(mark[:2]) == "\xff\xfe" || mark[1] == 0:
		return &wide{in: in, order: binary.LittleEndian}, nil
	case string(mark[:2]) == "\xfe\xff" || mark[0] == 0:
		return &wide{in: in, order: binary.BigEndian}, nil
	}
	return in, nil
}

// wide reads UTF-16 as UTF-8.
type wide struct {
	in    *bufio.Reader
	order binary.ByteOrder
}

func (w *wide) Read(p []byte) (n int, err error) {
	for len(p)-n >= utf8.UTFMax {
		r, err := w.unit()
		if utf16.IsSurrogate(r) && err == nil {
			var low rune
			low, err = w.unit()
			r = utf16.DecodeRune(r, low)
		}
		if err != nil {
			return n, err
		}
		if r != '\ufeff' { // the mark of the order
			n += utf8.EncodeRune(p[n:], r)
		}
	}
	return n, nil
}

func (w *wide) unit() (rune, error) {
	var b [2]byte
	if _, err := io.ReadFull(w.in, b[:]); err != nil {
		if errors.Is(err, io.ErrUnexpectedEOF) {
			err = io.EOF // half a character, at the end of a file that was cut
		}
		return 0, err
	}
	return rune(w.order.Uint16(b[:])), nil
}
