package labbuild

import (
	"fmt"
	"io/fs"
	"os"
	"sync"

	"raftkv/sim/internal/cache"
)

// temporaryCache is used by all builds of a process if the user's cache is not writable.
var temporaryCache = sync.OnceValues(cache.Temporary)

// cached returns the cache entry for a source tree and a version of Go; see [cache.Cache.Fill].
func cached(source, version string, write func(dir string) error) (entry string, err error) {
	key, tree := fmt.Appendln(nil, version), os.DirFS(source)
	err = fs.WalkDir(tree, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		text, err := fs.ReadFile(tree, name)
		key = fmt.Appendf(key, "%s %d\n%s", name, len(text), text)
		return err
	})
	if err != nil {
		return "", err
	}
	c, err := cache.User()
	if err != nil || !c.IsWritable(cache.Labs) {
		if c, err = temporaryCache(); err != nil {
			return "", err
		}
	}
	return c.Fill(cache.Labs, key, write)
}
