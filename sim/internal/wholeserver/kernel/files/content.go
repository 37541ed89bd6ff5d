package files

import "bytes"

// PageSize is the number of bytes in a page of a file or of memory.
const PageSize = 4096

type page = [PageSize]byte

// A content is the data of a file. A page that is nil or missing holds zeros, as does the part of
// the last page beyond size.
//
// The current and the durable content of a file are twins: they may share the page at an index,
// and copy it before they change it.
type content struct {
	size      int64
	pages     []*page
	allocated int // the number of pages that are not nil
}

// A write changes the data of a file. If data is nil, it sets the file's size to offset.
type write struct {
	number uint64 // increases with each write to the file system
	at     int64  // the time of the call
	offset int64
	data   []byte

	// follows is the number of the last change in the journal that must be durable before the
	// write is, or 0.
	follows uint64
}

func (w *write) end() int64 { return w.offset + int64(len(w.data)) }

// within returns the part of w in the range [from, to), whose data may be empty.
func (w *write) within(from, to int64) write {
	from = min(max(from, w.offset), w.end())
	to = min(max(to, from), w.end())
	return write{w.number, w.at, from, w.data[from-w.offset : to-w.offset], w.follows}
}

func (c *content) apply(w *write, twin *content) {
	if w.data == nil {
		c.resize(w.offset, twin)
		return
	}
	for offset, data := w.offset, w.data; len(data) > 0; {
		n := copy(c.ownPage(offset/PageSize, twin)[offset%PageSize:], data)
		offset, data = offset+int64(n), data[n:]
		c.size = max(c.size, offset)
	}
}

// page returns the page with the given index, or nil.
func (c *content) page(i int64) *page {
	if i >= int64(len(c.pages)) {
		return nil
	}
	return c.pages[i]
}

// ownPage returns the page with the given index, ready to be changed.
func (c *content) ownPage(i int64, twin *content) *page {
	if missing := int(i) + 1 - len(c.pages); missing > 0 {
		c.pages = append(c.pages, make([]*page, missing)...)
	}
	switch p := c.pages[i]; p {
	case nil:
		c.pages[i] = new(page)
		c.allocated++
	case twin.page(i):
		c.pages[i] = new(*p)
	}
	return c.pages[i]
}

// share makes c use the equal pages of its twin, among those that end in the range of w.
func (c *content) share(w *write, twin *content) {
	for i := w.offset / PageSize; i < w.end()/PageSize; i++ {
		if p := twin.page(i); p != nil && c.page(i) != nil && *p == *c.pages[i] {
			c.pages[i] = p
		}
	}
}

func (c *content) resize(size int64, twin *content) {
	if kept := int((size + PageSize - 1) / PageSize); kept < len(c.pages) {
		for _, p := range c.pages[kept:] {
			if p != nil {
				c.allocated--
			}
		}
		c.pages = append([]*page(nil), c.pages[:kept]...)
	}
	if last := size / PageSize; size < c.size && c.page(last) != nil {
		clear(c.ownPage(last, twin)[size%PageSize:])
	}
	c.size = size
}

// Size returns the size of a file in bytes.
func (n *Node) Size() int64 { return n.current.size }

// DataEnd returns an offset from which the file holds only zeros.
func (n *Node) DataEnd() int64 { return min(n.current.size, int64(len(n.current.pages))*PageSize) }

// Pages yields the offset and the data of each page that is not a hole, in order. The data is valid
// until the file changes.
func (n *Node) Pages(yield func(offset int64, data []byte) bool) {
	for i, p := range n.current.pages {
		offset := int64(i) * PageSize
		if p != nil && offset < n.Size() && !yield(offset, p[:min(PageSize, n.Size()-offset)]) {
			return
		}
	}
}

// Read copies the data at an offset to b, and returns the number of bytes copied.
func (n *Node) Read(b []byte, offset int64) int {
	c := &n.current
	b = b[:max(0, min(int64(len(b)), c.size-offset))]
	for rest := b; len(rest) > 0; {
		part := rest[:min(len(rest), int(PageSize-offset%PageSize))]
		if p := c.page(offset / PageSize); p != nil {
			copy(part, p[offset%PageSize:])
		} else {
			clear(part)
		}
		offset, rest = offset+int64(len(part)), rest[len(part):]
	}
	return len(b)
}

// Write writes a copy of data to a file at an offset.
func (s *System) Write(file *Node, data []byte, offset int64) Error {
	if len(data) == 0 {
		return 0
	}
	if !s.hasRoom(len(data) / PageSize) {
		return ErrNoSpace
	}
	return s.issue(file, write{offset: offset, data: bytes.Clone(data)})
}

// Zero clears the range [from, to) of a file. It neither allocates nor releases pages.
func (s *System) Zero(file *Node, from, to int64) {
	var zeros page
	for to = min(to, file.DataEnd()); from < to; {
		size := min(to-from, PageSize-from%PageSize)
		if file.current.page(from/PageSize) != nil {
			s.issue(file, write{offset: from, data: zeros[:size]})
		}
		from += size
	}
}

// Truncate sets the size of a file. Unless the file grows, it loses the reservations beyond that.
func (s *System) Truncate(file *Node, size int64) Error {
	if 0 <= size && size <= file.Size() {
		for i, e := range file.reserved {
			file.reserved[i].to = min(e.to, size)
		}
	}
	return s.issue(file, write{offset: size})
}

func (s *System) issue(file *Node, w write) Error {
	switch {
	case file.IsDir():
		return ErrIsDir
	case w.offset < 0:
		return ErrInvalid
	case w.offset > fileSizeMax-int64(len(w.data)):
		return ErrTooLarge
	}
	s.writes++
	w.number, w.at = s.writes, s.clock.Now()
	before, size := file.footprint(), file.Size()
	file.current.apply(&w, &file.durable)
	if file.hasFailedData && w.data != nil {
		file.widen(&w)
	}
	if file.Size() != size && !s.StrictDirectories { // the size is in the journal too
		w.follows = s.changes
	}
	s.pages += file.footprint() - before
	file.Modified = s.clock.WallClock()
	s.setUnsynced(file, append(file.unsynced, w), w.cost())
	s.writeBack(file, w.at-WriteBackDelay)
	s.limitDirtyData()
	return 0
}
