package lab_test

import (
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/record"
)

func TestVerdict_OmitsUnreachedFaultsAndExpectationsAfterPanic(t *testing.T) {
	for _, test := range []struct {
		status lab.Status
		ending record.Ending
		shown  bool
	}{
		{lab.Violated, record.Broken, false},
		{lab.Violated, record.Mended, true},
		{lab.Unmet, record.Broken, true},
	} {
		r := lab.Result{
			Status: test.status, Ending: test.ending, Unmet: []string{"UNMET-1"}, NeverBegun: []string{"FAULT-1"},
		}
		var b strings.Builder
		r.WriteVerdict(&b, 0)
		if got := b.String(); strings.Contains(got, "UNMET-1") != test.shown ||
			strings.Contains(got, "FAULT-1") != test.shown {
			t.Errorf("%v, %v: want shown = %v in\n%s", test.status, test.ending, test.shown, got)
		}
	}
}
