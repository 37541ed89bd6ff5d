package files

import (
	"bytes"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// TestFailSync checks that no later sync saves the data of a failed one.
func TestFailSync(t *testing.T) {
	const want = "/a=old\x00\x00\x00\x00later"
	got := outcomes(Lost, func(f *fixture) {
		n := f.write("a", "old")
		f.SyncAll()
		f.Write(n, []byte("N"), 0)
		f.write("a", "lost")
		sync, _ := f.BeginSync(n, 0, End, Everything)
		f.write("a", "later")
		f.FailSync(sync)
		f.Evict(n)
		if f.String() != want {
			t.Fatalf("the file reads as %q, want %q", f, want)
		}
		f.sync("a")
		if f.dirtyBytes != 0 || len(f.dirty) != 0 {
			t.Fatalf("%d bytes of %d files are dirty", f.dirtyBytes, len(f.dirty))
		}
	})
	if !slices.Equal(got, []string{want}) {
		t.Errorf("a power loss leaves %q, want %q", got, want)
	}
}

func TestFullDisk(t *testing.T) {
	f := newFixture()
	n := f.write("a", "data")
	f.Full = true
	for offset, want := range map[int64]int{0: 100, PageSize - 10: 10, PageSize: 0, 2 * PageSize: 0} {
		if got := f.Fitting(n, offset, 100); got != want {
			t.Errorf("%d bytes fit at %d, want %d", got, offset, want)
		}
	}
	if _, err := f.create("b"); err != ErrNoSpace || f.String() != "/a=data" {
		t.Errorf("a creation returns %d and leaves %q", err, f)
	}
}

// TestCorruption checks that damage hits the data of a preallocated file, and is durable.
func TestCorruption(t *testing.T) {
	data := strings.Repeat("x", 5000)
	for seed := range uint64(50) {
		f := newFixture()
		random := rand.New(rand.NewPCG(seed, 0)).IntN
		flipped := f.write("a", data)
		cut := f.write("b", data)
		f.Truncate(flipped, 1<<16)
		f.Truncate(cut, 1<<16)
		f.FlipBit(flipped, random)
		f.LoseEnd(cut, random)
		f.LosePower(func() Fate { return Lost }, random)
		differences := 0
		for _, b := range dataOf(flipped)[:len(data)] {
			differences += bits.OnesCount8(b ^ 'x')
		}
		if differences != 1 || flipped.Size() != 1<<16 {
			t.Errorf("seed %d: %d bits differ in %d bytes", seed, differences, flipped.Size())
		}
		if rest := dataOf(cut); len(rest) >= len(data) || !bytes.HasPrefix([]byte(data), rest) {
			t.Errorf("seed %d: the truncated file has %d bytes", seed, len(rest))
		}
	}
}
