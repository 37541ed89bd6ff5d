package wasm

import (
	"cmp"
	"context"
	"errors"

	"github.com/tetratelabs/wazero"
)

// memoryMax is the memory limit of a server, in 64 KB pages.
const memoryMax = 256 << 20 >> 16

// cacheThreshold is the size in bytes above which a module's compiled code is cached. Compiling
// a 9 MB Go program takes three seconds.
const cacheThreshold = 1 << 20

// compile compiles a module to machine code. For a large module, it caches the result in the user's
// cache directory.
func compile(path string, code []byte) (wazero.Runtime, wazero.CompiledModule, error) {
	config := wazero.NewRuntimeConfig().WithMemoryLimitPages(memoryMax)
	instrumented, ok := withYieldPoints(code)
	if ok && len(code) > cacheThreshold {
		r, compiled, err := compileCached(config, cacheDir(path, instrumented), instrumented)
		if err == nil {
			return r, compiled, nil
		}
	}
	err := errors.New("cannot decode its instructions")
	if ok {
		var r wazero.Runtime
		var compiled wazero.CompiledModule
		if r, compiled, err = compileWith(config, instrumented); err == nil {
			return r, compiled, nil
		}
	}
	// Prefer the error for the original module, whose indexes and offsets the user can look up.
	_, _, original := compileWith(config, code)
	return nil, nil, cmp.Or(original, err)
}

func compileWith(
	config wazero.RuntimeConfig, code []byte,
) (wazero.Runtime, wazero.CompiledModule, error) {
	ctx := context.Background()
	r := wazero.NewRuntimeWithConfig(ctx, config)
	compiled, err := r.CompileModule(ctx, code)
	return r, compiled, err
}
