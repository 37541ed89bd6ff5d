package wasm

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
)

// program is a module that has been compiled, for all servers of all runs.
type program struct {
	runtime wazero.Runtime
	code    wazero.CompiledModule
	globals int
	threads bool
	image   image

	mu   sync.Mutex
	idle map[uint32][]*instance // by the size of their memory
}

// image is the state of a module between two steps.
type image struct {
	memory  []byte
	globals []uint64
}

func (g *image) size() uint32 { return uint32(len(g.memory)) }

func load(path string, code []byte) (*program, error) {
	if err := headed(code); err != nil {
		return nil, err
	}
	code, globals := exportGlobals(code)
	p := &program{globals: globals}
	var err error
	if p.runtime, p.code, err = compile(path, code); err != nil {
		if strings.Contains(err.Error(), "invalid byte for limits: 0x4") {
			return nil, errors.New("the module is built for wasm64; want wasm32")
		}
		return nil, fmt.Errorf("invalid WebAssembly module: %w", err)
	}
	if err := p.fit(); err != nil {
		return nil, err
	}
	p.threads = p.exports("threads")
	if err := p.serve(context.Background()); err != nil {
		return nil, err
	}
	return p, p.warmUp()
}

// headed says what is wrong with the first bytes of a file.
func headed(code []byte) error {
	switch {
	case len(code) > 1 && string(code[:2]) == "\x1f\x8b":
		return errors.New("the file is compressed with gzip; decompress it first")
	case len(code) < 8 || string(code[:4]) != "\x00asm":
		return errors.New("not a WebAssembly module")
	case code[4] != 1 || code[6] != 0:
		return errors.New("the file is a WebAssembly component, not a module; build for wasip1 " +
			"instead of wasip2")
	}
	return nil
}

func (p *program) exports(function string) bool {
	_, known := p.code.ExportedFunctions()[function]
	return known
}

// imports reports whether the module calls a function of the simulator.
func (p *program) imports(function string) bool {
	return slices.ContainsFunc(p.code.ImportedFunctions(), func(f api.FunctionDefinition) bool {
		from, name, _ := f.Import()
		return from == "sim" && name == function
	})
}

// serve defines all functions that the module imports.
func (p *program) serve(ctx context.Context) error {
	hosts := map[string]wazero.HostModuleBuilder{}
	for _, f := range p.code.ImportedFunctions() {
		from, name, _ := f.Import()
		does := functionNamed(from, name)
		if hosts[from] == nil {
			hosts[from] = p.runtime.NewHostModuleBuilder(from)
		}
		parameters := f.ParamTypes()
		hosts[from].NewFunctionBuilder().WithGoModuleFunction(
			api.GoModuleFunc(func(ctx context.Context, _ api.Module, stack []uint64) {
				for i, t := range parameters {
					if t == api.ValueTypeI32 {
						stack[i] = uint64(uint32(stack[i])) // the other half can be anything
					}
				}
				does(ctx.Value(caller{}).(*instance), stack)
			}), parameters, f.ResultTypes()).Export(name)
	}
	for _, from := range slices.Sorted(maps.Keys(hosts)) {
		if _, err := hosts[from].Instantiate(ctx); err != nil {
			return err
		}
	}
	return nil
}

// caller is the key by which a context has the instance that calls.
type caller struct{}

// roomMin is room for most of what the simulator hands over.
const roomMin = 32 << 10

// warmUp loads the module once, and keeps what it is then.
func (p *program) warmUp() (err error) {
	defer func() {
		if value := recover(); value != nil {
			err = fmt.Errorf("the module failed to initialize: %v", value)
		}
	}()
	i, err := p.instantiate()
	if err != nil {
		return err
	}
	if p.exports("_initialize") {
		i.call("_initialize")
	}
	i.call("room", roomMin) // many ask for more memory at their first call
	p.image.memory = append([]byte(nil), i.all()...)
	p.image.globals = i.globalValues()
	p.idle = map[uint32][]*instance{p.image.size(): {i}}
	return nil
}

