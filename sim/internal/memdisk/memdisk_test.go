package memdisk

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"raftkv/raft"
	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

// A model is a disk whose log is never shortened at the front. log[i] is the entry at index i.
type model struct {
	log      []raft.Entry
	base     raft.Index
	snapshot raft.Snapshot
}

func (m *model) last() raft.Index { return raft.Index(len(m.log) - 1) }

func (m *model) stateAt(i raft.Index) raft.LogState {
	return raft.LogState{Index: i, Term: m.log[i].Term}
}

func (m *model) check(t *rapid.T, d *Disk) {
	if d.Base != m.stateAt(m.base) || d.Last() != m.stateAt(m.last()) || d.Snapshot != m.snapshot ||
		!slices.Equal(d.Entries, m.log[m.base+1:]) {
		t.Fatalf("disk = %+v, Last() = %v, want %+v", d, d.Last(), m)
	}
	for i := range m.last() + 3 {
		var want raft.Entry
		if i == m.base {
			want.Term = m.log[i].Term
		} else if i > m.base && i <= m.last() {
			want = m.log[i]
		}
		if got := d.Entry(i); got != want {
			t.Fatalf("Entry(%d) = %+v, want %+v", i, got, want)
		}
	}
}

func drawIndex(t *rapid.T, low, high raft.Index) raft.Index {
	return raft.Index(rapid.IntRange(int(low), int(high)).Draw(t, "index"))
}

func drawEntry(t *rapid.T) raft.Entry {
	return raft.Entry{Term: raft.Term(rapid.IntRange(1, 9).Draw(t, "term")), Kind: raft.Command, Command: "x"}
}

// Any sequence of valid writes gives the same log as the model and leaves earlier copies unchanged.
func TestWrites(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var d, previous Disk
		m := model{log: make([]raft.Entry, 1)}
		previousModel := m
		t.Repeat(map[string]func(*rapid.T){
			"save": func(t *rapid.T) {
				from := drawIndex(t, m.base+1, m.last()+1)
				entries := rapid.SliceOfN(rapid.Custom(drawEntry), 0, 4).Draw(t, "entries")
				d.Save(from, entries)
				m.log = slices.Concat(m.log[:from], entries)
				clear(entries) // a server reuses its output
			},
			"compact": func(t *rapid.T) {
				through := drawIndex(t, 0, m.last())
				d.Compact(through)
				m.base = max(m.base, through)
			},
			"install": func(t *rapid.T) {
				m.snapshot = raft.Snapshot{LogState: m.stateAt(drawIndex(t, 0, m.last())), Data: "kept"}
				d.Install(&raft.Output{InstallSnapshot: true, Snapshot: m.snapshot})
				m.base = max(m.base, m.snapshot.Index)
			},
			"install and discard": func(t *rapid.T) {
				m.base = drawIndex(t, 1, m.last()+3)
				m.log = append(make([]raft.Entry, m.base), drawEntry(t))
				m.snapshot = raft.Snapshot{LogState: m.stateAt(m.base), Data: "discarded"}
				d.Install(&raft.Output{InstallSnapshot: true, Snapshot: m.snapshot, DiscardLog: true})
			},
			"": func(t *rapid.T) {
				m.check(t, &d)
				previousModel.check(t, &previous)
				previous, previousModel = d, m
			},
		})
	})
}

func TestPersisted(t *testing.T) {
	var d Disk
	d.HardState = raft.HardState{CurrentTerm: 3, VotedFor: 2}
	d.DiscardLog(raft.LogState{Index: 4, Term: 1})
	d.Save(5, []raft.Entry{{Term: 1}, {Term: 2}})
	want := raft.Persistence{HardState: d.HardState, LogState: raft.LogState{Index: 6, Term: 2}}
	if in := d.Persisted(); in.Type != raft.Persisted || in.Persistence != want {
		t.Errorf("Persisted() = %+v, want %+v", in, want)
	}
}
