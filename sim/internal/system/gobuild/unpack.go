package gobuild

import (
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"raftkv/sim/internal/system/cache"
)

// goMod and goSum are copies of the files at the module root, because no package can embed the
// originals. The copy of go.mod omits test-only requirements. A test compares the copies with the
// originals and rewrites them with -update.
var (
	//go:embed go.mod.txt
	goMod []byte
	//go:embed go.sum.txt
	goSum []byte
)

// workFile is the workspace file in the unpacked source. It makes raftkv available to a build that
// runs in another directory.
const workFile = "go.work"

// ErrNoSource reports that there is no local source and that the binary embeds none.
var ErrNoSource = errors.New("this binary does not embed the source of raftkv: run it in a " +
	"checkout, or use a sim installed with go install ./sim")

// A Tree is a set of embedded files and its directory relative to the root of the module.
type Tree struct {
	Dir   string
	Files fs.FS
}

// source is the embedded source of this process. All builds share one unpacked copy.
var source struct {
	sync.Mutex
	trees []Tree

	root       string // "" until the source is unpacked
	temporary  string // the directory to remove if the cache was unusable
	buildCache string // fallback for a GOCACHE that is also unusable
}

// Register sets the source that [Unpack] writes. The main package calls it, because only that
// package can embed its own files.
func Register(trees ...Tree) {
	source.Lock()
	defer source.Unlock()
	source.trees = trees
}

// Unpack writes the embedded source to raftkv/source/HASH in the user's cache directory and returns
// that directory. If the cache is missing or read-only, it uses a temporary directory instead. The
// caller must call [Release] when it no longer needs the files.
func Unpack() (root string, err error) {
	source.Lock()
	defer source.Unlock()
	if source.root != "" {
		return source.root, nil
	}
	files, err := readTrees(source.trees)
	if err != nil {
		return "", err
	}
	user, cacheErr := cache.User()
	if cacheErr == nil {
		source.root, cacheErr = writeCopy(user, files)
	}
	if cacheErr != nil {
		if err := unpackTemporary(files); err != nil {
			return "", fmt.Errorf("cannot unpack the source of raftkv: %w; %w", cacheErr, err)
		}
	}
	return source.root, nil
}

// unpackTemporary writes the files to a new temporary directory. The caller holds the lock.
func unpackTemporary(files map[string][]byte) error {
	temporary, err := cache.Temporary()
	if err != nil {
		return err
	}
	root, err := writeCopy(temporary, files)
	if err != nil {
		os.RemoveAll(temporary.Dir)
		return err
	}
	source.root = root
	source.temporary = temporary.Dir
	// The build cache is normally in the user's cache directory too, and go build needs one.
	goCache, _ := exec.Command("go", "env", "GOCACHE").Output()
	if !isWritable(strings.TrimSpace(string(goCache))) {
		source.buildCache = filepath.Join(temporary.Dir, "go-build")
	}
	return nil
}

// Release ends the use of the unpacked source, and removes it if it is in a temporary directory.
func Release() {
	source.Lock()
	defer source.Unlock()
	if source.temporary != "" {
		os.RemoveAll(source.temporary)
	}
	source.root = ""
	source.temporary = ""
	source.buildCache = ""
}

func isUnpacked(dir string) bool {
	source.Lock()
	defer source.Unlock()
	return source.root != "" && dir == source.root
}

func isTemporary() bool {
	source.Lock()
	defer source.Unlock()
	return source.temporary != ""
}

func temporaryBuildCache() string {
	source.Lock()
	defer source.Unlock()
	return source.buildCache
}

var goDirective = regexp.MustCompile(`(?m)^go \S+`)

// readTrees returns the files of a complete module, without tests, by their slash-separated paths.
func readTrees(trees []Tree) (map[string][]byte, error) {
	if len(trees) == 0 {
		return nil, ErrNoSource
	}
	files := map[string][]byte{
		"go.mod": goMod,
		"go.sum": goSum,
		workFile: fmt.Appendf(nil, "%s\n\nuse .\n", goDirective.Find(goMod)),
	}
	for _, t := range trees {
		err := fs.WalkDir(t.Files, ".", func(name string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() && !strings.HasSuffix(name, "_test.go") {
				files[path.Join(t.Dir, name)], err = fs.ReadFile(t.Files, name)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return files, nil
}

// writeCopy returns the entry of a cache that holds the files.
func writeCopy(c cache.Cache, files map[string][]byte) (string, error) {
	var key []byte
	for _, name := range slices.Sorted(maps.Keys(files)) {
		key = fmt.Appendf(key, "%s %d\n%s", name, len(files[name]), files[name])
	}
	return c.Fill(cache.Source, key, func(dir string) error { return WriteFiles(dir, files) })
}

// WriteFiles writes files, given by their slash-separated paths, below a directory.
func WriteFiles(dir string, files map[string][]byte) error {
	for name, data := range files {
		name = filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(name), 0o777); err != nil {
			return err
		}
		if err := os.WriteFile(name, data, 0o666); err != nil {
			return err
		}
	}
	return nil
}

// isWritable reports whether dir is an absolute path in which files can be created.
func isWritable(dir string) bool {
	if !filepath.IsAbs(dir) || os.MkdirAll(dir, 0o777) != nil {
		return false
	}
	probe, err := os.MkdirTemp(dir, "tmp-")
	return err == nil && os.Remove(probe) == nil
}
