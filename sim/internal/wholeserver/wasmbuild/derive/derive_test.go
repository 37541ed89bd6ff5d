package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"strings"
	"testing"

	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

const nativeSyscall = `package syscall
type Errno uint32
func (Errno) Error() string { return "" }
type Stat_t struct{ Size int64 }
type Sockaddr any
const EIO, O_SYNC = Errno(29), 4096
func SimNotImplemented() Errno { return 0 }
func Fstat(fd int, st *Stat_t) error { return nil }
func Bind(fd int, sa Sockaddr) error { return nil }
func Kill(pid int) error { return nil }
`

// fakeImporter imports unsafe, and a package sync that has only its locks.
type fakeImporter struct{}

func (fakeImporter) Import(path string) (*types.Package, error) {
	if path == "unsafe" {
		return types.Unsafe, nil
	}
	return check(path, "package sync\ntype Mutex struct{}\ntype RWMutex struct{}")
}

// check type-checks a package.
func check(path string, sources ...string) (*types.Package, error) {
	set := token.NewFileSet()
	var files []*ast.File
	for _, source := range sources {
		f, err := parser.ParseFile(set, "", source, 0)
		if err != nil {
			return nil, err
		}
		files = append(files, f)
	}
	return (&types.Config{Importer: fakeImporter{}}).Check(path, set, files, nil)
}

func mustParse(t *testing.T, name, text string) []*file {
	t.Helper()
	f, err := parse(name, text)
	if err != nil {
		t.Fatal(err)
	}
	return []*file{f}
}

func wantAll(t *testing.T, text string, want map[string]bool) {
	t.Helper()
	for part, present := range want {
		if strings.Contains(text, part) != present {
			t.Errorf("contains %q = %v, want %v, in\n%s", part, !present, present, text)
		}
	}
}

func TestSyscall(t *testing.T) {
	const linux = `package syscall
const (
	EIO     = Errno(5)
	ENOTBLK = Errno(15)
	ECHO    = 8
)
type _Socklen uint32
type Iovec struct{ Len _Socklen }
var ForkLock sync.RWMutex
func (v *Iovec) SetLen(n int) { v.Len = _Socklen(n) }
func Fstat(fd int, st *Stat_t) (err error) { return fstat(fd, st) }
func Splice(from, to int, flags ...int) (n int64, err error) { return splice() }
func splice() (int64, error)
`
	native := byName(mustParse(t, "native.go", nativeSyscall))
	text := deriveSyscall(native, mustParse(t, "ztypes_linux.go", linux))["sim_linux_api.go"]
	wantAll(t, text, map[string]bool{
		"Errno(15) + 100": true, "ECHO": true, "EIO": false, "Fstat": false, "splice": false,
		"SetLen(int)": true, "(int, int, ...int) (_ int64, err error) { err = SimNot": true,
	})
	if _, err := check("syscall", nativeSyscall, text); err != nil {
		t.Error(err)
	}
}

func TestUnix(t *testing.T) {
	const linux = `//go:build linux

package unix
const (
	O_SYNC  = 0x101000
	O_PATH  = 0x200000
	ENOTBLK = syscall.Errno(15)
)
type Stat_t struct{ Size int64 }
func (st *Stat_t) Method() {
}
type Sockaddr interface{ sockaddr() }
func Fstat(descriptor int, stat *Stat_t) (err error) { return fstat() }
func Bind(fd int, sa Sockaddr) error { return bind() }
func Kill(pid, signal int) error { return kill() }
//go:linkname prlimit syscall.prlimit
func prlimit(pid int) error
`
	native := byName(mustParse(t, "native.go", nativeSyscall))
	files := deriveUnix(native, mustParse(t, "a_linux.go", linux))
	kept := files["a_linux_.go"]
	wantAll(t, kept, map[string]bool{
		"go:build": false, "go:linkname": false, "O_SYNC": false, "Method": false, "func Fstat": false,
		"O_PATH": true, "func Bind": true, "func Kill": true, "type Sockaddr": true,
	})
	wantAll(t, files["sim__shared.go"], map[string]bool{
		"const O_SYNC = syscall.O_SYNC": true, "type Stat_t = syscall.Stat_t": true,
		"var Fstat = syscall.Fstat": true, "Errno(15) + 100": true, "func prlimit(int)": true,
	})
	if strings.Count(kept, "\n") != strings.Count(linux, "\n") {
		t.Errorf("the lines have moved:\n%s", kept)
	}
}
