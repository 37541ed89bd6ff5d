package sysinfo

import (
	"syscall"
	"unsafe"
)

var installedMemory = syscall.NewLazyDLL("kernel32.dll").
	NewProc("GetPhysicallyInstalledSystemMemory")

// installed returns how many bytes of memory the machine has; 0 if nobody knows.
func installed() uint64 {
	var kilobytes uint64
	if installedMemory.Find() != nil {
		return 0
	}
	installedMemory.Call(uintptr(unsafe.Pointer(&kilobytes)))
	return kilobytes << 10
}
