package sysinfo

import "golang.org/x/sys/unix"

// installed returns how many bytes of memory the machine has; 0 if nobody knows.
func installed() uint64 {
	size, _ := unix.SysctlUint64("hw.memsize")
	return size
}
