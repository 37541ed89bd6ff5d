package wasm

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"

	"github.com/tetratelabs/wazero"

	"raftkv/sim/internal/system/cache"
)

// compileCached rewrites and compiles a module, using its entry in the user's cache.
func compileCached(
	config wazero.RuntimeConfig, code []byte,
) (wazero.Runtime, wazero.CompiledModule, error) {
	user, err := cache.User()
	if err != nil {
		return nil, nil, err
	}
	dir := user.Entry(cache.Modules, code)
	machineCode, err := wazero.NewCompilationCacheWithDir(dir)
	if err != nil {
		return nil, nil, err
	}
	var r wazero.Runtime
	var compiled wazero.CompiledModule
	if code, err = rewriteCached(dir, code); err == nil {
		r, compiled, err = compileWith(config.WithCompilationCache(machineCode), code)
	}
	if err != nil {
		os.RemoveAll(dir) // the entry may be damaged
		return nil, nil, err
	}
	user.Trim()
	return r, compiled, nil
}

// rewriteCached is like [rewrite], but keeps the result in the cache entry in dir. Only the binary
// that wrote the result uses it, because another one may rewrite modules differently.
func rewriteCached(dir string, code []byte) ([]byte, error) {
	self, _ := os.Executable()
	info, err := os.Stat(self)
	if err != nil {
		return rewrite(code)
	}
	// The file starts with a checksum of the binary's identity and the rest of the file.
	identity := fmt.Sprint(self, info.Size(), info.ModTime().UnixNano())
	header := func(code []byte) []byte {
		sum := sha256.Sum256(fmt.Append(nil, identity, crc32.ChecksumIEEE(code)))
		return sum[:]
	}
	file := filepath.Join(dir, "rewritten")
	if data, _ := os.ReadFile(file); len(data) > sha256.Size &&
		bytes.Equal(data[:sha256.Size], header(data[sha256.Size:])) {
		return data[sha256.Size:], nil
	}
	if code, err = rewrite(code); err == nil {
		os.WriteFile(file, append(header(code), code...), 0o600) // checked when it is read
	}
	return code, err
}
