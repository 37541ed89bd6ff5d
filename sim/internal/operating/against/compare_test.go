package against

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"raftkv/sim/internal/analysis/cost"
	"raftkv/sim/internal/testutil/golden"
)

// TestIntervalsHold checks that about 95% of confidence intervals contain the true difference, even
// if the number of completed requests varies widely between runs.
func TestIntervalsHold(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	messages, _ := cost.Lookup("messages")
	const reports = 2000
	missed := 0
	for range reports {
		var runs [2][]Run
		for range 40 {
			shared := rng.ExpFloat64()
			for side, each := range []float64{10, 11} {
				var r Run
				answers := 1 + 300*shared*rng.Float64()
				r.Counts[cost.Completed] = int64(answers)
				r.Counts[cost.Messages] = int64(math.Floor(answers)*each*(0.5+rng.Float64()) + 0.5)
				runs[side] = append(runs[side], r)
			}
		}
		if c, _ := changeOf(messages, runs, 1); math.Abs(c.Now-c.Before-1) > c.HalfWidth {
			missed++
		}
	}
	if missed < reports*3/100 || missed > reports*8/100 {
		t.Errorf("%d of %d intervals miss, want about 5 %%", missed, reports)
	}
}

// TestProcessorTimeUnderItsFloor checks the report for a CPU time change that is below cpuNoise but
// whose confidence interval excludes 0. The report must mention the noise threshold.
func TestProcessorTimeUnderItsFloor(t *testing.T) {
	line := func(half float64) string {
		var b strings.Builder
		change := Change{Metric: cpuMetric, Before: 100, Now: 126, HalfWidth: half}
		(&Part{Scenario: new(Scenario), Changes: []Change{change}}).write(&b, Commands{})
		return b.String()
	}
	floor := fmt.Sprint(100 * cpuNoise)
	if !strings.Contains(line(21), floor) || strings.Contains(line(27), floor) {
		t.Errorf("want the floor of %s percent in the first report only:%s%s", floor, line(21), line(27))
	}
	golden.Printf(t, "%s%s", line(21), line(27))
}

// TestProcessorTimeKeepsColumns checks that the row of CPU time does not shift the other rows.
func TestProcessorTimeKeepsColumns(t *testing.T) {
	messages, _ := cost.Lookup("messages")
	report := func(changes ...Change) string {
		var b strings.Builder
		(&Part{Scenario: new(Scenario), Changes: changes}).write(&b, Commands{})
		return b.String()
	}
	simulated := Change{Metric: messages, Before: 10, Now: 9.1, HalfWidth: 0.12, Significant: true}
	measured := Change{Metric: cpuMetric, Before: 1500, Now: 1000, HalfWidth: 150, Significant: true}
	with := report(simulated, measured)
	for line := range strings.Lines(report(simulated)) {
		if !strings.Contains(with, line) {
			t.Errorf("the report with CPU time lacks the line %q:%s", line, with)
		}
	}
}

// TestProcessorTime checks that a 50% slowdown is reported as a regression, but machine load and a
// 5% slowdown are not.
func TestProcessorTime(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	for slower, want := range map[float64]int{1: 0, 1.05: 0, 1.5: 100} {
		shown := 0
		for range 100 {
			var s Scenario
			for range 20 {
				busy := 1 + 2*rng.Float64()
				took := func(by float64) batch {
					return batch{cpu: time.Duration(by * busy * (1 + 0.5*rng.Float64()) * 5e7), events: 100_000}
				}
				s.batches = append(s.batches, &[2]batch{took(1), took(slower)})
			}
			if c, _ := s.cpuChange(3); c.IsWorse() {
				shown++
			}
		}
		if shown != want {
			t.Errorf("%v times as slow is worse in %d of 100 reports, want %d", slower, shown, want)
		}
	}
}
