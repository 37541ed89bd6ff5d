package wasm

import (
	"maps"
	"slices"

	raft "raftkv/raft/api"
	guest "raftkv/sim/guest/api"
)

// detachedServer is a server that borrows an instance only for the duration of a step, so that many
// copies can exist at once. Its entire state is visible to [guest.AppendMemory].
type detachedServer struct {
	moduleServer
	memory memory
	inner  []byte // the result of the inner_state export (see sim.h), or nil if there is none
	// attach borrows an instance and restores the state into it. It is a closure so that
	// AppendMemory, which ignores functions, does not see the captured variables.
	attach func(*detachedServer)
}

// memory is the state of an instance, stored as its difference from the initial image.
type memory struct {
	size    uint32
	blocks  []block // sorted by address
	globals []uint64
}

// A block is a range of memory that differs from the image. Copies share its bytes.
type block struct {
	at    int
	bytes string
}

// blockSize is the size of a block in bytes. It divides the WebAssembly page size.
const blockSize = 256

// Copy returns a server that has the same state but holds no instance.
func (s *moduleServer) Copy() guest.Guest {
	p := s.program
	random := s.random
	c := &detachedServer{moduleServer: *s, attach: func(c *detachedServer) {
		c.instance = p.acquire(c.memory.size)
		c.instance.server = &c.moduleServer
		c.random = random
		c.argBuffer = [2]uint64{} // the previous borrower's may have had another address
		c.memory.writeTo(c.instance)
	}}
	c.detach()
	return c.Copy()
}

// Copy returns a server that has the same state.
func (c *detachedServer) Copy() guest.Guest {
	other := *c
	other.log = slices.Clip(c.log) // only c may append in place
	other.changes = slices.Clone(c.changes)
	other.open = maps.Clone(c.open)
	return &other
}

// Step borrows an instance and runs one step on it.
func (c *detachedServer) Step(in *raft.Input, out *raft.Output) {
	c.attach(c)
	i := c.instance
	defer func() { c.instance = nil }() // after a trap, too: the instance is not part of the state
	c.moduleServer.Step(in, out)
	c.detach()
	i.program.addToPool(i)
}

// detach saves the instance's state and detaches the instance. It first clears the argument buffer,
// which is not part of the state because the module copies any arguments that it keeps.
func (c *detachedServer) detach() {
	clear(c.slice(c.argBuffer[0], c.argBuffer[1]))
	if c.program.exports("inner_state") {
		c.instance.inner = c.instance.inner[:0]
		c.call("inner_state")
		c.inner = append([]byte{}, c.instance.inner...)
	}
	c.memory = c.memory.capture(c.instance)
	c.instance = nil
}

// AppendState appends the state that determines the server's future behavior: the state reported by
// the module, plus the result of its inner_state export. If the module has no such export, its
// whole memory is used instead of that result.
func (c *detachedServer) AppendState(b []byte) []byte {
	if c.inner == nil {
		return guest.AppendMemory(b, c)
	}
	return guest.AppendMemory(b, struct {
		inner []byte
		guest.View
		saved raft.HardState
		log   []raft.Entry
		reads uint64
	}{c.inner, c.view, c.saved, c.log, c.reads})
}

// capture returns the current state of i. The result shares unchanged blocks with m.
func (m memory) capture(i *instance) memory {
	all := i.bytes()
	known := m.blocks
	now := memory{size: uint32(len(all)), globals: i.globalValues()}
	for at := 0; at < len(all); at += blockSize {
		for len(known) > 0 && known[0].at < at {
			known = known[1:]
		}
		switch bytes := all[at : at+blockSize]; {
		case string(bytes) == string(i.program.image.block(at)):
		case len(known) > 0 && known[0].at == at && known[0].bytes == string(bytes):
			now.blocks = append(now.blocks, known[0])
		default:
			now.blocks = append(now.blocks, block{at, string(bytes)})
		}
	}
	return now
}

// writeTo restores m into i, which must be in its initial state (see [image]).
func (m memory) writeTo(i *instance) {
	all := i.bytes()
	for _, b := range m.blocks {
		copy(all[b.at:], b.bytes)
	}
	i.setGlobals(m.globals)
}

// block returns the block of the image at an address. Blocks beyond the image are zero.
func (g *image) block(at int) []byte {
	if at >= len(g.memory) {
		return make([]byte, blockSize)
	}
	return g.memory[at : at+blockSize]
}
