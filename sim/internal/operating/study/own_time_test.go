package study

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"

	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/lab"
)

// TestOwnTimeHidesTheBest checks that no setting is recommended if client delay (see clientDelay)
// could change the ranking. The summary must mention the delay even if the ranking is unaffected.
func TestOwnTimeHidesTheBest(t *testing.T) {
	for _, test := range []struct {
		name   string
		cells  [][2]float64 // outage and downtime in ms; a cell with an outage of 0 fails
		status Status
		own    []float64 // expected client delay of each cell, in ms
	}{
		{"none", [][2]float64{{100, 100}, {300, 300}}, Answered, []float64{0, 0}},
		{"a little", [][2]float64{{100, 91}, {300, 280}}, Answered, []float64{0, 0}},
		{"in the choice", [][2]float64{{100, 50}, {300, 300}}, None, []float64{50, 0}},
		{"in one as good without", [][2]float64{{100, 100}, {300, 105}}, None, []float64{0, 195}},
		{"in one worse without", [][2]float64{{100, 100}, {300, 200}}, Answered, []float64{0, 100}},
		{"in the only one that passes", [][2]float64{{100, 50}, {0, 0}}, Answered, []float64{50, 0}},
		{"in the only one", [][2]float64{{100, 50}}, Answered, []float64{50}},
	} {
		s := synthetic(t, "1-20", len(test.cells), nil)
		s.By, _ = MetricNamed(DefaultMetric)
		without, _ := MetricNamed(downtime)
		s.runCell = func(_ *timelimit.Lab, cell int, _ uint64) run {
			one := run{Status: lab.Pass, Measures: make([]float64, len(allMetrics)), Requests: new(requests)}
			one.Measures[s.By.index()], one.Measures[without.index()] = test.cells[cell][0]*1e6, test.cells[cell][1]*1e6
			if test.cells[cell][0] == 0 {
				one.Status = lab.Violated
				one.Failure = "agreement: they differ"
			}
			return one
		}
		r := finish(t, s)
		var own []float64
		for i := range r.Rows {
			own = append(own, r.clientDelay(i)/1e6)
		}
		if r.Status() != test.status || r.choice != 0 || !slices.Equal(own, test.own) {
			t.Errorf("%s: got %s, cell %d, and %v, want %s, cell 0, and %v", test.name, r.Status(), r.choice, own,
				test.status, test.own)
		}
		if note := r.clientDelayNote(); (note != "") != (slices.Max(own) > 0) || !strings.Contains(r.Summary(), note) {
			t.Errorf("%s: %s", test.name, r.Summary())
		}
		golden.Printf(t, "%s: outage and downtime %v\n\t%s", test.name, test.cells, r.Summary())
	}
}
