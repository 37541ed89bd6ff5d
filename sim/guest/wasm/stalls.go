package wasm

import (
	"math"
	"strings"

	guest "raftkv/sim/guest/api"
	"raftkv/sim/internal/wholeserver/kernel"
)

// A module built with preemption points (see the points command) decrements a counter in its memory
// before each statement. The simulator sets the counter before each step, and the module calls the
// stall import when the counter runs out.

// stall implements the stall import. It returns how long the thread must sleep before its next
// statement. The simulator learns the counter's address from the first call.
func stall(s *moduleServer, stack []uint64) {
	s.counterAddr = uint32(stack[0])
	at, takesLock := strings.CutSuffix(string(s.slice(stack[1], stack[2])), kernel.LockMark)
	asked := guest.Statement{At: at, Again: stack[3] != 0, TakesLock: takesLock}
	stack[0] = 0
	if s.stalls != nil {
		stack[0] = uint64(max(0, s.stalls.Hold(asked)))
	}
	s.setStallCounter()
}

// setStallCounter writes two values to the module's counter: the number of statements to run before
// the next call to stall, and the current time.
func (s *moduleServer) setStallCounter() {
	if s.counterAddr == 0 {
		return
	}
	left := math.MaxInt
	if s.stalls != nil {
		left = s.stalls.Next()
	}
	s.put64(uint64(s.counterAddr), uint64(left))
	s.put64(uint64(s.counterAddr)+8, uint64(s.now))
}
