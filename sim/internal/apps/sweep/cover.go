package sweep

import (
	"path"
	"regexp"
	"slices"

	"raftkv/sim/internal/encoding/gocover"
	"raftkv/sim/internal/text"
)

// Profile returns the coverage of the server's source by all runs in the report.
func (r *Report) Profile() *gocover.Profile { return &r.profile }

var rareSteps = regexp.MustCompile(`(?i)snapshot|compact|restore|truncat|member|voter|learner`)

// rank orders the functions that have not run. Those for the rare steps of a consensus protocol
// come first, because a large server has many that no test of the protocol would run.
func rank(f gocover.Func) int {
	if rareSteps.MatchString(f.Name + " " + path.Base(f.File)) {
		return 0
	}
	return 1
}

// profile writes the share of the server's statements that have run, and some functions that have
// not.
func (t *textWriter) profile(p *gocover.Profile) {
	const funcsMax = 10
	covered, all := p.Statements()
	if t.Quiet || all == 0 || p.Err() != nil {
		return
	}
	t.entry("statements", "%d of %d ran (%s%%)", covered, all, percent(covered, all))
	funcs := p.Unreached()
	label := "never ran"
	slices.SortStableFunc(funcs, func(a, b gocover.Func) int { return rank(a) - rank(b) })
	for i, f := range funcs {
		if i == funcsMax {
			t.entry("", "and %s", text.Count(len(funcs)-i, "more function"))
			return
		}
		t.entry(label, "%s, %s (%s:%d)", f.Name, text.Count(f.Statements, "statement"),
			f.File, f.Line)
		label = ""
	}
}
