package explore

import (
	"bytes"
	"encoding/binary"
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/memdisk"
)

// A disk holds the durable state of one server.
type disk struct {
	memdisk.Disk
	commit raft.Index // a guest's commit index at its last write
}

// write applies the output of the last step to l.written. l.disk changes only at a sync.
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
		w.Save(out.SaveFrom, out.Entries)
	}
	if out.InstallSnapshot {
		w.Install(out)
	} else {
		w.Compact(out.CutThrough)
	}
	if _, isGuest := l.core.(*visitor); isGuest {
		w.commit = l.Commit.Index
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

// stored returns an entry that the server's disk holds, in its log or behind its snapshot, or a
// zero one. For an acceptor it is a value that it has accepted.
func (s *server) stored(i raft.Index) raft.Entry {
	d := &s.disk
	for _, a := range s.onDisk {
		if a.Slot == i {
			return a.Value
		}
	}
	if !s.isAcceptor && i > d.Base.Index {
		return d.Entry(i)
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
