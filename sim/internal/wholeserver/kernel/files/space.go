package files

import "slices"

// The limits of a file system. They also bound the host's memory.
const (
	nameMax     = 255     // bytes in an element of a path
	fileSizeMax = 4 << 30 // bytes, including holes
	pagesMax    = 1 << 30 / PageSize

	// dirtyMax is the number of unsynced bytes above which files are written back early, like
	// Linux's vm.dirty_background_bytes.
	dirtyMax = 128 << 20
	// journalMax is the number of changes of names above which the oldest become durable.
	journalMax = 1 << 14
)

// footprint returns the number of pages that a node occupies, including its metadata.
func (n *Node) footprint() int {
	const indexesPerPage = 256
	return 1 + n.current.allocated + len(n.current.pages)/indexesPerPage
}

// hasRoom reports whether the given number of pages can be added. Before it reports that they
// cannot, it syncs everything, so that removed files release their space. So does ext4.
func (s *System) hasRoom(pages int) bool {
	if s.pages+pages < pagesMax {
		return true
	}
	s.SyncAll()
	s.countPages()
	return s.pages+pages < pagesMax
}

// countPages sets s.pages to its exact value. Every change must be durable.
func (s *System) countPages() {
	s.pages = 0
	counted := map[*Node]bool{}
	var count func(n *Node)
	count = func(n *Node) {
		if counted[n] {
			s.pages++ // a further name
			return
		}
		counted[n] = true
		s.pages += n.footprint()
		for _, name := range n.Names() {
			count(n.entries[name])
		}
	}
	count(s.Root)
	for _, n := range s.OpenNodes() {
		if !counted[n] {
			count(n)
		}
	}
}

// cost returns the number of bytes that w counts toward dirtyMax.
func (w *write) cost() int {
	const overhead = 128
	return overhead + len(w.data)
}

// setUnsynced replaces the unsynced writes of a file. The new ones cost the given amount more.
func (s *System) setUnsynced(file *Node, writes []write, cost int) {
	wasClean := len(file.unsynced) == 0
	switch {
	case wasClean && len(writes) > 0:
		s.dirty = append(s.dirty, file)
	case !wasClean && len(writes) == 0:
		i := slices.Index(s.dirty, file)
		s.dirty = slices.Delete(s.dirty, i, i+1)
		writes = nil
	}
	file.unsynced = writes
	s.dirtyBytes += cost
}

// costOf returns the total cost of writes.
func costOf(writes []write) (cost int) {
	for i := range writes {
		cost += writes[i].cost()
	}
	return cost
}

// limitDirtyData writes back the files that have been dirty the longest, until few enough bytes
// are unsynced.
func (s *System) limitDirtyData() {
	for s.dirtyBytes > dirtyMax {
		s.persist(s.dirty[0], len(s.dirty[0].unsynced))
	}
}

// An extent is the range [from, to) of a file. It begins at the start of a page.
type extent struct{ from, to int64 }

// Reserve allocates the range [from, to) of a file without changing its size. The reservation is
// durable at once, and does not count toward the limit on stored data.
func (s *System) Reserve(file *Node, from, to int64) Error {
	if s.Full && file.allocatedEnd(from, to) < to {
		return ErrNoSpace
	}
	from &^= PageSize - 1
	to = min(to, fileSizeMax)
	r := file.reserved
	if last := len(r) - 1; last >= 0 && r[last].adjoins(from) {
		r[last].to = max(r[last].to, to)
	} else {
		file.reserved = append(r, extent{from, to})
	}
	return 0
}

func (e extent) adjoins(offset int64) bool { return e.from <= offset && offset <= e.to }

// allocatedEnd returns the first offset in [from, to) whose page is neither written nor reserved,
// or to if there is none.
func (n *Node) allocatedEnd(from, to int64) int64 {
	for at := from &^ (PageSize - 1); at < to; at += PageSize {
		covers := func(e extent) bool { return e.from <= at && at < e.to }
		if n.current.page(at/PageSize) == nil && !slices.ContainsFunc(n.reserved, covers) {
			return max(at, from)
		}
	}
	return to
}

// Fitting returns how many of size bytes can be written to a file at an offset. A full disk accepts
// writes only to allocated pages.
func (s *System) Fitting(file *Node, offset int64, size int) int {
	if !s.Full {
		return size
	}
	return int(file.allocatedEnd(offset, offset+int64(size)) - offset)
}
