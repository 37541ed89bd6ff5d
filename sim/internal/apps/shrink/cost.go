package shrink

import (
	guest "raftkv/sim/guest/api"
	"raftkv/sim/internal/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// DefaultEvents is the default limit of a search, in events of a native implementation.
const DefaultEvents = 100_000_000

// These costs are in events of a native implementation. They are constants and not measured times,
// so that a search ends at the same point on every machine.
const (
	moduleCost = 50     // an event of a WebAssembly module
	startCost  = 20_000 // a start of a module with threads, which initializes a Go runtime
)

// EventCost returns the mean cost of an event in the run of s with the given seed, up to its first
// violation. It includes the cost of starting servers, which dominates if they keep exiting.
func EventCost(s *scenario.Scenario, seed uint64) uint64 {
	if !s.RunsModule() {
		return 1
	}
	if p, _ := guest.Named(s.Cluster.Server.Protocol); !p.Threads {
		return moduleCost
	}
	l := newObserver()
	events := max(1, l.Convict(s, seed, s.Cluster.MaxEvents).Events)
	starts := uint64(s.Cluster.Servers)
	l.RunUntil(s, seed, lab.AfterEvent(events), func(r *record.Record) {
		if r.Kind == record.Restarted {
			starts++
		}
	})
	return moduleCost + starts*startCost/events
}

// DefaultLimit returns the value of [Options].Events with which shrinking the run of s with the
// given seed costs about [DefaultEvents].
func DefaultLimit(s *scenario.Scenario, seed uint64) uint64 {
	if !s.RunsModule() {
		return DefaultEvents
	}
	return DefaultEvents / EventCost(s, seed) * moduleCost
}
