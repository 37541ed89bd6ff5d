// Package timelimit guards against hangs in a guest, a protocol implementation other than
// raftkv/raft. If the guest's Step method does not return before a watchdog timeout, the run ends
// with an inconclusive result. After [watchdog.WatchCore], the same applies to raft/ and kv/.
package timelimit

import (
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/lab/capture"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/system/watchdog"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// A Lab wraps a [lab.Lab] and abandons a run that hangs.
type Lab struct {
	// Thorough enables the two slow checks: the full linearizability search and valid_state.
	Thorough bool
	Inspect  bool // enables valid_state alone
	Unread   lab.Unread
	Record   bool          // gives each result of whole servers a [capture.Recording]
	Controls *lab.Controls // may be nil

	lab  *lab.Lab       // nil before the first run and after a hang
	call *watchdog.Call // nil unless [Lab.Watch] has started a watchdog
	hang string         // see [Lab.Hang]
}

// Watch calls f, whose runs with the new Lab l must all be of raft/. They share one watchdog,
// because starting one takes 2% of a short run. If a run hangs, Watch abandons f and returns false.
// From then on, [Lab.Run] returns the result of that hang at once, so that the caller can repeat
// the interrupted work.
func (l *Lab) Watch(f func()) (hasReturned bool) {
	if !watchdog.WatchesCore() {
		f()
		return true
	}
	l.hang = watchdog.Catch(func() {
		watchdog.DoCore(func(c *watchdog.Call) {
			l.call = c
			f()
		})
	})
	return l.hang == ""
}

// Hang describes the step of raft/ or kv/ in which a run has hung, or returns "" if none has.
func (l *Lab) Hang() string { return l.hang }

// Run is like [lab.Lab.Run], but returns status [lab.Undecided] if the run hangs.
func (l *Lab) Run(s *scenario.Scenario, seed uint64, sink record.Sink) (result lab.Result) {
	if l.call != nil && l.hang != "" {
		return lab.Stuck(s, seed, l.hang)
	}
	if l.lab == nil {
		l.lab = lab.NewWatched(l.call)
	}
	l.lab.Thorough, l.lab.Blind = l.Thorough, !l.Thorough && !l.Inspect
	l.lab.Unread = l.Unread
	l.Controls.Attach(l.lab)
	isGuest := s.Cluster.Server.Protocol != ""
	if l.Record && isGuest {
		capture.Attach(l.lab)
	}
	if !isGuest && (l.call != nil || !watchdog.WatchesCore()) {
		return l.lab.Run(s, seed, sink)
	}
	reason := watchdog.Catch(func() { result = l.lab.Run(s, seed, sink) })
	if reason == "" {
		return result
	}
	l.lab = nil // the hung step may still be using it
	if !isGuest {
		l.hang = reason
	}
	return lab.Stuck(s, seed, reason)
}

// HasViolation is like [lab.Lab.HasViolation].
func (l *Lab) HasViolation() bool { return l.lab != nil && l.lab.HasViolation() }

// Verify is like [lab.Controls.Verify], but returns status [lab.Undecided] if the run hangs.
func Verify(c *lab.Controls, s *scenario.Scenario, seed uint64, sink record.Sink) (
	first lab.Result, difference *timeline.Difference,
) {
	reason := watchdog.Catch(func() { first, difference = c.Verify(s, seed, sink) })
	if reason != "" {
		return lab.Stuck(s, seed, reason), nil
	}
	return first, difference
}
