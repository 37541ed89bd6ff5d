package latencyfile

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
)

const day = 24 * 60 * 60

// dayOfPings returns a day of ping output at one reply per second, and the sorted round-trip times
// in it. The times have microsecond precision, as in real ping output, or nanosecond precision if
// the argument exactly is true.
func dayOfPings(exactly bool) (text string, durations []vtime.Duration) {
	latency := random.LognormalOf(700_000, 12_000_000)
	stream := random.NewStream(1, random.Link(1, 2))
	var b strings.Builder
	b.WriteString("PING db-2 (10.0.0.2) 56(84) bytes of data.\n")
	for i := range day {
		ns := latency.Draw(stream.Draw(uint64(i), random.Latency))
		if !exactly {
			ns = ns / 1000 * 1000
		}
		fmt.Fprintf(&b, "64 bytes from db-2 (10.0.0.2): icmp_seq=%d ttl=64 time=%d.%06d ms\n", i%65536, ns/1e6, ns%1e6)
		durations = append(durations, vtime.Duration(ns))
	}
	slices.Sort(durations)
	return b.String(), durations
}

// TestADayOfPingsHasTheQuantilesOfItsFile checks that every quantile of a large file is preserved:
// exactly if there are few distinct values, and otherwise to within 0.5%.
func TestADayOfPingsHasTheQuantilesOfItsFile(t *testing.T) {
	for _, exactly := range []bool{false, true} {
		text, want := dayOfPings(exactly)
		s, errs := Read([]byte(text), Hint{})
		if len(errs) > 0 || len(s.Durations) != day {
			t.Fatalf("got %d spans and %v", len(s.Durations), errs)
		}
		if rounded := countDistinct(want) > MaxDistinct; s.Rounded != rounded || rounded != exactly {
			t.Errorf("%d different spans are rounded: %v", countDistinct(want), s.Rounded)
		}
		if most := countDistinct(s.Durations); most > MaxDistinct {
			t.Errorf("%d different spans are left", most)
		}
		off := 0.0
		for i := range want {
			off = max(off, math.Abs(float64(s.Durations[i])/float64(want[i])-1))
		}
		if (s.Rounded && (off > 0.005 || off < 0.004)) || (!s.Rounded && off != 0) {
			t.Errorf("a quantile is off by %v", off)
		}
	}
}

// TestTooManySpans checks the limit on the number of durations.
func TestTooManySpans(t *testing.T) {
	line := "1ms\n"
	s, errs := Read([]byte(strings.Repeat(line, random.MaxValues)), Hint{})
	if len(errs) > 0 || len(s.Durations) != random.MaxValues {
		t.Errorf("got %d spans and %v", len(s.Durations), errs)
	}
	checkRead(t, strings.Repeat(line, random.MaxValues+1), Hint{}, "1:1", "1000000")
}

// BenchmarkRead measures a day of pings, a CSV file of the same length, and an invalid file.
func BenchmarkRead(b *testing.B) {
	pings, durations := dayOfPings(false)
	var table strings.Builder
	table.WriteString("Zeit;Latenz (ms)\n")
	for i, d := range durations {
		fmt.Fprintf(&table, "%02d:%02d:%02d;%d,%06d\n", i/3600, i/60%60, i%60, d/1e6, d%1e6)
	}
	for _, file := range []struct{ name, text string }{
		{"pings", pings}, {"table", table.String()}, {"wrong", strings.Repeat("x y\n", 1_000_000)},
	} {
		b.Run(file.name, func(b *testing.B) {
			for b.Loop() {
				Read([]byte(file.text), Hint{})
			}
		})
	}
}
