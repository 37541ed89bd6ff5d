//go:build !darwin && !windows

package sysinfo

// installed returns 0: nobody knows.
func installed() uint64 { return 0 }
