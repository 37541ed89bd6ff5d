package sysinfo

import (
	"time"

	"golang.org/x/sys/windows"
)

// CPUTime returns the CPU time that this process has used.
func CPUTime() time.Duration {
	var began, ended, system, own windows.Filetime
	if windows.GetProcessTimes(windows.CurrentProcess(), &began, &ended, &system, &own) != nil {
		return 0
	}
	units := func(t windows.Filetime) int64 {
		return int64(t.HighDateTime)<<32 + int64(t.LowDateTime)
	}
	return time.Duration(units(system)+units(own)) * 100
}
