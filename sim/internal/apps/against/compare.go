package against

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"raftkv/sim/internal/analysis/cost"
	"raftkv/sim/internal/stats"
)

// processor is the one measure that is no count: how long the machine takes. Of stands for a time.
var processor = cost.Measure{
	Name: "processor", Words: "CPU time per event", Of: cost.P50,
	About: "combined CPU time of the protocol and the simulator per event",
}

func measures() []cost.Measure { return append(cost.Measures(), processor) }

// MeasureNames returns the names of all measures of a comparison.
func MeasureNames() (names []string) {
	for _, m := range measures() {
		names = append(names, m.Name)
	}
	return names
}

// MeasuresText explains the measures, a line each.
func MeasuresText(indent string) (all string) {
	for _, m := range measures() {
		all += fmt.Sprintf("%s%-11s %s\n", indent, m.Name, m.About)
	}
	return all
}

const (
	// unsteady is by how much two programs differ in processor time that do the same: where their
	// code and data lie decides that, and no number of runs evens it out.
	unsteady = 0.1
	// timeMin is how much processor time a batch takes at least to count.
	timeMin = 5 * time.Millisecond
	// pairsMin is how many pairs of batches it takes: fewer may agree by luck.
	pairsMin = 5
)

// Report is what has changed.
type Report struct {
	*Comparison
	Parts []Part
	By    []string // the measures that are held to the limit; all if there is none
	Limit float64  // by how much a measure may be worse, as a part of it; infinite for any
}

// Part is what has changed in one scenario.
type Part struct {
	*Scenario
	Differ  int      // how many runs do not cost exactly the same
	Changes []Change // of the measures that both versions have
	Broken  []Run    // runs that fail now, and did not before
}

// Change is a measure in both versions.
type Change struct {
	cost.Measure
	Before, Now float64
	// Half is of the interval around their difference. In 95 of 100 reports all intervals hold.
	Half  float64
	Shown bool     // the difference is beyond chance
	Seeds []uint64 // of the runs that have most of it, the first three
}

// Part returns the difference as a part of what was before: infinite if that was nothing.
func (c *Change) Part() float64 {
	if c.Now == c.Before {
		return 0
	}
	return (c.Now - c.Before) / c.Before
}

// IsWorse reports whether the measure is shown to be worse.
func (c *Change) IsWorse() bool { return c.Shown && (c.Now < c.Before) == c.IsGain() }

// Report compares the runs.
func (c *Comparison) Report(limit float64, by []string) *Report {
	r := &Report{Comparison: c, Limit: limit, By: by}
	atOnce := len(c.compared()) * len(measures())
	for _, s := range c.compared() {
		p := Part{Scenario: s}
		runs := [2][]Run{s.runs(before), s.runs(now)}
		for i, is := range runs[now] {
			if was := runs[before][i]; !s.Fails && is.Failed != "" && was.Failed == "" {
				p.Broken = append(p.Broken, is)
			}
			if !costsTheSame(&runs[before][i], &is) {
				p.Differ++
			}
		}
		for _, m := range cost.Measures() {
			if change, has := changeOf(m, runs, atOnce); has {
				p.Changes = append(p.Changes, change)
			}
		}
		if change, has := s.processorTime(len(c.compared())); has {
			p.Changes = append(p.Changes, change)
		}
		r.Parts = append(r.Parts, p)
	}
	return r
}

// costsTheSame reports whether two runs have the same counts, as far as both are known.
func costsTheSame(a, b *Run) bool {
	for i := range a.Counts {
		if a.Counts[i] != b.Counts[i] && min(a.Counts[i], b.Counts[i]) != cost.Unknown {
			return false
		}
	}
	return true
}

