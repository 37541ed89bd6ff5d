package sysinfo

import (
	"syscall"
	"unsafe"
)

var installedMemory = syscall.NewLazyDLL("kernel32.dll").
	NewProc("GetPhysicallyInstalledSystemMemory")

// installed returns the machine's physical memory in bytes, or 0 if it is unknown.
func installed() uint64 {
	var kilobytes uint64
	if installedMemory.Find() != nil {
		return 0
	}
	installedMemory.Call(uintptr(unsafe.Pointer(&kilobytes)))
	return kilobytes << 10
}
