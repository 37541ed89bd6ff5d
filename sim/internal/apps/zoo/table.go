package zoo

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// FindingHeader is the header for the table rows produced by [Finding.Line]. The event and CPU
// columns give the cost of the median number of runs.
const FindingHeader = "bug                              strategy  detected      runs   median " +
	"runs (90% CI)         events  CPU time  detected by"

// Line formats the finding under criterion w as a table row.
func (f *Finding) Line(w Criterion) string {
	o := &f.Estimates[w]
	return fmt.Sprintf("%-32s %-8s %9d %9d   %-23s %11d %9v  %s", f.Bug, f.Strategy, f.Detected[w],
		f.Runs, f.medianText(w), f.Events/max(1, f.Runs)*o.medianOrLow(),
		f.CPU(o.medianOrLow()), f.detectedBy())
}

// medianOrLow returns the median, or its lower bound if there was no detection.
func (o *Estimate) medianOrLow() uint64 {
	if o.High == 0 {
		return o.Low
	}
	return o.Median
}

// cutOff marks an estimate that more time would have improved.
const cutOff = "*"

// medianText formats the median number of runs to a detection under criterion w, followed by its
// 90% confidence interval unless that is a single value.
func (f *Finding) medianText(w Criterion) string {
	o := &f.Estimates[w]
	text := fmt.Sprint(o.Median)
	switch {
	case f.Runs == 0:
		return "-" // the search never ran
	case o.High == 0:
		text = fmt.Sprintf("> %d", o.Low)
	case o.Low < o.High:
		text += fmt.Sprintf(" (%d-%d)", o.Low, o.High)
	}
	if o.Cut {
		text += cutOff
	}
	return text
}

// detectedBy lists the checks that detected the bug, most frequent first.
func (f *Finding) detectedBy() string {
	names := slices.Sorted(maps.Keys(f.By))
	slices.SortStableFunc(names, func(a, b string) int { return int(f.By[b]) - int(f.By[a]) })
	return strings.Join(names, " ")
}

// Sum returns a summary of the total CPU time that the strategy [All] takes to detect every bug
// once. The few bugs that are hard to detect dominate the total. Sum returns "" if p has no
// findings for that strategy.
func (p *Results) Sum() string {
	criterion, _ := ParseCriterion(p.Criterion)
	var took time.Duration
	found, missed := 0, 0
	for i := range p.Findings {
		f := &p.Findings[i]
		switch {
		case f.Strategy != All || f.Runs == 0:
		case f.Detected[criterion] > 0:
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
		"counted as %v each; %v in total", All, round(took), found, missed, blindTimeMax,
		(took + time.Duration(missed)*blindTimeMax).Round(time.Second/10))
}

// round rounds d to two significant digits.
func round(d time.Duration) time.Duration {
	unit := time.Duration(1)
	for d/unit >= 100 {
		unit *= 10
	}
	return d.Round(unit)
}
