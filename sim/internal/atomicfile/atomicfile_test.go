package atomicfile

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"raftkv/sim/internal/filelock"
)

// lay writes files, and the folders that they are in.
func lay(t *testing.T, dir string, files ...string) {
	t.Helper()
	for _, name := range files {
		path := filepath.Join(dir, name)
		err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o777), os.WriteFile(path, []byte(name), 0o666))
		if err != nil {
			t.Fatal(err)
		}
	}
}

func begin(t *testing.T, dir string) *Draft {
	t.Helper()
	d, err := NewFolder(dir)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// killWriterOf leaves a draft as a process does that is killed.
func killWriterOf(d *Draft) {
	open.Lock()
	defer open.Unlock()
	delete(open.drafts, d)
	d.folder.Close()
}

func expect(t *testing.T, dir string, there bool, names ...string) {
	t.Helper()
	for _, name := range names {
		if _, err := os.Stat(filepath.Join(dir, name)); (err == nil) != there {
			t.Errorf("%s: there is %v, want %v", name, err == nil, there)
		}
	}
}

// TestOnlyOldDraftsGo: neither those that somebody is writing, nor anything of others.
func TestOnlyOldDraftsGo(t *testing.T) {
	dir := t.TempDir()
	writing, old := begin(t, dir), begin(t, dir)
	lay(t, writing.Path, "mine")
	lay(t, old.Path, "lost", "in/a/folder")
	lay(t, dir, prefix+"notes", "kept")
	killWriterOf(old)
	if errors.Is(filelock.File(writing.folder), errors.ErrUnsupported) {
		t.Skip("this system has no locks")
	}
	begin(t, dir).Remove()
	expect(t, old.folder.Name(), false, ".")
	expect(t, writing.Path, true, "mine")
	expect(t, dir, true, prefix+"notes", "kept")
	writing.Remove()
	writing.Remove() // a second time does nothing
	expect(t, writing.folder.Name(), false, ".")
}

// TestWhatMadeRoomReturns: where folders cannot be exchanged, the earlier one is away for a moment. If the
// new one never takes its place, it is back.
func TestWhatMadeRoomReturns(t *testing.T) {
	dir := t.TempDir()
	kept := filepath.Join(dir, "kept")
	for _, end := range []func(*Draft){
		(*Draft).Remove,
		func(d *Draft) { killWriterOf(d); begin(t, dir).Remove() },
	} {
		lay(t, kept, "run")
		d := begin(t, dir)
		if filelock.File(d.folder) != nil {
			t.Skip("this system has no locks")
		}
		if _, err := d.aside(kept); err != nil {
			t.Fatal(err)
		}
		expect(t, dir, false, "kept")
		end(d)
		expect(t, kept, true, "run")
		expect(t, d.folder.Name(), false, ".")
	}
}

// TestPlace: a folder takes the place of another only if that may go.
func TestPlace(t *testing.T) {
	dir := t.TempDir()
	kept := filepath.Join(dir, "kept")
	lay(t, kept, "old")
	refusal := errors.New("it is somebody's work")
	for _, wrong := range []error{refusal, nil} {
		d := begin(t, dir)
		lay(t, d.Path, "new")
		err := d.Place(kept, func(earlier string) error {
			expect(t, earlier, true, "old")
			return wrong
		})
		d.Remove()
		if !errors.Is(err, wrong) {
			t.Errorf("got %v, want %v", err, wrong)
		}
		expect(t, kept, wrong != nil, "old")
		expect(t, kept, wrong == nil, "new")
	}
	if entries, _ := os.ReadDir(dir); len(entries) != 1 {
		t.Errorf("%v are beside the folder", entries)
	}
}

// TestManyAtOnce: those who begin a draft in one folder do not clear those of each other.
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
				err = errors.Join(os.WriteFile(d.Path, nil, 0o666), d.Place(filepath.Join(dir, "file"), nil))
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
