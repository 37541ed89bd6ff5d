package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// snapshot is one of a story, by its last entry.
type snapshot struct {
	index raft.Index
	term  raft.Term
	state uint64
}

// of is a record of the snapshot, with the configuration that the story began with.
func (s *story) of(kind record.Kind, id raft.ServerID, snap snapshot) record.Record {
	return record.Record{
		Kind: kind, Server: id, Index: snap.index, EntryTerm: snap.term, State: snap.state,
		Membership: s.members,
	}
}

// takes: a server makes a snapshot.
func (s *story) takes(id raft.ServerID, snap snapshot) {
	s.add(s.of(record.SnapshotTaken, id, snap))
}

// puts: a server issues a write of its own snapshot, which spares the log.
func (s *story) puts(id raft.ServerID, snap snapshot) {
	s.disks[id].number++
	s.putsWith(id, snap, true)
}

// putsWith is what the write that was issued last does about a snapshot.
func (s *story) putsWith(id raft.ServerID, snap snapshot, spares bool) {
	d := &s.disks[id]
	if !spares || d.last < snap.index {
		d.last, d.lastTerm = snap.index, snap.term
	}
	s.put(record.Record{
		Kind: record.SnapshotWritten, Server: id, Number: d.number,
		Index: snap.index, EntryTerm: snap.term, Success: spares,
	})
}

// drops: a server issues a write that drops the entries through index.
func (s *story) drops(id raft.ServerID, index raft.Index) {
	s.disks[id].number++
	s.dropsWith(id, index)
}

// dropsWith: the write that was issued last drops them.
func (s *story) dropsWith(id raft.ServerID, index raft.Index) {
	s.put(record.Record{
		Kind: record.Compacted, Server: id, Number: s.disks[id].number, Index: index,
	})
}

// compacts: a server takes a snapshot, has it on disk, and drops the entries through index.
func (s *story) compacts(id raft.ServerID, snap snapshot, index raft.Index) {
	s.takes(id, snap)
	s.puts(id, snap)
	s.persists(id)
	s.drops(id, index)
	s.persists(id)
}

// installs: a leader's snapshot takes the place of a server's store, and of its log, of which it
// may spare what follows.
func (s *story) installs(id, leader raft.ServerID, snap snapshot, spares bool) {
	r := s.of(record.SnapshotInstalled, id, snap)
	r.Peer, r.Success = leader, spares
	s.add(r)
}

// putsInstalled: a server issues a write of what it has installed.
func (s *story) putsInstalled(id raft.ServerID, snap snapshot, spares bool) {
	s.disks[id].number++
	s.putsWith(id, snap, spares)
	s.dropsWith(id, snap.index)
}

// takesOver is installs and, on disk, what comes of it.
func (s *story) takesOver(id, leader raft.ServerID, snap snapshot, spares bool) {
	s.installs(id, leader, snap, spares)
	s.putsInstalled(id, snap, spares)
	s.persists(id)
}

// givesSnapshot: a disk that has given back a term and a vote goes on with a snapshot.
func (s *story) givesSnapshot(id raft.ServerID, snap snapshot) {
	s.put(s.of(record.SnapshotRecovered, id, snap))
}

// confirms: the answer to the last chunk of a snapshot leaves.
func (s *story) confirms(from, to raft.ServerID, index raft.Index, term raft.Term) {
	s.message(record.Sent, raft.InstallSnapshotResponse, from, to,
		record.Record{Index: index, EntryTerm: term})
}

// third is a snapshot of what openThree has committed.
var third = snapshot{index: 3, term: 1, state: 8}

// openThree is opens, and the commands x and y on n1 and n2, which have committed and applied all of
// it. n3 has the first entry only.
func (s *story) openThree() {
	s.opens()
	s.keeps(2, 1, "x", n1, n2)
	s.keeps(3, 1, "y", n1, n2)
	s.commits(3, n1)
	s.hears(n2, n1, 3, 3, 3)
	s.commits(3, n2)
	for _, id := range []raft.ServerID{n1, n2} {
		s.applies(id, 1, 1, "", 0)
		s.applies(id, 2, 1, "x", 7)
		s.applies(id, 3, 1, "y", 8)
	}
}

// openRivals: n3 leads term 2 and has three entries of it that nobody else has; n1 leads term 3, and
// commits entries in their place.
func (s *story) openRivals() {
	s.opens()
	s.elects(n3, 2, 1, 1, n2)
	s.keeps(2, 2, "", n3)
	s.keeps(3, 2, "a", n3)
	s.keeps(4, 2, "b", n3)
	s.elects(n1, 3, 1, 1, n2)
	s.keeps(2, 3, "", n1, n2)
	s.keeps(3, 3, "y", n1, n2)
	s.commits(3, n1)
	s.applies(n1, 1, 1, "", 0)
	s.applies(n1, 2, 3, "", 0)
	s.applies(n1, 3, 3, "y", 8)
	s.enters(n3, 3, raft.None)
}

// rivals is a snapshot of what openRivals has committed.
var rivals = snapshot{index: 3, term: 3, state: 8}

// restartsWith: a server crashes, and its disk gives back a snapshot and its log from an entry on.
func (s *story) restartsWith(id raft.ServerID, snap snapshot, entries ...slot) {
	s.crashes(id)
	first := snap.index + 1
	s.gives(id, 1, n1, max(snap.index, snap.index+raft.Index(len(entries))))
	s.givesSnapshot(id, snap)
	for i, e := range entries {
		s.recovers(id, first+raft.Index(i), e.term, e.command)
	}
}

// changes: a server takes in a configuration.
func (s *story) changes(id raft.ServerID, index raft.Index, term raft.Term, to raft.Membership) {
	r := entryRecord(record.Appended, id, index, term, "")
	r.Entry, r.Digest, r.Membership = raft.Configuration, record.Digest(to.String()), to
	s.add(r)
}

// appliesChange: a server goes past a configuration, which its store does not hear of.
func (s *story) appliesChange(id raft.ServerID, index raft.Index, term raft.Term, state uint64) {
	r := entryRecord(record.Applied, id, index, term, "")
	for i := range s.records {
		if of := &s.records[i]; of.Kind == record.Appended && of.Index == index && of.EntryTerm == term {
			r.Entry, r.Digest = of.Entry, of.Digest
		}
	}
	r.State = state
	s.add(r)
}
