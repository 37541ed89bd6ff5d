// Package timelimit guards against hangs in a guest, a protocol implementation other than
// raftkv/raft. If the guest's Step method does not return before a watchdog timeout, the run ends
// with an inconclusive result.
package timelimit

import (
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/lab/capture"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/system/watchdog"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// A Lab wraps a [lab.Lab] and abandons a run if the guest hangs.
type Lab struct {
	// Thorough enables the two slow checks: the full linearizability search and valid_state.
	Thorough bool
	Inspect  bool // enables valid_state alone
	Unread   lab.Unread
	Record   bool          // gives each result of whole servers a [capture.Recording]
	Controls *lab.Controls // may be nil

	lab *lab.Lab // nil before the first run and after a guest hangs
}

// Run is like [lab.Lab.Run], but returns status [lab.Undecided] if the guest hangs.
func (l *Lab) Run(s *scenario.Scenario, seed uint64, sink record.Sink) lab.Result {
	if l.lab == nil {
		l.lab = new(lab.Lab)
	}
	l.lab.Thorough, l.lab.Blind = l.Thorough, !l.Thorough && !l.Inspect
	l.lab.Unread = l.Unread
	l.Controls.Attach(l.lab)
	if s.Cluster.Server.Protocol == "" {
		return l.lab.Run(s, seed, sink)
	}
	if l.Record {
		capture.Attach(l.lab)
	}
	where := ""
	result := recoverStuck(s, seed, func() lab.Result {
		return l.lab.Run(s, seed, func(r *record.Record) {
			if r.Kind == record.Panicked {
				where = watchdog.PanicLocation("raftkv/sim/internal/world")
			}
			if sink != nil {
				sink(r)
			}
		})
	})
	result.Where = where
	if result.Stuck != "" {
		l.lab = nil
	}
	return result
}

// HasViolation is like [lab.Lab.HasViolation].
func (l *Lab) HasViolation() bool { return l.lab != nil && l.lab.HasViolation() }

// Verify is like [lab.Controls.Verify], but returns status [lab.Undecided] if the guest hangs.
func Verify(c *lab.Controls, s *scenario.Scenario, seed uint64, sink record.Sink) (
	first lab.Result, difference *timeline.Difference,
) {
	first = recoverStuck(s, seed, func() (result lab.Result) {
		result, difference = c.Verify(s, seed, sink)
		return result
	})
	return first, difference
}

// recoverStuck returns the result of run, or an inconclusive result if the guest hangs. A hung
// guest may still be accessing the run's Labs, so the caller must not reuse them.
func recoverStuck(s *scenario.Scenario, seed uint64, run func() lab.Result) (result lab.Result) {
	defer func() {
		switch value := recover().(type) {
		case nil:
		case watchdog.Stuck:
			result = lab.Stuck(s, seed, string(value))
		default:
			panic(value)
		}
	}()
	return run()
}
