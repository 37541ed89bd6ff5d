package check

import (
	"raftkv/sim/internal/names/claims"
	"raftkv/sim/record"
)

// WarningSymptom returns the symptom of a run that fails because of a warning. It is in users'
// lists of known failures and must not change.
func WarningSymptom(w claims.Warning) string { return "fail_on: " + string(w) }

// FailOn reports a violation of the named [Assertion] that only the whole run shows, such as a
// warning that the key fail_on lists. The violation is at the record r or, if r is nil, at the end
// of the run. Call FailOn after [Checker.Finish].
func (c *Checker) FailOn(r *record.Record, name, message string) {
	f := family{&c.view, &c.report}
	current := f.recordPosition
	if r != nil {
		f.recordPosition = recordPosition{event: r.Event, at: r.At, kind: r.Kind}
	}
	f.failAssertion(name, message)
	f.recordPosition = current
}
