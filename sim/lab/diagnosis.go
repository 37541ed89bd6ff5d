package lab

import (
	raft "raftkv/raft/api"
	"raftkv/sim/guest"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/analysis/traffic"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// Diagnose sets [Result.Diagnosis] if r, the result of a run of s, shows a lack of progress or is
// the failure of a black box. In those cases it repeats the run. The width is as for
// [Result.WriteVerdict].
func (r *Result) Diagnose(s *scenario.Scenario, width int) {
	v, width := r.Violation, text.FitWidth(width)
	switch {
	case r.Stuck != "":
	case r.LacksProgress():
		r.ReadTraffic(s, nil, func(log *traffic.Log) {
			r.Diagnosis = log.Progress().Entries(width)
		})
	case v != nil && r.Guest.IsBlackBox():
		var offender raft.ServerID
		r.ReadTraffic(s, func(e *record.Record) {
			if e.Event == v.Event && e.Kind == v.Record {
				offender = e.Server
			}
		}, func(log *traffic.Log) { r.Diagnosis = log.RecentEntries(width, offender, v.Event) })
	}
}

// LacksProgress reports whether the run's first violation is a lack of progress or, if there is no
// violation, whether the run exceeded a limit on its events.
func (r *Result) LacksProgress() bool {
	v := r.Violation
	if v == nil {
		return r.Ending.CutShort() && r.Ending != record.Broken
	}
	return v.Category() == check.Progress || v.Check == check.Finished ||
		v.Check == check.AppendGoesOn || v.Check == check.IdleRepair
}

// ReadTraffic repeats r, a run of s, through its first violation. It passes the records to sink,
// which may be nil, and then calls read with the messages of the run. The log is valid only during
// that call.
func (r *Result) ReadTraffic(s *scenario.Scenario, sink record.Sink, read func(*traffic.Log)) {
	log := traffic.NewLog(s.Cluster.Server.Protocol)
	var l Lab
	l.resetUnobserved(s, r.Seed)
	l.world.AddReader(func(records []record.Record) {
		for i := range records {
			if log.Observe(&records[i]); sink != nil {
				sink(&records[i])
			}
		}
	})
	if r.Guest.IsBlackBox() {
		l.world.WatchMessages(log.AddPayload)
	}
	var stop Stop
	if v := r.Violation; v != nil && v.Event < r.Events {
		stop = AfterEvent(v.Event)
	}
	l.world.RunUntil(stop)
	if p, _ := guest.Named(s.Cluster.Server.Protocol); p.NewDescriber != nil {
		d := p.NewDescriber(s.Cluster.Server.Env)
		defer d.Close()
		log.Describe = d.Describe
	}
	read(log)
}
