package kernel

import "raftkv/sim/internal/wholeserver/kernel/files"

// The layout of a syscall.Stat_t, which extends the filestat of WASI by the mode and the owner.
const (
	statNumber, statType, statLinks, statBytes = 8, 16, 24, 32
	statAccessed, statModified, statChanged    = 40, 48, 56
	statMode, statUser, statGroup, statSize    = 64, 72, 76, 80
)

// owner is the ID of the user and the group of every process and file, as package syscall has it.
const owner = 1

// The types in a mode that no node has.
const modePipe, modeDevice files.Mode = 0o010000, 0o020000

// typeOf returns the type in a mode as WASI numbers it.
func typeOf(m files.Mode) byte {
	switch m.Type() {
	case files.Directory:
		return typeDirectory
	case files.Regular:
		return typeFile
	case files.Symlink:
		return typeSymlink
	case files.Socket:
		return typeSocket
	case modeDevice:
		return typeDevice
	}
	return 0
}

func (p *Process) stat(n *files.Node, result uint64) {
	clear(p.bytes(result, statSize))
	p.put64(result+statNumber, n.Number)
	p.put64(result+statType, uint64(typeOf(n.Mode)))
	p.put64(result+statLinks, uint64(n.Links))
	p.put64(result+statBytes, uint64(n.Size())+uint64(len(n.Target)))
	p.put64(result+statAccessed, uint64(p.epoch()+n.Accessed))
	p.put64(result+statModified, uint64(p.epoch()+n.Modified))
	p.put64(result+statChanged, uint64(p.epoch()+n.Modified))
	p.put64(result+statMode, uint64(n.Mode))
	p.put32(result+statUser, owner)
	p.put32(result+statGroup, owner)
}

// nodeOf returns the node of a file, or a stand-in for another descriptor.
func nodeOf(d descriptor) *files.Node {
	switch d := d.(type) {
	case *file:
		return d.node
	case nullDevice, randomDevice:
		return &files.Node{Mode: modeDevice | 0o666, Links: 1}
	case pipeReader, pipeWriter:
		return &files.Node{Mode: modePipe | 0o600, Links: 1}
	}
	// The standard streams are sockets, as under systemd, so that programs print no colors.
	return &files.Node{Mode: files.Socket | 0o777, Links: 1}
}

func (p *Process) statDescriptor(a []uint64) errno {
	fd := a[0]
	result := a[1]
	d := p.descriptor(fd)
	if d == nil {
		return errBadFile
	}
	p.stat(nodeOf(d), result)
	return 0
}

func (dir *file) statPath(a []uint64) errno {
	p := dir.process
	last := linkPolicy(a[0])
	path := p.text(a[1], a[2])
	result := a[3]
	n, err := dir.node.Lookup(path, last)
	if d := p.device(path); d != nil && dir.node == p.Files.Root {
		n = nodeOf(d)
		err = 0
	}
	if err == 0 {
		p.stat(n, result)
	}
	return errno(err)
}

func (dir *file) setTimes(a []uint64) errno {
	last := linkPolicy(a[0])
	path := dir.process.text(a[1], a[2])
	accessed := int64(a[3])
	modified := int64(a[4])
	which := a[5]
	const setAccessed, setModified = 1, 4
	n, err := dir.node.Lookup(path, last)
	if err != 0 {
		return errno(err)
	}
	if which&setAccessed != 0 {
		n.Accessed = accessed - dir.process.epoch()
	}
	if which&setModified != 0 {
		n.Modified = modified - dir.process.epoch()
	}
	return 0
}

func (dir *file) chmodPath(a []uint64) errno {
	path := dir.process.text(a[0], a[1])
	mode := permissions(a[2])
	n, err := dir.node.Lookup(path, files.Follow)
	if err == 0 {
		n.Mode = n.Mode.Type() | mode
	}
	return errno(err)
}

func (f *file) chmod(a []uint64) errno {
	mode := permissions(a[0])
	f.node.Mode = f.node.Mode.Type() | mode
	return 0
}
