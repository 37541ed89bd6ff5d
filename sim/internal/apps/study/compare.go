package study

import (
	"math"

	"raftkv/sim/internal/stats"
)

// Report has the results of a study. With more cells there are more chances that luck makes one
// look better than another. So all differences between any two cells are estimated to hold at once:
// in 95 of 100 studies all of the estimates are right, whichever cell turns out to be ahead.
type Report struct {
	*Study
	Rows   []Row
	best   int // the row that is ahead by the measure that counts; -1 if none can be taken
	choice int // the row to take, likewise
}

// Row has the results of a cell.
type Row struct {
	*Cell
	Estimates []stats.Estimate // by measure
	ran       int              // seeds
	failed    int              // runs that are not as the scenario expects
	first     int              // of the seeds that show it
	lacks     bool             // the measure that counts
}

// fits reports whether a cell can be taken: whatever is wrong in one of its runs can happen.
func (r *Row) fits() bool { return r.Scenario != nil && r.failed == 0 && !r.lacks }

// Report returns the results of the runs so far.
func (s *Study) Report() *Report {
	r := &Report{Study: s, best: -1, choice: -1}
	by := s.By.index()
	for i := range s.Cells {
		row := s.row(i)
		r.Rows = append(r.Rows, row)
		if row.fits() && (r.best < 0 ||
			s.By.worse(r.Rows[r.best].Estimates[by].Mean, row.Estimates[by].Mean)) {
			r.best = i
		}
	}
	r.choose()
	return r
}

// worse reports whether a value is worse than another.
func (m *Measure) worse(value, other float64) bool {
	if m.more {
		return value < other
	}
	return value > other
}

func (s *Study) row(cell int) Row {
	row := Row{Cell: &s.Cells[cell], Estimates: make([]stats.Estimate, len(measures))}
	if row.Scenario == nil {
		return row
	}
	lacking := 0
	for i, one := range s.runs {
		if one[cell].Status == "" {
			break
		}
		row.ran++
		if one[cell].Wrong != "" {
			if row.failed++; row.failed == 1 {
				row.first = i
			}
		}
		if math.IsNaN(one[cell].Measures[s.By.index()]) {
			lacking++
		}
	}
	row.lacks = lacking > 0 && (lacking == row.ran || !s.By.rare)
	for m := range measures {
		values := s.values(cell, m)
		if row.Estimates[m] = stats.Mean(values, 1); len(values) == 0 {
			row.Estimates[m].Mean = math.NaN()
		}
	}
	return row
}

// values returns what the runs of a cell have measured, without those that lack it.
func (s *Study) values(cell, measure int) (values []float64) {
	for _, one := range s.runs {
		if one[cell].Status == "" {
			break
		}
		if v := one[cell].Measures[measure]; !math.IsNaN(v) {
			values = append(values, v)
		}
	}
	return values
}

// Reached returns how far the means can be off by the measure that counts: the widest half of an
// interval, as a part of its mean.
func (r *Report) Reached() (widest float64) {
	for i := range r.Rows {
		if e := r.Rows[i].Estimates[r.By.index()]; r.Rows[i].fits() && e.Half > 0 {
			widest = max(widest, e.Half/math.Abs(e.Mean))
		}
	}
	return widest
}

// loss returns by how much a cell is worse than another, seed by seed: both have met the same
// chance, so that much of it cancels out.
func (r *Report) loss(cell, other int, m *Measure) stats.Estimate {
	var differences []float64
	for _, one := range r.runs {
		d := one[cell].Measures[m.index()] - one[other].Measures[m.index()]
		if m.more {
			d = -d
		}
		if !math.IsNaN(d) {
			differences = append(differences, d)
		}
	}
	fit := 0
	for i := range r.Rows {
		if r.Rows[i].fits() {
			fit++
		}
	}
	loss := stats.Mean(differences, max(1, fit*(fit-1)/2))
	if loss.Half == 0 && loss.Mean != 0 && len(differences) < telling {
		loss.Half = math.Inf(1)
	}
	return loss
}

