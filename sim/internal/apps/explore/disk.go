package explore

import (
	"bytes"
	"encoding/binary"
	"slices"

	"raftkv/raft"
)

// disk has the contents of a disk.
type disk struct {
	raft.Durable
	commit raft.Index // how far a guest knew the log to be committed when it last wrote
}

// write writes what the protocol wants to be written. What is on the disk stays as it is until
// then.
func (l *life) write() {
	w, out := &l.written, &l.out
	if !out.SaveHardState && out.SaveFrom == 0 && !out.InstallSnapshot && out.CutThrough == 0 {
		return
	}
	if l.later {
		l.earlier, l.later = append(slices.Clip(l.earlier), *w), false
	}
	l.behind = true
	if out.SaveHardState {
		w.HardState = out.HardState
	}
	if out.SaveFrom != 0 {
		kept := w.Entries[:out.SaveFrom-1-w.Base.Index]
		w.Entries = slices.Concat(kept, out.Entries)
	}
	switch {
	case out.InstallSnapshot && out.DiscardLog:
		w.Snapshot, w.Base, w.Entries = out.Snapshot, out.Snapshot.LogState, nil
	case out.InstallSnapshot:
		w.Snapshot = out.Snapshot
		cut(&w.Durable, out.Snapshot.Index)
	case out.CutThrough != 0:
		cut(&w.Durable, out.CutThrough)
	}
	if _, isGuest := l.core.(*visitor); isGuest {
		w.commit = l.Commit.Index
	}
}

// cut removes the entries through an index from a disk.
func cut(d *raft.Durable, index raft.Index) {
	if index > d.Base.Index {
		replaced := index - d.Base.Index
		d.Base = raft.LogState{Index: index, Term: d.Entries[replaced-1].Term}
		d.Entries = d.Entries[replaced:]
	}
}

// takeSnapshot takes a snapshot of the state machine. It is a file of its own, and durable when the
// protocol hears of it.
func (l *life) takeSnapshot() {
	last := raft.Index(len(l.applied))
	s := raft.Snapshot{
		LogState:   raft.LogState{Index: last, Term: l.applied[last-1].Term},
		Membership: l.scope.founders(), Data: string(appendEntries([]byte(ownData), l.applied)),
	}
	for i := range l.applied {
		if e := &l.applied[i]; e.Kind == raft.Configuration {
			s.Membership = e.Membership()
		}
	}
	l.disk.Snapshot, l.written.Snapshot = s, s
	l.earlier = slices.Clone(l.earlier)
	for i := range l.earlier {
		l.earlier[i].Snapshot = s
	}
	l.step(raft.Input{Type: raft.SnapshotTaken, Snapshot: s})
}

// appendEntries appends entries as bytes. They are the state of a state machine that has applied
// them.
func appendEntries(b []byte, entries []raft.Entry) []byte {
	for i := range entries {
		e := &entries[i]
		b = binary.AppendUvarint(b, uint64(e.Term))
		b = binary.AppendUvarint(append(b, byte(e.Kind)), uint64(len(e.Command)))
		b = append(b, e.Command...)
	}
	return b
}

// ownData begins the snapshots that are taken here. Those of a run hold a store.
const ownData = "\xffentries"

// entriesOf returns the entries that a snapshot stands for.
func (s *server) entriesOf(snapshot *raft.Snapshot) (applied []raft.Entry) {
	data, isOwn := bytes.CutPrefix([]byte(snapshot.Data), []byte(ownData))
	if !isOwn {
		return s.past[:snapshot.Index:snapshot.Index]
	}
	for len(data) > 0 {
		term, n := binary.Uvarint(data)
		length, m := binary.Uvarint(data[n+1:])
		command := data[n+1+m:]
		applied = append(applied, raft.Entry{
			Term: raft.Term(term), Kind: raft.EntryKind(data[n]), Command: string(command[:length]),
		})
		data = command[length:]
	}
	return applied
}

// lastOn names the last entry of the log on a disk.
func lastOn(d *raft.Durable) raft.LogState {
	if len(d.Entries) == 0 {
		return d.Base
	}
	last := len(d.Entries)
	return raft.LogState{Index: d.Base.Index + raft.Index(last), Term: d.Entries[last-1].Term}
}

// onLog returns an entry of the log on a disk, a zero one where it has none, and the term alone of
// the one before its first.
func onLog(d *raft.Durable, i raft.Index) raft.Entry {
	switch {
	case i > d.Base.Index && i <= lastOn(d).Index:
		return d.Entries[i-d.Base.Index-1]
	case i == d.Base.Index:
		return raft.Entry{Term: d.Base.Term}
	}
	return raft.Entry{}
}

// stored returns an entry that the server's disk holds, in its log or behind its snapshot, or a
// zero one. For an acceptor it is a value that it has accepted.
func (s *server) stored(i raft.Index) raft.Entry {
	d := &s.disk.Durable
	for _, a := range s.onDisk {
		if a.Slot == i {
			return a.Value
		}
	}
	if !s.isAcceptor && i > d.Base.Index {
		return onLog(d, i)
	}
	if behind := s.entriesOf(&d.Snapshot); i <= raft.Index(len(behind)) {
		return behind[i-1]
	}
	return raft.Entry{}
}

// appendState appends what the disk holds, as a message that has all of it.
func (d *disk) appendState(b []byte) []byte {
	all := raft.Message{
		Term: d.CurrentTerm, From: d.VotedFor, LeaderCommit: d.commit,
		LastLogIndex: d.Lacks.Index, LastLogTerm: d.Lacks.Term,
		PrevLogIndex: d.Base.Index, PrevLogTerm: d.Base.Term, Entries: d.Entries,
		LastIncluded: d.Snapshot.LogState, Membership: d.Snapshot.Membership, Data: d.Snapshot.Data,
	}
	return all.AppendState(b)
}
