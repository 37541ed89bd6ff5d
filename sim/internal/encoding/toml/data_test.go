package toml

import (
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"
)

func readData(literal string) (data string, ok bool) {
	var r Reader
	root := r.Open("data.toml", []byte("v = "+literal))
	if r.Err() != nil {
		return "", false
	}
	data, ok = Data(1000).Read(&r, root.Child("v"))
	return data, ok && r.Err() == nil
}

func TestAnyDataSurvivesAsText(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		part := rapid.OneOf(rapid.SampledFrom([]string{`'`, `"`, `\`, `\xff`, "\n", "\ufffd"}), rapid.StringN(0, 2, -1),
			rapid.Map(rapid.Byte(), func(b byte) string { return string([]byte{b}) }))
		data := strings.Join(rapid.SliceOfN(part, 0, 8).Draw(t, "parts"), "")
		data += strings.Repeat(data[max(0, len(data)-1):], rapid.SampledFrom([]int{0, 1, 900}).Draw(t, "repeats"))
		literal := quoteData(data)
		if got, ok := readData(literal); !ok || got != data || !utf8.ValidString(literal) || len(literal) > 400 {
			t.Fatalf("%q is written as %s, and read as %q (%v)", data, literal, got, ok)
		}
	})
}

func TestAStringHasNoFurtherEscapes(t *testing.T) {
	if got, ok := readData(`'\xff'`); !ok || got != `\xff` {
		t.Errorf("got %q, %v", got, ok)
	}
}

func TestInvalidData(t *testing.T) {
	for _, literal := range []string{
		`1`, `{}`, `{bytes = '\x'}`, `{bytes = "\u00ff"}`, `{bytes = '', size = 1}`, `{bytes = 'ab', size = 1}`,
		`{bytes = 'a', size = 1001}`, `{bytes = 'a', other = 1}`, Quote(strings.Repeat("a", 1001)),
	} {
		if got, ok := readData(literal); ok {
			t.Errorf("%s is read as %q", literal, got)
		}
	}
}
