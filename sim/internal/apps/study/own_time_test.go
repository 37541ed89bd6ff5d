package study

import (
	"strings"
	"testing"

	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/lab"
)

// TestOwnTimeHidesTheBest: no setting is named if the clients' own time is much of what speaks for it, or against
// another. Where it decides nothing it is told.
func TestOwnTimeHidesTheBest(t *testing.T) {
	const hidden = "The outage does not say which setting is best. "
	for _, test := range []struct {
		name  string
		cells [][2]float64 // outage and downtime, in ms; without an outage the cell fails
		want  string
		told  string // "" for nothing
	}{
		{"none", [][2]float64{{100, 100}, {300, 300}}, "Take cell=a", ""},
		{"a little", [][2]float64{{100, 91}, {300, 280}}, "Take cell=a", ""},
		{"in the choice", [][2]float64{{100, 50}, {300, 300}}, hidden, "with cell a, 50 ms are"},
		{"in one as good without", [][2]float64{{100, 100}, {300, 105}}, hidden, "with cell b, 195 ms are"},
		{"in one worse without", [][2]float64{{100, 100}, {300, 200}}, "Take cell=a", "with cell b, 100 ms are"},
		{"in the only one that passes", [][2]float64{{100, 50}, {0, 0}}, "Take cell=a", "with cell a, 50 ms are"},
		{"in the only one", [][2]float64{{100, 50}}, "The mean outage is 100 ms.", "Of the outage, 50 ms are"},
	} {
		s := drawn(t, "1-20", len(test.cells), nil)
		s.By, _ = MeasureNamed(Usual)
		without, _ := MeasureNamed(downtime)
		s.try = func(_ *timelimit.Lab, cell int, _ uint64) run {
			one := run{Status: lab.Pass, Measures: make([]float64, len(measures))}
			one.Measures[s.By.index()], one.Measures[without.index()] = test.cells[cell][0]*1e6, test.cells[cell][1]*1e6
			if test.cells[cell][0] == 0 {
				one.Status, one.Wrong = lab.Violated, "agreement: they differ"
			}
			return one
		}
		got := finish(t, s).Answer()
		if !strings.HasPrefix(got, test.want) || !strings.Contains(got, test.told) ||
			strings.Contains(got, "own: ") != (test.told != "") {
			t.Errorf("%s: got %s, want %s and %q", test.name, got, test.want, test.told)
		}
	}
}
