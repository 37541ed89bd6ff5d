package study

import (
	"slices"
	"strings"
)

// Files is the key of a special axis whose values are whole scenarios rather than values of one
// setting. A study treats it like any other axis.
const Files = "scenario"

// Arguments returns the command-line names of the scenarios in the study.
func (p *Plan) Arguments() []string {
	if len(p.Axes) > 0 && p.Axes[0].Key == Files {
		return p.Axes[0].Values
	}
	return []string{p.Argument}
}

// maxDiffBytes limits the size of the difference between two scenarios that a report shows. A
// larger difference is easier to read in the files.
const maxDiffBytes = 180

// differences compares the two scenarios of a study and returns the assignments that are unique to
// each. Both strings are empty if the study does not compare exactly two scenarios or the result is
// too long.
func (r *Report) differences() (texts [2]string) {
	if len(r.Rows) != 2 || len(r.Arguments()) != 2 || r.Rows[0].Scenario == nil ||
		r.Rows[1].Scenario == nil {
		return texts
	}
	parts := [2][]string{r.Rows[0].Scenario.Parts(), r.Rows[1].Scenario.Parts()}
	for i := range texts {
		rest := slices.Clone(parts[1-i])
		var only []string
		for _, part := range parts[i] {
			if at := slices.Index(rest, part); at >= 0 {
				rest = slices.Delete(rest, at, at+1)
			} else if !strings.HasPrefix(part, "name = ") {
				only = append(only, part)
			}
		}
		texts[i] = strings.Join(only, ", ")
	}
	if len(texts[0])+len(texts[1]) > maxDiffBytes {
		return [2]string{}
	}
	return texts
}
