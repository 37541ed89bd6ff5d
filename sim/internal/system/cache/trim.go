package cache

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// The cache keeps the most recently used entries up to sizeMax bytes, and any entry used within
// gracePeriod. A process marks its entries as used every touchInterval.
const (
	sizeMax       = 4 << 30 // a large server and its machine code take up to 1 GB
	gracePeriod   = 5 * time.Minute
	touchInterval = time.Minute
)

// held is the set of directories that this process uses.
var held struct {
	dirs  sync.Map
	start sync.Once
}

// hold marks a directory as used, now and until the process exits.
func hold(dir string) {
	touch(dir)
	held.dirs.Store(dir, nil)
	held.start.Do(func() {
		go func() {
			for range time.Tick(touchInterval) {
				for dir := range held.dirs.Range {
					touch(dir.(string))
				}
			}
		}()
	})
}

// touch marks a directory as used. A read-only one cannot be marked, but cannot be removed either.
func touch(dir string) error { return os.Chtimes(dir, time.Time{}, time.Now()) }

// Trim removes the least recently used entries beyond the size limit, and the drafts of killed
// processes. It ignores errors, because the next process tries again.
func (c Cache) Trim() { c.trim(sizeMax) }

func (c Cache) trim(limit int64) {
	var entries []directory
	// Old releases had entries at the top.
	for _, kind := range []Kind{Source, Labs, Builds, Modules, "."} {
		entries = append(entries, directories(filepath.Join(c.Dir, string(kind)))...)
	}
	slices.SortFunc(entries, func(a, b directory) int { return b.used.Compare(a.used) })
	for _, e := range entries {
		name := filepath.Base(e.path)
		switch {
		case strings.HasPrefix(name, draftPrefix) && e.isIdle():
			os.RemoveAll(e.path)
		case entryName.MatchString(name):
			limit -= sizeOf(e.path)
			if limit < 0 && e.isIdle() {
				// Rename first, so that a process that needs the entry writes a new one.
				draft := filepath.Join(filepath.Dir(e.path), draftPrefix+name)
				os.Rename(e.path, draft)
				os.RemoveAll(draft)
			}
		}
	}
}

// entryName matches the names that any release gives to an entry.
var entryName = regexp.MustCompile(`^[0-9a-f]{16}([0-9a-f]{8}|-.*)?$`)

// trimTemporary removes the temporary caches of processes that have exited.
func trimTemporary() {
	for _, d := range directories(os.TempDir()) {
		if strings.HasPrefix(filepath.Base(d.path), temporaryPrefix) && d.isIdle() {
			os.RemoveAll(d.path)
		}
	}
}

type directory struct {
	path string
	used time.Time
}

func (d directory) isIdle() bool { return time.Since(d.used) > gracePeriod }

// directories returns the subdirectories of parent.
func directories(parent string) (all []directory) {
	entries, _ := os.ReadDir(parent)
	for _, e := range entries {
		if info, err := e.Info(); err == nil && e.IsDir() {
			all = append(all, directory{filepath.Join(parent, e.Name()), info.ModTime()})
		}
	}
	return all
}

// sizeOf returns the total size of the files under dir.
func sizeOf(dir string) (size int64) {
	filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return nil
		}
		if info, err := e.Info(); err == nil {
			size += info.Size()
		}
		return nil
	})
	return size
}
