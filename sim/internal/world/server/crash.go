package server

import (
	"errors"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/world/disk/journal"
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
	s.applied = 0
	s.applyThrough = 0
	s.members = s.founders
	s.changeTarget = raft.Membership{}
	s.pending = pendingActions{stable: s.disk.Stable()}
	s.held = resetHeld(s.held)
	s.released = 0
	s.waiting = s.waiting[:0]
	s.reads = s.reads[:0]
	s.droppedReads = 0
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

// Reserve makes a server that has not started yet appear to be down, so that messages to it are
// lost. The caller may then call only [Server.State] and [Server.Start].
func (s *Server) Reserve() { s.state = Down }

func (s *Server) stop(kind record.Kind) {
	s.busy = true
	r := record.Record{Kind: kind, Text: s.exitStatus}
	if failure := s.disk.Failure(); failure != 0 {
		r.Text = failure.String()
	} else if s.restoreFailed && s.state != Down {
		r.Text = frozen.RestoreFailed
	}
	s.state = Down
	s.timers.stop()
	s.CloseProgram()
	r.Count = uint32(s.files.Crash(&s.disk, s.boots))
	s.disk.Crash()
	s.clearVolatile()
	s.emit(r)
}

// errLogLost is the restart error of a server that has lost part of its log and cannot repair it.
var errLogLost = errors.New(frozen.LogUnrepairable)

// Restart restarts the server from its disk and reports whether it succeeded. It fails if the disk
// cannot be trusted. The server must then stay down permanently, because it cannot know what it has
// promised. It also fails, but may be tried again, if [Server.HasFailedRestore] is then true.
func (s *Server) Restart() (ok bool) {
	s.busy = true
	s.restoreFailed = false
	recovered, err := s.disk.Recover()
	s.recordDamage()
	if err == nil && recovered.Lacks != (raft.Loss{}) && !s.traits.repairs {
		err = errLogLost
	}
	if err != nil {
		s.emit(record.Record{Kind: record.Distrusted, Text: err.Error()})
		s.busy = false
		return false
	}
	if !s.survivesStart(&recovered.Snapshot) {
		s.emit(record.Record{Kind: record.Crashed, Text: frozen.RestoreFailed})
		return false
	}
	s.state = Running
	s.busy = true
	s.boots++
	s.driver.boot(&recovered)
	s.driver.finishBoot(&recovered)
	s.startTimers()
	s.busy = false
	return true
}

// recordRestarted records a restart, and restores the store from the recovered snapshot. The
// argument last is the highest index that the protocol has recovered.
func (s *Server) recordRestarted(recovered *journal.Recovery, last raft.Index) {
	if lost := s.LogLoss(); lost != (raft.Loss{}) {
		s.emit(record.Record{
			Kind: record.LogLost, Index: lost.Index, EntryTerm: lost.Term, Text: recovered.Damage,
		})
	}
	s.emit(record.Record{
		Kind: record.Restarted, Term: recovered.CurrentTerm, Peer: recovered.VotedFor, Index: last,
	})
	if recovered.Snapshot.Index != 0 {
		s.recoverSnapshot(&recovered.Snapshot)
	}
}

// recoverSnapshot restores the store from the snapshot on the server's disk, and records that.
func (s *Server) recoverSnapshot(snapshot *raft.Snapshot) {
	s.restore(snapshot)
	s.emit(s.snapshotRecord(record.SnapshotRecovered, snapshot))
}

// recordRecovered records the entries from first to last as recovered from the disk.
func (s *Server) recordRecovered(first, last raft.Index, entry func(raft.Index) raft.Entry) {
	for i := first; i <= last; i++ {
		e := entry(i)
		s.openRecord(record.Recovered).SetEntry(i, &e)
		s.closeRecord()
	}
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
