package kernel

import (
	"crypto/sha256"
	"encoding/binary"
	"io"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/wholeserver/kernel/files"
)

// A file is an open file or directory.
type file struct {
	inert
	process           *Process
	node              *files.Node
	flags             uint64 // of the call that opened it
	canRead, canWrite bool
	offset            int64
	listing           []string // the names in a directory when the program began to read it
	syncFailures      int      // the node's count when this file last reported one, or was opened
	diskFailures      int      // likewise the disk's count, for syncfs
	locks             [lockKinds]lockMode
}

// rootNumber is the descriptor of the root directory, which is open from the start.
const rootNumber = 3

func fileCalls() map[string]Function {
	return map[string]Function{
		"fd_prestat_get":       (*Process).describeRoot,
		"fd_prestat_dir_name":  (*Process).nameRoot,
		"fd_filestat_set_size": (*Process).resize,
		"fd_pread":             onFile((*file).pread, errNotSeekable),
		"fd_pwrite":            onFile((*file).pwrite, errNotSeekable),
		"fd_seek":              onFile((*file).seek, errNotSeekable),
		"fallocate":            onFile((*file).allocate, errNoDevice),
		"is_disk_full":         (*Process).isDiskFull,
		"drop_cache":           onFile((*file).dropCache, 0),
		"fd_readdir":           onDir((*file).readDir),
		"start_sync":           (*Process).startFsync,
		"start_data_sync":      onFile((*file).startDataSync, errInvalid),
		"start_sync_all":       onFile((*file).startSyncAll, errInvalid),
		"lock":                 onFile((*file).lock, 0),
		"await_lock":           onFile((*file).awaitLock, errInvalid),

		"open":                  onDir((*file).openPath),
		"mknod":                 onDir((*file).mknod),
		"path_link":             onDir((*file).link),
		"path_symlink":          (*Process).symlink,
		"path_readlink":         onDir((*file).readLink),
		"path_remove_directory": onDir((*file).rmdir),
		"path_rename":           onDir((*file).rename),
		"path_unlink_file":      onDir((*file).unlink),

		"fd_filestat_get":         (*Process).statDescriptor,
		"path_filestat_get":       onDir((*file).statPath),
		"path_filestat_set_times": onDir((*file).setTimes),
		"chmod":                   onDir((*file).chmodPath),
		"fchmod":                  onFile((*file).chmod, 0),

		"mmap":        onFile((*file).mmap, errNoDevice),
		"mremap":      (*Process).mremap,
		"munmap":      (*Process).munmap,
		"start_msync": (*Process).startMsync,
	}
}

// onFile adapts a call whose first argument is a file, which call does not receive. For any other
// kind of descriptor, the result is otherwise.
func onFile(call func(f *file, a []uint64) errno, otherwise errno) Function {
	return func(p *Process, a []uint64) errno {
		fd := a[0]
		rest := a[1:]
		switch d := p.descriptor(fd).(type) {
		case nil:
			return errBadFile
		case *file:
			return call(d, rest)
		}
		return otherwise
	}
}

// onDir is like onFile, for a call whose first argument is a directory.
func onDir(call func(dir *file, a []uint64) errno) Function {
	return onFile(call, errno(files.ErrNotDir))
}

func (p *Process) describeRoot(a []uint64) errno {
	fd := a[0]
	result := a[1]
	if fd != rootNumber {
		return errBadFile
	}
	p.put64(result, uint64(len("/"))<<32)
	return 0
}

func (p *Process) nameRoot(a []uint64) errno {
	result := a[1]
	p.bytes(result, 1)[0] = '/'
	return 0
}

// changed records a change to a node, unless err is set, and lets the simulator act on it. The
// name of the call becomes part of trace hashes.
func (p *Process) changed(call string, n *files.Node, size int, err files.Error) errno {
	if err == 0 {
		p.host.Wrote(call, n.Path, size)
		p.spend(fileCallTime)
	} else if err == files.ErrNoSpace && p.Files.Full {
		p.diskError(call, n.Path, errno(err))
	}
	return errno(err)
}

// readDir implements fd_readdir. A cookie is a position in the listing.
func (dir *file) readDir(a []uint64) errno {
	buffer := dir.process.bytes(a[0], a[1])
	cookie := a[2]
	result := a[3]
	if !dir.node.IsDir() {
		return errno(files.ErrNotDir)
	}
	if cookie == 0 {
		dir.listing = dir.process.inHashOrder(dir.node.Names())
	}
	var b []byte
	for i := cookie; i < uint64(len(dir.listing)) && len(b) < len(buffer); i++ {
		name := dir.listing[i]
		if n := dir.node.Child(name); n != nil {
			b = binary.LittleEndian.AppendUint64(b, i+1)
			b = binary.LittleEndian.AppendUint64(b, n.Number)
			b = binary.LittleEndian.AppendUint32(b, uint32(len(name)))
			b = binary.LittleEndian.AppendUint32(b, uint32(typeOf(n.Mode)))
			b = append(b, name...)
		}
	}
	dir.process.put32(result, uint32(copy(buffer, b)))
	return 0
}

