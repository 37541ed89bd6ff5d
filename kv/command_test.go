package kv_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftkv/kv"
)

// goldenEncodings must not change, because saved logs and traces contain these bytes.
var goldenEncodings = []struct {
	command kv.Command
	encoded string
}{
	{kv.Command{Op: kv.Put, Key: "a", Value: "1"}, "\x01\x01\x01a\x011"},
	{kv.Command{Op: kv.Put}, "\x01\x01\x00\x00"},
	{kv.Command{Op: kv.Get, Key: "a"}, "\x01\x02\x01a"},
	{kv.Command{Op: kv.Get}, "\x01\x02\x00"},
	{kv.Command{Op: kv.Delete, Key: "a\x00\xff"}, "\x01\x03\x03a\x00\xff"},
	{kv.Command{Op: kv.Append, Key: "a", Value: "1"}, "\x01\x08\x01a\x011"},
	{kv.Command{Op: kv.CompareAndSet, Key: "a", Value: "2", Expected: "1"}, "\x01\x09\x01a\x012\x011"},
	{kv.Command{Op: kv.CompareAndSet, Session: 7, Sequence: 1}, "\x02\x09\x07\x01\x00\x00\x00"},
	{kv.Command{Op: kv.Noop}, "\x01\x04"},
	{kv.Command{Op: kv.OpenSession}, "\x01\x05"},
	{kv.Command{Op: kv.RebaseSessions, SessionBase: 300}, "\x01\x07\xac\x02"},
	{
		kv.Command{Op: kv.Put, Key: "a", Value: "1", Session: 7, Sequence: 1},
		"\x02\x01\x07\x01\x01a\x011",
	},
	{kv.Command{Op: kv.Get, Key: "a", Session: 300, Sequence: 128}, "\x02\x02\xac\x02\x80\x01\x01a"},
	{
		kv.Command{Op: kv.Delete, Session: 1<<64 - 1, Sequence: 1 << 63},
		"\x02\x03" + strings.Repeat("\xff", 9) + "\x01" + strings.Repeat("\x80", 9) + "\x01\x00",
	},
	{
		kv.Command{Op: kv.Put, Key: strings.Repeat("k", 128), Value: strings.Repeat("v", 300)},
		"\x01\x01\x80\x01" + strings.Repeat("k", 128) + "\xac\x02" + strings.Repeat("v", 300),
	},
}

func TestGoldenEncodings(t *testing.T) {
	for _, g := range goldenEncodings {
		if got := g.command.Encode(); got != g.encoded {
			t.Errorf("%v: encoded %q, want %q", g.command, got, g.encoded)
		}
		if got, err := kv.Decode(g.encoded); err != nil || got != g.command {
			t.Errorf("%q: decoded %v, %v, want %v", g.encoded, got, err, g.command)
		}
	}
}

