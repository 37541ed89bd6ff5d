package wasm

import (
	"cmp"
	"context"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/experimental"
)

// memoryMax is the memory limit of a server, in 64 KB pages.
const memoryMax = 256 << 20 >> 16

// cacheThreshold is the size in bytes above which a module's compiled code is cached. Compiling
// a 9 MB Go program takes three seconds.
const cacheThreshold = 1 << 20

// compile compiles a module to machine code. For a large module, it caches the result in the user's
// cache directory.
func compile(code []byte) (wazero.Runtime, wazero.CompiledModule, error) {
	config := wazero.NewRuntimeConfig().WithMemoryLimitPages(memoryMax)
	if isCommand(code) {
		config = config.WithMemoryLimitPages(commandMemoryMax)
	}
	if len(code) > cacheThreshold {
		if r, compiled, err := compileCached(config, code); err == nil {
			return r, compiled, nil
		}
	}
	rewritten, err := rewrite(code)
	if err == nil {
		var r wazero.Runtime
		var compiled wazero.CompiledModule
		if r, compiled, err = compileWith(config, rewritten); err == nil {
			return r, compiled, nil
		}
	}
	// Prefer the error for the original module, whose indexes and offsets the user can look up.
	_, _, original := compileWith(config, code)
	return nil, nil, cmp.Or(original, err)
}

// rewrite returns the module in the form in which it runs.
func rewrite(code []byte) ([]byte, error) {
	code, ok := withYieldPoints(adaptGo(code))
	if !ok {
		return nil, errors.New("cannot decode its instructions")
	}
	code, _ = optimize(code) // last, so that it does not affect how much work a call counts
	if isCommand(code) {
		code, _ = exportGlobals(code) // for its pool
	}
	return code, nil
}

func compileWith(
	config wazero.RuntimeConfig, code []byte,
) (wazero.Runtime, wazero.CompiledModule, error) {
	ctx := context.Background()
	if len(code) > cacheThreshold {
		ctx = experimental.WithCompilationWorkers(ctx, workers())
	}
	r := wazero.NewRuntimeWithConfig(ctx, config)
	compiled, err := r.CompileModule(ctx, code)
	return r, compiled, err
}

// workersMax limits the goroutines that translate a module. Each keeps the memory that its largest
// function has needed.
const workersMax = 8

func workers() int { return min(runtime.GOMAXPROCS(0), workersMax) }

// inParallel calls do for each index below n, and returns when all calls have returned.
func inParallel(n int, do func(i int)) {
	var taken atomic.Int64
	var group sync.WaitGroup
	for range workers() {
		group.Go(func() {
			for i := taken.Add(1) - 1; i < int64(n); i = taken.Add(1) - 1 {
				do(int(i))
			}
		})
	}
	group.Wait()
}
