package lab

import (
	"cmp"

	"raftkv/sim/internal/analysis/cost"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// MissedAt returns the key of the first expectation that r has missed at a place in time, and that
// place. A total, an average, a percentile, a ratio, and something that never happens have no such
// place. The key is "" if r has missed only those, or has a violation.
func MissedAt(s *scenario.Scenario, r *Result) (key string, at Stop) {
	if r.Status != Unmet || r.Violation != nil {
		return "", Stop{}
	}
	f := missFinder{Lab{world: new(world.World)}, s, r}
	for _, e := range r.UnmetExpectations {
		if at := f.place(e.Key); at != (Stop{}) {
			return e.Key, at
		}
	}
	return "", Stop{}
}

// notePlace records the time at which r has missed an expectation, unless one is recorded.
func (r *Result) notePlace(key string, at vtime.Time) {
	if r.missedAt == nil {
		r.missedAt = map[string]Stop{}
	}
	r.missedAt[key] = cmp.Or(r.missedAt[key], AfterInstant(at))
}

// A missFinder repeats a run to find where it has missed a limit.
type missFinder struct {
	Lab
	scenario *scenario.Scenario
	result   *Result
}

// place returns where the run has missed the expectation with the given key, or zero.
func (f *missFinder) place(key string) Stop {
	e := &f.scenario.Expect
	switch key {
	case "expect.max_unavailable":
		return AfterInstant(f.result.UnavailableFrom)
	case "expect.max_change_time":
		return f.first(func(*record.Record) bool {
			return f.world.LongestChange() > e.MaxChangeTime
		})
	case "expect.max_leaders":
		return f.markTooMany(coverage.OfKind(record.BecameLeader), uint64(e.MaxLeaders))
	case "expect.keeps_writes":
		return f.markTooMany(coverage.OfFault(record.ForceCluster), 0)
	case "expect.max_cost.catch_up":
		return f.longestLag()
	}

	for _, m := range e.AtMost {
		if key == "expect.at_most."+m.Mark.String() {
			return f.markTooMany(m.Mark, m.Times)
		}
	}
	return f.result.missedAt[key] // a scripted request, min_margin, or max_stale
}

// observe repeats the run. While sink processes a record, f.world is at that record's event.
func (f *missFinder) observe(sink record.Sink) {
	seed := f.result.Seed
	f.world.Reset(&f.scenario.ForSeed(seed).Cluster, seed, sink)
	f.repeat(f.result, func(*record.Record) {}) // its batches would lag behind the world
}

// first returns the event of the first record for which isMiss holds.
func (f *missFinder) first(isMiss func(*record.Record) bool) (at Stop) {
	f.observe(func(r *record.Record) {
		if isMiss(r) {
			at = cmp.Or(at, AfterEvent(r.Event))
		}
	})
	return at
}

// markTooMany returns where a coverage point occurs once more than it may.
func (f *missFinder) markTooMany(mark coverage.Mark, most uint64) Stop {
	var marks coverage.Watch
	marks.Reset()
	return f.first(func(r *record.Record) bool {
		marks.Count(r)
		return marks.Counts()[mark] > most
	})
}

// longestLag returns when the member that took longest to catch up fell behind.
func (f *missFinder) longestLag() (at Stop) {
	meter := cost.Meter{SkipsRequests: true}
	meter.Reset()
	var longest vtime.Duration
	f.observe(func(r *record.Record) {
		meter.Observe(r)
		if lag := meter.OpenLag(); lag > longest {
			longest = lag
			at = AfterInstant(r.At.Add(-lag))
		}
	})
	return at
}
