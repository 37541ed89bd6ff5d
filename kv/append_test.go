package kv_test

import (
	"strings"
	"testing"

	"raftkv/kv"
)

func TestAppendStopsAtTheLimit(t *testing.T) {
	var s kv.Store
	appendTo := func(value string) error {
		return s.Apply(1, kv.Command{Op: kv.Append, Key: "a", Value: value}.Encode()).Err()
	}
	start := strings.Repeat("v", kv.MaxValue-1)
	if err := appendTo(start); err != nil {
		t.Fatal(err)
	}
	digest := s.Digest()
	if err := appendTo("ab"); err != kv.ErrTooLong || s.Digest() != digest {
		t.Errorf("two bytes: %v, digest %#x, want ErrTooLong and %#x", err, s.Digest(), digest)
	}
	if err := appendTo("c"); err != nil {
		t.Errorf("the last byte: %v", err)
	}
	if value, _ := s.Lookup("a"); value != start+"c" {
		t.Errorf("the value has %d bytes and ends in %q", len(value), value[len(value)-3:])
	}
}

// TestRetriesAfterASnapshot checks that a restored store repeats each result of an append and of a
// compare-and-set, without executing the request again.
func TestRetriesAfterASnapshot(t *testing.T) {
	for _, test := range []struct {
		command kv.Command
		status  kv.Status
		value   string
	}{
		{kv.Command{Op: kv.Append, Value: "2"}, kv.OK, "12"},
		{kv.Command{Op: kv.Append, Value: strings.Repeat("v", kv.MaxValue)}, kv.TooLong, "1"},
		{kv.Command{Op: kv.CompareAndSet, Value: "2", Expected: "1"}, kv.OK, "2"},
		{kv.Command{Op: kv.CompareAndSet, Value: "2", Expected: "3"}, kv.Differs, "1"},
	} {
		var s, restored kv.Store
		s.Apply(1, kv.Command{Op: kv.OpenSession}.Encode())
		s.Apply(2, kv.Command{Op: kv.Put, Key: "a", Value: "1"}.Encode())
		c := test.command
		c.Key = "a"
		c.Session = 1
		c.Sequence = 1
		first := s.Apply(3, c.Encode())
		if err := restored.Restore(string(s.AppendSnapshot(nil))); err != nil {
			t.Fatal(err)
		}
		second := restored.Apply(4, c.Encode())
		value, _ := restored.Lookup("a")
		if first != (kv.Result{Status: test.status}) ||
			second != (kv.Result{Status: test.status, Repeated: true}) || value != test.value {
			t.Errorf("%v: results %+v and %+v, value %.10q; want %v and %q",
				c.Op, first, second, value, test.status, test.value)
		}
	}
}
