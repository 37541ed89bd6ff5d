package disk_test

import (
	"testing"

	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/disk"
)

// spans returns how long so many syncs take, one after another.
func spans(config disk.Config, condition disk.Condition, count int) []vtime.Duration {
	d := newDisk(config)
	d.SetCondition(condition)
	list := make([]vtime.Duration, count)
	for i := range list {
		d.Write(hardState(1, 0))
		takes, number := d.Sync()
		d.Completed(number)
		list[i] = takes
	}
	return list
}

// The rate is the share of slow syncs, and the additional time follows the distribution: a uniform one has its mean in
// the middle. All other syncs take as long as without a tail.
func TestSomeSyncsAreSlow(t *testing.T) {
	const syncs, rate = 200_000, 0.05
	config := losing
	usual := spans(config, disk.Condition{}, syncs)
	config.Tail = random.LongTail{Rate: random.One / 20, By: random.UniformBetween(1000, 3000)}
	slow, more := 0, 0
	for i, takes := range spans(config, disk.Condition{}, syncs) {
		switch longer := int(takes - usual[i]); {
		case longer == 0:
		case longer < 1000 || longer > 3000:
			t.Fatalf("sync %d takes %d longer, want 1000 to 3000", i+1, longer)
		default:
			slow, more = slow+1, more+longer
		}
	}
	// Five deviations: of a binomial share 0.0005, of the mean of 10,000 uniform numbers 5.8.
	if share := float64(slow) / syncs; share < rate-0.0025 || share > rate+0.0025 {
		t.Errorf("%v of all syncs are slow, want %v", share, rate)
	}
	if mean := float64(more) / float64(slow); mean < 2000-29 || mean > 2000+29 {
		t.Errorf("they take %v longer on average, want 2000", mean)
	}
}

// A disk that has healed has no tail. Other reasons for slowness remain.
func TestTheTailEndsWhenTheDiskHeals(t *testing.T) {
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
		{disk.Condition{Sound: true}, 1}, {disk.Condition{Sound: true, Slow: slow}, 101},
	} {
		if got := spans(config, test.condition, 1)[0]; got != test.want {
			t.Errorf("%+v: a sync takes %d, want %d", test.condition, got, test.want)
		}
	}
}

// A sum that exceeds the range of time is never, not in the past.
func TestSyncsDoNotOverflow(t *testing.T) {
	long := random.Constantly(random.MaxNumber)
	config := disk.Config{Fsync: long, Tail: random.LongTail{Rate: random.One, By: long}}
	for _, condition := range []disk.Condition{{}, {Slow: long}, {Sound: true, Slow: long}} {
		if got := spans(config, condition, 1)[0]; vtime.Time(0).Add(got) != vtime.Never {
			t.Errorf("%+v: a sync takes %d, want for ever", condition, got)
		}
	}
}
