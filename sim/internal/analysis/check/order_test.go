package check

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/record"
)

// savesFile records that the snapshot file of a server has become durable.
func (s *story) savesFile(id raft.ServerID, snap snapshot) {
	s.takes(id, snap)
	s.put(record.Record{
		Kind: record.SnapshotWritten, Server: id, Index: snap.index, EntryTerm: snap.term, Success: true,
	})
}

// storesPart is like stores, but announces that more entries follow in the next write.
func (s *story) storesPart(id raft.ServerID, from raft.Index, count uint32) {
	s.stores(id, from, count)
	s.records[len(s.records)-1].Success = true
}

// restoresOnN3 gives n3 entry 2 of term 1, replaces it in term 2, and restores it in term 3. Only
// the write that restores it is pending.
func (s *story) restoresOnN3() {
	s.opens()
	s.keeps(2, 1, "x", n1, n3)
	s.enters(n3, 2, raft.None)
	s.truncates(n3, 1)
	s.keeps(2, 2, "", n3)
	s.enters(n3, 3, raft.None)
	s.truncates(n3, 1)
	s.appends(n3, 2, 1, "x")
	s.stores(n3, 2, 1)
}

// overtakesOnN3 restarts n3 with a snapshot of term 2 and a disk that is still in term 1.
func (s *story) overtakesOnN3() {
	s.opens()
	s.elects(n1, 2, 1, 1, n2)
	s.keeps(2, 2, "", n1, n2)
	s.commits(2, n1)
	s.follows(n3, 2)
	s.saves(n3, 2, raft.None)
	s.hears(n3, n1, 1, 2, 2)
	s.appends(n3, 2, 2, "")
	s.stores(n3, 2, 1)
	s.commits(2, n3)
	s.applies(n3, 1, 1, "", 0)
	s.applies(n3, 2, 2, "", 0)
	s.savesFile(n3, snapshot{index: 2, term: 2})
	s.restartsWith(n3, snapshot{index: 2, term: 2})
}

// loseAndRestartN3 restarts n3 with entry 2 of term 1, after a durable write that only truncated it.
func (s *story) loseAndRestartN3(damaged bool) {
	s.opens()
	s.keeps(2, 1, "x", n1, n3)
	s.enters(n3, 2, raft.None)
	s.truncates(n3, 1)
	s.appends(n3, 2, 2, "")
	s.storesPart(n3, 2, 0)
	if damaged {
		s.put(record.Record{Kind: record.Damaged, Server: n3, Number: s.disks[n3].number, Text: "lost"})
	}
	s.persists(n3)
	s.crashes(n3)
	s.gives(n3, 2, raft.None, 2)
	s.recovers(n3, 1, 1, "")
	s.recovers(n3, 2, 1, "x")
}

// orderVerdicts cover serial writes and snapshot files.
var orderVerdicts = []verdict{
	{
		name:  "a restored entry is acknowledged after its own write",
		good:  func(s *story) { s.restoresOnN3(); s.persists(n3); s.accepts(n3, n1, 3, 2, 1) },
		bad:   func(s *story) { s.restoresOnN3(); s.accepts(n3, n1, 3, 2, 1) },
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
	{
		name: "a partial write announces the rest",
		good: func(s *story) {
			s.opens()
			s.appends(n1, 2, 1, "x")
			s.appends(n1, 3, 1, "y")
			s.storesPart(n1, 2, 1)
			s.persists(n1)
			s.stores(n1, 3, 1)
		},
		bad:   func(s *story) { s.opens(); s.appends(n1, 2, 1, "x"); s.appends(n1, 3, 1, "y"); s.stores(n1, 2, 1) },
		fails: SetOf(Durability),
		first: site{Durability, record.Written, n1},
	},
	{
		name:  "only damage undoes a truncation",
		good:  func(s *story) { s.loseAndRestartN3(true) },
		bad:   func(s *story) { s.loseAndRestartN3(false) },
		fails: SetOf(Durability),
		first: site{Durability, record.Recovered, n3},
	},
	{
		name:  "a snapshot file allows compaction once it is durable",
		good:  func(s *story) { s.openThree(); s.savesFile(n1, third); s.drops(n1, 3) },
		bad:   func(s *story) { s.openThree(); s.takes(n1, third); s.drops(n1, 3) },
		fails: SetOf(Durability),
		first: site{Durability, record.Compacted, n1},
	},
	{
		name: "a server restarts in the term of its snapshot",
		good: func(s *story) {
			s.overtakesOnN3()
			restart := s.records[len(s.records)-2].Event
			s.follows(n3, 2)
			s.records[len(s.records)-2].Event, s.records[len(s.records)-1].Event = restart, restart
		},
		bad:   func(s *story) { s.overtakesOnN3(); s.follows(n3, 1) },
		fails: SetOf(Monotonic),
		first: site{Monotonic, record.BecameFollower, n3},
	},
}

// A deposed leader's entry can have a higher term than the committed one that replaced it (Figure 8). Its
// acknowledgment may still be waiting for the disk when the checker forgets that branch.
func TestAPrunedBranchMayHaveBeenOnDisk(t *testing.T) {
	var logs tree
	logs.reset()
	first, _ := logs.extend(empty, entry{term: 1}, n1)
	committed, _ := logs.extend(first, entry{term: 2}, n1)
	logs.extend(first, entry{term: 3}, n2)
	logs.extend(committed, entry{term: 4}, n1)
	logs.prune(committed)
	if !logs.wasOnDisk(2, 3, n3) {
		t.Error("an entry of the pruned branch is said never to have been on disk")
	}
	if logs.wasOnDisk(3, 4, n3) {
		t.Error("an entry that the checker remembers is said to have been on disk")
	}
}
