package check

import (
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/record"
)

// takeSnapshot: a server takes a snapshot of what it has applied, and drops some of the entries that
// it stands for. Some crash before that, and have it afterwards or not.
func (p *protocol) takeSnapshot(s *peer) {
	if s.commit <= s.snapshot.index {
		return
	}
	p.sync(s)
	taken := snapshot{index: s.commit, term: s.log[s.commit].term, state: s.state}
	p.takes(s.id, taken)
	p.puts(s.id, taken)
	lost := p.random.IntN(10)
	if lost != 0 {
		s.snapshot = taken
	}
	if lost < 2 {
		p.crash(s)
		return
	}
	p.persists(s.id)
	s.base += raft.Index(p.random.IntN(int(taken.index-s.base) + 1))
	p.drops(s.id, s.base)
	if p.random.IntN(5) != 0 { // else it is with the next write
		p.persists(s.id)
	}
}

func (p *protocol) sendSnapshot(s *peer, to raft.ServerID) {
	p.send(letter{
		kind: raft.InstallSnapshot, from: s.id, to: to, term: s.term, round: s.round,
		at: place{s.snapshot.index, s.snapshot.term}, state: s.snapshot.state,
		entries: slices.Clone(s.log[:s.snapshot.index+1]),
	})
}

func (p *protocol) onSnapshot(s *peer, m *letter) {
	s.stands = false
	if m.at.index > s.commit {
		p.install(s, m)
	}
	matched := max(m.at.index, s.base)
	p.send(letter{
		kind: raft.InstallSnapshotResponse, from: s.id, to: m.from, term: s.term,
		at: place{index: matched, term: s.log[matched].term}, round: m.round,
	})
}

func (p *protocol) install(s *peer, m *letter) {
	p.sync(s)
	s.snapshot = snapshot{index: m.at.index, term: m.at.term, state: m.state}
	spares := m.at.index <= s.last().index && s.log[m.at.index].term == m.at.term
	if !spares {
		s.log = slices.Clone(m.entries)
	}
	s.base, s.commit, s.state = m.at.index, m.at.index, m.state
	p.takesOver(s.id, m.from, s.snapshot, spares)
}

// snapshots returns a run in which servers take snapshots, and send them.
func snapshots(seed uint64, steps int, broken rule) []record.Record {
	p := newProtocol(seed, broken)
	p.compact = true
	return p.run(steps)
}

func TestCorrectRunsWithSnapshotsAreNotConvicted(t *testing.T) {
	var kinds [record.KindCount]int
	forgotten := 0
	var j Checker
	for seed := range uint64(200) {
		j.Reset(unasked)
		records := snapshots(seed, 10000, noRule)
		observe(&j, records)
		if first := j.First(); first != nil {
			t.Fatalf("seed %d: %v at event %d: %s", seed, first.Check, first.Event, first.Message)
		}
		for i := range records {
			kinds[records[i].Kind]++
		}
		if j.view.unknownDisks != 0 {
			t.Errorf("seed %d: nobody knows the disks of %v", seed, j.view.unknownDisks)
		}
		if j.view.committed.base > 0 {
			forgotten++
		}
	}
	for _, kind := range []record.Kind{
		record.SnapshotTaken, record.SnapshotInstalled, record.SnapshotRecovered,
		record.SnapshotWritten, record.Compacted,
	} {
		if kinds[kind] < 300 {
			t.Errorf("%v only %d times", kind, kinds[kind])
		}
	}
	if forgotten < 20 {
		t.Errorf("something was forgotten in only %d runs", forgotten)
	}
}

// With snapshots the judges see what they see without.
func TestBrokenRulesAreSeenBesideSnapshots(t *testing.T) {
	const seeds = 3000
	for broken := noRule + 1; broken < ruleCount; broken++ {
		off := lemmas | unasked
		if broken == readsAreConfirmed {
			off = off.Without(ReadCurrent)
		}
		var j Checker
		for seed := uint64(0); seed < seeds && j.First() == nil; seed++ {
			j.Reset(off)
			observe(&j, snapshots(seed, 1000, broken))
		}
		if j.First() == nil {
			t.Errorf("not seen in %d runs that it is broken that %s", seeds, ruleNames[broken])
		}
	}
}
