// Package files is the file system of a simulated machine. Changes are visible at once, and become
// durable when they are synced or have waited for [WriteBackDelay]. A power loss can discard the
// others.
//
//	files.go         nodes, and changes of names
//	path.go          resolving paths
//	content.go       the data of a file
//	journal.go       the changes of names and sizes that are not yet durable
//	durable.go       syncs and write-back
//	power.go         what a power loss does to the journal
//	power_writes.go  what it does to the data of a file
//	failure.go       failed syncs and corruption
//	space.go         limits, and a full disk
package files

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// An Error is the reason why a call failed. Its value is the error number in WASI.
type Error uint16

// The errors. The zero Error means success.
const (
	ErrExist       Error = 20
	ErrTooLarge    Error = 22
	ErrInvalid     Error = 28
	ErrIsDir       Error = 31
	ErrLoop        Error = 32
	ErrNameTooLong Error = 37
	ErrNotExist    Error = 44
	ErrNoSpace     Error = 51
	ErrNotDir      Error = 54
	ErrNotEmpty    Error = 55
	ErrPermission  Error = 63
)

// A Clock tells the time in nanoseconds.
type Clock interface {
	// Now returns the monotonic time.
	Now() int64
	// WallClock returns the time of day.
	WallClock() int64
}

// A System is a file system. Create one with [New].
type System struct {
	Root *Node
	// StrictDirectories makes a change of a name durable only when its directory is synced, which
	// is all that fsync(2) promises. Otherwise an fsync of the file suffices, and also saves all
	// earlier changes of names, as in ext4 and XFS. So does a durable new size or block of any
	// file.
	StrictDirectories bool
	// Full makes the creation of a name fail, and limits writes; see [System.Fitting].
	Full bool
	// OpenNodes returns the nodes that a process has open. They occupy space even without a name.
	OpenNodes func() []*Node
	// Spares, if not nil, reports whether a power loss keeps all writes to the file at a path or,
	// for "", all changes of names.
	Spares func(path string) bool

	clock                  Clock
	nodes, writes, changes uint64 // the numbers so far
	pages                  int    // at least the total footprint of the nodes

	journal    []change // the changes that are not durable, oldest first
	dirty      []*Node  // the files with unsynced writes, in the order in which they got one
	dirtyBytes int      // the total cost of those writes
}

// A Mode holds the type and the permissions of a node, as st_mode does in Linux. Permissions are
// not enforced.
type Mode uint32

// The types of nodes, and the mask for the rest of a mode.
const (
	Directory Mode = 0o040000
	Regular   Mode = 0o100000
	Symlink   Mode = 0o120000
	Socket    Mode = 0o140000

	Permissions Mode = 0o7777
)

// Type returns m without its permissions.
func (m Mode) Type() Mode { return m &^ Permissions }

// A Node is a file, a directory, or a symbolic link. Changes to its mode and times are durable at
// once.
type Node struct {
	Number uint64 // unique in the file system
	Path   string // the last path that the node was given; only for display
	Mode   Mode
	Links  int    // the number of names
	Target string // of a symbolic link

	SyncFailures int // the number of calls of [System.FailSync] for the node

	Accessed, Modified int64 // on the wall clock; reading does not count as an access

	parent  *Node            // only for a directory
	entries map[string]*Node // nil unless the node is a directory

	current, durable content
	unsynced         []write  // oldest first
	reserved         []extent // see [System.Reserve]
	hasFailedData    bool     // current may hold data that is neither durable nor unsynced

	// These are numbers of changes in the journal, or 0.
	created, named uint64 // the first and the last that gave the node a name
	relinked       uint64 // the last that added or removed one of its names
	edited         uint64 // the last to the entries of a directory
	truncated      uint64 // the last truncation of a file
	resized        uint64 // the last that must be durable before the size of a file is
}

// An entry is a name in a directory. Its node is nil if the name does not exist.
type entry struct {
	dir  *Node
	name string
	node *Node
}

// New returns a file system with an empty root directory.
func New(clock Clock) *System {
	s := &System{clock: clock, OpenNodes: func() []*Node { return nil }}
	s.Root = s.newNode(Directory | 0o755)
	s.Root.Path = "/"
	s.Root.parent = s.Root
	s.Root.Links = 1
	return s
}

func (s *System) newNode(mode Mode) *Node {
	s.nodes++
	now := s.clock.WallClock()
	n := &Node{Number: s.nodes, Mode: mode, Accessed: now, Modified: now}
	if mode.Type() == Directory {
		n.entries = map[string]*Node{}
	}
	return n
}

// IsDir reports whether n is a directory.
func (n *Node) IsDir() bool { return n.entries != nil }

// Names returns the sorted names in a directory.
func (n *Node) Names() []string { return slices.Sorted(maps.Keys(n.entries)) }

// Child returns the node with the given name in a directory, or nil.
func (n *Node) Child(name string) *Node {
	switch name {
	case "", ".":
		return n
	case "..":
		return n.parent
	}
	return n.entries[name]
}

func (e entry) path() string { return strings.TrimSuffix(e.dir.Path, "/") + "/" + e.name }

