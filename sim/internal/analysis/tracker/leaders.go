package tracker

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Leaders knows who can commit from one instant to the next. Of what changes in one instant only
// the outcome counts. The zero value is ready for the first record of a run.
type Leaders struct {
	Servers
	Known raft.ServerSet // all that have started so far

	changed vtime.Time // the last instant that had a record of which [Decides] is true
	told    vtime.Time // the last that Changed has returned, and one more
	margin  Since
	counted bool // the margin is of now
}

// Reset makes l ready for another run. Only servers that have started are not as new.
func (l *Leaders) Reset() {
	for id := l.Known.Next(raft.None); id != raft.None; id = l.Known.Next(id) {
		l.all[id], l.blocked[id] = Server{}, 0
	}
	l.Founders, l.learners, l.latest, l.committed = 0, 0, 0, 0
	l.disks.inForce, l.stores.inForce = l.disks.inForce[:0], l.stores.inForce[:0]
	l.Known, l.changed, l.told, l.counted = 0, 0, 0, false
}

// Decides reports whether a record can change the leader, or the margin. Leaders need no others,
// but for the margin: then they need those of all entries, and of what is committed.
func Decides(r *record.Record) bool {
	switch r.Kind {
	case record.Appended, record.Recovered:
		return r.Entry == raft.Configuration
	case record.Started, record.BecameFollower, record.BecameLeader, record.Crashed,
		record.Restarted, record.Paused, record.Resumed, record.Retired, record.Distrusted,
		record.Blocked, record.Truncated, record.SnapshotInstalled, record.SnapshotRecovered,
		record.FaultBegan, record.FaultEnded, record.Healed, record.LogLost, record.LogRegained:
		return true
	case record.Finished:
		return r.Server != raft.None
	}
	return false
}

// Observe takes the next record of the run.
func (l *Leaders) Observe(r *record.Record) {
	l.Servers.Observe(r)
	if r.Kind == record.Started || l.Partly && l.all[r.Server].Role != 0 {
		l.Known = l.Known.With(r.Server)
	}
	if Decides(r) || l.CatchesUp(r) {
		l.changed = r.At
		l.counted = l.counted && !l.ChangesMargin(r)
	}
}

// Margin is [Servers.Margin], which it calls only if that may have changed.
func (l *Leaders) Margin() (more, soon int) {
	if !l.counted {
		l.margin.More, l.margin.Soon = l.Servers.Margin()
		l.counted = true
	}
	return l.margin.More, l.margin.Soon
}

// Changed returns the last instant before now in which somebody may have begun or ceased to lead,
// and false if it has returned that before. Leader returns the server that has led since then.
func (l *Leaders) Changed(now vtime.Time) (at vtime.Time, fresh bool) {
	if l.changed >= now || l.changed < l.told {
		return 0, false
	}
	l.told = l.changed + 1
	return l.changed, true
}

// Any reports whether some server leads.
func (l *Leaders) Any() bool { return l.Leader() != raft.None }

// Leader returns the server that leads, [raft.None] if none does.
func (l *Leaders) Leader() raft.ServerID {
	for id := l.Known.Next(raft.None); id != raft.None; id = l.Known.Next(id) {
		if l.Leads(id) {
			return id
		}
	}
	return raft.None
}
