package memdisk

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"raftkv/raft"
	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

// A model is a reference implementation of Disk that keeps compacted entries. log[i] is the entry
// at index i.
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

// TestWrites checks that any sequence of valid writes gives the same log as the model and leaves
// earlier copies of the Disk unchanged.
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

func TestWrite(t *testing.T) {
	snapshot := raft.Snapshot{LogState: raft.LogState{Index: 7, Term: 2}}
	entries := []raft.Entry{{Term: 3}}
	for name, test := range map[string]struct {
		out  raft.Output
		last raft.Index // 0 if the write is invalid
	}{
		"append":                  {raft.Output{SaveFrom: 5, Entries: entries}, 5},
		"overwrite":               {raft.Output{SaveFrom: 3, Entries: entries}, 3},
		"overwrite and compact":   {raft.Output{SaveFrom: 3, Entries: entries, CutThrough: 3}, 3},
		"gap":                     {raft.Output{SaveFrom: 6, Entries: entries}, 0},
		"before the log":          {raft.Output{SaveFrom: 2, Entries: entries}, 0},
		"compaction past the end": {raft.Output{CutThrough: 5}, 0},
		"snapshot past the end":   {raft.Output{InstallSnapshot: true, Snapshot: snapshot}, 0},
		"entries after a snapshot": {
			raft.Output{InstallSnapshot: true, Snapshot: snapshot, DiscardLog: true, SaveFrom: 8, Entries: entries}, 8,
		},
	} {
		var d Disk
		d.DiscardLog(raft.LogState{Index: 2, Term: 1})
		d.Save(3, []raft.Entry{{Term: 1}, {Term: 1}})
		if err := d.Write(&test.out); (err != nil) != (test.last == 0) || (err == nil && d.Last().Index != test.last) {
			t.Errorf("%s: Write() = %v, Last() = %v, want index %d", name, err, d.Last(), test.last)
		}
	}
}

func TestRecover(t *testing.T) {
	for snapshot, want := range map[raft.LogState]raft.LogState{
		{}:                  {Index: 2, Term: 1},
		{Index: 1, Term: 1}: {Index: 2, Term: 1},
		{Index: 1, Term: 2}: {Index: 1, Term: 2},
		{Index: 3, Term: 1}: {Index: 3, Term: 1},
	} {
		var d Disk
		d.Save(1, []raft.Entry{{Term: 1}, {Term: 1}})
		d.Snapshot.LogState = snapshot
		d.Recover()
		if d.Last() != want {
			t.Errorf("with snapshot %v, Last() = %v, want %v", snapshot, d.Last(), want)
		}
	}
}
