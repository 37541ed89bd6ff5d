package command

import (
	"bufio"
	"os"
	"runtime"
	"strings"

	"raftkv/sim/internal/lab"
)

// breakBefore advances the run to just before event, flushes the timeline, and triggers a debugger
// breakpoint. The breakpoint kills the process if no debugger is attached.
func breakBefore(event uint64, walk *lab.Walk, sinks *sinks, out *bufio.Writer) {
	walk.Before(event)
	sinks.pause()
	out.Flush()
	runtime.Breakpoint()
}

// isTraced reports whether a debugger is attached to this process. It can check only on Linux, and
// returns true on other systems.
func isTraced() bool {
	status, err := os.ReadFile("/proc/self/status")
	return err != nil || !strings.Contains(string(status), "\nTracerPid:\t0\n")
}
