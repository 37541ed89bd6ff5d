package sysinfo

import "golang.org/x/sys/unix"

// installed returns the machine's physical memory in bytes, or 0 if it is unknown.
func installed() uint64 {
	size, _ := unix.SysctlUint64("hw.memsize")
	return size
}
