package kernel

import (
	"encoding/binary"
	"slices"
)

// A descriptor is something that a process has open. No method waits for another party: it returns
// errAgain instead.
type descriptor interface {
	read(b []byte) (int, errno)
	write(b []byte) (int, errno)
	readable() bool
	writable() bool
	close()
}

// descriptorsMax is the number of descriptors that a process may have open.
const descriptorsMax = 1 << 16

// The file types of WASI.
const (
	typeDevice    = 2
	typeDirectory = 3
	typeFile      = 4
	typeSocket    = 6
	typeSymlink   = 7
)

// The flags of a descriptor in WASI.
const (
	flagAppend   = 1
	flagNonblock = 4
)

// open gives d the lowest unused number, and stores that number at an address.
func (p *Process) open(d descriptor, result uint64) errno {
	number := slices.Index(p.descriptors, nil)
	switch {
	case number >= 0:
		p.descriptors[number] = d
	case len(p.descriptors) == descriptorsMax:
		p.release(d)
		return errTooMany
	default:
		number = len(p.descriptors)
		p.descriptors = append(p.descriptors, d)
	}
	p.put32(result, uint32(number))
	return 0
}

// descriptor returns the descriptor with a number, or nil.
func (p *Process) descriptor(number uint64) descriptor {
	if number >= uint64(len(p.descriptors)) {
		return nil
	}
	return p.descriptors[number]
}

// OpenDescriptors returns the numbers of open TCP connections and of other descriptors. The second
// includes the four that a process starts with, and those for requests, signals, and pending syncs.
func (p *Process) OpenDescriptors() (connections, others int) {
	for _, d := range p.descriptors {
		if _, isConnection := d.(socket); isConnection {
			connections++
		} else if d != nil {
			others++
		}
	}
	return connections, others
}

// vector returns the first buffer of the list at an address. Go never passes more than one.
func (p *Process) vector(at uint64) []byte {
	v := p.bytes(at, 8)
	return p.bytes(uint64(binary.LittleEndian.Uint32(v)), uint64(binary.LittleEndian.Uint32(v[4:])))
}

func (p *Process) read(a []uint64) errno {
	fd := a[0]
	buffer := p.vector(a[1])
	result := a[3]
	d := p.descriptor(fd)
	if d == nil {
		return errBadFile
	}
	n, err := d.read(buffer)
	if n > 0 {
		p.meter.quiet = 0
	}
	return p.transferred(n, err, result)
}

func (p *Process) write(a []uint64) errno {
	fd := a[0]
	buffer := p.vector(a[1])
	result := a[3]
	d := p.descriptor(fd)
	if d == nil {
		return errBadFile
	}
	n, err := d.write(buffer)
	if err == 0 {
		p.meter.onWrite(d)
	}
	return p.transferred(n, err, result)
}

// transferred ends a call that has read or written n bytes.
func (p *Process) transferred(n int, err errno, result uint64) errno {
	p.put32(result, uint32(n))
	p.chargeCopy(n)
	return err
}

func (p *Process) close(a []uint64) errno {
	fd := a[0]
	d := p.descriptor(fd)
	if d == nil {
		return errBadFile
	}
	p.descriptors[fd] = nil
	p.release(d)
	return 0
}

// release closes d, unless it still has a number.
func (p *Process) release(d descriptor) {
	if !p.hasDups || !slices.Contains(p.descriptors, d) {
		d.close()
	}
}

func (p *Process) dup(a []uint64) errno {
	fd := a[0]
	result := a[1]
	d := p.descriptor(fd)
	if d == nil {
		return errBadFile
	}
	p.hasDups = true
	return p.open(d, result)
}

func (p *Process) dup2(a []uint64) errno {
	fd := a[0]
	newFD := a[1]
	d := p.descriptor(fd)
	old := p.descriptor(newFD)
	if d == nil || newFD >= descriptorsMax {
		return errBadFile
	}
	for uint64(len(p.descriptors)) <= newFD {
		p.descriptors = append(p.descriptors, nil)
	}
	p.descriptors[newFD] = d
	p.hasDups = true
	if old != nil {
		p.release(old)
	}
	return 0
}

// describe implements fd_fdstat_get.
func (p *Process) describe(a []uint64) errno {
	fd := a[0]
	result := a[1]
	const size, flagsOffset = 24, 2
	b := p.bytes(result, size)
	clear(b)
	switch d := p.descriptor(fd).(type) {
	case nil:
		return errBadFile
	case *file:
		b[0] = typeOf(d.node.Mode)
		if d.flags&openAppend != 0 {
			b[flagsOffset] = flagAppend
		}
	case terminal, nullDevice, randomDevice:
		b[0] = typeDevice
	case pipeReader, pipeWriter:
		b[flagsOffset] = flagNonblock // WASI has no type for a pipe
	default:
		b[0] = typeSocket
		b[flagsOffset] = flagNonblock
	}
	return 0
}

// inert implements the methods of a descriptor that supports no operation.
type inert struct{}

func (inert) read([]byte) (int, errno)  { return 0, errInvalid }
func (inert) write([]byte) (int, errno) { return 0, errInvalid }
func (inert) readable() bool            { return true }
func (inert) writable() bool            { return true }
func (inert) close()                    {}