// malformed lists one input for each reason why Decode can fail.
var malformed = []string{
	"",                     // 0 bytes, want a format and an operation
	"\x01",                 // 1 bytes, want a format and an operation
	"\x00\x04",             // format 0, want 1 or 2
	"\x03\x04",             // format 3, want 1 or 2
	"\x01\x00",             // Op(0) is no operation
	"\x01\x7e",             // Op(126) is no operation
	"\x02\x7e",             // Op(126) is no operation
	"\x01\x09\x01a\x012",   // expected value of cas: length is cut off
	"\x01\x07",             // no base
	"\x02\x07\x01\x01\x05", // a rebase in a session

	"\x01\x07\x81\x80\x80\x80\x80\x80\x80\x80\x80\x01", // the base exceeds MaxSessionBase

	"\x02\x04",                 // session of noop: number is cut off
	"\x02\x05\x01\x01",         // open session in a session
	"\x02\x02",                 // session of get: number is cut off
	"\x02\x02\x00\x01\x00",     // session of get is 0
	"\x02\x02\x81\x00\x01\x00", // session of get: number is not in its shortest form
	"\x02\x02\x01",             // sequence of get: number is cut off
	"\x02\x02\x01\x00\x00",     // get in a session, without a sequence number
	"\x02\x02\x01" + strings.Repeat("\xff", 9) + "\x02", // sequence of get: number exceeds 64 bits
	"\x02\x02\x01\x01",             // key of get: length is cut off
	"\x02\x02\x01\x01\x00\x00",     // 1 bytes after the end of get
	"\x01\x05\x01",                 // 1 bytes after the end of open session
	"\x01\xff",                     // Op(255) is no operation
	"\x01\x04\x00",                 // 1 bytes after the end of noop
	"\x01\x04\x01a",                // 2 bytes after the end of noop
	"\x01\x02\x01a\x011",           // 2 bytes after the end of get
	"\x01\x03\x01a\x00",            // 1 bytes after the end of delete
	"\x01\x01\x01a\x011!",          // 1 bytes after the end of put
	"\x01\x02",                     // key of get: length is cut off
	"\x01\x02\x80",                 // key of get: length is cut off
	"\x01\x01\x01a",                // value of put: length is cut off
	"\x01\x02\x02a",                // key of get: 2 bytes announced, 1 left
	"\x01\x01\x01a\x05tiny",        // value of put: 5 bytes announced, 4 left
	"\x01\x02\x81\x00a",            // key of get: length is not in its shortest form
	"\x01\x02\x80\x00",             // key of get: length is not in its shortest form
	"\x01\x02\x80\x80\x80\x80\x00", // key of get: length is not in its shortest form
	"\x01\x02\x81\x08",             // key of get: 1025 bytes, want at most 1024
	"\x01\x01\x00\x81\x80\x80\x02", // value of put: 4194305 bytes, want at most 4194304
	// 2^32 + 1 wraps to 1 in a 32-bit int, and 2^63 is negative in a 64-bit int.
	"\x01\x02\x81\x80\x80\x80\x10a",                  // key of get: 4294967297 bytes, want at most 1024
	"\x01\x02" + strings.Repeat("\x80", 9) + "\x01",  // key of get: 9223372036854775808 bytes, want at most 1024
	"\x01\x02" + strings.Repeat("\xff", 9) + "\x02",  // key of get: length exceeds 64 bits
	"\x01\x02" + strings.Repeat("\x80", 10) + "\x01", // key of get: length exceeds 64 bits
}

func TestDecodeSaysWhatIsWrong(t *testing.T) {
	var messages strings.Builder
	for _, encoded := range malformed {
		c, err := kv.Decode(encoded)
		fmt.Fprintf(&messages, "%q\n\t%v\n", encoded, err)
		if !errors.Is(err, kv.ErrMalformed) {
			t.Errorf("%q: %v does not wrap ErrMalformed", encoded, err)
		}
		if c != (kv.Command{}) {
			t.Errorf("%q: an error, yet a command %v", encoded, c)
		}
	}
	checkGolden(t, messages.String())
}

func TestLimitsAreInclusive(t *testing.T) {
	largest := kv.Command{
		Op:    kv.Put,
		Key:   strings.Repeat("k", kv.MaxKey),
		Value: strings.Repeat("v", kv.MaxValue),
	}
	if got, err := kv.Decode(largest.Encode()); err != nil || got != largest {
		t.Errorf("the largest command does not survive: %v", err)
	}
}

func TestEncodePanicsOnInvalidCommands(t *testing.T) {
	var messages strings.Builder
	for _, c := range []kv.Command{
		{},
		{Op: 126},
		{Op: kv.Append, Expected: "1"},
		{Op: kv.CompareAndSet, Expected: strings.Repeat("v", kv.MaxValue+1)},
		{Op: kv.Noop, SessionBase: 1},
		{Op: kv.RebaseSessions, SessionBase: kv.MaxSessionBase + 1},
		{Op: kv.Noop, Session: 1, Sequence: 1},
		{Op: kv.OpenSession, Session: 1, Sequence: 1},
		{Op: kv.Get, Session: 1},
		{Op: kv.Get, Sequence: 1},
		{Op: kv.Get, Key: "a", Value: "1"},
		{Op: kv.Delete, Key: "a", Value: "1"},
		{Op: kv.Noop, Value: "1"},
		{Op: kv.Noop, Key: "a"},
		{Op: kv.Get, Key: strings.Repeat("k", kv.MaxKey+1)},
		{Op: kv.Put, Value: strings.Repeat("v", kv.MaxValue+1)},
	} {
		input := fmt.Sprintf("%v key=%.8q value=%.8q session=%d sequence=%d",
			c.Op, c.Key, c.Value, c.Session, c.Sequence)
		message, isText := panicOf(func() { c.Encode() }).(string)
		if !isText {
			t.Errorf("%s: Encode did not panic with a message", input)
		}
		fmt.Fprintf(&messages, "%s\n\t%s\n", input, message)
	}
	checkGolden(t, messages.String())
}

func panicOf(f func()) (recovered any) {
	defer func() { recovered = recover() }()
	f()
	return nil
}

