package server

import (
	"fmt"
	"math"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/record"
)

// snapshot is the snapshot that a server is making of its store (§7). It is taken, then written,
// and when the disk holds it, the node may drop the entries that it replaces. There is one at a
// time.
type snapshot struct {
	raft.Snapshot        // under way; zero if none is
	write         uint64 // the write that holds it; 0 before it is written
	buffer        []byte // reused memory

	// With a snapshot file, write stays 0.
	file  fileState
	after uint64 // the write that must be durable before the file is renamed

	due raft.Index // the next snapshot is taken after this entry

	manual bool // a step has begun the snapshot, and another must finish it
}

// fileState is the progress of a snapshot file. The zero value means that none was written.
type fileState uint8

const (
	fileWritten fileState = iota + 1 // under a temporary name
	fileDurable
)

// forget ends the making of a snapshot: after a crash, or when the node has it.
func (s *snapshot) forget() {
	s.Snapshot, s.write, s.file, s.manual = raft.Snapshot{}, 0, 0, false
}

func (s *snapshot) isUnwritten() bool {
	return s.Index != 0 && s.write == 0 && s.file == 0 && !s.manual
}

// planSnapshot sets when the next snapshot is due, after one that replaces the entries through an
// index. All servers take theirs after the same entries, but for programs that decide themselves.
func (s *Server) planSnapshot(after raft.Index) {
	if s.decidesSnapshots() {
		return
	}
	s.snapshot.due = math.MaxUint64
	if every := s.config.SnapshotEvery; every != 0 {
		s.snapshot.due = after + raft.Index(every)
	}
}

// isDue reports whether the next snapshot is due.
func (s *snapshot) isDue(applied raft.Index) bool { return applied >= s.due }

// canTakeSnapshot reports whether the store can be read, no snapshot is being made, and the
// membership at the last applied entry is known. A server that joins does not know it at first, and
// a snapshot must contain it.
func (s *Server) canTakeSnapshot() bool {
	return s.snapshot.Index == 0 && !s.storeStalled && (!s.halted || s.snapshot.manual) &&
		s.appliedMembership() != raft.Membership{}
}

// takeSnapshot copies the present state of the store.
func (s *Server) takeSnapshot() EffectKind {
	taken := &s.snapshot
	taken.due, taken.after = math.MaxUint64, 0
	if p, isGuest := guest.Named(s.config.Protocol); isGuest && !p.EarlySnapshots {
		taken.after = s.disk.Issued()
	}
	taken.buffer = s.store.AppendSnapshot(taken.buffer[:0])
	taken.Snapshot = raft.Snapshot{
		LogState: s.lastApplied(),
		Data:     string(taken.buffer), Membership: s.appliedMembership(),
	}
	event := s.ofSnapshot(record.SnapshotTaken, &taken.Snapshot)
	event.Term = s.seen.term
	s.emit(event)
	return Nothing
}

// lastApplied names the last applied entry. A program may take a second snapshot through the same,
// when its log has that no more.
func (s *Server) lastApplied() raft.LogState {
	if s.guest != nil && s.shown.Snapshot.Index == s.applied {
		return s.shown.Snapshot
	}
	return raft.LogState{Index: s.applied, Term: s.Entry(s.applied).Term}
}

// writeSnapshot writes the snapshot to the disk.
func (s *Server) writeSnapshot() EffectKind {
	if s.config.Disk.SnapshotFile {
		return s.writeSnapshotFile()
	}
	taken := &s.snapshot
	taken.write = s.disk.WriteSnapshot(taken.Snapshot)
	if taken.write == 0 {
		return Failed
	}
	s.emit(record.Record{
		Kind: record.SnapshotWritten, Number: taken.write, Success: true,
		Index: taken.Index, EntryTerm: taken.Snapshot.Term,
	})
	s.recordDamage()
	return Wrote
}

// writeSnapshotFile writes the snapshot to a separate file and starts to sync it.
func (s *Server) writeSnapshotFile() EffectKind {
	taken := &s.snapshot
	s.effect.Takes, s.effect.Sync = s.disk.WriteSnapshotFile(taken.Snapshot)
	if s.effect.Sync == 0 {
		return Failed
	}
	taken.file = fileWritten
	return SyncBegun
}

// OwesRename reports whether the server has a synced snapshot file that it may now make durable.
func (s *Server) OwesRename() bool {
	return s.disk.FileSynced() && s.snapshot.after <= s.agenda.stable
}

// renameSnapshotFile makes the synced snapshot file durable.
func (s *Server) renameSnapshotFile() EffectKind {
	if !s.disk.RenameSnapshotFile() {
		return Failed
	}
	taken := &s.snapshot
	taken.file = fileDurable
	s.emit(record.Record{
		Kind: record.SnapshotWritten, Success: true,
		Index: taken.Index, EntryTerm: taken.Snapshot.Term,
	})
	return Nothing
}

// hasSnapshot reports whether the server knows that the disk holds the snapshot.
func (s *Server) hasSnapshot() bool {
	if s.snapshot.file != 0 {
		return s.snapshot.file == fileDurable
	}
	return s.snapshot.write != 0 && s.snapshot.write <= s.agenda.stable
}

// finishSnapshot tells the protocol of the snapshot that the disk holds.
func (s *Server) finishSnapshot() EffectKind {
	s.in.Type, s.in.Snapshot = raft.SnapshotTaken, s.snapshot.Snapshot
	s.step()
	s.snapshot.forget()
	s.planSnapshot(s.newestSnapshot())
	return Nothing
}

// dropsStaleLog reports whether the output writes the snapshot that the server restarted with, only
// to drop the log on disk that does not lead up to it.
func (s *Server) dropsStaleLog() bool {
	return s.staleLog && s.out.InstallSnapshot && s.out.Snapshot.Index == s.applied
}

// install replaces the store by a leader's snapshot. Clients that wait for an entry which the
// snapshot replaces get no answer.
func (s *Server) install(from raft.ServerID) {
	installed := &s.out.Snapshot
	if from == raft.None && s.in.Type == raft.Receive {
		from = s.in.Message.From // which need not lead
	}
	s.dismiss(func(p *Proposal) bool {
		return s.out.DiscardLog || p.Position.Index <= installed.Index
	})
	s.restore(installed)
	event := s.ofSnapshot(record.SnapshotInstalled, installed)
	event.Term, event.Peer = s.seen.term, from
	event.Success = !s.out.DiscardLog && s.acceptor == nil
	s.emit(event)
}

// restore replaces the store by a snapshot.
func (s *Server) restore(from *raft.Snapshot) {
	if err := s.store.Restore(from.Data); err != nil {
		panic(fmt.Sprintf("server: %v cannot restore its store: %v", s.id, err))
	}
	s.applied, s.through, s.members = from.Index, from.Index, from.Membership
	s.planSnapshot(from.Index)
}

// ofSnapshot returns a record about a snapshot of the store's present state.
func (s *Server) ofSnapshot(kind record.Kind, of *raft.Snapshot) record.Record {
	return record.Record{
		Kind: kind, Index: of.Index, EntryTerm: of.Term, State: s.store.Digest(),
		Membership: of.Membership,
	}
}
