package kv_test

import (
	"encoding/binary"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftkv/kv"
)

// anyBytes generates arbitrary bytes, text, and long strings around the widths of a length and the limit of a key.
func anyBytes(limit int) *rapid.Generator[string] {
	long := rapid.Custom(func(t *rapid.T) string {
		width := rapid.SampledFrom([]int{1 << 7, 1 << 8, kv.MaxKey, 1 << 14}).Draw(t, "width")
		size := min(limit, width+rapid.IntRange(-1, 1).Draw(t, "excess"))
		return strings.Repeat(rapid.SampledFrom([]string{"x", "\xff", "\x00", "\u00e9"}).Draw(t, "fill"), size)[:size]
	})
	return rapid.OneOf(rapid.Map(rapid.SliceOfN(rapid.Byte(), 0, 8), asString), rapid.StringN(0, 4, -1), long)
}

// encodeUnchecked encodes the first request of session 1, whatever the sizes of its fields.
func encodeUnchecked(op kv.Op, fields ...string) string {
	encoded := []byte{2, byte(op), 1, 1}
	for _, field := range fields {
		encoded = append(binary.AppendUvarint(encoded, uint64(len(field))), field...)
	}
	return string(encoded)
}

// restored returns a store that was restored from a snapshot of s, and checks that it equals s.
func restored(t rapid.TB, s *kv.Store) *kv.Store {
	t.Helper()
	var other kv.Store
	data := snapshot(s)
	if err := other.Restore(data); err != nil {
		t.Fatal(err)
	}
	if other.Digest() != s.Digest() || other.Len() != s.Len() || other.Sessions() != s.Sessions() ||
		snapshot(&other) != data {
		t.Fatalf("the restored store differs: it has %d of %d keys, and %d of %d sessions",
			other.Len(), s.Len(), other.Sessions(), s.Sessions())
	}
	return &other
}

// TestEveryFieldAtItsLimit sends each field of each operation with the largest size that fits, and with one more byte.
// The result must survive a snapshot.
func TestEveryFieldAtItsLimit(t *testing.T) {
	large := strings.Repeat("\xff", kv.MaxValue+1)
	limits := []int{kv.MaxKey, kv.MaxValue, kv.MaxValue} // of the key, the value, and the expected value
	counts := map[kv.Op]int{kv.Get: 1, kv.Delete: 1, kv.Put: 2, kv.Write: 2, kv.Append: 2, kv.CompareAndSet: 3}
	for op, count := range counts {
		for i, limit := range limits[:count] {
			var s kv.Store
			fields := []string{"k", "new", "old"}
			fields[i] = large[:limit]
			s.Apply(1, openSession)
			if count != 2 {
				s.Apply(2, put(fields[0], fields[2]))
			}
			before := s.Digest()
			fields[i] = large[:limit+1]
			oversized := encodeUnchecked(op, fields[:count]...)
			if s.Apply(3, oversized).Status != kv.Malformed || s.Read(oversized).Status != kv.Malformed ||
				s.Digest() != before {
				t.Errorf("%v accepts %d bytes in field %d", op, limit+1, i)
			}
			fields[i] = large[:limit]
			command := encodeUnchecked(op, fields[:count]...)
			result := s.Apply(4, command)
			other := restored(t, &s)
			value, _ := other.Lookup(fields[0])
			retry := other.Apply(5, command)
			if result.Status != kv.OK || !retry.Repeated || retry.Value != result.Value ||
				(count > 1 && value != fields[1]) {
				t.Errorf("%v with %d bytes in field %d: %v, and a value of %d bytes",
					op, limit, i, result.Status, len(value))
			}
		}
	}
}

// TestAppendsAroundTheLimit checks that the limit applies to the sum of both lengths in bytes, and that a session can
// hold the longest value.
func TestAppendsAroundTheLimit(t *testing.T) {
	large := strings.Repeat("\u00e9", kv.MaxValue/2)
	for _, first := range []int{1, kv.MaxValue / 2, kv.MaxValue} {
		var s kv.Store
		suffix := large[first:]
		results := replay(&s, openSession, openSession, put("k", large[:first]),
			inSession(1, 1, kv.Command{Op: kv.Append, Key: "k", Value: suffix + "x"}),
			kv.Command{Op: kv.Append, Key: "k", Value: suffix}.Encode(), getIn(2, 1, "k"))
		if results[3].Status != kv.TooLong || results[4].Status != kv.OK || results[5].Value != large {
			t.Errorf("after %d bytes: %v, %v, and a value of %d bytes", first, results[3].Status, results[4].Status,
				len(results[5].Value))
		}
		restored(t, &s)
	}
}

// TestManyKeysAndSessions takes snapshots as the numbers of keys and sessions pass the widths of a count, and the
// default limit of sessions. A restored store must go on to evict the same sessions.
func TestManyKeysAndSessions(t *testing.T) {
	for _, test := range []struct {
		room   int
		counts []int
	}{
		{0, []int{127, 128, 255, 256, kv.DefaultSessionsMax, kv.DefaultSessionsMax + 1, kv.DefaultSessionsMax + 9}},
		{1<<16 + 1, []int{kv.DefaultSessionsMax + 1, 1 << 14, 1 << 16}},
	} {
		s := new(kv.Store)
		other := new(kv.Store)
		s.Reset(kv.Options{SessionsMax: test.room})
		other.Reset(kv.Options{SessionsMax: test.room})
		opened := 0
		for _, count := range test.counts {
			for ; opened < count; opened++ {
				id := uint64(2*opened + 1)
				for _, store := range []*kv.Store{s, other} {
					store.Apply(id, openSession)
					store.Apply(id+1, putIn(id, id, strconv.Itoa(opened), "v"))
				}
			}
			sessions := min(count, max(test.room, kv.DefaultSessionsMax))
			if other.Len() != count || other.Sessions() != sessions || other.Digest() != s.Digest() {
				t.Fatalf("%d keys and %d sessions, want %d and %d, and the digest of a store that was never restored",
					other.Len(), other.Sessions(), count, sessions)
			}
			other = restored(t, other)
		}
	}
}

// TestSessionsKeepAnyNumbersAndBytes checks that a retry gets its result after a restore.
func TestSessionsKeepAnyNumbersAndBytes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var s kv.Store
		id := rapid.Uint64Range(2, 1<<63).Draw(t, "id")
		sequence := rapid.Uint64Min(1).Draw(t, "sequence")
		key := anyBytes(kv.MaxKey).Draw(t, "key")
		value := anyValue(t)
		s.Apply(1, put(key, value))
		s.Apply(id, openSession)
		s.Apply(id+1, getIn(id, sequence, key))
		s.Apply(id+2, del(key))
		want := kv.Result{Status: kv.OK, Value: value, Repeated: true}
		if got := restored(t, &s).Apply(id+3, getIn(id, sequence, key)); got != want {
			t.Fatalf("result %+v, want %+v", got, want)
		}
	})
}