// validCommands prefers short fields, with lengths on both sides of the one-byte uvarint.
func validCommands() *rapid.Generator[kv.Command] {
	return rapid.Custom(func(t *rapid.T) kv.Command {
		ops := []kv.Op{kv.Put, kv.Get, kv.Delete, kv.Noop, kv.OpenSession, kv.Write, kv.Append, kv.CompareAndSet}
		c := kv.Command{Op: rapid.SampledFrom(ops).Draw(t, "op")}
		if c.Op == kv.Noop || c.Op == kv.OpenSession {
			return c
		}
		c.Key = field(kv.MaxKey).Draw(t, "key")
		if rapid.Bool().Draw(t, "in a session") {
			c.Session = rapid.Uint64Min(1).Draw(t, "session")
			c.Sequence = rapid.Uint64Min(1).Draw(t, "sequence")
		}
		if c.Op != kv.Get && c.Op != kv.Delete {
			c.Value = field(20_000).Draw(t, "value")
		}
		if c.Op == kv.CompareAndSet {
			c.Expected = field(20_000).Draw(t, "expected")
		}
		return c
	})
}

func field(limit int) *rapid.Generator[string] {
	long := rapid.Map(rapid.IntRange(100, limit), func(n int) string { return strings.Repeat("x", n) })
	return rapid.OneOf(rapid.Map(rapid.SliceOf(rapid.Byte()), asString), rapid.String(), long)
}

func asString(b []byte) string { return string(b) }

func TestEveryValidCommandSurvivesTheCodec(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := validCommands().Draw(t, "command")
		got, err := kv.Decode(c.Encode())
		if err != nil || got != c {
			t.Fatalf("decoded %v, %v", got, err)
		}
	})
}

func TestEveryAcceptedStringIsCanonical(t *testing.T) {
	accepted := 0
	rapid.Check(t, func(t *rapid.T) {
		s := damaged(t)
		if c, err := kv.Decode(s); err == nil {
			accepted++
			if again := c.Encode(); again != s {
				t.Fatalf("%q decodes to %v, which encodes to %q", s, c, again)
			}
		}
	})
	if !testing.Short() && accepted == 0 {
		t.Error("nothing was accepted: the property was never tried")
	}
}

// damaged returns an encoding with one byte changed, added, or removed. Such nearly valid input
// exercises most of Decode, and often decodes to another command.
func damaged(t *rapid.T) string {
	return corrupt(t, validCommands().Draw(t, "command").Encode(), 8)
}

// corrupt changes, adds, or removes one byte of encoded, at or before position limit.
func corrupt(t *rapid.T, encoded string, limit int) string {
	b := []byte(encoded)
	at := rapid.IntRange(0, min(len(b)-1, limit)).Draw(t, "at")
	switch rapid.SampledFrom([]string{"change", "insert", "remove"}).Draw(t, "damage") {
	case "change":
		b[at] = rapid.Byte().Draw(t, "byte")
	case "insert":
		b = slices.Insert(b, at, rapid.Byte().Draw(t, "byte"))
	case "remove":
		b = slices.Delete(b, at, at+1)
	}
	return string(b)
}

func TestAPrefixOfAnEncodingIsMalformed(t *testing.T) {
	for _, g := range goldenEncodings {
		for n := range len(g.encoded) {
			if c, err := kv.Decode(g.encoded[:n]); err == nil {
				t.Errorf("%d bytes of %q decode to %v", n, g.encoded, c)
			}
		}
	}
}

func FuzzDecode(f *testing.F) {
	for _, g := range goldenEncodings {
		f.Add(g.encoded)
	}
	for _, encoded := range malformed {
		f.Add(encoded)
	}
	f.Fuzz(func(t *testing.T, s string) {
		c, err := kv.Decode(s)
		if err != nil {
			if !errors.Is(err, kv.ErrMalformed) || c != (kv.Command{}) {
				t.Fatalf("refused with %v and %v", c, err)
			}
			return
		}
		if again := c.Encode(); again != s {
			t.Fatalf("%q decodes to %v, which encodes to %q", s, c, again)
		}
	})
}

func TestOpNames(t *testing.T) {
	names := map[kv.Op]string{
		0: "Op(0)", kv.Put: "put", kv.Get: "get", kv.Delete: "delete", kv.Noop: "noop",
		kv.OpenSession: "open session", kv.Write: "write", kv.RebaseSessions: "rebase sessions",
		kv.Append: "append", kv.CompareAndSet: "cas", 126: "Op(126)",
	}
	for op, want := range names {
		if op.String() != want {
			t.Errorf("%d is named %q, want %q", uint8(op), op, want)
		}
	}
}
