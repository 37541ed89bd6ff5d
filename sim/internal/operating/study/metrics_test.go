package study

import (
	"math"
	"slices"
	"testing"

	"raftkv/sim/internal/analysis/metrics"
	"raftkv/sim/internal/analysis/stats"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/vtime"
)

// TestOfLeaders checks the metrics of two runs. The first has three leaders in five terms, as well
// as stale reads and other Raft groups. The second never has a leader.
func TestOfLeaders(t *testing.T) {
	three := lab.Result{Elections: 3, Numbers: metrics.Numbers{Leaderless: []vtime.Duration{90, 20, 30}, Stood: 5}}
	three.Numbers.Stale = metrics.Stale{Reads: 2, P50: 1, Longest: 7}
	three.Groups = &lab.Groups{Longest: 50}
	none := lab.Result{Numbers: metrics.Numbers{Leaderless: []vtime.Duration{90}, Stood: 2}}
	none.Groups = &lab.Groups{Longest: 90, Leaderless: 1}
	for _, test := range []struct {
		measure     string
		three, none float64
	}{
		{"failover", 30, math.NaN()}, {"split", 40, 100}, {"leaderless", 140, 90}, {"elections", 3, 0},
		{"staleness", 7, math.NaN()}, {"recovery", 50, math.NaN()},
	} {
		m, err := MetricNamed(test.measure)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct{ got, want float64 }{{m.value(&three), test.three}, {m.value(&none), test.none}} {
			if !(math.Abs(c.got-c.want) < 1e-9) && !(math.IsNaN(c.got) && math.IsNaN(c.want)) {
				t.Errorf("%s is %v, want %v", test.measure, c.got, c.want)
			}
		}
	}
}

func TestEqualValuesHaveNoInterval(t *testing.T) {
	e := stats.Mean(slices.Repeat([]float64{29540.788}, 100), 1)
	if got := (scale{unit: 1}).text(e, true); got != "29541" {
		t.Errorf("%+v is shown as %q, want 29541", e, got)
	}
}
