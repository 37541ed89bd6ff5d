package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// A snapshot describes a snapshot by its last entry and its store digest.
type snapshot struct {
	index raft.Index
	term  raft.Term
	state uint64
}

// snapshotRecord returns a record of snap with the configuration s.members.
func (s *script) snapshotRecord(kind record.Kind, id raft.ServerID, snap snapshot) record.Record {
	return record.Record{
		Kind: kind, Server: id, Index: snap.index, EntryTerm: snap.term, State: snap.state,
		Membership: s.members,
	}
}

// takesSnapshot makes a server take a snapshot.
func (s *script) takesSnapshot(id raft.ServerID, snap snapshot) {
	s.add(s.snapshotRecord(record.SnapshotTaken, id, snap))
}

// writesSnapshot makes a server write its own snapshot to disk. The write keeps the log.
func (s *script) writesSnapshot(id raft.ServerID, snap snapshot) {
	s.disks[id].number++
	s.addSnapshotToWrite(id, snap, true)
}

// addSnapshotToWrite adds a snapshot to the server's most recent write.
func (s *script) addSnapshotToWrite(id raft.ServerID, snap snapshot, keepsLog bool) {
	d := &s.disks[id]
	if !keepsLog || d.last < snap.index {
		d.last = snap.index
		d.lastTerm = snap.term
	}
	s.put(record.Record{
		Kind: record.SnapshotWritten, Server: id, Number: d.number,
		Index: snap.index, EntryTerm: snap.term, Success: keepsLog,
	})
}

// writesCompaction issues a write that compacts the log through index.
func (s *script) writesCompaction(id raft.ServerID, index raft.Index) {
	s.disks[id].number++
	s.addCompactionToWrite(id, index)
}

// addCompactionToWrite adds a compaction through index to the server's most recent write.
func (s *script) addCompactionToWrite(id raft.ServerID, index raft.Index) {
	s.put(record.Record{
		Kind: record.Compacted, Server: id, Number: s.disks[id].number, Index: index,
	})
}

// compacts makes a server take and persist a snapshot, and then durably compact its log through
// index.
func (s *script) compacts(id raft.ServerID, snap snapshot, index raft.Index) {
	s.takesSnapshot(id, snap)
	s.writesSnapshot(id, snap)
	s.persists(id)
	s.writesCompaction(id, index)
	s.persists(id)
}

// installs makes a server install a leader's snapshot in memory. If keepsLog is true, the server
// keeps the entries after the snapshot.
func (s *script) installs(id, leader raft.ServerID, snap snapshot, keepsLog bool) {
	r := s.snapshotRecord(record.SnapshotInstalled, id, snap)
	r.Peer = leader
	r.Success = keepsLog
	s.add(r)
}

// writesInstalled issues the write of an installed snapshot.
func (s *script) writesInstalled(id raft.ServerID, snap snapshot, keepsLog bool) {
	s.disks[id].number++
	s.addSnapshotToWrite(id, snap, keepsLog)
	s.addCompactionToWrite(id, snap.index)
}

// installsDurably installs, writes, and syncs a leader's snapshot.
func (s *script) installsDurably(id, leader raft.ServerID, snap snapshot, keepsLog bool) {
	s.installs(id, leader, snap, keepsLog)
	s.writesInstalled(id, snap, keepsLog)
	s.persists(id)
}

// recoversSnapshot makes a restarting server recover a snapshot. It must follow restartsFrom.
func (s *script) recoversSnapshot(id raft.ServerID, snap snapshot) {
	s.put(s.snapshotRecord(record.SnapshotRecovered, id, snap))
}

// acknowledgesSnapshot sends the response to the last chunk of a snapshot.
func (s *script) acknowledgesSnapshot(from, to raft.ServerID, index raft.Index, term raft.Term) {
	s.message(record.Sent, raft.InstallSnapshotResponse, from, to,
		record.Record{Index: index, EntryTerm: term})
}

// snapshot3 is a snapshot of the entries that bootstrapThree commits.
var snapshot3 = snapshot{index: 3, term: 1, state: 8}

// bootstrapThree extends bootstrap with the commands x and y, which n1 and n2 persist, commit, and
// apply. n3 has only the first entry.
func (s *script) bootstrapThree() {
	s.bootstrap()
	s.persistsEntry(2, 1, "x", n1, n2)
	s.persistsEntry(3, 1, "y", n1, n2)
	s.commits(3, n1)
	s.receivesAppend(n2, n1, 3, 3, 3)
	s.commits(3, n2)
	for _, id := range []raft.ServerID{n1, n2} {
		s.applies(id, 1, 1, "", 0)
		s.applies(id, 2, 1, "x", 7)
		s.applies(id, 3, 1, "y", 8)
	}
}

// bootstrapConflict makes n3 the leader of term 2 with three unreplicated entries. Then n1 becomes
// leader in term 3 and commits conflicting entries.
func (s *script) bootstrapConflict() {
	s.bootstrap()
	s.winsElection(n3, 2, 1, 1, n2)
	s.persistsEntry(2, 2, "", n3)
	s.persistsEntry(3, 2, "a", n3)
	s.persistsEntry(4, 2, "b", n3)
	s.winsElection(n1, 3, 1, 1, n2)
	s.persistsEntry(2, 3, "", n1, n2)
	s.persistsEntry(3, 3, "y", n1, n2)
	s.commits(3, n1)
	s.applies(n1, 1, 1, "", 0)
	s.applies(n1, 2, 3, "", 0)
	s.applies(n1, 3, 3, "y", 8)
	s.entersTerm(n3, 3, raft.None)
}

// conflictSnapshot is a snapshot of the entries that bootstrapConflict commits.
var conflictSnapshot = snapshot{index: 3, term: 3, state: 8}

// restartsWith crashes a server and restarts it with a snapshot and the entries after it.
func (s *script) restartsWith(id raft.ServerID, snap snapshot, entries ...specEntry) {
	s.crashes(id)
	first := snap.index + 1
	s.restartsFrom(id, 1, n1, max(snap.index, snap.index+raft.Index(len(entries))))
	s.recoversSnapshot(id, snap)
	for i, e := range entries {
		s.recovers(id, first+raft.Index(i), e.term, e.command)
	}
}

// appendsConfig makes a server append a configuration entry.
func (s *script) appendsConfig(id raft.ServerID, index raft.Index, term raft.Term, to raft.Membership) {
	r := entryRecord(record.Appended, id, index, term, "")
	r.Entry, r.Digest, r.Membership = raft.Configuration, record.Digest(to.String()), to
	s.add(r)
}

// appliesChange makes a server apply a configuration entry, which does not affect the store.
func (s *script) appliesChange(id raft.ServerID, index raft.Index, term raft.Term, state uint64) {
	r := entryRecord(record.Applied, id, index, term, "")
	for i := range s.records {
		if appended := &s.records[i]; appended.Kind == record.Appended &&
			appended.Index == index && appended.EntryTerm == term {
			r.Entry = appended.Entry
			r.Digest = appended.Digest
		}
	}
	r.State = state
	s.add(r)
}