// telling is how many seeds have to show the same difference, and no other, before it says anything
// of further ones: that many coins fall on one side in 3 of 100 cases.
const telling = 6

// mayBeBest returns the cells that are not shown to be worse than the one that is ahead.
func (r *Report) mayBeBest() (cells []int) {
	for i := range r.Rows {
		if r.Rows[i].fits() && (i == r.best || r.loss(i, r.best, r.By).Low() <= 0) {
			cells = append(cells, i)
		}
	}
	return cells
}

// little is how much worse than the best a cell can be, at most, to be taken for its other merits.
const little = 0.1

// isAsGood reports whether a cell is shown to be hardly worse than the one that is ahead.
func (r *Report) isAsGood(cell int) bool {
	return r.Rows[cell].fits() && r.loss(cell, r.best, r.By).High() <= r.much()
}

// much is how much worse than the best is more than a little.
func (r *Report) much() float64 {
	return little * math.Abs(r.Rows[r.best].Estimates[r.By.index()].Mean)
}

// open returns the cells that may be better than the one to take by more than a little: as long as
// there are any, there is no winner.
func (r *Report) open() (cells []int) {
	for i := range r.Rows {
		if r.choice >= 0 && i != r.choice && r.Rows[i].fits() && r.gain(i) > r.much() {
			cells = append(cells, i)
		}
	}
	return cells
}

// gain is how much better than the choice a cell may be, at most.
func (r *Report) gain(cell int) float64 {
	most := r.loss(r.choice, cell, r.By).High()
	if r.By.more {
		return most
	}
	return min(most, r.Rows[r.choice].Estimates[r.By.index()].High()) // no measure is less than 0
}

// elections is the measure that decides between cells that are about as good if no other is named:
// each election that is not needed is a risk.
const elections = "elections"

// then returns the measure that decides between cells that are about as good.
func (s *Study) then() *Measure {
	if s.Then != nil {
		return s.Then
	}
	won, _ := MeasureNamed(elections)
	return won
}

// choose takes the cell that is ahead or, if another is about as good and better by the second
// measure, that one.
func (r *Report) choose() {
	if r.choice = r.best; r.best < 0 {
		return
	}
	then := r.then()
	mean := func(cell int) float64 { return r.Rows[cell].Estimates[then.index()].Mean }
	for i := range r.Rows {
		if r.isAsGood(i) && then.worse(mean(r.choice), mean(i)) &&
			r.loss(r.best, i, then).Low() > 0 {
			r.choice = i
		}
	}
}

// Status is the end of a study.
type Status string

// The statuses of a study.
const (
	Answered  Status = "answered"  // there is a cell to take
	None      Status = "none"      // no cell can be taken
	Undecided Status = "undecided" // there are too few seeds to say which
)

// Status returns how the study ends.
func (r *Report) Status() Status {
	if _, missing, _ := r.Missing(); missing > 0 {
		return Undecided
	}
	return r.soFar()
}

// soFar returns how the study ends if no seed is missing.
func (r *Report) soFar() Status {
	switch {
	case len(r.runs) < 2:
		return Undecided
	case r.best < 0, r.isBlurred():
		return None
	case len(r.open()) > 0:
		return Undecided
	}
	return Answered
}

// side is a cell that differs from another by the value of one axis.
type side struct{ cell, axis, value int }

// limits returns, for each axis and both directions, the nearest cell that is worse than that one,
// or fails.
func (r *Report) limits(cell int) (all []side) {
	for k, a := range r.Axes {
		step, place := stride(r.Axes, k), placeOf(r.Axes, cell, k)
		for _, way := range []int{-1, 1} {
			for v := place + way; v >= 0 && v < len(a.Values); v += way {
				other := cell + (v-place)*step
				if row := &r.Rows[other]; row.Scenario != nil && (!row.fits() ||
					!r.isAsGood(other) && r.loss(other, cell, r.By).Low() > 0) {
					all = append(all, side{other, k, v})
					break
				}
			}
		}
	}
	return all
}
