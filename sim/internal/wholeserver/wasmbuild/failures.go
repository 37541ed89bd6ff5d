package wasmbuild

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftkv/sim/internal/system/cache"
)

// failuresName is the file of a cache entry that maps import paths to the compiler's messages.
const failuresName = "failures.json"

// cachingFailures returns a function that is like compile, but does not repeat a build in which
// immutable packages lack declarations. The go command does not cache failures, so the attempts
// that lead to the ports of dependencies would recur after each edit.
//
// If such packages fail, the error omits all others, so that ports do not depend on the cache.
func (b *builder) cachingFailures(compile func(module string) error) func(module string) error {
	return func(module string) error {
		isImmutable, key := b.immutablePackages()
		if known := b.failuresIn(cachedMessages(key)); known != nil {
			return known
		}
		err := b.withFailures(compile(module))
		failed, ok := errors.AsType[*compileError](err)
		if !ok {
			return err
		}
		messages := map[string]string{}
		for _, f := range failed.failures {
			// Other failures may be temporary, such as those of a full disk.
			if isImmutable[f.ImportPath] && strings.Contains(f.messages, ": undefined") {
				messages[f.ImportPath] = f.messages
			}
		}
		if len(messages) == 0 {
			return err
		}
		Cached(cache.Builds, key, func(dir string) error { // a failure only slows the next build
			text, _ := json.Marshal(messages) // strings always encode
			return os.WriteFile(filepath.Join(dir, failuresName), text, 0o666)
		})
		return b.failuresIn(messages)
	}
}

// immutablePackages returns the import paths of the packages that no edit of the program's source
// can affect, and a cache key for their versions and current ports.
func (b *builder) immutablePackages() (isImmutable map[string]bool, key []byte) {
	isImmutable = map[string]bool{}
	key = append([]byte(failuresName), b.key...)
	isMutable := func(path string) bool { return !isImmutable[path] }
	for _, p := range b.packages {
		if p.Standard {
			isImmutable[p.ImportPath] = true
		} else if b.isDownloaded(p) && !isClient(p) && !slices.ContainsFunc(p.Imports, isMutable) {
			isImmutable[p.ImportPath] = true
			key = fmt.Appendln(key, p.ImportPath, p.Dir, p.Module.Version, p.GoFiles)
		}
	}
	return isImmutable, key
}

// cachedMessages returns the contents of the file [failuresName] for a key, or nil.
func cachedMessages(key []byte) (messages map[string]string) {
	entry, err := Cached(cache.Builds, key, func(string) error { return fs.ErrNotExist })
	if err == nil {
		text, _ := os.ReadFile(filepath.Join(entry, failuresName)) // the cache has verified it
		json.Unmarshal(text, &messages)
	}
	return messages
}

// failuresIn returns a [*compileError] for the packages that have messages, or nil if none has.
func (b *builder) failuresIn(messages map[string]string) error {
	var failures []failure
	for _, p := range b.packages {
		if text, ok := messages[p.ImportPath]; ok {
			failures = append(failures, failure{p, text})
		}
	}
	if failures == nil {
		return nil
	}
	return &compileError{failures}
}
