//go:build linux || darwin

package wasm

import (
	"runtime"
	"syscall"
	"unsafe"
)

// newAddressSpace reserves addresses outside the Go heap. The memory then never moves, and pages
// that a command does not touch cost nothing, such as most of a mapped database.
func newAddressSpace() *addressSpace {
	reserved, _ := syscall.Mmap(-1, 0, commandMemoryMax<<16, syscall.PROT_READ|syscall.PROT_WRITE,
		syscall.MAP_ANON|syscall.MAP_PRIVATE|syscall.MAP_NORESERVE)
	if runtime.GOOS == "linux" && reserved != nil {
		// Huge pages save most page faults, which otherwise take a quarter of the time of a run.
		const hugePages = 14
		advise(reserved, hugePages)
	}
	return &addressSpace{reserved: reserved}
}

// discard zeroes the memory from an address on, and returns its pages to the operating system. It
// reports whether that is possible: only Linux guarantees zeros in such pages.
func (s *addressSpace) discard(from int) bool {
	if runtime.GOOS != "linux" || s.reserved == nil {
		return false
	}
	// Discarding a part of a huge page would split it.
	const hugePageSize = 2 << 20
	rest := s.reserved[from:]
	kept := min(len(rest), int(-uintptr(unsafe.Pointer(unsafe.SliceData(rest)))%hugePageSize))
	clear(rest[:kept])
	return advise(rest[kept:], syscall.MADV_DONTNEED)
}

// advise calls madvise, and reports whether it has succeeded.
func advise(b []byte, advice uintptr) bool {
	_, _, errno := syscall.Syscall(syscall.SYS_MADVISE,
		uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)), advice)
	return errno == 0
}

func (s *addressSpace) release() {
	if s.reserved != nil {
		syscall.Munmap(s.reserved)
	}
	*s = addressSpace{}
}
