package files

import "bytes"

// PageSize is the number of bytes in a page of a file or of memory.
const PageSize = 4096

type page = [PageSize]byte

// A content is the data of a file. A page that is nil or missing holds zeros. So does the part of
// the last page beyond size, except in a durable content, where a truncation may not have cleared
// it.
//
// The current and the durable content of a file are twins: they may share the page at an index,
// and copy it before they change it.
type content struct {
	size      int64
	pages     []*page
	allocated int // the number of pages that are not nil
}

// A write changes the data of a file, and extends the file to its end, even if its data is empty.
// If data is nil, it is a truncation, which sets the file's size to offset.
type write struct {
	number uint64 // increases with each write to the file system
	at     int64  // the time of the call
	offset int64
	data   []byte

	// follows is the number of the last change in the journal that must be durable before all of
	// the write is, or 0. For a truncation, it is its own change.
	follows   uint64
	keepsSize bool // the write does not extend the file
	isStore   bool // the write comes from a mapping
	isPartial bool // a power loss has discarded a part of it

	isNamePending bool // it is a truncation of a file whose last name was not yet durable
}

func (w *write) end() int64 { return w.offset + int64(len(w.data)) }

// within returns the part of w in the range [from, to), whose data may be empty.
func (w *write) within(from, to int64) write {
	part := *w
	part.offset = min(max(from, w.offset), w.end())
	to = min(max(to, part.offset), w.end())
	part.data = w.data[part.offset-w.offset : to-w.offset]
	return part
}

func (c *content) apply(w *write, twin *content) {
	if w.data == nil {
		c.resize(w.offset)
		c.clearTail(twin)
		return
	}

	offset := w.offset
	for data := w.data; len(data) > 0; {
		n := copy(c.ownPage(offset/PageSize, twin)[offset%PageSize:], data)
		offset += int64(n)
		data = data[n:]
	}
	if !w.keepsSize {
		c.size = max(c.size, w.end())
	}
}

// pageEnd rounds an offset up to the boundary of a page.
func pageEnd(offset int64) int64 { return (offset + PageSize - 1) &^ (PageSize - 1) }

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

// resize sets the size, and releases the pages beyond it.
func (c *content) resize(size int64) {
	if kept := int(pageEnd(size) / PageSize); kept < len(c.pages) {
		for _, p := range c.pages[kept:] {
			if p != nil {
				c.allocated--
			}
		}
		c.pages = append([]*page(nil), c.pages[:kept]...)
	}
	c.size = size
}

// clearTail clears the part of the last page beyond the size.
func (c *content) clearTail(twin *content) {
	if last := c.size / PageSize; c.page(last) != nil {
		clear(c.ownPage(last, twin)[c.size%PageSize:])
	}
}

// hasHole reports whether a page in the range [from, to) is not allocated.
func (c *content) hasHole(from, to int64) bool {
	for i := from / PageSize; i*PageSize < to; i++ {
		if c.page(i) == nil {
			return true
		}
	}
	return false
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
		offset += int64(len(part))
		rest = rest[len(part):]
	}
	return len(b)
}

// Write writes a copy of data to a file at an offset.
func (s *System) Write(file *Node, data []byte, offset int64) Error {
	return s.writeData(file, write{offset: offset, data: bytes.Clone(data)})
}

// Store is like [System.Write] for the stores to a mapping, which must lie within the file. Unlike
// a write, a store to a hole may need no change in the journal. Linux dirties a whole folio of up
// to 2 MB, so an earlier store to a nearby page may have allocated the block.
func (s *System) Store(file *Node, data []byte, offset int64) Error {
	return s.writeData(file, write{offset: offset, data: bytes.Clone(data), isStore: true})
}

func (s *System) writeData(file *Node, w write) Error {
	if len(w.data) == 0 {
		return 0
	}
	if !s.hasRoom(len(w.data) / PageSize) {
		return ErrNoSpace
	}
	return s.issue(file, w)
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
	if err := checkRange(file, size, 0); err != 0 || size == file.Size() {
		return err
	}
	// The size is in the journal, but the zeros in the rest of the last page are ordinary data.
	if end := min(pageEnd(size), file.Size()); size < end && !file.current.hasHole(size, end) {
		s.issue(file, write{offset: size, data: make([]byte, end-size), keepsSize: true})
	}
	return s.issue(file, write{offset: size})
}

func checkRange(file *Node, offset int64, size int) Error {
	switch {
	case file.IsDir():
		return ErrIsDir
	case offset < 0:
		return ErrInvalid
	case offset > fileSizeMax-int64(size):
		return ErrTooLarge
	}
	return 0
}

func (s *System) issue(file *Node, w write) Error {
	if err := checkRange(file, w.offset, len(w.data)); err != 0 {
		return err
	}

	s.writes++
	w.number = s.writes
	w.at = s.clock.Now()
	switch {
	case w.data == nil:
		w.follows = s.log(change{replaced: []entry{{dir: file}}, isTruncation: true})
		file.truncated = w.follows
		_, w.isNamePending = s.findChange(file.named)
	case w.end() <= file.Size() && !file.current.hasHole(w.offset, w.end()): // it stays in place
	case s.StrictDirectories:
		w.follows = file.truncated
	case w.isStore:
		w.follows = file.resized
	default: // the new size or block is in the journal too
		w.follows = s.changes
	}
	if w.data == nil || w.end() > file.Size() {
		file.resized = w.follows
	}

	before := file.footprint()
	file.current.apply(&w, &file.durable)
	if file.hasFailedData && w.data != nil {
		file.widen(&w)
	}
	s.pages += file.footprint() - before
	file.Modified = s.clock.WallClock()
	s.setUnsynced(file, append(file.unsynced, w), w.cost())

	s.commitExpired()
	s.writeBack(file, w.at-WriteBackDelay)
	s.limitDirtyData()
	return 0
}
