package filetest

import (
	"encoding/json"
	"io"
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
)

// trickyStrings returns a generator of strings with characters that JSON escapes, invalid UTF-8,
// and text that resembles an escape.
func trickyStrings() *rapid.Generator[string] {
	pieces := rapid.SampledFrom([]string{
		"a", " ", "~", "/", "'", "<", ">", "&", `"`, `\`, `\u0041`, "\x00", "\b", "\t", "\n", "\f", "\r",
		"\x1f", "\x7f", "\u0080", "é", "\u2028", "\u2029", "\ufeff", "\ufffd", "\U0001f600",
		"\xff", "\xc3", "\xed\xa0\x80", `\udc80`, "\U0001f4a9", "\U000e00ff",
	})
	return rapid.Map(rapid.SliceOfN(pieces, 0, 8), func(text []string) string {
		return strings.Join(text, "")
	})
}

// lineOf returns the line of a record in a trace file.
func lineOf(t testing.TB, r record.Record) string {
	lines := strings.SplitAfter(written(t, []record.Record{r}, 0, 0), "\n")
	return strings.TrimSuffix(lines[1], "\n")
}

// checkJSON checks that each token in line is encoded as by encoding/json and text.EscapeJSON.
func checkJSON(t testing.TB, line string) {
	rest := json.NewDecoder(strings.NewReader(line))
	rest.UseNumber()
	again := "{"
	for n := 0; ; n++ {
		token, err := rest.Token()
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		if n == 0 {
			continue // the opening brace
		}
		if token == json.Delim('}') {
			break
		}
		var value strings.Builder
		coder := json.NewEncoder(&value)
		coder.SetEscapeHTML(false)
		if err := coder.Encode(token); err != nil {
			t.Fatal(err)
		}
		again += string(text.EscapeJSON([]byte(strings.TrimSuffix(value.String(), "\n"))))
		if n%2 == 1 {
			again += ":"
		} else if rest.More() {
			again += ","
		}
	}
	if again += "}"; line != again {
		t.Fatalf("got %s\nwant %s", line, again)
	}
}

// TestALineIsJSON checks that arbitrary records are encoded as encoding/json would encode them.
func TestALineIsJSON(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		rec := writable().Draw(r, "record")
		valid := func(s string) string { return strings.ToValidUTF8(s, "") }
		rec.Key = valid(trickyStrings().Draw(r, "hostile key"))
		rec.Value = valid(trickyStrings().Draw(r, "hostile value"))
		rec.Text = valid(trickyStrings().Draw(r, "hostile text"))
		checkJSON(t, lineOf(t, rec))
	})
}

// TestAnyBytesAreReadBack checks that a line is valid UTF-8 and JSON, and preserves any string.
func TestAnyBytesAreReadBack(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		want := record.Record{Kind: record.Printed, Server: 1, Text: trickyStrings().Draw(r, "text")}
		if line := lineOf(t, want); !utf8.ValidString(line) || !json.Valid([]byte(line)) {
			r.Fatalf("%q is not JSON", line)
		}
		got, err := read(written(t, []record.Record{want}, 0, 0))
		if err != nil || got.records[0].Text != want.Text {
			r.Fatalf("got %+v, %v; want the text %q", got.records, err, want.Text)
		}
	})
}

func TestLinesOfARunAreJSON(t *testing.T) {
	for _, r := range recordsOf(t, 42)[:1000] {
		checkJSON(t, lineOf(t, r))
	}
}

func TestMessagesAreWrittenWithoutAllocating(t *testing.T) {
	r := record.Record{
		Kind: record.Sent, Server: 1, Peer: 2, Event: 1 << 40, At: 1 << 40, Term: 1000,
		Message: raft.AppendEntries, Index: 1 << 20, EntryTerm: 999, Count: 1, Digest: 1, Value: "x",
	}
	w := trace.NewWriter(io.Discard, header)
	if n := testing.AllocsPerRun(10_000, func() { w.Observe(&r) }); n != 0 {
		t.Errorf("%v allocations a record, want none", n)
	}
}
