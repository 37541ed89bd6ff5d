package journal

import raft "raftkv/raft/api"

// Replay rebuilds a server's state by applying records in order. The zero value is ready to use.
type Replay struct {
	durable raft.Durable
	last    Record // last record added, without its entries
}

// Reset discards all added records but keeps the allocated memory.
func (p *Replay) Reset() {
	*p = Replay{durable: raft.Durable{Entries: p.durable.Entries[:0]}}
}

// Through returns the number of the last record added, or 0 if there was none.
func (p *Replay) Through() uint64 { return p.last.Number }

// Add applies a record to the state.
//
// If r continues from an entry that is not in the log, Add discards the log and restarts it after
// that entry. This is safe because the beginning of a journal is dropped only when a newer snapshot
// and later records supersede it.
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

// Durable returns the state that a server restarts with, given the newest boundary b. The returned
// entries are owned by p and are valid until p is used again.
func (p *Replay) Durable(b *Boundary) raft.Durable {
	d := p.durable
	d.HardState = p.last.HardState
	if b.Number >= p.Through() {
		d.HardState = b.HardState
	}
	if left := End(&d); p.Through() < b.Number && left != b.Last {
		// Keep an earlier, unrepaired loss if it extends beyond the partly repaired log.
		if d.Lacks.IsBehind(b.Last) {
			d.Lacks = raft.Loss{LogState: b.Last, Highest: b.Last.Term}
		}
		d.Lacks.Highest = max(d.Lacks.Highest, left.Term)
	}
	return d
}

// lacksSnapshot reports whether the log was compacted past the end of every available snapshot. The
// parameter external is the last index of the snapshot outside the journal, if there is one.
func (p *Replay) lacksSnapshot(external raft.Index) bool {
	return p.durable.Base.Index > max(p.durable.Snapshot.Index, external)
}

// End returns the index and term of the last entry in log, or log.Base if the log is empty.
func End(log *raft.Durable) raft.LogState {
	if n := len(log.Entries); n > 0 {
		return raft.LogState{Index: log.Base.Index + raft.Index(n), Term: log.Entries[n-1].Term}
	}
	return log.Base
}

// truncate drops the entries after last. If the log does not contain last, it becomes an empty log
// that begins after last.
func truncate(log *raft.Durable, last raft.LogState) {
	if count, ok := countThrough(log, last); ok {
		log.Entries = log.Entries[:count]
		return
	}
	log.Base = last
	log.Entries = log.Entries[:0]
}

// drop drops the entries through base. If the log does not contain base, it becomes an empty log
// that begins after base.
func drop(log *raft.Durable, base raft.LogState) {
	count, ok := countThrough(log, base)
	if !ok {
		count = len(log.Entries)
	}
	kept := copy(log.Entries, log.Entries[count:])
	clear(log.Entries[kept:]) // let the commands be garbage collected
	log.Base = base
	log.Entries = log.Entries[:kept]
}

// countThrough returns the number of entries in log up to and including the given entry. The
// boolean reports whether that entry is in the log or equals log.Base.
func countThrough(log *raft.Durable, entry raft.LogState) (count int, ok bool) {
	if entry.Index < log.Base.Index || entry.Index > End(log).Index {
		return 0, false
	}
	count = int(entry.Index - log.Base.Index)
	if count == 0 {
		return 0, entry == log.Base
	}
	return count, log.Entries[count-1].Term == entry.Term
}
