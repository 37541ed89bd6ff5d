package wasmbuild

import (
	"os"
	"path/filepath"
	"testing"

	"raftkv/sim/internal/system/cache"
)

func TestCacheIsKeyedByContents(t *testing.T) {
	for _, name := range []string{"XDG_CACHE_HOME", "HOME", "LocalAppData"} {
		t.Setenv(name, t.TempDir())
	}
	fills := 0
	for i, c := range []struct {
		text, version string
		fills         int
		thenLost      bool // a power loss then leaves the module empty
	}{
		{"a", "go1", 1, false}, {"a", "go1", 1, false}, {"b", "go1", 2, false}, {"a", "go2", 3, false},
		{"a", "go1", 3, true}, {"a", "go1", 4, false},
	} {
		source := t.TempDir()
		os.WriteFile(filepath.Join(source, "raft.go"), []byte(c.text), 0o666)
		key, _ := TreeKey(os.DirFS(source), c.version)
		entry, err := Cached(cache.Labs, key, func(dir string) error {
			fills++
			return os.WriteFile(filepath.Join(dir, moduleName), []byte(c.text), 0o666)
		})
		got, _ := os.ReadFile(filepath.Join(entry, moduleName))
		if err != nil || string(got) != c.text || fills != c.fills {
			t.Errorf("build %d: got %q, %v after %d fills; want %+v", i, got, err, fills, c)
		}
		if c.thenLost {
			os.Truncate(filepath.Join(entry, moduleName), 0)
		}
	}
}
