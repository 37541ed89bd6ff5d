package record

import (
	"fmt"
	"hash/fnv"
	"strings"
	"testing"
)

// TestValueOf checks that a value is stored in full up to 64 KB, and abbreviated above that. Long
// values that differ in one byte must have different abbreviations.
func TestValueOf(t *testing.T) {
	whole := strings.Repeat("é", WholeMax/2)
	if ValueOf(whole) != whole {
		t.Errorf("a value of %d bytes is changed", len(whole))
	}
	long := "c1-1" + strings.Repeat(".", 4<<20-4)
	want := fmt.Sprintf("c1-1%s... (4194304 bytes, %016x)", strings.Repeat(".", 36), Digest(long))
	if got := ValueOf(long); got != want {
		t.Errorf("%s, want %s", got, want)
	}
	seen := map[string]int{ValueOf(long): -1}
	for _, i := range []int{0, 3, 40, 41, 47, 1 << 20, 4<<20 - 9, 4<<20 - 1} {
		for _, c := range []string{"a", "\x80", "\xae"} {
			other := ValueOf(long[:i] + c + long[i+1:])
			if at, is := seen[other]; is {
				t.Errorf("%s, with another byte at %d and at %d", other, at, i)
			}
			seen[other] = i
		}
	}
}

// TestDigestOfPadding compares the shortcut for padding with plain FNV-1a.
func TestDigestOfPadding(t *testing.T) {
	compare := func(command string) {
		plain := fnv.New64a()
		plain.Write([]byte(command))
		if got := Digest(command); got != plain.Sum64() {
			t.Fatalf("Digest(%q) = %x, want %x", command, got, plain.Sum64())
		}
	}
	dots := strings.Repeat(".", 20*blockSize+1)
	for i := range len(dots) {
		compare(dots[i:])
		compare(dots[:i] + "x" + dots[i+1:])
	}
	for c := range 256 { // each block follows every value of the hash's low bits
		compare(string([]byte{byte(c)}) + dots)
	}
	compare(strings.Repeat(".", WholeMax))
}
