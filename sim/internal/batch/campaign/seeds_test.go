package campaign

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"

	"pgregory.net/rapid"
)

func TestParseSeeds(t *testing.T) {
	for _, test := range []struct {
		text, want string
		count      uint64
	}{
		{"7", "7", 1},
		{"1-10000", "1-10000", 10000},
		{"0", "0", 1},
		{"1-100,500-600", "1-100,500-600", 201},
		{"500-600, 1-100", "1-100,500-600", 201},
		{"1-100,50-60", "1-100", 100},
		{"1-3,4,5-6", "1-6", 6},
		{"9,7,8", "7-9", 3},
		{"0x10-0x1f", "16-31", 16},
		{"18446744073709551615", "18446744073709551615", 1},
		{"18446744073709551614-18446744073709551615,18446744073709551615",
			"18446744073709551614-18446744073709551615", 2},
		{"5dea028f81786102223b223ba009b7f65e28b43f", "6767224205453320450", 1},
	} {
		s, err := ParseSeeds(test.text)
		if err != nil || s.String() != test.want || s.Count() != test.count {
			t.Errorf("%s are %v, %d of them, want %s, %d: %v",
				test.text, s, s.Count(), test.want, test.count, err)
		}
	}
	const limit = "1099511627776"
	for _, test := range []struct{ text, names string }{
		{"", `""`}, {"1-", `"1-"`}, {"-1", `"-1"`}, {"1,,2", `""`}, {"ten", `"ten"`}, {"10-1", "1-10"},
		{"1-2-3", `"1-2-3"`}, {"18446744073709551616", `"18446744073709551616"`},
		{"0-18446744073709551615", limit}, {"0-1099511627776", limit},
		{"0-549755813887,549755813889-1099511627777", limit},
	} {
		_, err := ParseSeeds(test.text)
		golden.Error(t, "-seeds="+test.text, err)
		if !strings.Contains(err.Error(), test.names) {
			t.Errorf("%q: %q does not name %s", test.text, err, test.names)
		}
	}
	if s, err := ParseSeeds("0-1099511627775"); err != nil || s.Count() != MaxSeeds {
		t.Errorf("as many as there may be are %d: %v", s.Count(), err)
	}
}

// TestSeedsAreASet checks Seeds against a sorted slice.
func TestSeedsAreASet(t *testing.T) {
	end := rapid.OneOf(rapid.Uint64Max(60), rapid.Uint64Range(math.MaxUint64-20, math.MaxUint64))
	rapid.Check(t, func(t *rapid.T) {
		var ranges []seedRange
		var all []uint64
		for range rapid.IntRange(1, 8).Draw(t, "ranges") {
			first := end.Draw(t, "first")
			last := first + min(rapid.Uint64Max(9).Draw(t, "more"), math.MaxUint64-first)
			ranges = append(ranges, seedRange{first: first, last: last})
			for seed := first; ; seed++ {
				all = append(all, seed)
				if seed == last {
					break
				}
			}
		}
		slices.Sort(all)
		all = slices.Compact(all)
		s, err := seedsOf(ranges)
		if err != nil || s.Count() != uint64(len(all)) {
			t.Fatalf("%v are %d, want %d: %v", s, s.Count(), len(all), err)
		}
		for index, seed := range all {
			at, ok := s.Index(seed)
			if s.At(uint64(index)) != seed || !ok || at != uint64(index) {
				t.Fatalf("%v has %d at %d, and %d at %d", s, s.At(uint64(index)), index, seed, at)
			}
			if _, known := slices.BinarySearch(all, seed+1); known != has(s, seed+1) {
				t.Fatalf("%v and %d: want %v", s, seed+1, known)
			}
		}
		again, err := ParseSeeds(s.String())
		if err != nil || !slices.Equal(again.ranges, s.ranges) {
			t.Fatalf("%v is read as %v: %v", s, again, err)
		}
		half, _ := seedsOf(slices.Clone(ranges[:len(ranges)/2]))
		if whole, err := half.Union(s); err != nil || whole.String() != s.String() {
			t.Fatalf("%v with its part %v is %v: %v", s, half, whole, err)
		}
	})
}

func has(s Seeds, seed uint64) bool {
	_, ok := s.Index(seed)
	return ok
}

func TestParseShard(t *testing.T) {
	if s, err := ParseShard("2/7"); err != nil || s != (Shard{2, 7}) || s.String() != "2/7" {
		t.Errorf("got %v, %v", s, err)
	}
	for _, text := range []string{"", "2", "0/7", "8/7", "2/", "/7", "-1/7", "1/2/3", "1/99999999999"} {
		if s, err := ParseShard(text); err == nil {
			t.Errorf("%q is %v", text, s)
		}
	}
}

// TestShardsShareOut checks that every index belongs to exactly one shard, and that converting
// between local and global indexes round-trips.
func TestShardsShareOut(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		seeds := rapid.Uint64Max(50).Draw(t, "seeds")
		count := rapid.Uint64Range(1, 20).Draw(t, "count")
		owners := make([]int, seeds)
		for n := range count {
			s := Shard{n + 1, count}
			for local := range s.Size(seeds) {
				index := s.GlobalIndex(local)
				if back, ok := s.LocalIndex(index); !ok || back != local {
					t.Fatalf("%v has place %d at %d, want %d", s, index, back, local)
				}
				owners[index]++
			}
		}
		for index, n := range owners {
			if n != 1 {
				t.Fatalf("place %d is in %d shards", index, n)
			}
		}
	})
}

func ExampleShard() {
	for n := range uint64(3) {
		shard := Shard{n + 1, 3}
		fmt.Println(shard, shard.GlobalIndex(0), shard.GlobalIndex(1))
	}
	// Output:
	// 1/3 0 3
	// 2/3 1 4
	// 3/3 2 5
}

func TestSeeds_WithoutComplementsSelect(t *testing.T) {
	seeds, _ := ParseSeeds("3-6,9,20-23")
	for chosen := range 1 << seeds.Count() {
		var in, out []uint64
		for i := range seeds.Count() {
			if chosen>>i&1 == 1 {
				in = append(in, i)
			} else {
				out = append(out, i)
			}
		}
		got := seeds.Without(in)
		want := seeds.Select(out)
		if got.String() != want.String() || got.Count() != want.Count() {
			t.Errorf("without the indexes %v: got %v, want %v", in, got, want)
		}
	}
}

func TestSeeds_WithoutIgnoresTheNumberOfSeeds(t *testing.T) {
	seeds, _ := ParseSeeds("1-1000000000")
	if got, want := seeds.Without([]uint64{0, 4}).Gaps(), []Gap{{2, 4}, {6, 1e9}}; !slices.Equal(got, want) {
		t.Errorf("got the gaps %v, want %v", got, want)
	}
}
