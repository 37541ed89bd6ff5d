package kv_test

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftkv/kv"
)

func snapshot(s *kv.Store) string { return string(s.AppendSnapshot(nil)) }

// goldenSnapshots must not change, because disks and saved traces contain these bytes.
var goldenSnapshots = []struct {
	room     int
	log      []string
	snapshot string
}{
	{0, nil, "\x01\xe8\x07\x00\x00"},
	{3, []string{put("b", "22"), put("a\xff", "1"), put("", "")},
		"\x01\x03\x03\x00\x00\x02a\xff\x011\x01b\x0222\x00"},
	{300, []string{openSession}, "\x01\xac\x02\x00\x01\x01\x00"},
	// The stored results are OK without a value, KeyMissing, OK with a value, and KeyExists.
	// Session 4 has none.
	{5, []string{openSession, openSession, openSession, openSession, openSession,
		putIn(1, 1, "a", "1"), getIn(2, 300, "b"), getIn(3, 2, "a"), putIn(5, 7, "a", "2")},
		"\x01\x05\x01\x01a\x011\x05\x04\x00\x01\x01\x06\x01\x00\x02\xac\x02\x07\x03" +
			"\x03\x02\x08\x01\x011\x05\x07\x09\x02"},
	// A retry and a rejected request count as uses but do not change the stored result. The first
	// session was evicted.
	{2, []string{openSession, openSession, openSession, getIn(2, 5, "a"), getIn(3, 1, "a"),
		getIn(2, 5, "a"), getIn(3, 1, "b"), getIn(2, 4, "a")},
		"\x01\x02\x00\x02\x03\x01\x07\x03\x02\x05\x08\x03"},
}

func TestGoldenSnapshots(t *testing.T) {
	for _, g := range goldenSnapshots {
		var s, restored kv.Store
		s.Reset(kv.Options{SessionsMax: g.room})
		replay(&s, g.log...)
		if got := snapshot(&s); got != g.snapshot {
			t.Errorf("%q: snapshot %q, want %q", g.log, got, g.snapshot)
		}
		if err := restored.Restore(g.snapshot); err != nil {
			t.Errorf("%q: %v", g.snapshot, err)
		}
		if restored.Digest() != s.Digest() || snapshot(&restored) != g.snapshot {
			t.Errorf("%q restored: digest %#x, want %#x", g.snapshot, restored.Digest(), s.Digest())
		}
	}
}

func TestAppendSnapshotAppends(t *testing.T) {
	s := storeOf(t, "a", "1")
	if got := string(s.AppendSnapshot([]byte("before"))); got != "before"+snapshot(s) {
		t.Errorf("appended %q", got)
	}
}

// malformedSnapshots lists one input for each reason why Restore can fail.
var malformedSnapshots = []struct {
	snapshot string
	offset   int // position of the error
}{
	{"", 0},                                                  // format is cut off
	{"\x00\x01\x00\x00", 0},                                  // format 0, want 1 or 2
	{"\x03\x01\x00\x00", 0},                                  // format 3, want 1 or 2
	{"\x02\x00\x01\x00\x00", 1},                              // session base 0
	{"\x02" + huge + "\x01\x00\x00", 1},                      // session base 18446744073709551615
	{"\x81\x00\x01\x00\x00", 0},                              // format is not in its shortest form
	{"\x01", 1},                                              // room for sessions is cut off
	{"\x01\x00\x00\x00", 1},                                  // room for 0 sessions
	{"\x01" + huge + "\x00\x00", 1},                          // room for 18446744073709551615 sessions
	{"\x01\x01", 2},                                          // number of keys is cut off
	{"\x01\x01\x01", 3},                                      // key: length is cut off
	{"\x01\x01" + huge, 12},                                  // key: length is cut off
	{"\x01\x01\x80\x80\x80\x80\x10\x00\x00", 9},              // key: length is cut off
	{"\x01\x01\x01\x02a", 3},                                 // key: 2 bytes announced, 1 left
	{"\x01\x01\x01" + huge + "a", 3},                         // key: 18446744073709551615 bytes, want at most 1024
	{"\x01\x01\x01\x01a", 5},                                 // value: length is cut off
	{"\x01\x01\x01\x00\x81\x80\x80\x02", 4},                  // value: 4194305 bytes, want at most 4194304
	{"\x01\x01\x02\x01b\x00\x01a\x00\x00", 6},                // key "a" after "b", want them ascending
	{"\x01\x01\x02\x01a\x00\x01a\x00\x00", 6},                // key "a" after "a", want them ascending
	{"\x01\x01\x02\x00\x00\x00\x00\x00", 5},                  // key "" after "", want them ascending
	{"\x01\x01\x00", 3},                                      // number of sessions is cut off
	{"\x01\x01\x00\x02\x01\x00\x02\x00", 3},                  // 2 sessions, room for 1
	{"\x01\x01\x00" + huge, 3},                               // 18446744073709551615 sessions, room for 1
	{"\x01\xff\xff\xff\xff\x07\x00\xff\xff\xff\xff\x07", 12}, // session is cut off
	{"\x01\x02\x00\x02\x01\x00\x01\x00", 6},                  // session 1 is there already
	{"\x01\x01\x00\x01\x01", 5},                              // sequence is cut off
	{"\x01\x01\x00\x01\x01\x01", 6},                          // last use is cut off
	{"\x01\x01\x00\x01\x01\x01\x02", 7},                      // status is cut off
	{"\x01\x01\x00\x01\x01\x01\x02\x00", 7},                  // status 0 of a request that was carried out
	{"\x01\x01\x00\x01\x01\x01\x02\x04", 7},                  // status 4 of a request that was carried out
	{"\x01\x01\x00\x01\x01\x01\x02\x06", 7},                  // status 6 of a request that was carried out
	// 257 would equal OK if it were truncated to eight bits.
	{"\x01\x01\x00\x01\x01\x01\x02\x81\x02\x00", 7},         // status 257 of a request that was carried out
	{"\x01\x01\x00\x01\x01\x01\x02\x01", 8},                 // answer: length is cut off
	{"\x01\x01\x00\x01\x01\x01\x02\x01\x81\x80\x80\x02", 8}, // answer: 4194305 bytes, want at most 4194304
	{"\x01\x01\x00\x01\x01\x01\x02\x03\x00", 8},             // 1 bytes after the end
	{"\x01\x01\x00\x00\x00", 4},                             // 1 bytes after the end
}

