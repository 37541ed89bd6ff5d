package server

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/disk"
)

// Memory has what the servers of a run remember only if somebody is going to ask for it.
type Memory struct {
	Committed   []raft.Entry // from index 1 on, as a server first applied them
	CommittedIn raft.Term    // the term of the server that first applied the last one
	Damaged     bool         // a disk has lost or changed something that it had made durable
	Forced      bool         // a server was made the whole cluster
	Lives       [raft.MaxServers + 1]Life
}

// Life is all that a guest has been given since it last started.
type Life struct {
	Start  guest.Start // without Random and Stalls
	Inputs []raft.Input
	Draws  []int
}

// RememberIn makes the server fill m from its next start on; nil for no memory.
func (s *Server) RememberIn(m *Memory) { s.memory = m }

// rememberStart begins another life of the guest, and has its draws remembered.
func (s *Server) rememberStart(start *guest.Start) {
	life := &s.memory.Lives[s.id]
	*life = Life{Start: *start}
	life.Start.Random, life.Start.Stalls = nil, nil
	life.Start.Disk.Entries = slices.Clone(start.Disk.Entries)
	start.Random = func(n int) int {
		drawn := s.draw(n)
		if s.memory != nil {
			life.Draws = append(life.Draws, drawn)
		}
		return drawn
	}
}

func (s *Server) rememberInput() {
	life, in := &s.memory.Lives[s.id], s.in
	if in.Message = nil; in.Type == raft.Receive {
		m := CopyOf(s.in.Message)
		in.Message = &m
	}
	life.Inputs = append(life.Inputs, in)
}

func (s *Server) rememberApplied(e *raft.Entry) {
	if m := s.memory; s.applied == raft.Index(len(m.Committed))+1 {
		m.Committed, m.CommittedIn = append(m.Committed, *e), s.seen.term
	}
}

func (s *Server) rememberDamage() {
	if s.memory != nil {
		s.memory.Damaged = true
	}
}

// CopyOf returns a message with its own entries.
func CopyOf(m *raft.Message) raft.Message {
	own := *m
	own.Entries = slices.Clone(m.Entries)
	return own
}

// Halt makes the server begin no sync and no snapshot by itself any more, and forget a snapshot
// that it is taking. From now on its disk is faultless, its store does not stand still, it starts
// again with the options that it has now, and a guest draws 0. It changes the configuration.
func (s *Server) Halt() {
	s.halted, s.gathers, s.storeStalled = true, true, false
	s.config.Disk, s.config.Raft = disk.Config{LoseUnsynced: true}, s.options
	s.config.SyncsBlock = false
	s.disk.Halt()
	s.timers.report(vtime.Never)
	s.timers.watcher = nil // timers no longer run
	s.snapshot.forget()
}

// IsBehind reports whether the server has written something that it does not know to be durable.
func (s *Server) IsBehind() bool { return s.disk.Issued() > s.agenda.stable }

// AwaitsDisk reports whether a halted server runs a guest that does nothing until its next sync.
func (s *Server) AwaitsDisk() bool {
	p, _ := guest.Named(s.config.Protocol)
	return p.Blocks && s.IsBehind()
}

// AfterCrash returns what the server would start from after a crash, and whether it could start.
func (s *Server) AfterCrash() (_ raft.Durable, commit raft.Index, starts bool) {
	d, err := s.disk.AfterCrash()
	return d, s.commits.durable, err == nil && (d.Lacks == raft.Loss{} || s.canRepair())
}

// CopyOfGuest returns a copy of the guest, or nil if it cannot be copied or does not run.
func (s *Server) CopyOfGuest() guest.Guest {
	if g, ok := s.guest.(guest.Copier); ok && s.state != Down {
		return g.Copy()
	}
	return nil
}

// Expire gives a halted server the timeout of a timer, whether or not that is armed.
func (s *Server) Expire(timer raft.Timer) {
	s.timers.timers[timer].Disarm()
	s.FireOverdue(timer)
}

// IsArmed reports whether a timer of a halted server runs, or has run out unnoticed.
func (s *Server) IsArmed(timer raft.Timer) bool {
	return s.timers.timers[timer].Armed() || s.timers.overdue.Has(timer)
}

// CanSnapshot reports whether the server has applied anything since its last snapshot, and knows
// who the members were then.
func (s *Server) CanSnapshot() bool {
	return s.applied > s.newestSnapshot() && s.appliedMembership() != raft.Membership{}
}

// Snapshot makes a halted server take a snapshot, which it then has to write.
func (s *Server) Snapshot() { s.takeSnapshot() }

// CanBeginSnapshot reports whether a new snapshot can still end with the entry at index.
func (s *Server) CanBeginSnapshot(index raft.Index) bool {
	return index >= s.applied && index > s.newestSnapshot()
}

// BeginSnapshot makes a halted server copy its store once it has applied the entry at index. The
// server does not write the copy before [Server.FinishSnapshot].
func (s *Server) BeginSnapshot(index raft.Index) { s.snapshot.due, s.snapshot.manual = index, true }

// HasBegunSnapshot reports whether the server is between BeginSnapshot and FinishSnapshot.
func (s *Server) HasBegunSnapshot() bool { return s.snapshot.manual }

// CanFinishSnapshot reports whether the server has made the copy that BeginSnapshot asked for, and
// the writes that must precede it are durable.
func (s *Server) CanFinishSnapshot() bool {
	return s.snapshot.manual && s.snapshot.Index != 0 && s.snapshot.after <= s.agenda.stable
}

// FinishSnapshot writes that copy to the snapshot file and syncs the file.
func (s *Server) FinishSnapshot() {
	s.writeSnapshotFile()
	s.snapshot.manual = false
	s.disk.Completed(s.effect.Sync)
}

// Armed returns the timers for which IsArmed is true.
func (s *Server) Armed() (set raft.TimerSet) {
	for timer := raft.Timer(1); timer < raft.TimerCount; timer++ {
		if s.IsArmed(timer) {
			set |= 1 << timer
		}
	}
	return set
}

// TakeHeld removes the messages that wait for the disk, and returns them.
func (s *Server) TakeHeld() (held []HeldMessage) {
	held, s.held, s.released = s.Held(), nil, 0
	return held
}

// HoldAgain holds such a message again if its write is not durable and the disk does not keep its
// promise yet, and reports whether it does so.
func (s *Server) HoldAgain(held *HeldMessage) bool {
	m := &held.Message
	holds := held.Write > s.agenda.stable &&
		(s.guest == nil && !s.node.Keeps(m.Promise()) || s.guest != nil && s.guestHolds(m))
	if holds {
		s.held = append(s.held, *held)
	}
	return holds
}
