package text

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"strings"
	"testing"
	"unicode/utf16"
)

// TestNewReader checks each encoding with buffers that end within a surrogate pair.
func TestNewReader(t *testing.T) {
	want := strings.Repeat("a\U0001F600\u00e9bc\n", 20)
	files := [][]byte{[]byte(want), []byte("\ufeff" + want)}
	for _, order := range []binary.AppendByteOrder{binary.LittleEndian, binary.BigEndian} {
		var data []byte
		for _, unit := range utf16.Encode([]rune("\ufeff" + want)) {
			data = order.AppendUint16(data, unit)
		}
		files = append(files, data, data[2:], append(bytes.Clone(data), 'x'))
	}
	for i, data := range files {
		got, err := io.ReadAll(NewReader(bufio.NewReaderSize(bytes.NewReader(data), 17)))
		if string(got) != want || err != nil {
			t.Errorf("file %d: got %q, %v; want %q", i, got, err, want)
		}
	}
}
