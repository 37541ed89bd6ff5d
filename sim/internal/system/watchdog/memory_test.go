package watchdog

import (
	"slices"
	"sync"
	"testing"

	"raftkv/sim/internal/system/sysinfo"
)

func TestGauge_IsFull(t *testing.T) {
	for name, test := range map[string]struct {
		peak, live, used uint64
		want             bool
	}{
		"garbage up to the collector's target":   {peak: 950, live: 100, used: 960},
		"live data at the limit":                 {peak: 960, live: 800, used: 960},
		"live data above the limit":              {peak: 960, live: 801, used: 960, want: true},
		"memory outside the heap":                {peak: 1140, live: 10, used: 1140, want: true},
		"a jump that can be repeated":            {peak: 400, live: 300, used: 700},
		"a jump that cannot be repeated":         {peak: 500, live: 300, used: 900, want: true},
		"a jump to a level that has already fit": {peak: 900, live: 300, used: 900},
	} {
		g := gauge{limit: sysinfo.Limit{Capacity: 1200}, peak: test.peak}
		if got := g.isFull(test.live, test.used, 1200-test.used); got != test.want {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}

func TestGauge_CountsTheGrowthOfAWholeStep(t *testing.T) {
	for isInOneStep, want := range map[bool]uint64{true: 600, false: 1100} {
		g := gauge{limit: sysinfo.Limit{Capacity: 1200}, isInOneStep: isInOneStep}
		used := uint64(100)
		for !g.isFull(0, used, 1200-used) {
			used += 100
		}
		if used != want {
			t.Errorf("with isInOneStep %v: got a full gauge at %d, want %d", isInOneStep, used, want)
		}
	}
}

func TestIsInOneStep(t *testing.T) {
	tracked = new(sync.Map)
	defer func() { tracked = nil }()
	defer TrackRun("final checks", 1, nil)()
	got := []bool{isInOneStep(), isInOneStep()}
	Do("a guest", nil, func(c *Call) {
		got = append(got, isInOneStep(), isInOneStep())
		c.Step()
		got = append(got, isInOneStep())
	})
	if want := []bool{false, false, false, true, false}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTrackRun_NamesEachRunInProgressOnce(t *testing.T) {
	tracked = new(sync.Map)
	defer func() { tracked = nil }()
	defer TrackRun("large", 2, nil)()
	defer TrackRun("large", 1, nil)()
	TrackRun("ended", 1, nil)()
	DoCore(func(c *Call) {
		defer TrackRun("large", 1, c)()
		got := runsInProgress("")
		want := []string{"large with seed 1", "large with seed 2"}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
