package lab

import (
	"errors"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/record"
)

// TestLab_InspectsServerStateUnlessBlind checks that a Lab inspects a server's state after each
// step unless Blind is set, and that an invalid state is reported as a violation.
func TestLab_InspectsServerStateUnlessBlind(t *testing.T) {
	s := builtIn(t, "leader-crash")
	inspections := func(blind bool) uint64 {
		l := Lab{Blind: blind}
		l.Run(builtIn(t, "default"), 1, nil)
		r := l.Run(s, 7, nil)
		for _, v := range r.Checks {
			if v.Check == check.ValidState {
				return v.Exercised
			}
		}
		return 0
	}
	if seeing, blind := inspections(false), inspections(true); blind != 0 || seeing < 200 {
		t.Errorf("got %d inspections, and %d with Blind; want at least 200 and 0", seeing, blind)
	}

	var l Lab
	l.begin(s, nil)
	l.resetWorld(s, 7)
	inspected := 0
	l.world.ReportInvariants(func(err error) {
		if inspected++; inspected == 100 {
			err = errors.New("raft: n1 in term 1: the log has a hole")
		}
		l.recordInspection(err)
	})
	l.finish(s, 7, l.world.Run())
	v := l.checker.First()
	if v == nil || v.Check != check.ValidState || v.Event == 0 ||
		!strings.Contains(v.Message, "n1 in term 1: the log has a hole") || strings.Contains(v.Message, "raft: ") {
		t.Errorf("got %+v, want a violation of valid_state with the error's text, without its prefix", v)
	}
}

// A request is recorded after the step that handles it, so the last record is of an earlier event.
func TestInvalidStateIsReportedInItsOwnEvent(t *testing.T) {
	s := builtIn(t, "default")
	var first record.Record
	new(Lab).Run(s, 7, func(r *record.Record) {
		if r.Kind == record.Proposed && first.Kind == 0 {
			first = *r
		}
	})
	var l Lab
	l.begin(s, nil)
	l.resetWorld(s, 7)
	l.world.ReportInvariants(func(err error) {
		if l.world.Event() == first.Event {
			err = errors.New("raft: the log has a hole")
		}
		l.recordInspection(err)
	})
	l.finish(s, 7, l.world.Run())
	r := Result{Seed: 7, Violation: l.checker.First()}
	if v := r.Violation; v == nil || v.Event != first.Event || v.At != first.At {
		t.Fatalf("got %+v, want a violation in event %d at %v", v, first.Event, first.At)
	}
	r.Explain(s)
	if server, _ := r.Cause(); server != first.Server.String() {
		t.Errorf("the cause is a step of %q, want %v", server, first.Server)
	}
}
