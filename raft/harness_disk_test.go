package raft_test

import (
	"slices"

	"raftkv/raft"
)

// disk performs its writes in order. A crash loses those that are not synced. A snapshot that the
// server takes is either one of these writes or a separate file, which can become durable at any
// time.
type disk struct {
	durable raft.Durable
	pending []write // issued and not yet durable, oldest first
	issued  int     // the number of the last write; the first is 1
	done    int     // the number of the last write that is durable

	file raft.Snapshot // written to a separate file and not yet durable; zero if there is none
}

// write is one write: a hard state, entries, a snapshot that the server has taken or received, or
// the deletion of old entries.
type write struct {
	number    int
	hardState raft.HardState
	from      raft.Index // index of the first of entries
	entries   []raft.Entry
	snapshot  raft.Snapshot
	installs  bool // the snapshot replaces the log through its last entry
	discards  bool // the rest of the log is discarded too
	cut       raft.Index
}

// issue adds the writes of an output. The hard state and the entries of one step are two writes, so
// a crash can happen between them.
func (d *disk) issue(out *raft.Output) {
	if out.SaveHardState {
		d.add(write{hardState: out.HardState})
	}
	if out.SaveFrom != 0 {
		d.add(write{from: out.SaveFrom, entries: slices.Clone(out.Entries)})
	}
	if out.InstallSnapshot {
		d.add(write{snapshot: out.Snapshot, installs: true, discards: out.DiscardLog})
	}
	if out.CutThrough != 0 {
		d.add(write{cut: out.CutThrough})
	}
}

func (d *disk) add(w write) {
	d.issued++
	w.number = d.issued
	d.pending = append(d.pending, w)
}

// sync makes the oldest pending write durable.
func (d *disk) sync() write {
	w := d.pending[0]
	d.pending = d.pending[1:]
	d.done = w.number
	d.durable = w.on(d.durable)
	return w
}

func (d *disk) crash() {
	d.pending = nil
	d.file = raft.Snapshot{}
	d.done = d.issued
}

// damage loses the log after an entry, while the server is down. If that is before the first entry
// that the disk has, it loses the snapshot too.
func (d *disk) damage(after raft.Index) {
	had := persistence(d.durable).LogState
	on := &d.durable
	if on.Lacks.IsBehind(had) {
		on.Lacks = raft.Loss{LogState: had, Highest: had.Term}
	}
	switch {
	case after < on.Base.Index:
		on.Snapshot = raft.Snapshot{}
		on.Base = raft.LogState{}
		on.Entries = nil
	case after < on.Snapshot.Index:
		on.Base = on.Snapshot.LogState
		on.Entries = nil
	default:
		on.Entries = on.Entries[:after-on.Base.Index]
	}
}

// on returns what a disk with the given contents holds after the write.
func (w write) on(durable raft.Durable) raft.Durable {
	if w.snapshot.Index > durable.Snapshot.Index {
		durable.Snapshot = w.snapshot
	}
	switch {
	case w.from != 0:
		kept := durable.Entries[:w.from-1-durable.Base.Index]
		durable.Entries = append(slices.Clone(kept), w.entries...)
	case w.discards:
		durable.Base = w.snapshot.LogState
		durable.Entries = nil
	case w.installs:
		return cutThrough(durable, w.snapshot.Index)
	case w.snapshot.Index != 0: // the log stays as it is
	case w.cut != 0:
		return cutThrough(durable, w.cut)
	default:
		durable.HardState = w.hardState
	}
	return durable
}

func cutThrough(d raft.Durable, index raft.Index) raft.Durable {
	base := raft.LogState{Index: index, Term: termOn(d, index)}
	d.Base, d.Entries = base, d.Entries[index-d.Base.Index:]
	return d
}

// termOn returns the term of the entry at an index from Base on.
func termOn(d raft.Durable, index raft.Index) raft.Term {
	if index == d.Base.Index {
		return d.Base.Term
	}
	return d.Entries[index-d.Base.Index-1].Term
}

// leadsUpToSnapshot reports whether the log has the snapshot's last entry or begins after it. If not,
// a restart discards the log.
func leadsUpToSnapshot(d raft.Durable) bool {
	i := d.Snapshot.Index
	return i < d.Base.Index || (i <= lastOn(d) && termOn(d, i) == d.Snapshot.Term)
}

func lastOn(d raft.Durable) raft.Index { return d.Base.Index + raft.Index(len(d.Entries)) }

func persistence(d raft.Durable) raft.Persistence {
	last := lastOn(d)
	return raft.Persistence{
		HardState: d.HardState, LogState: raft.LogState{Index: last, Term: termOn(d, last)},
	}
}

// everything returns what the disk holds once all pending writes are done.
func (d *disk) everything() raft.Durable {
	durable := d.durable
	for _, w := range d.pending {
		durable = w.on(durable)
	}
	return durable
}

// keepsFromNowOn reports whether the promise holds on the disk now, and after each pending write
// until a later term is durable. So a crash cannot break it. (A leader of a later term may truncate
// the entry.) It checks Node.Keeps independently.
func (d *disk) keepsFromNowOn(p raft.Promise) bool {
	durable := d.durable
	if !fulfils(durable, p) {
		return false
	}
	for _, w := range d.pending {
		durable = w.on(durable)
		if durable.CurrentTerm > p.CurrentTerm {
			return true
		}
		if !fulfils(durable, p) {
			return false
		}
	}
	return true
}

// fulfils implements the doc comment of raft.Promise.
func fulfils(d raft.Durable, p raft.Promise) bool {
	if d.CurrentTerm < p.CurrentTerm {
		return false
	}
	sameTerm := d.CurrentTerm == p.CurrentTerm
	if sameTerm && p.VotedFor != raft.None && d.VotedFor != p.VotedFor {
		return false
	}
	if p.Index < max(d.Base.Index, d.Snapshot.Index) || p.Index == 0 || p.LogState == d.Snapshot.LogState {
		return true // a snapshot has replaced it
	}
	return p.Index <= lastOn(d) && termOn(d, p.Index) == p.LogState.Term
}

// promised returns what other servers rely on once they have the message (Figure 2: "Updated on
// stable storage before responding to RPCs"). It checks Message.Promise independently.
func promised(m raft.Message) raft.Promise {
	p := raft.Promise{CurrentTerm: m.Term}
	switch {
	case m.Type == raft.RequestVote:
		p.VotedFor = m.From
	case m.Type == raft.RequestVoteResponse && m.VoteGranted:
		p.VotedFor = m.To
	case m.Success, m.Type == raft.InstallSnapshotResponse && m.Done:
		p.LogState = raft.LogState{Index: m.MatchIndex, Term: m.MatchTerm}
	default:
		return raft.Promise{}
	}
	return p
}
