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

// dayOfPings is what ping prints in a day, an answer a second, and how long each took. Its times have so
// many different values: ping prints three digits of them, other programs each nanosecond.
func dayOfPings(exactly bool) (text string, spans []vtime.Duration) {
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
		spans = append(spans, vtime.Duration(ns))
	}
	slices.Sort(spans)
	return b.String(), spans
}

// Each quantile of a day of pings is that of the file, from the least to the greatest: to the last digit
// where few are different, else to within half a percent.
func TestADayOfPingsHasTheQuantilesOfItsFile(t *testing.T) {
	for _, exactly := range []bool{false, true} {
		text, want := dayOfPings(exactly)
		s, wrong := Read([]byte(text), Hint{})
		if len(wrong) > 0 || len(s.Spans) != day {
			t.Fatalf("got %d spans and %v", len(s.Spans), wrong)
		}
		if rounded := different(want) > MaxDifferent; s.Rounded != rounded || rounded != exactly {
			t.Errorf("%d different spans are rounded: %v", different(want), s.Rounded)
		}
		if most := different(s.Spans); most > MaxDifferent {
			t.Errorf("%d different spans are left", most)
		}
		off := 0.0
		for i := range want {
			off = max(off, math.Abs(float64(s.Spans[i])/float64(want[i])-1))
		}
		if s.Rounded && (off > 0.005 || off < 0.004) || !s.Rounded && off != 0 {
			t.Errorf("a quantile is off by %v", off)
		}
	}
}

// A file that is too long for a scenario is refused, at its limit.
func TestTooManySpans(t *testing.T) {
	line := "1ms\n"
	s, wrong := Read([]byte(strings.Repeat(line, random.MaxValues)), Hint{})
	if len(wrong) > 0 || len(s.Spans) != random.MaxValues {
		t.Errorf("got %d spans and %v", len(s.Spans), wrong)
	}
	checkRead(t, strings.Repeat(line, random.MaxValues+1), Hint{}, "1:1", "1000000")
}

// A day of pings, and a spreadsheet of as many rows.
func BenchmarkRead(b *testing.B) {
	pings, spans := dayOfPings(false)
	var table strings.Builder
	table.WriteString("Zeit;Latenz (ms)\n")
	for i, span := range spans {
		fmt.Fprintf(&table, "%02d:%02d:%02d;%d,%06d\n", i/3600, i/60%60, i%60, span/1e6, span%1e6)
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
