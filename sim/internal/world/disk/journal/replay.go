package journal

import "raftkv/raft"

// Replay computes the state that records lead to, one after another. The zero value is ready. After
// Reset it can be used again, and keeps its memory.
type Replay struct {
	durable raft.Durable
	last    Record // the last one added, without its entries
}

// Reset makes p a replay of nothing.
func (p *Replay) Reset() {
	*p = Replay{durable: raft.Durable{Entries: p.durable.Entries[:0]}}
}

// Through returns the number of the last record added, or 0 if there was none.
func (p *Replay) Through() uint64 { return p.last.Number }

// Add applies a record to the state.
//
// The beginning of a journal may be gone, because a newer snapshot and later records have replaced
// it. So if a record continues from an entry that is not there, the log starts again after that
// entry: earlier ones are no longer needed.
func (p *Replay) Add(r *Record) {
	p.last = *r
	p.last.Entries = nil
	log := &p.durable
	if r.Snapshot != nil {
		log.Snapshot = *r.Snapshot
	}
	if len(r.Entries) > 0 {
		truncate(log, r.Before)
		log.Entries = append(log.Entries, r.Entries...)
	}
	truncate(log, r.Last)
	if r.Base.Index > log.Base.Index {
		drop(log, r.Base)
	}
}

// Durable returns the state for a server that restarts, where b is the newest boundary. Its entries
// belong to the replay, and are valid until that is used again.
func (p *Replay) Durable(b *Boundary) raft.Durable {
	d := p.durable
	d.HardState = p.last.HardState
	if b.Number >= p.Through() {
		d.HardState = b.HardState
	}
	if left := End(&d); p.Through() < b.Number && left != b.Last {
		// If an earlier loss has not been recovered yet, it counts, not what has come back since.
		if d.Lacks.IsBehind(b.Last) {
			d.Lacks = raft.Loss{LogState: b.Last, Highest: b.Last.Term}
		}
		d.Lacks.Highest = max(d.Lacks.Highest, left.Term)
	}
	return d
}

// lacksSnapshot reports whether the beginning of the log is gone, and the snapshot that replaces it
// was neither read nor is the external one, which ends at that index.
func (p *Replay) lacksSnapshot(external raft.Index) bool {
	return p.durable.Base.Index > max(p.durable.Snapshot.Index, external)
}

// End returns the last entry of a log, or the one after which it begins if it is empty.
func End(log *raft.Durable) raft.LogState {
	if n := len(log.Entries); n > 0 {
		return raft.LogState{Index: log.Base.Index + raft.Index(n), Term: log.Entries[n-1].Term}
	}
	return log.Base
}

// truncate drops the entries after one; if the log does not have that one, it starts again after
// it.
func truncate(log *raft.Durable, last raft.LogState) {
	if count, ok := place(log, last); ok {
		log.Entries = log.Entries[:count]
		return
	}
	log.Base, log.Entries = last, log.Entries[:0]
}

// drop drops the entries through one; if the log does not have that one, it starts again after it.
func drop(log *raft.Durable, base raft.LogState) {
	count, ok := place(log, base)
	if !ok {
		count = len(log.Entries)
	}
	kept := copy(log.Entries, log.Entries[count:])
	clear(log.Entries[kept:]) // so that their commands can be freed
	log.Base, log.Entries = base, log.Entries[:kept]
}

// place returns how many entries the log has through one, and whether it has that one.
func place(log *raft.Durable, of raft.LogState) (count int, ok bool) {
	if of.Index < log.Base.Index || of.Index > End(log).Index {
		return 0, false
	}
	count = int(of.Index - log.Base.Index)
	if count == 0 {
		return 0, of == log.Base
	}
	return count, log.Entries[count-1].Term == of.Term
}