// huge is the number 2^64 - 1.
var huge = strings.Repeat("\xff", 9) + "\x01"

func TestRestoreSaysWhatIsWrong(t *testing.T) {
	number := regexp.MustCompile(`[0-9]+`)
	var messages strings.Builder
	for _, m := range malformedSnapshots {
		s := usedStore()
		err := s.Restore(m.snapshot)
		assertRefused(t, s, err)
		if !slices.Contains(number.FindAllString(fmt.Sprint(err), -1), strconv.Itoa(m.offset)) {
			t.Errorf("%q: error %v, want it to mention offset %d", m.snapshot, err, m.offset)
		}
		fmt.Fprintf(&messages, "%q\n\t%v\n", m.snapshot, err)
	}
	checkGolden(t, strings.ReplaceAll(messages.String(), strconv.Itoa(math.MaxInt), "MaxInt"))
}

// usedStore returns a store with some keys and a full session table.
func usedStore() *kv.Store {
	s := new(kv.Store)
	s.Reset(kv.Options{SessionsMax: usedRoom})
	replay(s, put("b", "old"), put("z", "old"), openSession, getIn(3, 1, "z"), openSession)
	return s
}

const usedRoom = 2

// assertRefused checks that Restore failed and left the store empty, with its original Options.
func assertRefused(t rapid.TB, s *kv.Store, err error) {
	t.Helper()
	if !errors.Is(err, kv.ErrMalformedSnapshot) {
		t.Errorf("%v does not wrap ErrMalformedSnapshot", err)
	}
	var empty kv.Store
	empty.Reset(kv.Options{SessionsMax: usedRoom})
	if s.Digest() != 0 || s.Len() != 0 || snapshot(s) != snapshot(&empty) {
		t.Errorf("%v, yet a store: %q", err, snapshot(s))
	}
}

func TestAPrefixOfASnapshotIsMalformed(t *testing.T) {
	for _, g := range goldenSnapshots {
		for n := range len(g.snapshot) {
			s := usedStore()
			if err := s.Restore(g.snapshot[:n]); err == nil {
				t.Errorf("%d bytes of %q restore %q", n, g.snapshot, s.Keys())
			} else {
				assertRefused(t, s, err)
			}
		}
	}
}

// TestARestoredStoreBehavesLikeTheOther checks that a store restored from another's snapshot, at
// any point, behaves like the other from then on. Both return the same results as the oracle, and
// have the same digest and snapshot.
func TestARestoredStoreBehavesLikeTheOther(t *testing.T) {
	repeated, refused := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		o := &oracle{capacity: rapid.IntRange(1, 4).Draw(t, "room"), content: map[string]string{}}
		one := new(kv.Store)
		other := usedStore()
		one.Reset(kv.Options{SessionsMax: o.capacity})
		restored := false
		var c kv.Command
		for index := range rapid.Uint64Range(1, 60).Draw(t, "commands") {
			if rapid.IntRange(0, 7).Draw(t, "restore") == 0 {
				if restored { // advance it, so that Restore has state to discard
					other.Apply(index+1, openSession)
					other.Apply(index+1, put("b", "ahead"))
				}
				restored = true
				assertRestores(t, other, one)
				// Also restore in the opposite direction, from a store that was itself restored.
				one.Apply(index+1, openSession)
				assertRestores(t, one, other)
			}
			c = anyCommand(t, index, c)
			want := o.apply(index+1, c)
			if got := one.Apply(index+1, c.Encode()); got != want {
				t.Fatalf("entry %d, %+v: %+v, want %+v", index+1, c, got, want)
			}
			if !restored {
				continue
			}
			if got := other.Apply(index+1, c.Encode()); got != want {
				t.Fatalf("entry %d, %+v: %+v from the other, want %+v", index+1, c, got, want)
			}
			assertEqual(t, other, one)
			repeated += count(want.Repeated)
			refused += count(want.Refused())
		}
	})
	if !testing.Short() && (repeated == 0 || refused == 0) {
		t.Errorf("%d repeated and %d refused after a snapshot: the property was never tried",
			repeated, refused)
	}
}

