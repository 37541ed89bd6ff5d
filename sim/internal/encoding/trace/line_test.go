package trace_test

import (
	"encoding/json"
	"io"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
)

// hostile draws texts of what JSON escapes, what it would alter, and what only looks like it.
func hostile() *rapid.Generator[string] {
	pieces := rapid.SampledFrom([]string{
		"a", " ", "~", "/", "'", "<", ">", "&", `"`, `\`, `\u0041`, "\x00", "\b", "\t", "\n", "\f", "\r",
		"\x1f", "\x7f", "\u0080", "é", "\u2028", "\u2029", "\ufeff", "\ufffd", "\U0001f600",
		"\xff", "\xc3", "\xed\xa0\x80",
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

// checkJSON: each value stands there as encoding/json and text.Escaped write it.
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
			continue // it opens the object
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
		again += string(text.Escaped([]byte(strings.TrimSuffix(value.String(), "\n"))))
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

// TestALineIsJSON: whatever is in a record, its line is one that encoding/json would write.
func TestALineIsJSON(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		what := writable().Draw(r, "record")
		valid := func(s string) string { return strings.ToValidUTF8(s, "") }
		what.Key, what.Value = valid(hostile().Draw(r, "hostile key")), valid(hostile().Draw(r, "hostile value"))
		what.Text = valid(hostile().Draw(r, "hostile text"))
		checkJSON(t, lineOf(t, what))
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
