package campaign

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"raftkv/sim/internal/filelock"
	"raftkv/sim/internal/text"
)

// Open reads the lines that are in the file resume, and opens the file for new ones: that file, or
// a new one named create, which gets a copy of the earlier ones. "" is no file. If the file cannot
// be written, Broken says so, and the earlier lines count. The error names the flag whose file is
// refused.
func (l *Lines) Open(create, resume string) (err error) {
	if size := len(l.kind.Header(l.plan)); size > maxLine {
		return fmt.Errorf("the scenarios total %d bytes, but the header of a results file holds "+
			"at most %d", size, maxLine)
	}
	if create != "" {
		err = l.create(create, resume)
	} else if resume != "" {
		err = l.resume(resume)
	}
	if l.file == nil {
		return err
	}
	if err != nil {
		filelock.Release(l.file)
		l.file.Close()
		return err
	}
	l.New = l.file
	return nil
}

// create begins a new file. Lines that are there may be the work of days, and another process may
// be writing them now.
func (l *Lines) create(name, resume string) (err error) {
	if l.file, l.Broken, err = l.kind.open(name, os.O_WRONLY|os.O_CREATE); err != nil {
		return fmt.Errorf("-jsonl: %w", err)
	}
	isFile := false
	if l.Broken == nil {
		info, err := l.file.Stat()
		if isFile = err == nil && info.Mode().IsRegular(); isFile && info.Size() > 0 {
			return fmt.Errorf("-jsonl: %s already exists; use -resume %[1]s to continue it, or "+
				"choose another name", text.Word(name))
		}
	}
	if _, err = l.readDone(resume); err == nil && l.Broken == nil {
		l.Broken = l.CopyTo(l.file)
	}
	if isFile && (err != nil || l.Broken != nil) {
		os.Remove(name) // it holds nothing that is not elsewhere: the next attempt wants it new
	}
	return err
}

// resume opens a file to add to its whole lines.
func (l *Lines) resume(name string) (err error) {
	if l.file, l.Broken, err = l.kind.open(name, os.O_RDWR|os.O_CREATE); err != nil {
		return fmt.Errorf("-resume: %w", err)
	}
	whole, err := l.readDone(name)
	if err != nil || l.Broken != nil {
		return err
	}
	if info, err := l.file.Stat(); err == nil && info.Size() > whole {
		l.Broken = l.file.Truncate(whole)
	}
	if whole == 0 && l.Broken == nil {
		_, l.Broken = l.file.Write(l.kind.Header(l.plan))
	}
	return nil
}

// readDone reads the lines of the file of that name, which need not exist, and returns how many
// bytes whole lines have.
func (l *Lines) readDone(name string) (whole int64, err error) {
	file, err := OpenSource(name)
	if name == "" || errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("-resume: %w", err)
	}
	if whole, err = l.Resume(file); err != nil {
		err = fmt.Errorf("-resume %s: %w", text.Word(name), err)
	}
	return whole, err
}

// Resume reads the lines of a file of the same plan, and returns how many bytes whole lines have.
// The runs of damaged lines are run again. A file that is empty, or holds only the beginning of the
// header, has no lines.
func (l *Lines) Resume(file Source) (whole int64, err error) {
	p, whole, err := l.read(file, "rerun", func(p Plan) error { return goesOn(p, l.plan) })
	if err == errEmpty {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	l.plan.Shared().Build = p.Shared().Build // as the file says when it is merged
	return whole, l.sort()
}

// open opens a file as [Kind.Lock] does. broken says why it cannot be written, though its name may
// be right.
func (k Kind) open(name string, how int) (file *os.File, broken, err error) {
	file, err = k.Lock(name, how)
	if errors.As(err, new(*fs.PathError)) && !errors.Is(err, fs.ErrNotExist) {
		return nil, err, nil
	}
	return file, nil, err
}

// Lock opens a file for appending, and keeps other processes from writing it until it is closed.
// how has the flags of [os.OpenFile]. On a file system without locks it only opens the file.
func (k Kind) Lock(name string, how int) (*os.File, error) {
	file, err := os.OpenFile(name, how|os.O_APPEND, 0o666)
	if err != nil {
		return nil, err
	}
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		return file, err
	}
	if errors.Is(filelock.File(file), filelock.Taken) {
		err = fmt.Errorf("%s is in use by another %s; wait for it to finish, or choose another "+
			"name", text.Word(name), k.Name)
	} else if !hasName(file) {
		err = fmt.Errorf("%s was replaced while it was being opened; try again", text.Word(name))
	}
	if err != nil {
		file.Close()
		return nil, err
	}
	return file, nil
}

// Close closes the file, and returns why lines could not be written. They are lost too if the file
// has lost its name since it was opened, as happens in folders that are cleaned.
func (l *Lines) Close() error {
	if l.file == nil {
		return l.Broken
	}
	if l.Broken == nil && !hasName(l.file) {
		l.Broken = fmt.Errorf("%s was removed or replaced while it was being written; the results "+
			"written to it are lost", text.Word(l.file.Name()))
	}
	filelock.Release(l.file)
	l.Broken = errors.Join(l.Broken, l.file.Close())
	return l.Broken
}

// hasName reports whether the name of an open file still leads to it. Pipes and devices need none.
func hasName(file *os.File) bool {
	opened, err := file.Stat()
	if err != nil || !opened.Mode().IsRegular() {
		return true
	}
	named, err := os.Stat(file.Name())
	return err == nil && os.SameFile(opened, named)
}
