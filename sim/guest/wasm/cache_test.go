package wasm

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestCache checks that copies of a module share an entry, and that a damaged entry is replaced.
func TestCache(t *testing.T) {
	useTemporaryCache(t)
	code := appendSection(example(t), customSection, append(appendName(nil, "pad"), make([]byte, cacheThreshold)...))
	loadAgain := func() (cached []string) {
		t.Helper()
		if _, err := load(code); err != nil {
			t.Fatal(err)
		}
		user, _ := os.UserCacheDir()
		cached, _ = filepath.Glob(filepath.Join(user, "raftkv", "modules", "*", "wazero*", "*"))
		return cached
	}
	if len(loadAgain()) == 0 {
		t.Skip("wazero interprets modules on this platform")
	}
	cached := loadAgain()
	if len(cached) != 1 {
		t.Fatalf("the cache holds %q, want one file", cached)
	}
	if err := os.WriteFile(cached[0], []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	loadAgain()
	loadAgain()
	if data, err := os.ReadFile(cached[0]); err != nil || strings.HasPrefix(string(data), "damaged") {
		t.Errorf("the damaged entry was not replaced: %v", err)
	}
}

// TestRewriteCached checks that a damaged copy of the rewritten module is not used.
func TestRewriteCached(t *testing.T) {
	dir := t.TempDir()
	code := example(t)
	want, err := rewriteCached(dir, code)
	if err != nil {
		t.Fatal(err)
	}
	if got, _ := rewriteCached(dir, module{}.code()); !bytes.Equal(got, want) {
		t.Error("the cached copy is not used")
	}
	file := filepath.Join(dir, "rewritten")
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	data[len(data)/2] ^= 1
	if err := os.WriteFile(file, data, 0o600); err != nil {
		t.Fatal(err)
	}
	if got, _ := rewriteCached(dir, code); !bytes.Equal(got, want) {
		t.Error("the damaged copy is used")
	}
}
