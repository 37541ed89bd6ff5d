package study

import (
	"errors"
	"math/rand/v2"
	"testing"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/scenario"
)

// synthetic returns a study that calls draw for each metric instead of simulating. Draw receives
// two random generators: for a given seed, common yields the same sequence in all cells, and own
// yields a different sequence in each cell.
func synthetic(t testing.TB, seeds string, cells int, draw func(cell int, common, own *rand.Rand) float64) *Study {
	t.Helper()
	p := Plan{Name: "drawn", Cells: make([]Cell, cells), Axes: []Axis{{Key: "cell"}}}
	if err := errors.Join(p.CompareBy("p99"), p.Seeds.UnmarshalText([]byte(seeds))); err != nil {
		t.Fatal(err)
	}
	for i := range cells {
		name := string(rune('a' + i))
		p.Axes[0].Values = append(p.Axes[0].Values, name)
		p.Cells[i] = Cell{Values: []string{name}, Scenario: new(scenario.Scenario)}
	}
	s := New(p)
	s.runCell = func(_ *timelimit.Lab, cell int, seed uint64) run {
		common := rand.New(rand.NewPCG(seed, 0))
		own := rand.New(rand.NewPCG(seed, uint64(cell+1)))
		values := make([]float64, len(allMetrics))
		for i := range values {
			values[i] = draw(cell, common, own)
		}
		return run{Status: lab.Pass, Measures: values, Requests: &requests{Due: 100, Answered: 100}}
	}
	return s
}

// finish runs a study to completion and returns its report.
func finish(t *testing.T, s *Study) *Report {
	t.Helper()
	if err := s.Run(campaign.Options{Workers: 1}); err != nil {
		t.Fatal(err)
	}
	return s.Report()
}

// TestIntervalsHold checks that about 95% of confidence intervals contain the true mean, even
// though the study chooses when to stop, and even for skewed metrics.
func TestIntervalsHold(t *testing.T) {
	studies := deeptest.Of(200, 600)
	for _, test := range []struct {
		name string
		mean float64
		draw func(r *rand.Rand) float64
		most int // allowed misses per 1000 intervals
	}{
		{"normal", 10, func(r *rand.Rand) float64 { return 10 + 2*r.NormFloat64() }, 70},
		{"uniform", 3, func(r *rand.Rand) float64 { return 2 + 2*r.Float64() }, 70},
		{"a wait that is over at any moment", 4, func(r *rand.Rand) float64 { return 3 + r.ExpFloat64() }, 70},
		{"one run in ten is far worse", 2, func(r *rand.Rand) float64 {
			if r.IntN(10) == 0 {
				return 5 + 2*r.Float64()
			}
			return 1 + r.Float64()*10/9
		}, 75},
	} {
		missed, seeds := 0, 0
		for i := range studies {
			s := synthetic(t, "1-100000", 1, func(_ int, _, own *rand.Rand) float64 { return test.draw(own) })
			s.AutoStop = true
			try := s.runCell
			s.runCell = func(w *timelimit.Lab, cell int, seed uint64) run { return try(w, cell, seed+uint64(i)<<32) }
			e := finish(t, s).Rows[0].Estimates[s.By.index()]
			seeds += s.Done()
			if e.Low() > test.mean || e.High() < test.mean {
				missed++
			}
			if e.HalfWidth > Precision*e.Mean {
				t.Fatalf("%s: ended at %+v", test.name, e)
			}
		}
		if missed*1000 > test.most*studies || missed == 0 {
			t.Errorf("%s: %d of %d intervals miss the mean, with %d seeds on average", test.name, missed, studies,
				seeds/studies)
		}
	}
}

// TestNoFalseWinner checks that when many settings are equal, about 95% of studies find no
// difference. It also checks that noise shared by all cells does not hide a real difference.
func TestNoFalseWinner(t *testing.T) {
	const cells = 12
	studies := deeptest.Of(200, 400)
	falsePositives := 0
	for i := range studies {
		s := synthetic(t, "1-50", cells, func(_ int, common, own *rand.Rand) float64 {
			return 100 + 30*common.NormFloat64() + 3*own.NormFloat64()
		})
		try := s.runCell
		s.runCell = func(w *timelimit.Lab, cell int, seed uint64) run { return try(w, cell, seed+uint64(i)<<32) }
		if r := finish(t, s); len(r.mayBeBest()) < cells {
			falsePositives++
		}
	}
	if falsePositives > studies*7/100 {
		t.Errorf("%d of %d studies find a difference between equal settings", falsePositives, studies)
	}
	s := synthetic(t, "1-50", 3, func(cell int, common, own *rand.Rand) float64 {
		return 100 + 30*common.NormFloat64() + 3*own.NormFloat64() + 5*float64((cell+2)%3)
	})
	if r := finish(t, s); r.best != 1 || len(r.mayBeBest()) != 1 {
		t.Errorf("cell %d is ahead, and %v may be best", r.best, r.mayBeBest())
	}
}
