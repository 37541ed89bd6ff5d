// Package atomicfile writes files and folders in a hidden folder beside the place where they are
// wanted, and moves them there when they are whole. If a program is killed before that, the next
// one that writes in the same place removes its draft.
package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"raftkv/sim/internal/filelock"
)

// prefix is how the names of all drafts begin.
const prefix = ".sim-draft-"

// What a draft may hold.
const (
	content = "new"
	before  = "before" // a folder with what the content replaces, if that had to make room first
)

// Draft is a folder of its own, which is there until [Draft.Remove].
type Draft struct {
	Path string // where a file or a folder can be written, with the permissions of any other

	folder *os.File // locked as long as this process writes
}

// open are the drafts of this process.
var open struct {
	sync.Mutex
	drafts map[*Draft]bool
}

// New begins a draft in a folder, and removes those of programs that were killed.
func New(where string) (*Draft, error) {
	clean(where)
	open.Lock()
	defer open.Unlock()
	for {
		name, err := os.MkdirTemp(where, prefix+"*")
		if err != nil {
			return nil, err
		}
		folder, err := os.Open(name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		taken := err != nil || errors.Is(filelock.File(folder), filelock.Taken)
		if _, err = os.Stat(name); taken || err != nil {
			folder.Close() // another process took it for an old one, before it was locked
			continue
		}
		d := &Draft{Path: filepath.Join(name, content), folder: folder}
		if open.drafts == nil {
			open.drafts = map[*Draft]bool{}
		}
		open.drafts[d] = true
		return d, nil
	}
}

// NewFolder begins a draft, as New does, that is a folder.
func NewFolder(where string) (*Draft, error) {
	d, err := New(where)
	if err != nil {
		return nil, err
	}
	if err := os.Mkdir(d.Path, 0o777); err != nil {
		d.Remove()
		return nil, err
	}
	return d, nil
}

// clean removes the drafts in a folder whose processes have ended. Without locks nobody knows that,
// and they stay.
func clean(where string) {
	entries, _ := os.ReadDir(where)
	for _, e := range entries {
		if !e.IsDir() || !strings.HasPrefix(e.Name(), prefix) {
			continue
		}
		folder, err := os.Open(filepath.Join(where, e.Name()))
		if err == nil && filelock.File(folder) == nil {
			remove(folder)
		}
		folder.Close()
	}
}

// Place moves what was written to its place. A file takes the place of another one. A folder does
// so if ours has nothing against what is there. Where the system cannot exchange them at once, the
// earlier folder is moved aside first; if this process ends before the new one is in its place, the
// next draft brings it back.
func (d *Draft) Place(path string, ours func(folder string) error) error {
	err := os.Rename(d.Path, path)
	if err == nil || ours == nil {
		return err
	}
	if exchange(d.Path, path) == nil {
		if err = ours(d.Path); err != nil {
			err = errors.Join(err, exchange(d.Path, path))
		}
		return err
	}
	aside, err := d.aside(path)
	if err == nil {
		err = ours(aside)
	}
	if err == nil {
		err = os.Rename(d.Path, path)
	}
	return err
}

// aside makes room for the content.
func (d *Draft) aside(path string) (aside string, err error) {
	room := filepath.Join(d.folder.Name(), before)
	if err = os.Mkdir(room, 0o700); err == nil {
		aside = filepath.Join(room, filepath.Base(path))
		err = os.Rename(path, aside)
	}
	return aside, err
}

// Remove ends the draft: what has no name by now is gone.
func (d *Draft) Remove() {
	open.Lock()
	defer open.Unlock()
	if open.drafts[d] {
		delete(open.drafts, d)
		remove(d.folder)
	}
}

// remove removes a draft, and brings back what it was to replace.
func remove(folder *os.File) {
	name := folder.Name()
	replaced, _ := os.ReadDir(filepath.Join(name, before))
	for _, e := range replaced { // if something has taken its place, it stays here
		os.Rename(filepath.Join(name, before, e.Name()), filepath.Join(name, "..", e.Name()))
	}
	const attempts = 10 // the writer may still be adding files
	for range attempts {
		if os.RemoveAll(name) == nil {
			break
		}
	}
	folder.Close()
	os.RemoveAll(name) // some systems remove no folder that is open
}

// Abandon removes all drafts of this process, which is about to end: no other can begin.
func Abandon() {
	open.Lock()
	for d := range open.drafts {
		remove(d.folder)
	}
}
