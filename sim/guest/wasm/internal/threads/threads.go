//go:build wasip1

// Package threads lets the goroutines of a Go module run between calls from the simulator. It is
// the part that packages server and blackbox share.
package threads

import (
	"math/rand"
	"os"
	"runtime"
	"unsafe"
)

var (
	// Arguments is the buffer in which the simulator passes arguments.
	Arguments []byte
	// OnIdle, if not nil, is called whenever all goroutines have blocked.
	OnIdle func()

	events, _ = os.NewFile(3, "events").SyscallConn()
	waited    bool          // see afterWaiting
	idle      []chan func() // the work channels of idle goroutines
)

// Start prepares the module to run a server. All servers start with the same PRNG state, so each
// skips a random number of values.
func Start() {
	var b [2]byte
	randomGet(unsafe.Pointer(&b), 2)
	for range uint(b[0])<<4 | uint(b[1])&15 {
		rand.Uint64()
	}
}

// Run runs f on another goroutine, and returns when all goroutines are blocked.
func Run(f func()) {
	spawn(f)
	Settle()
}

// Settle waits until all other goroutines are blocked. It waits for a file to become readable,
// which the simulator reports only when every goroutine is blocked.
func Settle() {
	waited = false
	if err := events.Read(afterWaiting); err != nil {
		panic(err)
	}
	if OnIdle != nil {
		OnIdle()
	}
}

// afterWaiting makes [syscall.RawConn.Read] wait exactly once.
func afterWaiting(uintptr) (done bool) {
	done, waited = waited, true
	return done
}

// spawn runs f on another goroutine. It reuses idle goroutines, whose stacks have already grown.
func spawn(f func()) {
	if len(idle) == 0 {
		work := make(chan func())
		go func() {
			for f := range work {
				f()
				idle = append(idle, work)
			}
		}()
		work <- f
		return
	}
	last := len(idle) - 1
	work := idle[last]
	idle = idle[:last]
	work <- f
}

// init makes goroutines start with larger stacks, because growing a stack is slow. The runtime
// starts them with the average size that it saw in the last garbage collection.
func init() { withLargeFrame(runtime.GC) }

// withLargeFrame calls f with enough of the stack in use to raise the average of the runtime's own
// few goroutines to several kilobytes.
//
//go:noinline
func withLargeFrame(f func()) {
	var frame [32 << 10]byte
	f()
	runtime.KeepAlive(&frame)
}

// Address returns the address of a buffer that is not empty.
func Address(b []byte) uint32 { return uint32(uintptr(unsafe.Pointer(&b[0]))) }

//go:wasmexport interface_2
func version() {}

//go:wasmexport threads
func threads() {}

//go:wasmexport room
func room(size uint32) uint32 {
	if int(size) > len(Arguments) {
		Arguments = make([]byte, 2*size)
	}
	if size == 0 {
		return 0
	}
	return Address(Arguments)
}

//go:wasmexport wake
func wake() { Settle() }

//go:wasmimport wasi_snapshot_preview1 random_get
func randomGet(at unsafe.Pointer, size uint32) uint32
