package lab

import (
	"cmp"
	"slices"

	"raftkv/sim/internal/analysis/cost"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/analysis/metrics"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// MissedAt returns where a run of s has missed an expectation: at a scripted request, too little
// fault tolerance, a stale read, a leaderless period, an event too many, most of what exceeds a
// limit, its longest wait, or else its end. It returns zero if r has a violation or misses nothing.
func MissedAt(s *scenario.Scenario, r *Result) Stop {
	if r.Status != Unmet || r.Violation != nil {
		return Stop{}
	}
	l := Lab{world: new(world.World)}
	at, limits, marks := r.missedAt, slices.Clone(s.Expect.AtMost), new(coverage.Watch)
	if won := coverage.OfKind(record.BecameLeader); s.Expect.MaxLeaders != 0 {
		limits = append(limits, scenario.MarkTimes{Mark: won, Times: uint64(s.Expect.MaxLeaders)})
	}
	if r.hasUnmet("expect.keeps_writes") {
		limits = append(limits, scenario.MarkTimes{Mark: coverage.OfFault(record.ForceCluster)})
	}
	isOver := func(m scenario.MarkTimes) bool { return marks.Counts()[m.Mark] > m.Times }
	marks.Reset()
	offenseOf, offenses := l.offenses(&s.Expect, r), []vtime.Time{}
	l.world.Reset(&s.ForSeed(r.Seed).Cluster, r.Seed, func(e *record.Record) {
		marks.Count(e)
		if began, ok := offenseOf(e); ok {
			offenses = append(offenses, began)
		}
		isLate := l.world.LongestChange() > cmp.Or(s.Expect.MaxChangeTime, never)
		isHalfSent := r.hasUnmet("expect.max_cost.bytes") && 2*l.world.SentBytes() > r.traffic.Bytes
		if isLate || isHalfSent || slices.ContainsFunc(limits, isOver) {
			at = cmp.Or(at, AfterEvent(e.Event))
		}
	})
	l.repeat(r, func(*record.Record) {}) // its batches would lag behind the state of the world
	if len(offenses) > 0 {               // the median lies in any period that has most of them
		at = cmp.Or(at, AfterInstant(offenses[len(offenses)/2]))
	}
	if r.hasUnmet("expect.max_unavailable") || r.unavailableText() != "" {
		at = cmp.Or(at, AfterInstant(r.UnavailableFrom))
	}
	return cmp.Or(at, AfterEvent(r.Events))
}

// offenses returns a function that reports whether a record counts against the first cost or ratio
// that r has missed, and when its request or lag began. The function needs every record of l's run.
func (l *Lab) offenses(e *scenario.Expect, r *Result) func(*record.Record) (vtime.Time, bool) {
	m, limit := cost.Metric{}, never
	for _, c := range slices.Backward(e.MaxCost) {
		if r.hasUnmet("expect.max_cost." + c.Measure) {
			m, _ = cost.Lookup(c.Measure)
			limit = vtime.Duration(c.Most)
		}
	}
	isOnClients := m.Denom == cost.Served || m.Name == "" && r.hasUnmet("expect.min_answered_ratio")
	meter, due := &cost.Meter{SkipsRequests: true}, map[[2]uint32]vtime.Time{}
	meter.Reset()
	return func(x *record.Record) (vtime.Time, bool) {
		n, request := meter.SoFar(m.Numer), [2]uint32{x.Client, x.Operation}
		meter.Observe(x)
		switch {
		case x.Kind == record.Invoked:
			due[request] = metrics.DueAt(x)
		case isOnClients && x.Kind == record.Returned && !l.world.IsBackground(x.Client):
			return due[request], !x.Outcome.Answered() || x.At.Sub(due[request]) > limit
		case m.Denom == cost.Followed:
			return x.At.Add(-meter.OpenLag()), meter.OpenLag() > limit
		}
		return x.At, meter.SoFar(m.Numer) > n && (m.Denom != cost.Runs || n >= int64(limit)/1000)
	}
}
