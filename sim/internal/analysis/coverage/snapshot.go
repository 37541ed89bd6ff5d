package coverage

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

func (d *disk) onSnapshotWritten(r *record.Record) {
	d.snapshot = r.Number
	if r.Number != 0 { // otherwise it is a snapshot file, and already durable
		d.written = r.Number
	}
	if !r.Success {
		d.last = r.Index // the log ends there now
	}
}

func (w *Watch) onSnapshotRecovered(r *record.Record, s *server) {
	s.commit = r.Index
	if s.last.Index == r.Index {
		s.last.Term = r.EntryTerm // no entry follows that would tell
	}
	s.configurations.add(r.Index, r.Membership)
}

func (w *Watch) onSnapshotInstalled(r *record.Record, s *server) {
	s.disk.snapshot = unwritten
	w.noteLagging(s)
	follows := s.last.Index > r.Index
	switch {
	case follows && r.Success:
		w.mark(SnapshotKeptLog)
	case follows:
		w.mark(SnapshotDroppedLog)
	}
	if !follows || !r.Success {
		s.last = raft.LogState{Index: r.Index, Term: r.EntryTerm}
	}
	if s.configurations.now.from <= r.Index || !r.Success {
		s.configurations.add(r.Index, r.Membership)
	}
	s.commit = r.Index
	w.committed = max(w.committed, r.Index)
}
