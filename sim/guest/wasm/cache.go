package wasm

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/tetratelabs/wazero"
)

// The compilation cache is the directory raftkv/modules in the user's cache directory. It has one
// entry, a subdirectory, per module. The modification time of an entry is the time of its last use.
// Processes share the cache without a lock: one that loses its entry compiles the module again.

// cacheMax is the size limit of the compilation cache in bytes. A Go module takes 10 to 40 MB.
const cacheMax = 256 << 20

// cacheDir returns the directory of a module's cache entry, or "" if the user has no cache
// directory.
func cacheDir(path string, code []byte) string {
	user, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	name := fmt.Sprintf("%.8x-%.40s", sha256.Sum256(code), filepath.Base(path))
	return filepath.Join(user, "raftkv", "modules", name)
}

// compileCached rewrites and compiles a module, using the cache entry in dir.
func compileCached(
	config wazero.RuntimeConfig, dir string, code []byte,
) (wazero.Runtime, wazero.CompiledModule, error) {
	if dir == "" {
		return nil, nil, errors.ErrUnsupported
	}
	cache, err := wazero.NewCompilationCacheWithDir(dir)
	if err != nil {
		return nil, nil, err
	}
	os.Chtimes(dir, time.Time{}, time.Now())
	var r wazero.Runtime
	var compiled wazero.CompiledModule
	if code, err = rewriteCached(dir, code); err == nil {
		r, compiled, err = compileWith(config.WithCompilationCache(cache), code)
	}
	if err != nil {
		os.RemoveAll(dir) // the entry may be damaged
		return nil, nil, err
	}
	trimCache(dir, cacheMax)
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

// trimCache removes the least recently used entries until the cache fits in limit bytes. It never
// removes the entry in use. It ignores errors, because the next process tries again.
func trimCache(inUse string, limit int64) {
	modules := filepath.Dir(inUse)
	// Earlier versions kept their entries one level up.
	entries := append(cacheEntries(modules), cacheEntries(filepath.Dir(modules))...)
	slices.SortFunc(entries, func(a, b cacheEntry) int { return b.used.Compare(a.used) })
	total := diskUsage(inUse)
	for _, e := range entries {
		if e.dir == inUse {
			continue
		}
		if total += diskUsage(e.dir); total > limit {
			os.RemoveAll(e.dir)
		}
	}
}

type cacheEntry struct {
	dir  string
	used time.Time
}

// cacheEntries returns the subdirectories of parent whose names start with 16 hexadecimal digits.
func cacheEntries(parent string) (entries []cacheEntry) {
	files, _ := os.ReadDir(parent)
	for _, f := range files {
		digits := len(f.Name()) - len(strings.TrimLeft(f.Name(), "0123456789abcdef"))
		if info, err := f.Info(); err == nil && f.IsDir() && digits == 16 {
			entries = append(entries, cacheEntry{filepath.Join(parent, f.Name()), info.ModTime()})
		}
	}
	return entries
}

// diskUsage returns the total size of the files under dir.
func diskUsage(dir string) (size int64) {
	filepath.WalkDir(dir, func(_ string, f fs.DirEntry, err error) error {
		if err != nil || f.IsDir() {
			return nil
		}
		if info, err := f.Info(); err == nil {
			size += info.Size()
		}
		return nil
	})
	return size
}
