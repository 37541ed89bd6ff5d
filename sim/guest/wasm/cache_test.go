package wasm

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestTrimCache(t *testing.T) {
	root := t.TempDir()
	entries := []struct { // of 100 bytes each, most recently used first
		dir  string
		kept bool
	}{
		{"modules/1111111111111111-a.wasm", true},
		{"2222222222222222", true},
		{"modules/3333333333333333-b.wasm", false},
		{"4444444444444444", false},
		{"modules/5555555555555555-in-use.wasm", true},
		{"source/6666666666666666", true},
		{"modules/notes", true},
	}
	for age, e := range entries {
		dir := filepath.Join(root, e.dir)
		if err := os.MkdirAll(filepath.Join(dir, "wazero"), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "wazero", "code"), make([]byte, 100), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(dir, time.Time{}, time.Unix(1e9-int64(age)*60, 0)); err != nil {
			t.Fatal(err)
		}
	}
	trimCache(filepath.Join(root, entries[4].dir), 350)
	for _, e := range entries {
		if _, err := os.Stat(filepath.Join(root, e.dir)); (err == nil) != e.kept {
			t.Errorf("%s: %v, want kept = %v", e.dir, err, e.kept)
		}
	}
}

// TestCache checks that copies of a module share an entry, and that a damaged entry is replaced.
func TestCache(t *testing.T) {
	useTemporaryCache(t)
	code := appendSection(example(t), customSection, append(appendName(nil, "pad"), make([]byte, cacheThreshold)...))
	loadFrom := func(path string) (cached []string) {
		t.Helper()
		if _, err := load(path, code); err != nil {
			t.Fatal(err)
		}
		cached, _ = filepath.Glob(filepath.Join(filepath.Dir(cacheDir(path, nil)), "*", "wazero*", "*"))
		return cached
	}
	if len(loadFrom("a/raft.wasm")) == 0 {
		t.Skip("wazero interprets modules on this platform")
	}
	cached := loadFrom("b/raft.wasm")
	if len(cached) != 1 {
		t.Fatalf("the cache holds %q, want one file", cached)
	}
	if err := os.WriteFile(cached[0], []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	loadFrom("a/raft.wasm")
	loadFrom("a/raft.wasm")
	if data, err := os.ReadFile(cached[0]); err != nil || strings.HasPrefix(string(data), "damaged") {
		t.Errorf("the damaged entry was not replaced: %v", err)
	}
}

// TestRewriteCached checks that a damaged copy of the rewritten module is not used.
func TestRewriteCached(t *testing.T) {
	dir, code := t.TempDir(), example(t)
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