// changeOf compares a measure seed by seed: both versions have met the same chance, so much of it
// cancels out. A measure is a ratio of sums, so what a run adds to it is how the ratio changes
// without that run (the jackknife).
func changeOf(m cost.Measure, runs [2][]Run, atOnce int) (c Change, has bool) {
	var known [][2]*Run
	var of, per [2]float64
	for i := range runs[now] {
		a, b := &runs[before][i], &runs[now][i]
		if min(a.Counts[m.Of], a.Counts[m.Per], b.Counts[m.Of], b.Counts[m.Per]) == cost.Unknown {
			continue
		}
		known = append(known, [2]*Run{a, b})
		for side, run := range known[len(known)-1] {
			of[side] += float64(run.Counts[m.Of])
			per[side] += float64(run.Counts[m.Per])
		}
	}
	if per[before] == 0 || per[now] == 0 {
		return c, false
	}
	c = Change{Measure: m, Before: of[before] / per[before], Now: of[now] / per[now]}
	adds := func(run *Run, side int) float64 {
		ratio, n := of[side]/per[side], float64(len(known))
		others := per[side] - float64(run.Counts[m.Per])
		if others == 0 {
			return ratio
		}
		return ratio + float64((n-1)*(ratio-(of[side]-float64(run.Counts[m.Of]))/others))
	}
	difference := func(pair [2]*Run) float64 {
		return adds(pair[now], now) - adds(pair[before], before)
	}
	var sum stats.Sum
	for _, pair := range known {
		sum.Add(difference(pair))
	}
	c.Half = sum.Estimate(atOnce).Half
	c.Shown = math.Abs(c.Now-c.Before) > c.Half && len(known) >= seedsMin
	way := math.Copysign(1, c.Now-c.Before)
	slices.SortStableFunc(known, func(a, b [2]*Run) int {
		return cmp.Compare(way*difference(b), way*difference(a))
	})
	for _, pair := range known {
		if len(c.Seeds) < 3 && !costsTheSame(pair[before], pair[now]) {
			c.Seeds = append(c.Seeds, pair[now].Seed)
		}
	}
	return c, true
}

// processorTime compares the time for an event, batch by batch: the two of a pair ran side by side,
// so what else the machine did has slowed both.
func (s *Scenario) processorTime(atOnce int) (c Change, has bool) {
	var was, ratio stats.Sum
	pairs := 0
	for _, pair := range s.batches {
		a, b := &pair[before], &pair[now]
		if min(a.took, b.took) >= timeMin && min(a.of, b.of) > 0 {
			each := float64(a.took) / float64(a.of)
			was.Add(math.Log(each))
			ratio.Add(math.Log(float64(b.took) / float64(b.of) / each))
			pairs++
		}
	}
	e := ratio.Estimate(atOnce)
	c = Change{Measure: processor, Before: math.Exp(was.Estimate(1).Mean)}
	c.Now, c.Half = c.Before*math.Exp(e.Mean), c.Before*math.Exp(e.Mean)*math.Sinh(e.Half)
	c.Shown = math.Abs(e.Mean)-e.Half > math.Log1p(unsteady)
	return c, pairs >= pairsMin
}

// Status is the end of a comparison.
type Status string

// The statuses of a comparison.
const (
	Same      Status = "same"      // no change is beyond chance
	Changed   Status = "changed"   // some are, and none is over the limit
	Worse     Status = "worse"     // one is over the limit
	Violated  Status = "violation" // a run fails that did not before
	Undecided Status = "undecided" // runs differ, and there are too few to say more
)

// Status returns how the comparison ends.
func (r *Report) Status() Status {
	some := func(is func(*Part) bool) bool {
		return slices.ContainsFunc(r.Parts, func(p Part) bool { return is(&p) })
	}
	switch {
	case some(func(p *Part) bool { return len(p.Broken) > 0 }):
		return Violated
	case some(func(p *Part) bool { return slices.ContainsFunc(p.Changes, r.isOver) }):
		return Worse
	case some(func(p *Part) bool { return p.Differ > 0 && r.Seeds.Count() < seedsMin }):
		return Undecided
	case some(func(p *Part) bool { return len(p.shown()) > 0 }):
		return Changed
	}
	return Same
}

// isOver reports whether a measure is worse than the limit allows.
func (r *Report) isOver(c Change) bool {
	return c.IsWorse() && math.Abs(c.Part()) > r.Limit &&
		(len(r.By) == 0 || slices.Contains(r.By, c.Name))
}

// shown returns the changes that are beyond chance.
func (p *Part) shown() []Change {
	return slices.DeleteFunc(slices.Clone(p.Changes), func(c Change) bool { return !c.Shown })
}

// telling returns the count whose runs are worth a look: the one that is worst, or has changed
// most. It reports false if all runs cost the same.
func (p *Part) telling() (Change, bool) {
	counts := slices.DeleteFunc(slices.Clone(p.Changes), func(c Change) bool {
		return len(c.Seeds) == 0
	})
	slices.SortStableFunc(counts, larger)
	if len(counts) == 0 {
		return Change{}, false
	}
	return counts[0], true
}

// larger orders changes: what is worse, what is better, and the rest; of each the largest first.
func larger(a, b Change) int {
	rank := func(c *Change) int { return slices.Index([]bool{c.IsWorse(), c.Shown, true}, true) }
	return cmp.Or(rank(&a)-rank(&b), cmp.Compare(math.Abs(b.Part()), math.Abs(a.Part())))
}
