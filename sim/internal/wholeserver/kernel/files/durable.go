package files

import (
	"math"
	"slices"
)

// WriteBackDelay is the time in nanoseconds after which a change becomes durable without a sync.
// It is the default of Linux's vm.dirty_expire_centisecs.
const WriteBackDelay = 30_000_000_000

// A Sync is a sync in progress. It covers the changes that preceded it.
type Sync struct {
	node            *Node
	from, to        int64  // the range of the file
	writes, changes uint64 // the numbers of the last write and the last change in the journal
}

// End is an offset beyond the end of every file.
const End = math.MaxInt64

// A Scope says what a sync of a file covers besides its data.
type Scope uint8

// The scopes.
const (
	OnlyData   Scope = iota + 1 // what is needed to read the data, as with fdatasync and msync
	Everything                  // also the changes to the file's names, as with fsync
)

// BeginSync begins a sync of a directory, or of the pages of a file that overlap the range
// [from, to). It reports whether the sync has anything to do.
func (s *System) BeginSync(n *Node, from, to int64, scope Scope) (sync Sync, needed bool) {
	from &^= PageSize - 1
	to = pageEnd(min(to, fileSizeMax))
	sync = Sync{node: n, from: from, to: to, writes: s.writes, changes: max(n.edited, n.truncated)}
	switch {
	case s.StrictDirectories && n.Links == 0 && !n.IsDir(): // btrfs does not log a removed file
		return Sync{node: n}, false
	case s.StrictDirectories:
	case scope == OnlyData && !n.IsDir(): // ext4 waits only for the transaction i_datasync_tid
		sync.changes = max(sync.changes, n.created)
	default:
		sync.changes = max(sync.changes, n.relinked)
	}
	_, isPending := s.findChange(sync.changes)
	return sync, isPending || len(n.unsynced) > 0
}

// BeginSyncAll begins the syncs that together cover every change so far.
func (s *System) BeginSyncAll() (syncs []Sync) {
	for _, file := range s.dirty {
		syncs = append(syncs, Sync{node: file, to: End, writes: s.writes})
	}
	for _, c := range slices.Backward(s.journal) { // the last usually commits all others
		syncs = append(syncs, Sync{node: c.replaced[0].dir, changes: c.number})
	}
	return syncs
}

// EndSync makes the changes durable that a sync covers.
func (s *System) EndSync(sync Sync) {
	s.commit(sync.changes)
	s.persistRange(sync)
}

// SyncAll makes every change durable.
func (s *System) SyncAll() {
	s.commitOldest(len(s.journal))
	for len(s.dirty) > 0 {
		s.persist(s.dirty[0], len(s.dirty[0].unsynced))
	}
}

// Unsynced returns the size of a file as of its last sync, and the number of writes since then.
func (n *Node) Unsynced() (durableSize int64, writes int) { return n.durable.size, len(n.unsynced) }

// save applies a write, or a part of one, to the durable content.
func (n *Node) save(w *write) {
	n.durable.apply(w, &n.current)
	n.durable.share(w, &n.current)
}

// persist makes the given number of a file's unsynced writes durable.
func (s *System) persist(file *Node, count int) {
	for range count {
		w := file.unsynced[0]
		s.commit(w.follows) // that alone persists a truncation
		if w.data != nil {
			file.save(&w)
			file.unsynced[0] = write{}
			s.setUnsynced(file, file.unsynced[1:], -w.cost())
		}
	}
}

// persistRange makes the data durable that a sync covers.
func (s *System) persistRange(sync Sync) {
	file := sync.node
	follows := uint64(0)
	covers := func(w *write) bool {
		isInside := len(w.data) == 0 || (w.offset < sync.to && sync.from < w.end())
		return w.number <= sync.writes && isInside
	}
	for i := range file.unsynced {
		if w := &file.unsynced[i]; covers(w) {
			follows = max(follows, w.follows)
		}
	}
	s.commit(follows)

	var rest []write
	for _, w := range file.unsynced {
		if !covers(&w) {
			rest = append(rest, w)
			continue
		}
		file.save(new(w.within(sync.from, sync.to)))
		for _, outside := range [...]write{w.within(0, sync.from), w.within(sync.to, End)} {
			if len(outside.data) > 0 {
				rest = append(rest, outside)
			}
		}
	}
	s.setUnsynced(file, rest, costOf(rest)-costOf(file.unsynced))
}

// persistTruncation makes the first unsynced truncation of a file durable. The writes before it
// stay unsynced, as far as their pages remain.
func (s *System) persistTruncation(file *Node) {
	at := slices.IndexFunc(file.unsynced, func(w write) bool { return w.data == nil })
	earlier := file.unsynced[:at+1]
	size := file.unsynced[at].offset
	file.durable.resize(size)
	cost := -costOf(earlier)
	kept := at + 1
	for i := at - 1; i >= 0; i-- {
		if w := earlier[i].within(0, pageEnd(size)); len(w.data) > 0 {
			w.keepsSize = true
			kept--
			cost += w.cost()
			earlier[kept] = w
		}
	}
	clear(earlier[:kept])
	s.setUnsynced(file, file.unsynced[kept:], cost)
}

// writeBack makes the writes to a file durable that were issued before a time.
func (s *System) writeBack(file *Node, before int64) {
	for len(file.unsynced) > 0 && file.unsynced[0].at < before {
		s.persist(file, 1)
	}
}
