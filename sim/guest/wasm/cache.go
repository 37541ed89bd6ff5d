package wasm

import (
	"crypto/sha256"
	"errors"
	"fmt"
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

// cacheMax is the size limit of the compilation cache in bytes. A Go module takes 20 to 40 MB.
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

// compileCached is like [compileWith], but reads or writes the cache entry in dir.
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
	r, compiled, err := compileWith(config.WithCompilationCache(cache), code)
	if err != nil {
		os.RemoveAll(dir) // the entry may be damaged
		return nil, nil, err
	}
	trimCache(dir, cacheMax)
	return r, compiled, nil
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