// isAlias reports whether e is a name such as "..", which cannot be changed.
func (e entry) isAlias() bool { return e.dir.entries[e.name] != e.node }

// apply makes e's directory hold e.
func (e entry) apply() {
	if old := e.dir.entries[e.name]; old != nil {
		old.Links--
	}
	if e.node == nil {
		delete(e.dir.entries, e.name)
		return
	}
	e.dir.entries[e.name] = e.node
	e.node.parent = e.dir
	e.node.Links++
	e.node.setPath(e.path())
}

func (n *Node) setPath(path string) {
	n.Path = path
	for _, name := range n.Names() {
		n.entries[name].setPath(path + "/" + name)
	}
}

// Create creates an empty node, whose type is part of the mode. The caller sets the target of a
// symbolic link.
func (s *System) Create(dir *Node, path string, mode Mode, last LinkPolicy) (*Node, Error) {
	e, err := dir.findFree(path, last)
	switch {
	case err != 0:
		return nil, err
	case mode.Type() == Regular && strings.HasSuffix(path, "/"):
		return nil, ErrIsDir
	}
	e.node = s.newNode(mode)
	return e.node, s.add(e, path)
}

// Link gives a file another name.
func (s *System) Link(file, dir *Node, path string) Error {
	e, err := dir.findFree(path, NoFollow)
	switch {
	case err != 0:
		return err
	case file.IsDir():
		return ErrPermission
	}
	e.node = file
	return s.add(e, path)
}

// add adds the entry for a path.
func (s *System) add(e entry, path string) Error {
	switch {
	case !e.node.IsDir() && strings.HasSuffix(path, "/"):
		return ErrNotExist
	case s.Full || !s.hasRoom(1):
		e.node.Path = cmp.Or(e.node.Path, e.path()) // for the report of the failure
		return ErrNoSpace
	}
	s.pages++
	s.changeNames(change{what: "the creation of " + e.path()}, e)
	return 0
}

// Unlink removes the name of a file, and returns the file.
func (s *System) Unlink(dir *Node, path string) (*Node, Error) {
	e, err := dir.findExisting(path, NoFollow)
	switch {
	case err != 0:
		return nil, err
	case e.node.IsDir():
		return nil, ErrIsDir
	}
	return s.remove(e), 0
}

// Rmdir removes an empty directory, and returns it.
func (s *System) Rmdir(dir *Node, path string) (*Node, Error) {
	e, err := dir.findExisting(path, NoFollow)
	switch {
	case err != 0:
		return nil, err
	case !e.node.IsDir():
		return nil, ErrNotDir
	case e.isAlias():
		return nil, ErrInvalid
	case len(e.node.entries) > 0:
		return nil, ErrNotEmpty
	}
	return s.remove(e), 0
}

func (s *System) remove(e entry) *Node {
	s.changeNames(change{what: "the removal of " + e.path()}, entry{e.dir, e.name, nil})
	return e.node
}

// Rename moves a file or a directory atomically, and returns it.
func (s *System) Rename(fromDir *Node, fromPath string, toDir *Node, toPath string) (*Node, Error) {
	from, err := fromDir.findExisting(fromPath, NoFollow)
	if err != 0 {
		return nil, err
	}
	to, err := toDir.find(toPath, NoFollow)
	if err != 0 || to.node == from.node {
		return from.node, err
	}
	if !from.node.IsDir() && strings.HasSuffix(toPath, "/") {
		return nil, ErrNotDir
	}
	if err := checkRename(from, to); err != 0 {
		return nil, err
	}
	s.move(from, to)
	return from.node, 0
}

func (s *System) move(from, to entry) {
	what := "the renaming of " + from.path() + " to " + to.path()
	removal := entry{from.dir, from.name, nil}
	addition := entry{to.dir, to.name, from.node}
	if !s.StrictDirectories || from.node.IsDir() {
		s.changeNames(change{what: what}, removal, addition)
		return
	}
	s.changeNames(change{what: what, moved: from.node}, addition)
	s.changeNames(change{
		what: "the removal of the old name in " + what, endsMove: true,
		isSameDirectory: from.dir == to.dir,
	}, removal)
}

func checkRename(from, to entry) Error {
	switch {
	case from.isAlias() || to.isAlias() || from.node.contains(to.dir):
		return ErrInvalid
	case to.node == nil:
		return 0
	case to.node.IsDir() && !from.node.IsDir():
		return ErrIsDir
	case !to.node.IsDir() && from.node.IsDir():
		return ErrNotDir
	case len(to.node.entries) > 0:
		return ErrNotEmpty
	}
	return 0
}

// contains reports whether dir is n or is below n.
func (n *Node) contains(dir *Node) bool {
	for dir != n && dir != dir.parent {
		dir = dir.parent
	}
	return dir == n
}

// Walk calls visit for each file below a directory, in order of path.
func (dir *Node) Walk(visit func(file *Node)) {
	for _, name := range dir.Names() {
		if n := dir.entries[name]; n.IsDir() {
			n.Walk(visit)
		} else {
			visit(n)
		}
	}
}