func (p *program) instantiate() (*instance, error) {
	i := &instance{
		program: p, calls: map[string]api.Function{}, now: 1, random: func(int) int { return 1 },
	}
	i.ctx = context.WithValue(context.Background(), caller{}, i)
	config := wazero.NewModuleConfig().WithName("").WithStartFunctions()
	var err error
	if i.module, err = p.runtime.InstantiateModule(i.ctx, p.code, config); err != nil {
		return nil, fmt.Errorf("it cannot be loaded: %w", err)
	}
	i.turns, _ = i.module.ExportedGlobal(turnsName).(api.MutableGlobal)
	if i.memory = i.module.Memory(); i.memory == nil {
		return nil, errors.New("the module defines no memory")
	}
	return i, nil
}

// take returns an instance that is as the image, but may have more memory.
func (p *program) take(size uint32) *instance {
	p.mu.Lock()
	var i *instance
	if idle := p.idle[size]; len(idle) > 0 {
		i, p.idle[size] = idle[len(idle)-1], idle[:len(idle)-1]
	}
	p.mu.Unlock()
	if i == nil {
		var err error
		if i, err = p.instantiate(); err != nil {
			panic(err.Error())
		}
		i.memory.Grow((size - i.memory.Size()) >> 16)
	}
	clear(i.all()[copy(i.all(), p.image.memory):])
	i.setGlobals(p.image.globals)
	return i
}

// giveBack keeps an instance for another server, unless its memory has grown: it cannot shrink, and
// a module may see how large it is.
func (p *program) giveBack(i *instance) {
	i.server = nil
	if i.broken || i.memory.Size() != p.image.size() {
		i.module.Close(i.ctx)
		return
	}
	p.keep(i)
}

// keep keeps an instance for others that need as much memory.
func (p *program) keep(i *instance) {
	p.mu.Lock()
	p.idle[i.memory.Size()] = append(p.idle[i.memory.Size()], i)
	p.mu.Unlock()
}

// instance is a module with its memory: one server, from a start to the next crash.
type instance struct {
	*program
	module api.Module
	memory api.Memory
	turns  api.MutableGlobal // of loops in this call; nil if nobody counts them
	ctx    context.Context
	calls  map[string]api.Function
	server *server
	stack  [4]uint64
	said   []byte    // the last that it has printed
	unsaid int       // how many bytes before that are forgotten
	broken bool      // a call has not returned
	room   [2]uint64 // where the simulator last put something, and how much
	inner  []byte    // what it has last called its inner state

	now, ahead int64 // what its clocks show, see [guest.Program]
	wake       int64 // when it wants to run again; 0 for never
	idle       bool  // all its threads wait
	sleeps     int   // in this call, for nothing but time
	random     func(n int) int
}

// all returns the whole memory.
func (i *instance) all() []byte {
	all, _ := i.memory.Read(0, i.memory.Size())
	return all
}

func (i *instance) globalValues() (values []uint64) {
	for g := range i.globals {
		values = append(values, i.module.ExportedGlobal(globalName(g)).Get())
	}
	return values
}

func (i *instance) setGlobals(values []uint64) {
	for g, value := range values {
		if global, changes := i.module.ExportedGlobal(globalName(g)).(api.MutableGlobal); changes {
			global.Set(value)
		}
	}
}

// call calls an exported function.
func (i *instance) call(function string, arguments ...uint64) uint64 {
	f := i.calls[function]
	if f == nil {
		f = i.module.ExportedFunction(function)
		i.calls[function] = f
	}
	copy(i.stack[:], arguments)
	i.sleeps = 0
	if i.turns != nil {
		i.turns.Set(0)
	}
	if err := f.CallWithStack(i.ctx, i.stack[:]); err != nil {
		i.broken = true
		panic(i.bugOf(err))
	}
	if function == "room" {
		i.room = [2]uint64{i.stack[0], arguments[0]}
	}
	return i.stack[0]
}
