package study

import (
	"slices"

	"raftkv/sim/internal/text"
)

// idleWarnings returns a warning that names the axes that changed no metric of any run. The runs
// may not have exercised such a key, which is not the same as showing that it does not matter.
func (r *Report) idleWarnings() []string {
	var keys []string
	for k, a := range r.Axes {
		if r.isIdle(k) {
			keys = append(keys, a.Key)
		}
	}
	if keys == nil {
		return nil
	}
	return []string{"Warning: varying " + text.JoinAnd(keys) + " changed no metric of any run. " +
		"The runs may lack the fault, load, or other key that would show a difference."}
}

// isIdle reports whether some runs differ only in their value on an axis, and all such runs have
// the same status and metrics.
func (r *Report) isIdle(axis int) bool {
	step := stride(r.Axes, axis)
	isCompared := false
	for _, runs := range r.runs {
		for cell := range runs {
			if runs[cell].Status == "" { // the cell is invalid, or was rejected earlier
				continue
			}
			first := cell - valueIndex(r.Axes, cell, axis)*step
			for runs[first].Status == "" {
				first += step
			}
			a := &runs[first]
			b := &runs[cell]
			// Unlike slices.Equal, slices.Compare takes two NaNs for equal.
			if a.Status != b.Status || slices.Compare(a.Measures, b.Measures) != 0 {
				return false
			}
			isCompared = isCompared || (first != cell && !a.SetAside)
		}
	}
	return isCompared
}
