//go:build !unix && !windows

package sysinfo

import "time"

// CPUTime returns 0, because CPU time is not available on this system.
func CPUTime() time.Duration { return 0 }
