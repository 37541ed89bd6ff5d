package check

import (
	"raftkv/sim/internal/names/claims"
	"raftkv/sim/record"
)

// WarningSymptom returns the symptom of a run that fails because of a warning. It is in users'
// lists of known failures and must not change.
func WarningSymptom(w claims.Warning) string { return "fail_on: " + string(w) }

// FailOn reports a warning that the key fail_on lists as a violation of [Assertion], at the end of
// the run. Call it after [Checker.Finish].
func (c *Checker) FailOn(w claims.Warning, detail string) {
	f := family{&c.view, &c.report}
	f.failAssertion("fail_on", WarningSymptom(w)+"; "+detail)
}

// FailExit reports the exit of a whole server, which has the record r, as a violation of
// [Assertion]. Call it after [Checker.Finish].
func (c *Checker) FailExit(r *record.Record, message string) {
	f := family{&c.view, &c.report}
	current := f.recordPosition
	f.recordPosition = recordPosition{event: r.Event, at: r.At, kind: r.Kind}
	f.failAssertion("exit", message)
	f.recordPosition = current
}
