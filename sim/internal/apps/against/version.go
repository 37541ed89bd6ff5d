package against

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftkv/sim/guest"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/gobuild"
	"raftkv/sim/internal/text"
)

// WorkingTree is the name of the version that is built from the files as they are now.
const WorkingTree = "the working tree"

// Version is one of the two things that are compared.
type Version struct {
	Name     string // as the command line has it
	Revision string // the commit, if it is known
	Protocol string // that the servers run in this version; "" for what the scenario says
	Kept     *File  // its numbers, if there is no program
	Apart    string // the folder of the working tree's module, if the working directory is outside

	program string // the path
	traces  int    // the version of its traces
	counts  bool   // it counts costs itself
	legacy  bool   // it describes itself and its errors only in prose
	scratch string // a folder in which it runs
}

// isEarlier reports whether it is a program from before there were comparisons.
func (v *Version) isEarlier() bool { return v.Kept == nil && !v.counts }

// IsRevision reports whether the version was built from a commit.
func (v *Version) IsRevision() bool { return v.Kept == nil && v.Revision != "" }

// Finder finds versions, and builds their programs.
type Finder struct {
	Scratch string // a folder, which the caller removes
	// Module and Package are the import paths of this program: its versions have the same.
	Module, Package string
	Tell            func(format string, args ...any) // what takes a while
}

// Own returns the version that this program is.
func (f *Finder) Own() (*Version, error) {
	program, err := os.Executable()
	return &Version{
		Name: "this binary", program: program, traces: trace.Version, counts: true,
		scratch: f.Scratch,
	}, err
}

// Find returns the version that a name stands for: a protocol or a module, a revision of the
// repository that the working directory is in, a folder with sources, a file of numbers, or a
// program. A name that could be several of these is the first.
func (f *Finder) Find(ctx context.Context, name string) (*Version, error) {
	if slices.Contains(guest.Names(), name) || guest.IsFile(name) {
		v, err := f.Own()
		v.Name, v.Protocol = name, name
		return v, err
	}
	v := &Version{Name: name, scratch: f.Scratch}
	info, missing := os.Stat(name)
	var err error
	switch v.Revision = f.commitOf(ctx, name); {
	case v.Revision != "":
		v.program, err = f.buildRevision(ctx, name, v.Revision)
	case missing != nil:
		return nil, fmt.Errorf("no such revision, directory, file, or protocol%[2]s; the "+
			"protocols are %[1]s", strings.Join(guest.Names(), ", "), text.DidYouMean(name,
			guest.Names()))
	case info.IsDir():
		v.program, err = f.build(ctx, name, name, nil)
	case !info.Mode().IsRegular(): // reading a pipe or a device could block
		return nil, fmt.Errorf("%w (it is not a regular file)", errNotBaseline)
	case isKept(name):
		return v, v.open(name)
	default:
		v.program, err = filepath.Abs(name)
	}
	if err != nil {
		return nil, err
	}
	return v, v.introduce(ctx)
}

// Current returns the version to compare with another, or with none. Among the sources of this
// program that is the working tree: a program that was installed before the files changed would
// call every change none. Elsewhere, and against a protocol of its own, it is this program.
func (f *Finder) Current(ctx context.Context, other *Version) (*Version, error) {
	v, err := f.Own()
	if err != nil || other != nil && other.Protocol != "" {
		return v, err
	}
	module := f.moduleAround()
	if module == "" && other != nil && other.IsRevision() {
		top, _ := f.top(ctx) // the revision was built there
		module = f.moduleIn(top)
		v.Apart = module
	}
	if module == "" {
		return v, nil
	}
	if gobuild.CheckInstalled() != nil {
		f.Tell("sim: go is not installed, so the comparison uses this binary instead of the " +
			"working tree")
		return v, nil
	}
	v.Name = WorkingTree
	v.program, err = f.build(ctx, v.Name, module, nil)
	return v, err
}

// isKept reports whether a file is text in JSON, and so no program.
func isKept(name string) bool {
	file, err := os.Open(name)
	if err != nil {
		return false
	}
	defer file.Close()
	first, _ := io.ReadAll(io.LimitReader(file, 64))
	return strings.HasPrefix(strings.TrimSpace(text.OfFile(first)), "{")
}
