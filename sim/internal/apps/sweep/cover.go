package sweep

import (
	"raftkv/sim/internal/render/text"
	"raftkv/sim/internal/wholeserver/gocover"
)

// Profile returns the coverage of the server's source by all runs in the report.
func (r *Report) Profile() *gocover.Profile { return &r.profile }

// profile writes the share of the server's statements that have run, and the largest functions that
// have not.
func (t *textWriter) profile(p *gocover.Profile) {
	const funcsMax = 10
	covered, all := p.Statements()
	if t.Quiet || all == 0 || p.Err() != nil {
		return
	}
	t.entry("statements", "%d of %d ran (%s%%)", covered, all, percent(covered, all))
	funcs, label := p.Unreached(), "never ran"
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
