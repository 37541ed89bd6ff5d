package check

import (
	"slices"
	"testing"
)

// TestDisabledChecksHideNoGap disables the checks that each faulty script violates. If the checker then no longer knows
// a log, the commits, or the store, it must report incomplete checks.
func TestDisabledChecksHideNoGap(t *testing.T) {
	gaps := 0
	for _, c := range slices.Concat(propertyCases, invariantCases, sessionCases, validityCases, readCases) {
		if e := checkAll(build(c.bad)).Exemptions(); e.Incomplete() != 0 {
			t.Errorf("%s: %+v, although all checks are enabled", c.name, e)
		}
		checker := checkWithout(SetOf(Checks()...), build(c.bad))
		v := &checker.view
		e := checker.Exemptions()
		lacksLog := v.commitsUnknown || v.unknownDisks != 0 ||
			slices.ContainsFunc(v.servers[:], func(s serverView) bool { return s.logUnknown })
		if (lacksLog && !e.Incomplete().Has(CommitVerified)) || (v.model.unknown && !e.Incomplete().Has(Sessions)) {
			t.Errorf("%s: the exemptions %+v hide a gap", c.name, e)
		}
		if lacksLog {
			gaps++
		}
	}
	if gaps < 5 {
		t.Errorf("only %d scripts leave a log unknown", gaps)
	}
}
