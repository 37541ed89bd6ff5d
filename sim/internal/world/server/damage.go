package server

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/world/disk"
	"raftkv/sim/record"
)

// This file injects disk damage that the server is not notified of.

// LoseDisk erases the disk of a server that is down.
func (s *Server) LoseDisk() {
	s.disk.Wipe()
	s.recordDamage()
}

// Reinstall replaces the disk of a server that is down with an empty one, so that the server
// restarts as if for the first time.
func (s *Server) Reinstall() {
	s.disk.Replace()
	s.logDamage()
	s.clearVolatile()
}

// RestoreDisk restores the disk of a server that is down from an earlier backup.
func (s *Server) RestoreDisk(backup *disk.Disk) {
	s.disk.Restore(backup)
	s.logDamage()
	s.clearVolatile()
}

// ForceNewCluster forces a server that is down to form a single-server cluster. It appends the
// membership change to the log on disk in the given term. No server may ever have been leader in
// that term. If command is not empty, it precedes the change, so that no disk has only the change.
//
// The server keeps its whole log, as with RecoverCluster in hashicorp/raft. Entries past its commit
// index may in fact have been committed and acknowledged to clients. etcd discards those entries,
// and so can lose more data.
//
// If the founders started from a snapshot, so does a server whose log is empty.
func (s *Server) ForceNewCluster(term raft.Term, command string, founders raft.Membership) {
	recovered, err := s.disk.Recover()
	if err != nil {
		return // the server cannot restart anyway
	}
	s.disk.DropStaleLog(&recovered.Durable)
	if s.disk.Persistence().Index == 0 {
		s.writeInitialSnapshot(founders)
	}
	term = max(term, recovered.Snapshot.Term+1, s.config.Caller.InitialSnapshot.Term+1)
	hard := recovered.HardState // keeps any field that a user has added
	hard.CurrentTerm = term
	hard.VotedFor = raft.None
	hard.Lacks = raft.Loss{}
	out := raft.Output{
		SaveHardState: true, HardState: hard, SaveFrom: s.disk.Persistence().Index + 1,
	}
	if command != "" {
		out.Entries = append(out.Entries, raft.Entry{
			Term: term, Kind: raft.Command, Command: command,
		})
	}
	for _, m := range transitionsTo(raft.SetOf(s.id), s.durableMembership()) {
		out.Entries = append(out.Entries, raft.Entry{
			Term: term, Kind: raft.Configuration, Command: m.Encode(),
		})
	}
	s.disk.WriteOffline(&out)
	if s.history != nil {
		s.history.Forced = true
	}
	s.clearVolatile()
}

// transitionsTo returns the memberships that lead from current to the given set of voters, using
// joint consensus (thesis §4.3).
func transitionsTo(voters raft.ServerSet, current raft.Membership) (steps []raft.Membership) {
	if current.IsJoint() {
		steps = append(steps, raft.Membership{Voters: current.Voters, Learners: current.Learners})
	}
	if current.Voters != voters {
		steps = append(steps, raft.Membership{Voters: voters, Outgoing: current.Voters})
	}
	return append(steps, raft.Membership{Voters: voters})
}

// FlipDiskBit flips a bit on the disk.
func (s *Server) FlipDiskBit() {
	s.disk.FlipBit()
	s.recordDamage()
}

// FaultNextWrite makes the disk silently lose or misdirect the next write.
func (s *Server) FaultNextWrite(fault disk.WriteFault) { s.disk.FaultNextWrite(fault) }

// recordDamage records any new damage to the disk. The protocol is not notified.
func (s *Server) recordDamage() {
	for s.disk.HasUnreported() {
		s.recordNextDamage()
	}
}

func (s *Server) recordNextDamage() {
	damage, _ := s.disk.TakeDamage()
	s.logDamage()
	s.emit(record.Record{
		Kind: record.Damaged, Number: damage.Write, Text: damage.Text, Success: damage.Lie,
	})
}

// recordRegained emits a LogRegained record if the server has just recovered the lost part of its
// log.
func (s *Server) recordRegained(lost raft.Loss) {
	if lost != (raft.Loss{}) && s.LogLoss() == (raft.Loss{}) {
		last := s.driver.view().Last
		s.emit(record.Record{
			Kind: record.LogRegained, Index: last.Index, EntryTerm: last.Term,
		})
	}
}
