package server

import (
	"raftkv/raft"
	"raftkv/sim/internal/world/disk"
	"raftkv/sim/record"
)

// Damage to the disk of which the server knows nothing.

// LoseDisk erases the disk of a server that is down.
func (s *Server) LoseDisk() {
	s.disk.Wipe()
	s.recordDamage()
}

// Reinstall puts an empty disk into a server that is down. So it starts as if for the first time.
func (s *Server) Reinstall() {
	s.disk.Renew()
	s.rememberDamage()
	s.forget()
}

// PutBack puts a copy of its disk into a server that is down, made when it held less.
func (s *Server) PutBack(backup *disk.Disk) {
	s.disk.PutBack(backup)
	s.rememberDamage()
	s.forget()
}

// GoOnAlone makes a server that is down the only one of its cluster: its log goes on with a change
// to that, in a term in which there was no leader.
//
// It keeps all of its log, as hashicorp/raft does in RecoverCluster. What it has not heard to be
// committed may have been, and clients may know. etcd drops that, and so can lose more.
func (s *Server) GoOnAlone(term raft.Term) {
	recovered, err := s.disk.Recover()
	if err != nil {
		return // it will not start
	}
	s.disk.DropStaleLog(&recovered.Durable)
	term = max(term, recovered.Snapshot.Term+1)
	out := raft.Output{
		SaveHardState: true, HardState: raft.HardState{CurrentTerm: term},
		SaveFrom: s.disk.Persistence().Index + 1,
	}
	for _, m := range changesTo(raft.SetOf(s.id), s.durableMembership()) {
		out.Entries = append(out.Entries, raft.Entry{
			Term: term, Kind: raft.Configuration, Command: m.Encode(),
		})
	}
	s.disk.Amend(&out)
	if s.memory != nil {
		s.memory.Forced = true
	}
	s.forget()
}

// changesTo returns the configurations that lead to other voters, as they follow one another in a
// log (thesis §4.3).
func changesTo(voters raft.ServerSet, now raft.Membership) (way []raft.Membership) {
	if now.IsJoint() {
		way = append(way, raft.Membership{Voters: now.Voters, Learners: now.Learners})
	}
	if now.Voters != voters {
		way = append(way, raft.Membership{Voters: voters, Outgoing: now.Voters})
	}
	return append(way, raft.Membership{Voters: voters})
}

// Rot changes a bit on the disk.
func (s *Server) Rot() {
	s.disk.Rot()
	s.recordDamage()
}

// LetStray makes the next write go nowhere, or to the place of another.
func (s *Server) LetStray(how disk.Stray) { s.disk.LetStray(how) }

// recordDamage records what has happened to the disk. The server does not notice it.
func (s *Server) recordDamage() {
	for damage, ok := s.disk.TakeDamage(); ok; damage, ok = s.disk.TakeDamage() {
		s.rememberDamage()
		s.emit(record.Record{
			Kind: record.Damaged, Number: damage.Write, Text: damage.Text, Success: damage.Lie,
		})
	}
}

// recordRegained records that the log is as up to date again as before a part of it was lost.
func (s *Server) recordRegained(lost raft.Loss) {
	if lost != (raft.Loss{}) && s.Lacks() == (raft.Loss{}) {
		last := s.lastEntry()
		s.emit(record.Record{
			Kind: record.LogRegained, Index: last.Index, EntryTerm: last.Term,
		})
	}
}
