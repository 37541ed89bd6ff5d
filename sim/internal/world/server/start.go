package server

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// This file executes what a guest does while it starts, such as writing the entries that bootstrap
// a cluster. The output of a start is recorded and executed like that of any other step.

// FinishStart records the state in which a guest left its first start, and queues its actions. It
// is separate from [Server.Start] so that all founders have started before any of them acts.
func (s *Server) FinishStart() {
	if s.guest == nil || s.box != nil {
		return
	}
	s.busy = true
	s.recorded = protocolState{role: raft.Follower}
	s.recordChanges()
	s.queueStartActions()
	s.busy = false
}

// finishGuestRestart is like FinishStart for a guest that has restarted from durable.
func (s *Server) finishGuestRestart(durable *raft.Durable) {
	after := s.recorded
	before := protocolState{
		role: raft.Follower, term: min(durable.CurrentTerm, after.term), last: after.last,
		commit: after.commit,
	}
	if s.out.ApplyThrough > s.applyThrough {
		before.commit = s.applyThrough
	}
	if s.acceptor != nil { // its accepted values are already recorded
		s.recordRole(&before, &after)
		s.recordCommitted(&before, &after)
	} else {
		if s.startWritesLog() {
			before.last = lastIndexOf(durable)
		}
		s.recorded = before
		s.recordChanges()
	}
	s.queueStartActions()
}

func (s *Server) queueStartActions() {
	s.applyThrough = max(s.applyThrough, s.out.ApplyThrough)
	s.pending.begin(&s.out)
	if s.program != nil {
		s.handleProgramOutput()
	}
}

// startWritesLog reports whether the guest changed its log while it started. If so, its log no
// longer shows what it recovered.
func (s *Server) startWritesLog() bool {
	return s.guest != nil && s.acceptor == nil && (s.out.SaveFrom != 0 || s.out.InstallSnapshot)
}

func lastIndexOf(d *raft.Durable) raft.Index { return d.Base.Index + raft.Index(len(d.Entries)) }

// recordRecovered records the entries that the protocol has recovered from durable.
func (s *Server) recordRecovered(durable *raft.Durable) {
	first, last, entry := s.firstIndex(), s.recorded.last, s.Entry
	if s.startWritesLog() {
		first, last = durable.Base.Index+1, lastIndexOf(durable)
		entry = func(i raft.Index) raft.Entry { return durable.Entries[i-first] }
	}
	for i := first; i <= last; i++ {
		e := entry(i)
		s.openRecord(record.Recovered).SetEntry(i, &e)
		s.closeRecord()
	}
}
