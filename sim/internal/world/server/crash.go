package server

import (
	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/world/disk"
	"raftkv/sim/record"
)

// heldMax is the number of held messages for which memory is kept after a crash.
const heldMax = 1 << 12

// emptied returns the slice without its messages, to be used again, or nil if it is too large to
// keep.
func emptied(held []HeldMessage) []HeldMessage {
	if cap(held) > heldMax {
		return nil
	}
	return held[:0]
}

// forget loses everything that is not on disk.
func (s *Server) forget() {
	s.store.Reset(s.config.Store)
	s.applied, s.through, s.members = 0, 0, s.founders
	s.agreed = raft.Membership{}
	s.agenda = agenda{stable: s.disk.Stable()}
	s.held, s.released = emptied(s.held), 0
	s.waiting = s.waiting[:0]
	s.reads = s.reads[:0]
	s.snapshot.forget()
	s.planSnapshot(0)
	s.busy = false
}

// Crash crashes the server. What is not durable is lost, and what it had yet to do is not done.
func (s *Server) Crash() { s.end(record.Crashed) }

// Retire ends the server for good, and erases its disk.
func (s *Server) Retire() {
	s.end(record.Retired)
	s.disk.Reset(&s.config.Disk, random.Stream{})
}

func (s *Server) end(as record.Kind) {
	s.busy = true
	r := record.Record{Kind: as}
	if failure := s.disk.Failure(); failure != 0 {
		r.Text = failure.String()
	}
	s.state = Down
	s.timers.stop()
	s.EndProgram()
	s.disk.Crash()
	s.forget()
	s.emit(r)
}

// Restart restarts the server from its disk. If the disk cannot be trusted, it returns false, and
// the server must stay down for ever: it may have promised anything.
func (s *Server) Restart() (serves bool) {
	s.busy = true
	durable, err := s.disk.Recover()
	s.recordDamage()
	if err == nil && durable.Lacks != (raft.Loss{}) && !s.canRepair() {
		err = errLogLost
	}
	if err != nil {
		s.emit(record.Record{Kind: record.Distrusted, Text: err.Error()})
		s.busy = false
		return false
	}
	s.state = Running
	if s.config.Protocol != "" {
		s.disk.DropStaleLog(&durable.Durable) // raftkv/raft asks for this write itself
		s.agenda.stable = s.disk.Stable()
	}
	s.staleLog = s.config.Protocol == "" && disk.IsStale(&durable.Durable)
	s.begin(&durable.Durable)
	if lost := s.Lacks(); lost != (raft.Loss{}) {
		s.emit(record.Record{
			Kind: record.LogLost, Index: lost.Index, EntryTerm: lost.Term, Text: durable.Damage,
		})
	}
	s.emit(record.Record{
		Kind: record.Restarted, Term: durable.CurrentTerm, Peer: durable.VotedFor,
		Index: s.lastOnDisk(),
	})
	if had := &durable.Snapshot; had.Index != 0 {
		s.restore(had)
		s.emit(s.ofSnapshot(record.SnapshotRecovered, had))
	}
	for i := s.firstIndex(); i <= s.seen.last; i++ {
		e := s.Entry(i)
		s.open(record.Recovered).SetEntry(i, &e)
		s.close()
	}
	if s.acceptor != nil {
		s.recordAccepted()
	}
	s.recordRegained(durable.Lacks)
	if durable.CurrentTerm < durable.Snapshot.Term && s.seen.term > durable.CurrentTerm {
		s.emit(record.Record{Kind: record.BecameFollower, Term: s.seen.term})
	}
	if s.out.ApplyThrough > s.through {
		s.through = s.out.ApplyThrough
		s.emit(record.Record{Kind: record.Committed, Index: s.seen.commit, Term: s.seen.term})
	}
	s.timers.follow(&s.out, s.seen.role, s.recorder.Now())
	s.busy = false
	return true
}

// Pause stops the server, but not its disk. The caller must queue incoming messages until
// [Server.Resume].
func (s *Server) Pause() {
	s.state = Paused
	s.emit(record.Record{Kind: record.Paused})
}

// Resume makes the server go on. It first finishes what it was doing when it was paused, then fires
// overdue timers, then learns what its disk has done, and then handles the queued messages.
func (s *Server) Resume() {
	s.state = Running
	s.emit(record.Record{Kind: record.Resumed})
}
