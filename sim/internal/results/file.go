package results

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"raftkv/sim/internal/atomicfile"
	"raftkv/sim/internal/text"
)

// Kind is a kind of files. One of a kind may be written over another, and over nothing else. The
// zero Kind is for callers that have looked at what is there.
type Kind struct {
	By string                 // the command that writes them, such as sim shrink
	Is func(head []byte) bool // reports whether a file that starts with head is of this kind
}

// headSize is the number of bytes that [Kind.Is] receives. It must reach the data of a Porcupine
// page, which follows about 32 KB of script.
const headSize = 64 << 10

// blockSize is the number of bytes that [Kind.Try] writes.
const blockSize = 4096

// Refusal is the error if a path holds something that is not ours to overwrite. It names that, and
// what to do.
type Refusal struct{ text string }

// Error returns the text.
func (r *Refusal) Error() string { return r.text }

// Spare returns a [Refusal] if there is a file that holds something of another kind.
func (k Kind) Spare(path string) error {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() == 0 || k.Is == nil || isOutput(info) {
		return nil
	}
	file, err := os.OpenFile(path, os.O_RDWR, 0) // what may not be written is not replaced either
	if err != nil {
		return err
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, headSize))
	if err != nil || k.Is(data) {
		return err
	}
	return &Refusal{fmt.Sprintf("%s already exists and was not written by %s; move it or choose "+
		"another name", text.Word(path), k.By)}
}

// Try returns why a file could not be written, before there is anything to write: a full disk has
// no room for a page. It changes nothing. Of devices and pipes it knows nothing.
func (k Kind) Try(path string) error {
	info, err := os.Stat(path)
	if err == nil && (isOutput(info) || !info.Mode().IsRegular() && !info.IsDir()) {
		return nil
	}
	file, err := Open(path, k)
	if err != nil {
		return err
	}
	if _, err = file.Write(make([]byte, blockSize)); err == nil {
		err = file.named(file.buffer.Flush())
	}
	file.Close(errors.New("there is nothing to write yet"))
	return err
}

// isOutput reports whether a file is where this program prints, as /dev/stdout is.
func isOutput(info fs.FileInfo) bool {
	stdout, err := os.Stdout.Stat()
	return err == nil && os.SameFile(info, stdout)
}

// File is a file that is being written. It has its name when it is whole, in place of an earlier
// one. Devices and pipes are written to directly.
type File struct {
	path   string
	to     *os.File
	buffer *bufio.Writer
	draft  *atomicfile.Draft // nil if it is written directly
}

// Open begins a file, unless one of another kind is there.
func Open(path string, kind Kind) (*File, error) {
	if err := kind.Spare(path); err != nil {
		return nil, err
	}
	f := &File{path: path}
	info, err := os.Stat(path)
	switch {
	case err == nil && isOutput(info):
		f.to = os.Stdout
	case err == nil && !info.Mode().IsRegular():
		f.to, err = os.OpenFile(path, os.O_WRONLY, 0)
	case err == nil || errors.Is(err, fs.ErrNotExist):
		err = f.begin(info)
	default:
		err = named(err, nil, path)
	}
	if err != nil {
		return nil, err
	}
	f.buffer = bufio.NewWriter(f.to)
	return f, nil
}

// begin creates the draft of a file, with the permissions of the one that it replaces, if any.
func (f *File) begin(replaced fs.FileInfo) (err error) {
	if f.draft, err = atomicfile.New(filepath.Dir(linked(f.path))); err != nil {
		return named(err, nil, f.path)
	}
	f.to, err = os.OpenFile(f.draft.Path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if err == nil && replaced != nil {
		err = f.to.Chmod(replaced.Mode().Perm())
	}
	if err != nil {
		f.draft.Remove()
	}
	return f.named(err)
}

// Write adds to the file.
func (f *File) Write(data []byte) (int, error) {
	n, err := f.buffer.Write(data)
	return n, f.named(err)
}

// Close gives the file its name, unless something was wrong with what was to be written: then there
// is no new file. It returns that, or what is wrong with the file.
func (f *File) Close(wrong error) error {
	if f.draft == nil {
		err := cmp.Or(wrong, f.named(f.buffer.Flush()))
		if f.to != os.Stdout {
			err = cmp.Or(err, f.named(f.to.Close()))
		}
		return err
	}
	defer f.draft.Remove()
	if wrong != nil {
		f.to.Close()
		return wrong
	}
	err := cmp.Or(f.buffer.Flush(), f.to.Sync(), f.to.Close())
	if err == nil {
		err = f.draft.Place(linked(f.path), nil)
	}
	return f.named(err)
}

// named returns the error with the path that the user knows.
func (f *File) named(err error) error {
	if f.draft == nil {
		return err
	}
	return named(err, f.draft, f.path)
}

// named returns the error of a draft, or of what is in it, with the path that the user knows.
func named(err error, d *atomicfile.Draft, path string) error {
	var of *fs.PathError
	var between *os.LinkError
	switch {
	case errors.As(err, &between):
		return &fs.PathError{Op: "create", Path: path, Err: between.Err}
	case !errors.As(err, &of):
		return err
	}
	operation, below := "create", ""
	if of.Op == "write" {
		operation = of.Op
	}
	if d != nil && strings.HasPrefix(of.Path, d.Path) {
		below = of.Path[len(d.Path):]
	}
	return &fs.PathError{Op: operation, Path: path + below, Err: of.Err}
}

// Create writes a file as a whole or not at all.
func Create(path string, kind Kind, write func(io.Writer) error) error {
	file, err := Open(path, kind)
	if err != nil {
		return err
	}
	return file.Close(write(file))
}

// linked returns where a path leads to if it is a link, even if nothing is there.
func linked(path string) string {
	const longest = 40
	for range longest {
		to, err := os.Readlink(path)
		if err != nil {
			break
		}
		if !filepath.IsAbs(to) {
			to = filepath.Dir(path) + string(filepath.Separator) + to
		}
		path = to
	}
	return path
}

// Same reports whether two paths lead to one file.
func Same(path, other string) bool {
	a, err := os.Stat(path)
	if err != nil {
		return false
	}
	b, err := os.Stat(other)
	return err == nil && os.SameFile(a, b)
}