// inHashOrder sorts the names in a directory as ext4 lists them: by a hash with a random seed.
func (m *Machine) inHashOrder(names []string) []string {
	if m.hashSeed == "" {
		m.hashSeed = strconv.Itoa(m.host.Random(1 << 30))
	}
	hashes := map[string]string{}
	for _, name := range names {
		sum := sha256.Sum256([]byte(m.hashSeed + name))
		hashes[name] = string(sum[:])
	}
	slices.SortFunc(names, func(a, b string) int { return strings.Compare(hashes[a], hashes[b]) })
	return names
}

// The origins of a seek that package io lacks.
const seekData, seekHole = 3, 4

func (f *file) seek(a []uint64) errno {
	offset := int64(a[0])
	whence := a[1]
	result := a[2]
	switch whence {
	case io.SeekCurrent:
		offset += f.offset
	case io.SeekEnd:
		offset += f.node.Size()
	case seekData, seekHole: // lseek(2) lets a file system report holes as data
		if offset < 0 || offset >= f.node.Size() {
			return errNoAddress
		} else if whence == seekHole {
			offset = f.node.Size()
		}
	}
	if offset < 0 || whence > seekHole {
		return errInvalid
	}
	f.offset = offset
	f.process.put64(result, uint64(offset))
	return 0
}

func (f *file) read(b []byte) (int, errno) {
	n, err := f.readAt(b, f.offset)
	f.offset += int64(n)
	return n, err
}

func (f *file) pread(a []uint64) errno {
	buffer := f.process.vector(a[0])
	offset := int64(a[2])
	result := a[3]
	n, err := f.readAt(buffer, offset)
	return f.process.transferred(n, err, result)
}

func (f *file) readAt(b []byte, offset int64) (int, errno) {
	switch {
	case !f.canRead:
		return 0, errBadFile
	case f.node.IsDir():
		return 0, errno(files.ErrIsDir)
	case offset < 0 || (offset < f.node.Size() && !f.isAligned(b, offset)):
		return 0, errInvalid
	}
	if f.flags&openDirect != 0 {
		f.process.evict(f.node)
	}
	f.process.writeBackFile(f.node)
	return f.node.Read(b, offset), 0
}

// isAligned reports whether a transfer meets the requirements of O_DIRECT, if the file has that
// flag. It does not check the address of the buffer.
func (f *file) isAligned(b []byte, offset int64) bool {
	return f.flags&openDirect == 0 || (int64(len(b))|offset)%files.SectorSize == 0
}

func (f *file) write(b []byte) (int, errno) {
	if f.flags&openAppend != 0 && f.canWrite {
		f.offset = f.node.Size()
	}
	n, err := f.writeAt(b, f.offset)
	f.offset += int64(n)
	return n, err
}

func (f *file) pwrite(a []uint64) errno {
	buffer := f.process.vector(a[0])
	offset := int64(a[2])
	result := a[3]
	if f.flags&openAppend != 0 { // see BUGS in pwrite(2)
		offset = f.node.Size()
	}
	n, err := f.writeAt(buffer, offset)
	return f.process.transferred(n, err, result)
}

func (f *file) writeAt(b []byte, offset int64) (int, errno) {
	p := f.process
	switch {
	case !f.canWrite:
		return 0, errBadFile
	case !f.isAligned(b, offset):
		return 0, errInvalid
	}

	size, err := p.admitWrite(f.node, offset, len(b))
	if err != 0 {
		return 0, err
	}
	b = b[:size]
	end := offset + int64(size)
	if err := p.Files.Write(f.node, b, offset); err != 0 || len(b) == 0 {
		return 0, errno(err)
	}
	p.updateMappings(f.node, offset, end)
	p.changed("write", f.node, len(b), 0)

	if f.flags&openSync != 0 {
		err = f.syncAndWait(offset, end, files.Everything)
	} else if f.flags&openDataSync != 0 {
		err = f.syncAndWait(offset, end, files.OnlyData)
	}
	if err != 0 {
		return 0, err
	}
	return len(b), 0
}

func (f *file) resize(a []uint64) errno {
	size := int64(a[0])
	if !f.canWrite {
		return errInvalid
	}
	return f.process.truncate(f.node, size)
}

func (p *Process) truncate(n *files.Node, size int64) errno {
	p.writeBackFile(n)
	end := n.DataEnd()
	err := p.Files.Truncate(n, size)
	if err == 0 {
		p.updateMappings(n, size, end)
	}
	return p.changed("truncate", n, 0, err)
}

// The flags of fallocate.
const keepSize, punchHole, zeroRange = 0x1, 0x2, 0x10

// allocate implements fallocate.
func (f *file) allocate(a []uint64) errno {
	mode := a[0]
	from := int64(a[1])
	to := int64(a[1] + a[2])
	p := f.process
	n := f.node
	operation := mode &^ keepSize
	switch {
	case from < 0 || to <= from:
		return errInvalid
	case !f.canWrite:
		return errBadFile
	case mode == keepSize|punchHole:
	case operation != 0 && operation != zeroRange:
		return errNotSupported
	default:
		if err := p.Files.Reserve(n, from, to); err != 0 {
			return p.diskError("preallocation", n.Path, errno(err))
		}
	}

	if end := min(to, n.Size()); operation != 0 && from < end {
		p.writeBackFile(n)
		p.Files.Zero(n, from, end)
		p.updateMappings(n, from, end)
		p.changed("write", n, int(end-from), 0)
	}

	if mode&keepSize != 0 || to <= n.Size() || p.HasEnded() {
		return 0
	}
	return p.truncate(n, to)
}
