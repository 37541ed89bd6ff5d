//go:build !darwin && !windows

package sysinfo

// installed returns 0, which means that the amount of physical memory is unknown.
func installed() uint64 { return 0 }
