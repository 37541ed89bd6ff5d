package zoo

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// FindingHeader stands above findings, a line each. Seeds, events and time are enough for half of
// all hunts; the seeds have their 90 % interval.
const FindingHeader = "bug                              strategy  detected      runs   median " +
	"runs (90% CI)         events  CPU time  detected by"

// Line returns the finding as a line, by that word.
func (f *Finding) Line(w Word) string {
	o := &f.Need[w]
	return fmt.Sprintf("%-32s %-8s %9d %9d   %-23s %11d %9v  %s", f.Bug, f.Strategy, f.Caught[w],
		f.Runs, f.need(w), f.Events/max(1, f.Runs)*o.least(), f.CPU(o.least()), f.convictors())
}

// least returns the median, or its lower bound if too little was caught.
func (o *Odds) least() uint64 {
	if o.High == 0 {
		return o.Low
	}
	return o.Median
}

// cutOff stands behind what would be known better if the hunt had had more time.
const cutOff = "*"

// need returns how many seeds half of all hunts need for a catch by that word, with the 90 %
// interval unless it is a single number.
func (f *Finding) need(w Word) string {
	o := &f.Need[w]
	told := fmt.Sprint(o.Median)
	switch {
	case f.Runs == 0:
		return "-" // there was no hunt
	case o.High == 0:
		told = fmt.Sprintf("> %d", o.Low)
	case o.Low < o.High:
		told += fmt.Sprintf(" (%d-%d)", o.Low, o.High)
	}
	if o.Cut {
		told += cutOff
	}
	return told
}

// convictors names the judges that convict, the most frequent one first.
func (f *Finding) convictors() string {
	names := slices.Sorted(maps.Keys(f.By))
	slices.SortStableFunc(names, func(a, b string) int { return int(f.By[b]) - int(f.By[a]) })
	return strings.Join(names, " ")
}

// Sum tells the processor time that it takes to find each of the bugs once, by [All]. It is the sum
// over all bugs: bugs that are found at once add nothing, the few that take long decide. It returns
// "" if no such hunt was made.
func (p *Power) Sum() string {
	word, _ := ParseWord(p.Judges)
	var took time.Duration
	found, missed := 0, 0
	for i := range p.Hunts {
		switch f := &p.Hunts[i]; {
		case f.Strategy != All || f.Runs == 0:
		case f.Caught[word] > 0:
			found++
			took += f.CPUTime
		default:
			missed++
		}
	}
	if found+missed == 0 {
		return ""
	}
	return fmt.Sprintf("%s: %v of CPU time to detect each of %d bugs once; %d not detected, "+
		"counted as %v each; %v in total", All, round(took), found, missed, unforeseenMax,
		(took + time.Duration(missed)*unforeseenMax).Round(time.Second/10))
}

// round keeps two digits of a duration.
func round(d time.Duration) time.Duration {
	unit := time.Duration(1)
	for d/unit >= 100 {
		unit *= 10
	}
	return d.Round(unit)
}
