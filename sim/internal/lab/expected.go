package lab

import (
	"fmt"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/names/checkname"
	"raftkv/sim/scenario"
)

// IsOnlyExpectedByName reports whether a first violation of the named check fails a run that
// expects a failure, unless expect.check names it. Such a violation shows a bug in the code,
// whatever the scenario does to the cluster.
func IsOnlyExpectedByName(name string) bool {
	return name == checkname.NoPanic || name == checkname.ValidState
}

// whyUnexpected returns the reason why the first violation of r is not the failure that e expects.
// It returns "" if it is, or if e expects no failure.
func (l *Lab) whyUnexpected(e *scenario.Expect, r *Result) string {
	if r.Violation == nil || e.Result != "fail" {
		return ""
	}
	name := r.Violation.Check.String()
	switch {
	case e.Identity != "" && (name != e.Check || !l.hasIdentity(r, e.Identity)):
		return fmt.Sprintf("the scenario expects %q first, so this may be another bug", e.Identity)
	case name != e.Check && IsOnlyExpectedByName(name):
		return fmt.Sprintf("the scenario expects a failure, but %s comes first, which may be "+
			"another bug. To expect it, set expect.check = %[1]q", name)
	}
	return ""
}

// hasIdentity reports whether the violation of r may be the one with the stored identity.
func (l *Lab) hasIdentity(r *Result, stored string) bool {
	if e := r.wholeExplainer(); e != nil {
		return l.Unread.Identity || e.Repeats(stored, "")
	}
	return check.HasIdentity(r.Violation, stored)
}
