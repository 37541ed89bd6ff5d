package cache

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

func writeFile(name, text string) error {
	return errors.Join(os.MkdirAll(filepath.Dir(name), 0o777), os.WriteFile(name, []byte(text), 0o666))
}

// A filler fills entries with files that depend on the key.
type filler struct {
	Cache
	writes atomic.Int64
}

// fill fills the entry for a key and checks its files.
func (f *filler) fill(t *testing.T, key string) string {
	files := map[string]string{}
	for i := range 20 {
		files[fmt.Sprintf("%d/a %d.go", i%5, i)] = strings.Repeat(key, 1000*i)
	}
	entry, err := f.Fill(Labs, []byte(key), func(dir string) (err error) {
		f.writes.Add(1)
		for name, text := range files {
			err = errors.Join(err, writeFile(filepath.Join(dir, name), text))
		}
		return err
	})
	for name, want := range files {
		got, readErr := os.ReadFile(filepath.Join(entry, name))
		if err != nil || readErr != nil || string(got) != want {
			t.Errorf("%s is wrong: %v, %v", name, err, readErr)
		}
	}
	return entry
}

func TestFillRepairsDamage(t *testing.T) {
	const file = "2/a 2.go"
	sameSize := strings.Repeat("b", 2000)
	for name, c := range map[string]struct {
		edit   func(entry string) error
		writes int64
	}{
		"added file":   {func(e string) error { return writeFile(filepath.Join(e, "failure.toml"), "x") }, 1},
		"empty file":   {func(e string) error { return os.Truncate(filepath.Join(e, file), 0) }, 2},
		"edited file":  {func(e string) error { return writeFile(filepath.Join(e, file), sameSize) }, 2},
		"no directory": {func(e string) error { return os.RemoveAll(filepath.Join(e, "1")) }, 2},
		"no sums":      {func(e string) error { return os.Remove(filepath.Join(e, sumsFile)) }, 2},
		"empty sums":   {func(e string) error { return os.Truncate(filepath.Join(e, sumsFile), 0) }, 2},
	} {
		f := filler{Cache: Cache{t.TempDir()}}
		if err := c.edit(f.fill(t, "a")); err != nil {
			t.Fatal(err)
		}
		f.fill(t, "a")
		f.fill(t, "a")
		if f.writes.Load() != c.writes {
			t.Errorf("%s: the entry is written %d times, want %d", name, f.writes.Load(), c.writes)
		}
	}
}

func TestConcurrentFills(t *testing.T) {
	f := filler{Cache: Cache{t.TempDir()}}
	var writers sync.WaitGroup
	for i := range 8 {
		writers.Go(func() { f.fill(t, "ab"[i%2:][:1]) })
	}
	writers.Wait()
	if entries := directories(filepath.Join(f.Dir, string(Labs))); len(entries) != 2 {
		t.Errorf("the cache contains %v, want two entries", entries)
	}
}

func TestFailedFillLeavesNothing(t *testing.T) {
	c := Cache{t.TempDir()}
	_, err := c.Fill(Labs, nil, func(dir string) error {
		return errors.Join(writeFile(filepath.Join(dir, "half"), ""), errors.ErrUnsupported)
	})
	if left := directories(filepath.Join(c.Dir, string(Labs))); !errors.Is(err, errors.ErrUnsupported) || left != nil {
		t.Errorf("got %v, and the cache contains %v", err, left)
	}
}

// createAged creates a directory of 100 bytes that was last used a while ago.
func createAged(t *testing.T, dir string, age time.Duration) {
	err := writeFile(filepath.Join(dir, "a", "file"), strings.Repeat("x", 100))
	if err = errors.Join(err, os.Chtimes(dir, time.Time{}, time.Now().Add(-age))); err != nil {
		t.Fatal(err)
	}
}

func TestTrim(t *testing.T) {
	for _, limit := range []int64{0, 250, 350, 1000} {
		c := Cache{t.TempDir()}
		inUse, _ := filepath.Rel(c.Dir, c.Entry(Modules, nil))
		dirs := []struct {
			name string
			age  time.Duration
			kept bool
		}{
			{inUse, 9 * time.Hour, true},
			{"labs/1111111111111111", time.Minute, true},
			{"source/2222222222222222", time.Hour, limit >= 300},
			{"modules/3333333333333333-a.wasm", 2 * time.Hour, limit >= 400},
			{"labs/444444444444444444444444", 3 * time.Hour, limit >= 500},
			{"5555555555555555", 4 * time.Hour, limit >= 600},
			{"source/tmp-active", time.Minute, true},
			{"source/tmp-abandoned", time.Hour, false},
			{"modules/notes", time.Hour, true},
		}
		for _, d := range dirs {
			createAged(t, filepath.Join(c.Dir, d.name), d.age)
		}
		c.Entry(Modules, nil)
		c.trim(limit)
		for _, d := range dirs {
			if _, err := os.Stat(filepath.Join(c.Dir, d.name)); (err == nil) != d.kept {
				t.Errorf("limit %d: %s: %v, want kept = %v", limit, d.name, err, d.kept)
			}
		}
	}
}

func TestTemporaryRemovesAbandonedCaches(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"TMPDIR", "TMP"} {
		t.Setenv(name, dir)
	}
	createAged(t, filepath.Join(dir, temporaryPrefix+"abandoned"), time.Hour)
	createAged(t, filepath.Join(dir, temporaryPrefix+"active"), time.Minute)
	createAged(t, filepath.Join(dir, "other"), time.Hour)
	_, err := Temporary()
	_, statErr := os.Stat(filepath.Join(dir, temporaryPrefix+"abandoned"))
	if left := directories(dir); err != nil || statErr == nil || len(left) != 3 {
		t.Errorf("got %v, and the directory contains %v", err, left)
	}
}
