package study

import (
	"slices"
	"strings"
)

// Files is the key of the axis whose values are scenarios: it is compared as any other key is.
const Files = "scenario"

// Arguments returns how the command line named the scenarios that are compared.
func (p *Plan) Arguments() []string {
	if len(p.Axes) > 0 && p.Axes[0].Key == Files {
		return p.Axes[0].Values
	}
	return []string{p.Argument}
}

// mostApart is how much of a scenario another lacks at most where that is told, in bytes: more is
// easier to see in the files.
const mostApart = 180

// apart says what only one of two scenarios has, a text for each; "" where that is nothing or much.
func (r *Report) apart() (texts [2]string) {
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
	if len(texts[0])+len(texts[1]) > mostApart {
		return [2]string{}
	}
	return texts
}
