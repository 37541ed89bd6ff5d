// Package timelimit runs scenarios whose protocol may never return from a step.
package timelimit

import (
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/watchdog"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// Lab is a [lab.Lab] that gives up on a guest that does not return.
type Lab struct {
	Thorough bool // if not, it is blind too
	Unread   lab.Unread

	lab *lab.Lab // nil if there is none yet, or the last one is lost to its guest
}

// Run does what [lab.Lab.Run] does. If a guest does not return, the run is undecided.
func (l *Lab) Run(s *scenario.Scenario, seed uint64, sink record.Sink) lab.Result {
	if l.lab == nil {
		l.lab = new(lab.Lab)
	}
	l.lab.Thorough, l.lab.Blind = l.Thorough, !l.Thorough
	l.lab.Unread = l.Unread
	if s.Cluster.Server.Protocol == "" {
		return l.lab.Run(s, seed, sink)
	}
	where := ""
	result := try(s, seed, func() lab.Result {
		return l.lab.Run(s, seed, func(r *record.Record) {
			if r.Kind == record.Panicked {
				where = watchdog.Places("raftkv/sim/internal/world")
			}
			if sink != nil {
				sink(r)
			}
		})
	})
	if result.Where = where; result.Stuck != "" {
		l.lab = nil
	}
	return result
}

// Verify does what [lab.Verify] does. If a guest does not return, the run is undecided.
func Verify(s *scenario.Scenario, seed uint64, sink record.Sink) (
	first lab.Result, difference *timeline.Difference,
) {
	first = try(s, seed, func() (result lab.Result) {
		result, difference = lab.Verify(s, seed, sink)
		return result
	})
	return first, difference
}

// try returns the result of a run, or that it is undecided. Then its labs are lost to the guest.
func try(s *scenario.Scenario, seed uint64, run func() lab.Result) (result lab.Result) {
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
