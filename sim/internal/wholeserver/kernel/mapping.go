package kernel

import (
	"bytes"
	"fmt"
	"slices"

	"raftkv/sim/internal/wholeserver/kernel/files"
)

// A mapping is a part of the program's memory that mirrors a part of a file. WebAssembly has no
// page tables, so the kernel copies writes to the memory, and finds stores by comparison.
type mapping struct {
	node     *files.Node
	at, size uint64
	offset   int64
	writable bool // stores reach the file
	// loaded holds the contents of a private, writable mapping before its stores, or nil.
	loaded []byte
}

// The destinations of the stores to a mapping. A read-only mapping has neither.
const sharedStores, privateStores = 1, 2

// mappingMax is the number of bytes to which the program truncates a longer mapping. An access
// beyond them would reach unrelated memory.
const mappingMax = 64 << 20

// mmap maps a file to memory that holds only zeros.
func (f *file) mmap(a []uint64) errno {
	at := a[0]
	size := a[1]
	offset := int64(a[2])
	stores := a[3]
	m := mapping{node: f.node, at: at, size: size, offset: offset, writable: stores == sharedStores}
	switch {
	case offset < 0 || offset%files.PageSize != 0:
		return errInvalid
	case !f.canRead, m.writable && !f.canWrite:
		return errAccess
	case f.node.IsDir():
		return errNoDevice
	}
	if stores == privateStores {
		m.loaded = make([]byte, size)
	}
	f.process.addMapping(m)
	return 0
}

// mremap maps the file of an existing mapping once more, to memory that holds only zeros.
func (p *Process) mremap(a []uint64) errno {
	old := a[0]
	at := a[1]
	size := a[2]
	i := p.mappingAt(old)
	if i < 0 {
		return errInvalid
	}
	m := p.mappings[i]
	if m.loaded != nil {
		copy(p.bytes(at, size), p.bytes(m.at, m.size))
		m.loaded = make([]byte, size)
		copy(m.loaded, p.mappings[i].loaded)
	}
	m.at = at
	m.size = size
	p.addMapping(m)
	return 0
}

func (p *Process) addMapping(m mapping) {
	p.writeBackFile(m.node)
	p.mappings = append(p.mappings, m)
	p.load(&m, 0, m.node.DataEnd())
}

// load copies the range [from, to) of a file to a mapping.
func (p *Process) load(m *mapping, from, to int64) {
	if m.size == mappingMax && m.node.DataEnd() > m.offset+mappingMax {
		p.exceed(fmt.Sprintf("the mapped file %s has more than %d MB of data",
			m.node.Path, mappingMax>>20))
	}
	from = max(from, m.offset)
	to = min(to, m.offset+int64(m.size))
	if m.loaded != nil {
		p.loadPrivate(m, from, to)
	} else if from < to {
		b := p.bytes(m.at+uint64(from-m.offset), uint64(to-from))
		clear(b[m.node.Read(b, from):])
	}
}

// loadPrivate is like load, but skips the pages that stores have changed.
func (p *Process) loadPrivate(m *mapping, from, to int64) {
	for offset := from - from%files.PageSize; offset < to; offset += files.PageSize {
		page := p.view(m, offset, files.PageSize)
		if loaded := m.loaded[offset-m.offset:]; bytes.HasPrefix(loaded, page) {
			clear(page[m.node.Read(page, offset):])
			copy(loaded, page)
		}
	}
}

// updateMappings copies a range of a file that has changed to the file's mappings.
func (p *Process) updateMappings(n *files.Node, from, to int64) {
	for i := range p.mappings {
		if m := &p.mappings[i]; m.node == n {
			p.load(m, from, to)
		}
	}
}

// writeBackFile turns the stores to the mappings of a file into writes.
func (p *Process) writeBackFile(n *files.Node) {
	for i := range p.mappings {
		if m := &p.mappings[i]; m.node == n {
			p.writeBack(m)
		}
	}
}

// writeBack turns each page of a mapping that has stores into a write.
func (p *Process) writeBack(m *mapping) {
	if !m.writable {
		return
	}
	var buffer [files.PageSize]byte
	end := min(m.offset+int64(m.size), m.node.Size())
	for offset := m.offset; offset < end; offset += files.PageSize {
		stored := buffer[:m.node.Read(buffer[:], offset)]
		if page := p.view(m, offset, len(stored)); !bytes.Equal(page, stored[:len(page)]) {
			p.Files.Store(m.node, p.mergeStores(m.node, offset, stored), offset)
			p.updateMappings(m.node, offset, offset+int64(len(stored)))
		}
	}
}

// view returns the memory of at most size bytes at the offset of a page, or nil if m does not map
// that page.
func (p *Process) view(m *mapping, offset int64, size int) []byte {
	start := uint64(offset - m.offset)
	if start >= m.size {
		return nil
	}
	return p.bytes(m.at+start, min(uint64(size), m.size-start))
}

// mergeStores returns a page of a file with the stores to it through all of its mappings.
func (p *Process) mergeStores(n *files.Node, offset int64, stored []byte) []byte {
	merged := bytes.Clone(stored)
	for _, m := range p.mappings {
		if m.node != n || !m.writable {
			continue
		}
		for i, b := range p.view(&m, offset, len(stored)) {
			if b != stored[i] {
				merged[i] = b
			}
		}
	}
	return merged
}

// unmapAll removes the mappings of a process that ends. Its stores to them survive.
func (p *Process) unmapAll() {
	for i := range p.mappings {
		p.writeBack(&p.mappings[i])
	}
	p.mappings = nil
}

// mappingAt returns the index of the mapping that contains an address, or -1.
func (p *Process) mappingAt(at uint64) int {
	return slices.IndexFunc(p.mappings, func(m mapping) bool { return at-m.at < m.size })
}

func (p *Process) munmap(a []uint64) errno {
	at := a[0]
	i := p.mappingAt(at)
	if i < 0 {
		return errInvalid
	}
	p.writeBack(&p.mappings[i])
	p.mappings = slices.Delete(p.mappings, i, i+1)
	return 0
}

// startMsync begins a sync of the part of a file that a range of memory maps.
func (p *Process) startMsync(a []uint64) errno {
	at := a[0]
	size := a[1]
	result := a[2]
	i := p.mappingAt(at)
	if i < 0 {
		return errNoMemory
	}
	m := p.mappings[i]
	from := m.offset + int64(at-m.at)
	to := from + int64(min(size, m.size))
	return p.open(p.beginSync(nil, m.node, from, to, files.OnlyData), result)
}
