package wasm

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/sys"

	"raftkv/sim/internal/wholeserver/kernel"
	"raftkv/sim/internal/wholeserver/kernel/loader"
)

func init() { loader.Load = loadCommand }

// A command is the module of a whole server. Unlike other modules, it runs in a single call, to
// _start, and package kernel implements its imports. It implements [kernel.Program].
type command struct {
	pool      *commandPool
	hasPoints bool
}

// commandMemoryMax is the memory limit of a whole server, in 64 KB pages.
const commandMemoryMax = 2<<30>>16 - 1

// isCommand reports whether a module is that of a whole server.
func isCommand(code []byte) bool {
	sections, ok := splitSections(code)
	return ok && sections.isCommand()
}

func (l sectionList) isCommand() bool { return l.importIndex("sim", "preemptible") >= 0 }

// importIndex returns the index of an imported function, or -1. It finds only those that precede
// all imports of other kinds.
func (l sectionList) importIndex(module, function string) int {
	r := reader{rest: l.body(importSection)}
	for i := range int(r.number()) {
		from := string(r.take(int(r.number())))
		name := string(r.take(int(r.number())))
		if r.number() != exportFunction || r.failed {
			break
		}
		if from == module && name == function {
			return i
		}
		r.skip(1) // the type
	}
	return -1
}

func loadCommand(code []byte) (kernel.Program, error) {
	r, compiled, err := compile(code)
	if err != nil {
		return nil, fmt.Errorf("invalid WebAssembly module: %w", err)
	}
	c := new(command)
	hosts := map[string]wazero.HostModuleBuilder{}
	for _, f := range compiled.ImportedFunctions() {
		from, name, _ := f.Import()
		if hosts[from] == nil {
			hosts[from] = r.NewHostModuleBuilder(from)
		}
		hosts[from].NewFunctionBuilder().
			WithGoFunction(systemCall(f), f.ParamTypes(), f.ResultTypes()).Export(name)
		c.hasPoints = c.hasPoints || name == "stall"
	}
	for _, from := range slices.Sorted(maps.Keys(hosts)) {
		if _, err := hosts[from].Instantiate(context.Background()); err != nil {
			return nil, err
		}
	}
	if c.pool, err = newCommandPool(r, compiled); err != nil {
		return nil, err
	}
	return c, nil
}

// systemCall returns the implementation of a command's import.
func systemCall(f api.FunctionDefinition) api.GoFunc {
	_, name, _ := f.Import()
	call := kernel.Call(name)
	parameters := f.ParamTypes()
	return func(ctx context.Context, stack []uint64) {
		for i, t := range parameters {
			if t == api.ValueTypeI32 {
				stack[i] = uint64(uint32(stack[i])) // the upper 32 bits are undefined
			}
		}
		c := ctx.Value(callerKey{}).(*cpu)
		result := call(c.process, stack)
		if c.process.HasEnded() {
			panic(sys.NewExitError(0)) // wazero builds a stack trace for any other value
		}
		if len(stack) > 0 {
			stack[0] = result
		}
	}
}

func (c *command) HasPoints() bool { return c.hasPoints }

func (c *command) Run(p *kernel.Process) error {
	i, err := c.pool.acquire()
	if err != nil {
		return err
	}
	defer c.pool.release(i)
	module := i.module
	state := &cpu{process: p, memory: i.memory}
	defer func() { *state = cpu{memory: new(addressSpace)} }() // p must not see the next process
	ctx := context.WithValue(context.Background(), callerKey{}, state)
	global := func(name string) api.MutableGlobal {
		return module.ExportedGlobal(name).(api.MutableGlobal)
	}
	state.fuel = global(fuelName)
	state.wall = global(clockName(0))
	state.monotonic = global(clockName(1))
	p.Attach(state)
	defer p.ReadCounters()
	if _, err = module.ExportedFunction("_start").Call(ctx); err == nil {
		return errors.New("_start has returned")
	}
	return trapOf(err)
}

// trapOf shortens an error of wazero to its reason and the innermost functions. It keeps an error
// that the host has raised, whose type the kernel needs.
func trapOf(err error) error {
	var misuse interface{ BreaksContract() bool }
	if errors.As(err, &misuse) && misuse.BreaksContract() {
		return err
	}
	reason, stack, _ := strings.Cut(err.Error(), "\nwasm stack trace:\n")
	var calls []string
	for line := range strings.Lines(stack) {
		if name, _, ok := strings.Cut(strings.TrimLeft(line, "\t."), "("); ok {
			calls = append(calls, name)
		}
	}
	if len(calls) > 0 {
		reason += ", in " + strings.Join(calls[:min(len(calls), framesMax)], ", called by ")
	}
	return errors.New(reason)
}

// A cpu is a running command. It implements [kernel.CPU].
type cpu struct {
	process               *kernel.Process
	memory                *addressSpace
	fuel, wall, monotonic api.MutableGlobal
}

func (c *cpu) Memory() []byte { return c.memory.bytes }

func (c *cpu) Refuel(fraction uint64) { c.fuel.Set(fuelMax / fraction) }

// SetClocks never turns the monotonic clock back, although reading it has advanced it.
func (c *cpu) SetClocks(wall, monotonic int64) {
	ahead := max(0, int64(c.monotonic.Get())-monotonic)
	c.wall.Set(uint64(wall + ahead))
	c.monotonic.Set(uint64(monotonic + ahead))
}

// An addressSpace is the memory of a command. It implements wazero's experimental.LinearMemory.
type addressSpace struct {
	bytes    []byte
	reserved []byte // the addresses from the operating system, or nil if it has provided none
	shrinkTo int    // if not 0, the size that Reallocate uses instead of its argument
}

// Reallocate extends the memory with zeros to the given size.
func (s *addressSpace) Reallocate(size uint64) []byte {
	if s.shrinkTo != 0 {
		size = uint64(s.shrinkTo)
	}
	if s.reserved != nil {
		s.bytes = s.reserved[:size]
	} else {
		s.bytes = append(s.bytes, make([]byte, int(size)-len(s.bytes))...)
	}
	return s.bytes[:size:size]
}

// Free does nothing, because wazero calls it as soon as the command exits; see release.
func (s *addressSpace) Free() {}