func assertRestores(t *rapid.T, s, from *kv.Store) {
	t.Helper()
	if err := s.Restore(snapshot(from)); err != nil {
		t.Fatalf("%q: %v", snapshot(from), err)
	}
	assertEqual(t, s, from)
}

func assertEqual(t *rapid.T, one, other *kv.Store) {
	t.Helper()
	if a, b := snapshot(one), snapshot(other); a != b || one.Digest() != other.Digest() {
		t.Fatalf("%q and %q, digests %#x and %#x", a, b, one.Digest(), other.Digest())
	}
}

func count(is bool) int {
	if is {
		return 1
	}
	return 0
}

// sessionState is the final state of a session that was opened at id and last used at used, by a
// get of key.
type sessionState struct {
	id, sequence, used uint64
	key                string
}

// TestEqualStoresHaveEqualSnapshots checks that stores that reach the same state in different ways
// have the same snapshot.
func TestEqualStoresHaveEqualSnapshots(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		content := rapid.MapOf(rapid.StringN(0, 3, -1), rapid.StringN(0, 3, -1)).Draw(t, "content")
		var sessions []sessionState
		for i := range rapid.Uint64Range(0, 4).Draw(t, "sessions") {
			sessions = append(sessions, sessionState{
				id:       10 + i,
				sequence: rapid.Uint64Range(1, 3).Draw(t, "sequence"),
				used:     20 + i,
				key:      rapid.SampledFrom([]string{"", "a"}).Draw(t, "key"),
			})
		}
		room := rapid.IntRange(max(1, len(sessions)), 6).Draw(t, "room")
		one := walk(t, room, content, sessions)
		other := walk(t, room, content, sessions)
		if one != other {
			t.Fatalf("snapshots %q and %q", one, other)
		}
	})
}

// walk brings a store to the given state through a random sequence of commands, and returns its
// snapshot.
func walk(t *rapid.T, room int, content map[string]string, sessions []sessionState) string {
	var s kv.Store
	s.Reset(kv.Options{SessionsMax: room})
	for range rapid.IntRange(0, 3).Draw(t, "sessions that end") {
		s.Apply(rapid.Uint64Range(1, 9).Draw(t, "index"), openSession)
	}
	detour := rapid.IntRange(0, 2).Draw(t, "detour")
	keys := slices.Sorted(maps.Keys(content))
	for _, key := range rapid.Permutation(keys).Draw(t, "order") {
		for range detour {
			s.Apply(1, put(key, "detour"))
			s.Apply(1, del(key))
		}
		s.Apply(1, put(key, content[key]))
	}
	for _, c := range rapid.Permutation(sessions).Draw(t, "opened") {
		s.Apply(c.id, openSession)
	}
	for i := range uint64(room - len(sessions)) {
		s.Apply(15+i, openSession) // evicts the remaining temporary sessions
	}
	if detour > 0 {
		for _, c := range sessions {
			s.Apply(19, putIn(c.id, 1, "detour", ""))
			s.Apply(19, del("detour"))
		}
	}
	for _, c := range sessions {
		s.Apply(c.used, getIn(c.id, c.sequence+1, c.key))
	}
	return snapshot(&s)
}

func TestEveryAcceptedSnapshotIsCanonical(t *testing.T) {
	accepted := 0
	rapid.Check(t, func(t *rapid.T) {
		golden := rapid.SampledFrom(goldenSnapshots).Draw(t, "golden").snapshot
		accepted += count(restores(t, corrupt(t, golden, len(golden))))
	})
	if !testing.Short() && accepted == 0 {
		t.Error("nothing was accepted: the property was never tried")
	}
}

// restores reports whether a used store accepts a snapshot. If so, it checks that the restored
// store produces the same snapshot.
func restores(t rapid.TB, given string) bool {
	t.Helper()
	s := usedStore()
	if err := s.Restore(given); err != nil {
		assertRefused(t, s, err)
		return false
	}
	if again := snapshot(s); again != given {
		t.Errorf("%q restores a store whose snapshot is %q", given, again)
	}
	return true
}

func FuzzRestore(f *testing.F) {
	for _, g := range goldenSnapshots {
		f.Add(g.snapshot)
	}
	for _, m := range malformedSnapshots {
		f.Add(m.snapshot)
	}
	f.Fuzz(func(t *testing.T, given string) { restores(t, given) })
}
