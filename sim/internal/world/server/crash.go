package server

import (
	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/world/disk"
	"raftkv/sim/record"
)

// maxHeldCap limits the memory that is reused after a crash. A buffer of held messages with a
// larger capacity is dropped.
const maxHeldCap = 1 << 12

// resetHeld returns held[:0] for reuse, or nil if the buffer is too large to keep.
func resetHeld(held []HeldMessage) []HeldMessage {
	if cap(held) > maxHeldCap {
		return nil
	}
	return held[:0]
}

// clearVolatile discards the server's volatile state.
func (s *Server) clearVolatile() {
	s.store.Reset(s.config.Store)
	s.applied, s.applyThrough, s.members = 0, 0, s.founders
	s.changeTarget = raft.Membership{}
	s.pending = pendingActions{stable: s.disk.Stable()}
	s.held, s.released = resetHeld(s.held), 0
	s.waiting = s.waiting[:0]
	s.reads = s.reads[:0]
	s.snapshot.clear()
	s.scheduleSnapshot(0)
	s.busy = false
}

// Crash crashes the server. State that is not durable is lost, and pending actions are discarded.
func (s *Server) Crash() { s.stop(record.Crashed) }

// Retire stops the server permanently and erases its disk.
func (s *Server) Retire() {
	s.stop(record.Retired)
	s.disk.Reset(&s.config.Disk, random.Stream{})
}

func (s *Server) stop(kind record.Kind) {
	s.busy = true
	r := record.Record{Kind: kind}
	if failure := s.disk.Failure(); failure != 0 {
		r.Text = failure.String()
	}
	s.state = Down
	s.timers.stop()
	s.CloseProgram()
	if s.box != nil {
		r.Count = uint32(s.boxState.files.Crash(&s.disk, s.boxState.boots))
	}
	s.disk.Crash()
	s.clearVolatile()
	s.emit(r)
}

// Restart restarts the server from its disk and reports whether it succeeded. It fails if the disk
// cannot be trusted. The server must then stay down permanently, because it cannot know what it has
// promised.
func (s *Server) Restart() (ok bool) {
	s.busy = true
	durable, err := s.disk.Recover()
	if s.box != nil {
		s.restartBox()
		s.busy = false
		return true
	}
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
		s.disk.DropStaleLog(&durable.Durable) // raftkv/raft requests this write itself
		s.pending.stable = s.disk.Stable()
	}
	s.staleLog = s.config.Protocol == "" && disk.IsStale(&durable.Durable)
	s.startProtocol(&durable.Durable)
	if lost := s.LogLoss(); lost != (raft.Loss{}) {
		s.emit(record.Record{
			Kind: record.LogLost, Index: lost.Index, EntryTerm: lost.Term, Text: durable.Damage,
		})
	}
	s.emit(record.Record{
		Kind: record.Restarted, Term: durable.CurrentTerm, Peer: durable.VotedFor,
		Index: s.lastOnDisk(&durable.Durable),
	})
	if snapshot := &durable.Snapshot; snapshot.Index != 0 {
		s.restore(snapshot)
		s.emit(s.snapshotRecord(record.SnapshotRecovered, snapshot))
	}
	s.recordRecovered(&durable.Durable)
	if s.acceptor != nil {
		s.recordAccepted()
	}
	s.recordRegained(durable.Lacks)
	if s.guest != nil {
		s.finishGuestRestart(&durable.Durable)
	} else if durable.CurrentTerm < durable.Snapshot.Term && s.recorded.term > durable.CurrentTerm {
		s.emit(record.Record{Kind: record.BecameFollower, Term: s.recorded.term})
	}
	s.timers.applyOutput(&s.out, s.recorded.role, s.recorder.Now())
	s.startHashicorpTimers()
	s.busy = false
	return true
}

// Pause suspends the server but not its disk. The caller must queue incoming messages until
// [Server.Resume].
func (s *Server) Pause() {
	s.state = Paused
	s.emit(record.Record{Kind: record.Paused})
}

// Resume resumes a paused server. The server first finishes its pending actions, then fires overdue
// timers, then learns of completed syncs, and finally handles the queued messages.
func (s *Server) Resume() {
	s.state = Running
	s.emit(record.Record{Kind: record.Resumed})
}
