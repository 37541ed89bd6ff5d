//go:build wasip1

package threads

import (
	"time"
	"unsafe"
)

// A program built by [raftkv/sim/guest/wasm/points] counts its statements here, and occasionally
// asks the simulator whether the current goroutine must stall.

// count is the statement counter. The simulator learns its address from the first call to stall,
// and from then on sets it before each step.
var count struct {
	left int64 // statements to run before the next call to hold
	now  int64 // the simulated time, which is constant during a step
}

// A line is a source line that has preemption points. It must match sim__line in the points
// command.
type line struct {
	at   string
	last int64 // the time at which the line last ran
}

// MayStall reports that the current goroutine may stall. It is false until the server has started,
// and while the module is running code that must not block.
var MayStall bool

// hold is called by a preemption point when count.left runs out.
var hold = stallIfNeeded

// stallIfNeeded asks the simulator whether the goroutine must stall, and sleeps if so. It must not
// grow the stack, because the query alone must not affect the program's behavior.
//
//go:nosplit
func stallIfNeeded(s *line) {
	if !MayStall {
		return
	}
	again := uint32(0)
	if s.last == count.now {
		again = 1
	}
	name := uint32(uintptr(unsafe.Pointer(unsafe.StringData(s.at))))
	counter := uint32(uintptr(unsafe.Pointer(&count)))
	if d := stall(counter, name, uint32(len(s.at)), again); d > 0 {
		time.Sleep(time.Duration(d))
	}
}

//go:wasmimport sim stall
func stall(count, at, size, again uint32) int64
