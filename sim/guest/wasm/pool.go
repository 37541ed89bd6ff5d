package wasm

import (
	"bytes"
	"context"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"
)

// A commandPool holds the instances of a command that no process is using. Resetting an instance is
// several times as fast as creating one, for which wazero fills a table of all functions and the
// operating system clears new pages. A commandPool is safe for concurrent use.
//
// The state of an instance is its memory and its globals, because Go never changes a table.
type commandPool struct {
	runtime wazero.Runtime
	code    wazero.CompiledModule
	idle    chan *commandInstance

	// The state of a new instance.
	size    int    // of the memory, in bytes
	data    []byte // the memory without its trailing zeros
	globals []uint64
}

// idleMax is the capacity of a pool. An idle instance occupies about as much memory as the
// command's data.
const idleMax = 16

// A commandInstance is an instance of a command, which processes use one after the other.
type commandInstance struct {
	module  api.Module
	memory  *addressSpace
	globals []api.MutableGlobal
}

// newCommandPool returns a pool for a module that exports all of its globals; see [exportGlobals].
func newCommandPool(r wazero.Runtime, code wazero.CompiledModule) (*commandPool, error) {
	p := &commandPool{runtime: r, code: code, idle: make(chan *commandInstance, idleMax)}
	i, err := p.instantiate()
	if err != nil {
		return nil, err
	}
	p.size = len(i.memory.bytes)
	p.data = bytes.Clone(bytes.TrimRight(i.memory.bytes, "\x00"))
	for _, g := range i.globals {
		p.globals = append(p.globals, g.Get())
	}
	p.release(i)
	return p, nil
}

// acquire returns an instance that a program cannot distinguish from a new one.
func (p *commandPool) acquire() (*commandInstance, error) {
	select {
	case i := <-p.idle:
		copy(i.memory.bytes, p.data) // WebAssembly does not protect the read-only part
		for index, g := range i.globals {
			g.Set(p.globals[index])
		}
		return i, nil
	default:
		return p.instantiate()
	}
}

// release takes back an instance that is no longer running, even if it has trapped.
func (p *commandPool) release(i *commandInstance) {
	if !i.shrink(p.size, len(p.data)) {
		i.close()
		return
	}
	select {
	case p.idle <- i:
	default:
		i.close()
	}
}

func (p *commandPool) instantiate() (_ *commandInstance, err error) {
	i := &commandInstance{memory: newAddressSpace()}
	ctx := experimental.WithMemoryAllocator(context.Background(), experimental.MemoryAllocatorFunc(
		func(_, _ uint64) experimental.LinearMemory { return i.memory }))
	config := wazero.NewModuleConfig().WithName("").WithStartFunctions()
	if i.module, err = p.runtime.InstantiateModule(ctx, p.code, config); err != nil {
		i.memory.release()
		return nil, err
	}
	for index := 0; i.module.ExportedGlobal(globalName(index)) != nil; index++ {
		if g, ok := i.module.ExportedGlobal(globalName(index)).(api.MutableGlobal); ok {
			i.globals = append(i.globals, g)
		}
	}
	return i, nil
}

// shrink sets the size of the memory, as [instance.shrink] does. The memory then holds zeros from
// the address zerosAt on, and unspecified bytes before it. It fails if the memory is at its limit.
func (i *commandInstance) shrink(size, zerosAt int) (ok bool) {
	if !i.memory.discard(zerosAt) {
		i.memory.release()
		*i.memory = *newAddressSpace()
	}
	i.memory.shrinkTo = size
	_, ok = i.module.Memory().Grow(1)
	i.memory.shrinkTo = 0
	return ok
}

func (i *commandInstance) close() {
	i.module.Close(context.Background())
	i.memory.release()
}
