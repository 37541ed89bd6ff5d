//go:build !js

package watchdog

import (
	"context"
	"fmt"
	"runtime/pprof"
)

// labelRun labels the current goroutine with a run, until clearLabel is called.
func labelRun(scenario string, seed uint64) {
	label := pprof.Labels("run", fmt.Sprintf("%s with seed %d", scenario, seed))
	pprof.SetGoroutineLabels(pprof.WithLabels(context.Background(), label))
}

func clearLabel() { pprof.SetGoroutineLabels(context.Background()) }
