package coverage

import (
	raft "raftkv/raft/api"
	"raftkv/sim/record"
)

// onEntry handles an entry that a server appends or recovers from its disk.
func (w *Watch) onEntry(r *record.Record, s *serverView) {
	if r.Entry == raft.Configuration {
		w.observeConfiguration(r, s)
	}
	if r.Kind == record.Appended {
		w.onAppended(r, s)
	}
	s.last.Index = r.Index
	s.last.Term = r.EntryTerm
}

func (w *Watch) onTruncated(r *record.Record, s *serverView) {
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

// laggingMin is the number of committed entries that a server must be missing to count as lagging.
const laggingMin = 10

func (w *Watch) onAppended(r *record.Record, s *serverView) {
	w.updateLagging(s)
	if s.lagging && r.Index >= w.committed {
		s.lagging = false
		w.mark(CaughtUp)
	}
}

// updateLagging flags s as lagging if it is far behind. It is called before s receives entries.
func (w *Watch) updateLagging(s *serverView) {
	if w.committed >= s.last.Index+laggingMin {
		s.lagging = true
	}
}

// onCommitted handles an advance of a commit index. It produces marks only for entries that are
// committed for the first time on any server. A leader that relearns an old commit index after a
// restart therefore produces none.
func (w *Watch) onCommitted(r *record.Record, s *serverView) {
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
