package lab

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/analysis/traffic"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// Diagnose calls [Result.Explain], and sets [Result.Diagnosis] to the entries that it adds to the
// verdict. The width is as for [Result.WriteVerdict].
func (r *Result) Diagnose(s *scenario.Scenario, width int) {
	r.Explain(s)
	if e := r.explanation; e != nil && len(e.entries) > 0 {
		r.Diagnosis = e.entries.Format(text.FitWidth(width))
	}
}

// LacksProgress reports whether the run's first violation is a lack of progress or, if there is no
// violation, whether the run exceeded a limit on its events while it was not answering requests.
func (r *Result) LacksProgress() bool {
	v := r.Violation
	if v == nil {
		return r.Ending.CutShort() && r.Ending != record.Broken && r.eventsNeeded == 0
	}
	return check.LacksProgress(v)
}

// LastProgress returns the event in which the server that is furthest behind last applied a new
// entry, or 0 if it has applied none. It repeats r, a run of s that lacks progress, unless
// [Result.Explain] has done so.
//
// Deprecated: LastProgress is internal to the simulator.
func (r *Result) LastProgress(s *scenario.Scenario) uint64 {
	if r.explanation != nil && r.LacksProgress() {
		return r.explanation.lastProgress
	}
	log := traffic.NewLog(s.Cluster.Server.Protocol, s.Cluster.Server.Env)
	defer log.Close()
	r.Repeat(s, log.Observe, nil)
	return log.Progress().Advanced
}

// Repeat repeats r, a run of s, through its first violation, and passes the records to sink. If the
// servers are black boxes and watch is not nil, it also passes each message between them to watch,
// with the number of the message, before the record that it was sent.
//
// Deprecated: Repeat is internal to the simulator.
func (r *Result) Repeat(
	s *scenario.Scenario, sink record.Sink, watch func(m *raft.Message, number uint64),
) {
	var l Lab
	l.resetUnobserved(s.ForSeed(r.Seed), r.Seed)
	if r.Guest.IsBlackBox() {
		l.world.WatchMessages(watch)
	}
	l.repeat(r, sink)
}

// repeat runs the world, which must have been reset for r, through the first violation.
func (l *Lab) repeat(r *Result, sink record.Sink) {
	l.world.AddReader(func(records []record.Record) {
		for i := range records {
			sink(&records[i])
		}
	})
	var stop Stop
	if v := r.Violation; v != nil && v.Event != r.Events {
		stop = AfterEvent(v.Event)
	}
	l.world.RunUntil(stop)
	l.world.Close()
}
