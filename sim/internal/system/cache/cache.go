// Package cache keeps what sim can produce again: its unpacked source, the builds of lab solutions
// and servers, and the machine code of WebAssembly modules.
//
// The cache is the directory raftkv in the user's cache directory. It has a subdirectory for each
// [Kind], which has a subdirectory for each entry. The modification time of an entry is the time of
// its last use. Processes share the cache without a lock.
//
//	cache.go  creating entries, and repairing damaged ones
//	trim.go   removing entries
package cache

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// A Kind is a group of entries.
type Kind string

// The kinds of entries.
const (
	Source  Kind = "source"
	Labs    Kind = "labs"
	Builds  Kind = "builds" // servers, and the tools that builds run
	Modules Kind = "modules"
)

// A Cache is the directory of a cache.
type Cache struct{ Dir string }

// User returns the user's cache. It fails if the user has no cache directory.
func User() (Cache, error) {
	dir, err := os.UserCacheDir()
	return Cache{filepath.Join(dir, "raftkv")}, err
}

// temporaryPrefix starts the name of a temporary cache.
const temporaryPrefix = ".raftkv-cache-"

// Temporary returns an empty cache in a new temporary directory, for use if the user's cache is
// unusable. If the caller does not remove the directory, a later call in another process does.
func Temporary() (Cache, error) {
	trimTemporary()
	dir, err := os.MkdirTemp("", temporaryPrefix) // other users can write to a predictable name
	if err == nil {
		dir, err = filepath.Abs(dir)
	}
	if err == nil {
		hold(dir)
	}
	return Cache{dir}, err
}

// IsWritable reports whether entries of a kind can be added.
func (c Cache) IsWritable(kind Kind) bool {
	dir := filepath.Join(c.Dir, string(kind))
	return os.MkdirAll(dir, 0o777) == nil && touch(dir) == nil
}

// Entry returns the directory for a key, which need not exist. No process removes the entry while
// this one runs. The caller is responsible for the contents, and calls [Cache.Trim] after it has
// added to them.
func (c Cache) Entry(kind Kind, key []byte) string {
	entry := filepath.Join(c.Dir, string(kind), fmt.Sprintf("%.8x", sha256.Sum256(key)))
	hold(entry)
	return entry
}

// draftPrefix starts the name of an entry that is being written or removed.
const draftPrefix = "tmp-"

// Fill is like [Cache.Entry], but also provides the contents. If the entry is missing, or if one of
// its files is missing or has changed, Fill calls write with an empty directory and moves the files
// from there to the entry. Each call for a key must write the same files.
func (c Cache) Fill(kind Kind, key []byte, write func(dir string) error) (string, error) {
	entry := c.Entry(kind, key)
	if isIntact(entry) {
		return entry, nil
	}
	if err := os.MkdirAll(filepath.Dir(entry), 0o777); err != nil {
		return "", err
	}
	draft, err := os.MkdirTemp(filepath.Dir(entry), draftPrefix)
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(draft)
	hold(draft)
	if err := write(draft); err != nil {
		return "", err
	}
	names, err := seal(draft)
	if err != nil {
		return "", err
	}
	// If the entry exists, it is damaged or another process was faster. It may be in use, so its
	// files are replaced one at a time. Windows cannot replace a file that is open.
	if os.Rename(draft, entry) != nil {
		if err := moveFiles(draft, entry, names); err != nil && !isIntact(entry) {
			return "", err
		}
	}
	c.Trim()
	return entry, nil
}

// sumsFile is the file of an entry that has a line with the checksum and the name of each other
// file, and then the checksum of those lines.
const sumsFile = ".sums"

// seal writes the sumsFile of a directory, and returns the names of all files with that one last.
func seal(dir string) (names []string, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			names = append(names, name)
		}
		return err
	})
	sums, readErr := checksums(dir, names)
	err = errors.Join(err, readErr, os.WriteFile(filepath.Join(dir, sumsFile), sums, 0o666))
	return append(names, sumsFile), err
}

// checksums returns the contents of the sumsFile for the named files of a directory.
func checksums(dir string, names []string) (sums []byte, err error) {
	for _, name := range names {
		data, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return nil, err
		}
		sums = fmt.Appendf(sums, "%08x %s\n", crc32.ChecksumIEEE(data), name)
	}
	return fmt.Appendf(sums, "%08x\n", crc32.ChecksumIEEE(sums)), nil
}

// isIntact reports whether the files of an entry match its sumsFile.
func isIntact(entry string) bool {
	want, _ := os.ReadFile(filepath.Join(entry, sumsFile))
	var names []string
	for line := range strings.SplitSeq(string(want), "\n") {
		if _, name, ok := strings.Cut(line, " "); ok {
			names = append(names, name)
		}
	}
	got, err := checksums(entry, names)
	return err == nil && bytes.Equal(got, want)
}

func moveFiles(from, to string, names []string) (err error) {
	for _, name := range names {
		target := filepath.Join(to, name)
		err = errors.Join(err, os.MkdirAll(filepath.Dir(target), 0o777),
			os.Rename(filepath.Join(from, name), target))
	}
	return err
}
