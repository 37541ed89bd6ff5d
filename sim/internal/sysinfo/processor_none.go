//go:build !unix && !windows

package sysinfo

import "time"

// Used returns 0: nobody knows.
func Used() time.Duration { return 0 }
