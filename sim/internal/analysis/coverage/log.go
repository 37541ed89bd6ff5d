package coverage

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// onEntry: an entry comes to the log of a server, new or from its disk.
func (w *Watch) onEntry(r *record.Record, s *server) {
	if r.Entry == raft.Configuration {
		w.observeConfiguration(r, s)
	}
	if r.Kind == record.Appended {
		w.onAppended(r, s)
	}
	s.last.Index, s.last.Term = r.Index, r.EntryTerm
}

func (w *Watch) onTruncated(r *record.Record, s *server) {
	w.mark(LogTruncated)
	if s.last.Index > r.Index+1 {
		w.mark(TruncatedSeveral)
	}
	if s.deposed {
		w.mark(TruncatedOldLeader)
	}
	s.last = raft.LogState{Index: r.Index}
	w.rollBack(r, s)
}

// laggingMin is how many committed entries a server lacks at least that has to catch up.
const laggingMin = 10

func (w *Watch) onAppended(r *record.Record, s *server) {
	w.noteLagging(s)
	if s.lagging && r.Index >= w.committed {
		s.lagging = false
		w.mark(CaughtUp)
	}
}

// noteLagging notes whether a server that is about to get entries lacks many.
func (w *Watch) noteLagging(s *server) {
	if w.committed >= s.last.Index+laggingMin {
		s.lagging = true
	}
}

// onCommitted: only entries count that no server knew to be committed. A leader that learns of
// older ones, as after a restart, does nothing remarkable.
func (w *Watch) onCommitted(r *record.Record, s *server) {
	known := max(s.commit, w.committed)
	if s.role == raft.Leader && r.Index > known {
		if known < s.inherited {
			w.mark(CommittedOlderTerm)
		}
		if r.Index > known+1 {
			w.mark(CommittedSeveral)
		}
	}
	s.commit = r.Index
	w.committed = max(w.committed, r.Index)
}
