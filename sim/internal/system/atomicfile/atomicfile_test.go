package atomicfile

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"raftkv/sim/internal/system/filelock"
)

// writeFiles creates the named files and their parent directories.
func writeFiles(t *testing.T, dir string, files ...string) {
	t.Helper()
	for _, name := range files {
		path := filepath.Join(dir, name)
		err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o777), os.WriteFile(path, []byte(name), 0o666))
		if err != nil {
			t.Fatal(err)
		}
	}
}

func newDraft(t *testing.T, dir string) *Draft {
	t.Helper()
	d, err := NewDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// killWriterOf abandons a draft as if its process had been killed.
func killWriterOf(d *Draft) {
	open.Lock()
	defer open.Unlock()
	delete(open.drafts, d)
	d.dir.Close()
}

func expect(t *testing.T, dir string, exists bool, names ...string) {
	t.Helper()
	for _, name := range names {
		if _, err := os.Stat(filepath.Join(dir, name)); (err == nil) != exists {
			t.Errorf("%s: there is %v, want %v", name, err == nil, exists)
		}
	}
}

// TestOnlyOldDraftsGo checks that cleanup removes abandoned drafts, but not active drafts or
// unrelated files.
func TestOnlyOldDraftsGo(t *testing.T) {
	dir := t.TempDir()
	writing := newDraft(t, dir)
	old := newDraft(t, dir)
	writeFiles(t, writing.Path, "mine")
	writeFiles(t, old.Path, "lost", "in/a/folder")
	writeFiles(t, dir, prefix+"notes", "kept")
	killWriterOf(old)
	if errors.Is(filelock.TryLock(writing.dir), errors.ErrUnsupported) {
		t.Skip("this system has no locks")
	}
	newDraft(t, dir).Remove()
	expect(t, old.dir.Name(), false, ".")
	expect(t, writing.Path, true, "mine")
	expect(t, dir, true, prefix+"notes", "kept")
	writing.Remove()
	writing.Remove() // a second call does nothing
	expect(t, writing.dir.Name(), false, ".")
}

// TestWhatMadeRoomReturns checks that the old directory is restored if a writer dies after moving
// it aside but before installing the new one.
func TestWhatMadeRoomReturns(t *testing.T) {
	dir := t.TempDir()
	kept := filepath.Join(dir, "kept")
	for _, end := range []func(*Draft){
		(*Draft).Remove,
		func(d *Draft) { killWriterOf(d); newDraft(t, dir).Remove() },
	} {
		writeFiles(t, kept, "run")
		d := newDraft(t, dir)
		if filelock.TryLock(d.dir) != nil {
			t.Skip("this system has no locks")
		}
		if _, err := d.moveAside(kept); err != nil {
			t.Fatal(err)
		}
		expect(t, dir, false, "kept")
		end(d)
		expect(t, kept, true, "run")
		expect(t, d.dir.Name(), false, ".")
	}
}

// TestPlace checks that a directory replaces another only if the callback allows it.
func TestPlace(t *testing.T) {
	dir := t.TempDir()
	kept := filepath.Join(dir, "kept")
	writeFiles(t, kept, "old")
	refusalErr := errors.New("it is somebody's work")
	for _, wantErr := range []error{refusalErr, nil} {
		d := newDraft(t, dir)
		writeFiles(t, d.Path, "new")
		err := d.Commit(kept, func(earlier string) error {
			expect(t, earlier, true, "old")
			return wantErr
		})
		d.Remove()
		if !errors.Is(err, wantErr) {
			t.Errorf("got %v, want %v", err, wantErr)
		}
		expect(t, kept, wantErr != nil, "old")
		expect(t, kept, wantErr == nil, "new")
	}
	if entries, _ := os.ReadDir(dir); len(entries) != 1 {
		t.Errorf("%v are beside the folder", entries)
	}
}

// TestManyAtOnce checks that concurrent writers in one directory do not remove each other's drafts.
func TestManyAtOnce(t *testing.T) {
	dir := t.TempDir()
	var writers sync.WaitGroup
	for range 8 {
		writers.Go(func() {
			for range 50 {
				d, err := New(dir)
				if err != nil {
					t.Error(err)
					return
				}
				err = errors.Join(os.WriteFile(d.Path, nil, 0o666), d.Commit(filepath.Join(dir, "file"), nil))
				d.Remove()
				if err != nil {
					t.Error(err)
				}
			}
		})
	}
	writers.Wait()
	if entries, _ := os.ReadDir(dir); len(entries) != 1 {
		t.Errorf("%d entries are left", len(entries))
	}
}

// TestReplaceAfterAnotherWriter tests the systems that cannot exchange two directories.
func TestReplaceAfterAnotherWriter(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "run")
	d := newDraft(t, dir)
	writeFiles(t, path, "old")
	writeFiles(t, d.Path, "own")
	asked := 0
	err := d.replace(path, func(string) error {
		if asked++; asked == 1 {
			writeFiles(t, path, "other")
		}
		return nil
	})
	d.Remove()
	if files, _ := os.ReadDir(path); err != nil || asked != 2 || len(files) != 1 || files[0].Name() != "own" {
		t.Errorf("got %v and the files %v after %d questions", err, files, asked)
	}
}
