package coverage

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/record"
)

func (d *diskView) onSnapshotWritten(r *record.Record) {
	d.snapshot = r.Number
	if r.Number != frozen.SnapshotFile { // that is already durable
		d.written = r.Number
	}
	if !r.KeepsLog() {
		d.last = r.Index // the snapshot replaces the whole log
	}
}

func (w *Watch) onSnapshotRecovered(r *record.Record, s *serverView) {
	if w.blackBox {
		return // the snapshot has no configuration, and the log is unknown
	}
	s.commit = r.Index
	if s.last.Index == r.Index {
		s.last.Term = r.EntryTerm // no later entry provides the term
	}
	s.configurations.add(r.Index, r.Membership)
}

func (w *Watch) onSnapshotInstalled(r *record.Record, s *serverView) {
	if w.blackBox {
		return // the snapshot has no configuration, and the log is unknown
	}
	s.disk.snapshot = unwritten
	w.updateLagging(s)
	follows := s.last.Index > r.Index
	switch {
	case follows && r.KeepsLog():
		w.mark(SnapshotKeptLog)
	case follows:
		w.mark(SnapshotDroppedLog)
	}
	if !follows || !r.KeepsLog() {
		s.last = raft.LogState{Index: r.Index, Term: r.EntryTerm}
	}
	if s.configurations.current.from <= r.Index || !r.KeepsLog() {
		s.configurations.add(r.Index, r.Membership)
	}
	s.commit = r.Index
	w.committed = max(w.committed, r.Index)
}
