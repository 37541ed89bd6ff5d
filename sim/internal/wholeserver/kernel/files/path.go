package files

import "strings"

// PathMax is the number of bytes that a path may have.
const PathMax = 4095

// linksMax is the number of symbolic links that a path may pass through.
const linksMax = 40

// A LinkPolicy says what a path refers to if its last element is a symbolic link.
type LinkPolicy uint8

// The policies.
const (
	NoFollow LinkPolicy = iota // the link
	Follow                     // its target
)

// Lookup returns the node at a path relative to dir.
func (dir *Node) Lookup(path string, last LinkPolicy) (*Node, Error) {
	if strings.HasSuffix(path, "/") {
		last = Follow
	}
	e, err := dir.findExisting(path, last)
	return e.node, err
}

// findExisting is like find, but requires the whole path to exist.
func (dir *Node) findExisting(path string, last LinkPolicy) (entry, Error) {
	e, err := dir.find(path, last)
	if err == 0 && e.node == nil {
		return entry{}, ErrNotExist
	}
	return e, err
}

// findFree is like find, but requires the last element not to exist.
func (dir *Node) findFree(path string, last LinkPolicy) (entry, Error) {
	e, err := dir.find(strings.TrimRight(path, "/"), last)
	if e.node != nil {
		return entry{}, ErrExist
	}
	return e, err
}

// find returns the entry for a path relative to dir. Only its last element need not exist.
func (dir *Node) find(path string, last LinkPolicy) (entry, Error) {
	switch {
	case path == "":
		return entry{}, ErrNotExist
	case strings.Contains(path, "\x00"):
		return entry{}, ErrInvalid
	case len(path) > PathMax:
		return entry{}, ErrNameTooLong
	}
	links := 0
	return dir.resolve(path, last, &links)
}

// resolve implements find. It counts the symbolic links that it follows.
func (dir *Node) resolve(path string, last LinkPolicy, links *int) (e entry, err Error) {
	for strings.HasPrefix(path, "/") && dir != dir.parent {
		dir = dir.parent
	}

	e.node = dir
	rest := strings.TrimRight(path, "/")
	for more := true; more; {
		var name string
		name, rest, more = strings.Cut(rest, "/")
		if e, err = e.node.child(name); err != 0 {
			return entry{}, err
		}
		isLink := e.node != nil && e.node.Mode.Type() == Symlink
		if !isLink || (!more && last == NoFollow) {
			continue
		}

		*links++
		if *links > linksMax {
			return entry{}, ErrLoop
		}
		if e, err = e.dir.resolve(e.node.Target, Follow, links); err != 0 {
			return entry{}, err
		}
	}

	if strings.HasSuffix(path, "/") && e.node != nil && !e.node.IsDir() {
		return entry{}, ErrNotDir
	}
	return e, 0
}

// child returns the entry for a name in dir, which may be nil.
func (dir *Node) child(name string) (entry, Error) {
	switch {
	case dir == nil:
		return entry{}, ErrNotExist
	case !dir.IsDir():
		return entry{}, ErrNotDir
	case len(name) > nameMax:
		return entry{}, ErrNameTooLong
	case dir.Links == 0 && dir.Child(name) == nil: // a removed directory accepts no new name
		return entry{}, ErrNotExist
	}
	return entry{dir, name, dir.Child(name)}, 0
}
