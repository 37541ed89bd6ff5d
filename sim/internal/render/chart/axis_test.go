package chart

import (
	"math"
	"strings"
	"testing"

	"raftkv/sim/internal/vtime"
)

func TestNumbersInWords(t *testing.T) {
	for d, want := range map[vtime.Duration]string{
		0: "0 ns", 999: "999 ns", 1000: "1 µs", 20_021_340: "20 ms", 1_234_567: "1.23 ms",
		12_345_678: "12.3 ms", 999_499_999: "999 ms", 999_500_000: "1 s", 1_005_000_000: "1.01 s",
		119 * vtime.Second: "119 s", 3600 * vtime.Second: "60 min", 9_999_999: "10 ms",
	} {
		if got := inWords(d); got != want {
			t.Errorf("%d ns is %s, want %s", d, got, want)
		}
	}
}

func TestAxesOfTimeHaveRoundNumbers(t *testing.T) {
	for _, test := range []struct {
		end  vtime.Duration
		want string
	}{
		{1, "0, 1 ns"},
		{145 * vtime.Millisecond, "0, 50 ms, 100 ms"},
		{1100 * vtime.Millisecond, "0, 0.2 s, 0.4 s, 0.6 s, 0.8 s, 1 s"},
		{11 * vtime.Second, "0, 2 s, 4 s, 6 s, 8 s, 10 s"},
		{40 * vtime.Second, "0, 10 s, 20 s, 30 s, 40 s"},
		{3 * vtime.Minute, "0, 30 s, 60 s, 90 s, 120 s, 150 s, 180 s"},
		{60 * vtime.Minute, "0, 10 min, 20 min, 30 min, 40 min, 50 min, 60 min"},
		{5 * hour, "0, 1 h, 2 h, 3 h, 4 h, 5 h"},
		{7 * 24 * 60 * vtime.Minute, "0, 50 h, 100 h, 150 h"},
		{math.MaxInt64, "0, 500000 h, 1000000 h, 1500000 h, 2000000 h, 2500000 h"},
	} {
		var names []string
		for _, tick := range timeTicks(nil, 0, vtime.Time(test.end)) {
			names = append(names, tick.name)
		}
		if got := strings.Join(names, ", "); got != test.want {
			t.Errorf("through %v: %s, want %s", test.end, got, test.want)
		}
	}
}

func TestLogarithm(t *testing.T) {
	for n := int64(1); n > 0 && n < math.MaxInt64/3; n += 1 + n/7 {
		if got, want := float64(log2(n)), math.Log2(float64(n))*4096; got > want+1e-3 || got < want-1.01 {
			t.Errorf("of %d: %v, want %v", n, got, want)
		}
	}
}
