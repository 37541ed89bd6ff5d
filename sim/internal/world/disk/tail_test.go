package disk_test

import (
	"testing"

	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/disk"
)

// syncDurations returns the durations of count consecutive syncs.
func syncDurations(config disk.Config, condition disk.Condition, count int) []vtime.Duration {
	d := newDisk(config)
	d.SetCondition(condition)
	list := make([]vtime.Duration, count)
	for i := range list {
		d.Write(hardState(1, 0))
		takes, number := d.Sync()
		d.CompleteSync(number)
		list[i] = takes
	}
	return list
}

// TestTailLatency_FollowsRateAndDistribution checks that Tail.Rate is the fraction of slow syncs.
// The mean of their extra latency must match the configured distribution, and other syncs must be
// unaffected.
func TestTailLatency_FollowsRateAndDistribution(t *testing.T) {
	const syncs, rate = 200_000, 0.05
	config := losing
	usual := syncDurations(config, disk.Condition{}, syncs)
	config.Tail = random.LongTail{Rate: random.One / 20, By: random.UniformBetween(1000, 3000)}
	slow, more := 0, 0
	for i, takes := range syncDurations(config, disk.Condition{}, syncs) {
		switch longer := int(takes - usual[i]); {
		case longer == 0:
		case longer < 1000 || longer > 3000:
			t.Fatalf("sync %d takes %d longer, want 1000 to 3000", i+1, longer)
		default:
			slow++
			more += longer
		}
	}
	// The tolerances are five standard deviations: 5 * 0.0005 for the fraction, and 5 * 5.8 for the
	// mean of 10,000 uniform samples.
	if share := float64(slow) / syncs; share < rate-0.0025 || share > rate+0.0025 {
		t.Errorf("%v of all syncs are slow, want %v", share, rate)
	}
	if mean := float64(more) / float64(slow); mean < 2000-29 || mean > 2000+29 {
		t.Errorf("slow syncs take %vns longer on average, want 2000", mean)
	}
}

// TestTailLatency_EndsWhenDiskHeals checks that a healed disk has no tail latency but is still
// slowed by a fault.
func TestTailLatency_EndsWhenDiskHeals(t *testing.T) {
	config := disk.Config{
		Fsync: random.Constantly(1),
		Tail:  random.LongTail{Rate: random.One, By: random.Constantly(10)},
	}
	slow := random.Constantly(100)
	for _, test := range []struct {
		condition disk.Condition
		want      vtime.Duration
	}{
		{disk.Condition{}, 11}, {disk.Condition{Slow: slow}, 111},
		{disk.Condition{Healed: true}, 1}, {disk.Condition{Healed: true, Slow: slow}, 101},
	} {
		if got := syncDurations(config, test.condition, 1)[0]; got != test.want {
			t.Errorf("%+v: a sync takes %d, want %d", test.condition, got, test.want)
		}
	}
}

// TestSyncsDoNotOverflow checks that a sync whose delays overflow ends at Never rather than in the
// past.
func TestSyncsDoNotOverflow(t *testing.T) {
	long := random.Constantly(random.MaxSample)
	config := disk.Config{Fsync: long, Tail: random.LongTail{Rate: random.One, By: long}}
	for _, condition := range []disk.Condition{{}, {Slow: long}, {Healed: true, Slow: long}} {
		if got := syncDurations(config, condition, 1)[0]; vtime.Time(0).Add(got) != vtime.Never {
			t.Errorf("%+v: a sync takes %d, want it to end at Never", condition, got)
		}
	}
}
