package files

import (
	"cmp"
	"math"
	"slices"
)

// WriteBackDelay is the time in nanoseconds after which a change becomes durable without a sync.
// It is the default of Linux's vm.dirty_expire_centisecs.
const WriteBackDelay = 30_000_000_000

// A Sync is a sync in progress. It covers the changes that preceded it.
type Sync struct {
	node          *Node
	from, to      int64  // the range of the file
	writes, names uint64 // the numbers of the last write and the last change in the journal
}

// End is an offset beyond the end of every file.
const End = math.MaxInt64

// BeginSync begins a sync of a directory, or of the pages of a file that overlap the range
// [from, to). It reports whether the sync has anything to do.
func (s *System) BeginSync(n *Node, from, to int64) (sync Sync, needed bool) {
	from, to = from&^(PageSize-1), (min(to, fileSizeMax)+PageSize-1)&^(PageSize-1)
	sync = Sync{node: n, from: from, to: to, writes: s.writes, names: n.edited}
	if !s.StrictDirectories {
		sync.names = max(sync.names, n.named)
	}
	_, isPending := s.findChange(sync.names)
	return sync, isPending || len(n.unsynced) > 0
}

// BeginSyncAll begins the syncs that together cover every change so far.
func (s *System) BeginSyncAll() (syncs []Sync) {
	for _, file := range s.dirty {
		syncs = append(syncs, Sync{node: file, to: End, writes: s.writes})
	}
	for _, c := range slices.Backward(s.journal) { // the last usually commits all others
		syncs = append(syncs, Sync{node: c.replaced[0].dir, names: c.number})
	}
	return syncs
}

// EndSync makes the changes durable that a sync covers.
func (s *System) EndSync(sync Sync) {
	s.persistRange(sync)
	s.commit(sync.names)
}

// SyncAll makes every change durable.
func (s *System) SyncAll() {
	s.journal = nil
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
	saved := file.unsynced[:count]
	for i := range saved {
		s.commit(saved[i].follows)
		file.save(&saved[i])
	}
	s.setUnsynced(file, file.unsynced[count:], -costOf(saved))
	clear(saved)
}

// persistRange makes the data durable that a sync covers. It also persists the changes of size, and
// whatever precedes them, because a write must not be applied after a later truncation.
func (s *System) persistRange(sync Sync) {
	file, ordered := sync.node, 0
	for i, w := range file.unsynced {
		isInside := i == ordered && sync.from <= w.offset && w.end() <= sync.to
		if w.number <= sync.writes && (w.data == nil || isInside) {
			ordered = i + 1
		}
	}
	s.persist(file, ordered)
	var rest []write
	for _, w := range file.unsynced {
		if w.number > sync.writes {
			rest = append(rest, w)
			continue
		}
		inside := w.within(sync.from, sync.to)
		if len(inside.data) > 0 {
			s.commit(inside.follows)
			file.save(&inside)
		}
		for _, outside := range [...]write{w.within(0, sync.from), w.within(sync.to, End)} {
			if len(outside.data) > 0 {
				rest = append(rest, outside)
			}
		}
	}
	s.setUnsynced(file, rest, costOf(rest)-costOf(file.unsynced))
}

// writeBack makes the writes to a file durable that were issued before a time.
func (s *System) writeBack(file *Node, before int64) {
	for len(file.unsynced) > 0 && file.unsynced[0].at < before {
		s.persist(file, 1)
	}
}

// findChange returns the index in the journal of the change with a number, unless it is durable.
func (s *System) findChange(number uint64) (index int, isPending bool) {
	return slices.BinarySearchFunc(s.journal, number, func(c nameChange, number uint64) int {
		return cmp.Compare(c.number, number)
	})
}

// commit makes the change with a number durable, and the earlier changes that it depends on.
func (s *System) commit(number uint64) {
	index, isPending := s.findChange(number)
	if !isPending {
		return
	}
	needed := directorySet{}
	needed.add(&s.journal[index])
	var kept []nameChange
	for i := index; i >= 0; i-- {
		c := &s.journal[i]
		if !needed.overlaps(c) {
			kept = append(kept, *c)
		} else if c.followsAll {
			break
		} else {
			needed.add(c)
		}
	}
	slices.Reverse(kept)
	s.journal = slices.Replace(s.journal, 0, index+1, kept...)
}

// commitExpired makes the changes in the journal durable that have waited for [WriteBackDelay], or
// for which it has no room.
func (s *System) commitExpired() {
	expired := s.clock.Now() - WriteBackDelay
	for len(s.journal) > journalMax || len(s.journal) > 0 && s.journal[0].at < expired {
		s.journal[0] = nameChange{}
		s.journal = s.journal[1:]
	}
}

// A directorySet holds the directories of some changes. The changes to one directory become durable
// in order.
type directorySet map[*Node]bool

func (d directorySet) add(c *nameChange) {
	for _, e := range c.replaced {
		d[e.dir] = true
	}
}

func (d directorySet) overlaps(c *nameChange) bool {
	return slices.ContainsFunc(c.replaced, func(e entry) bool { return d[e.dir] })
}
