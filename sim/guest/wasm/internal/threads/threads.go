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

	events = os.NewFile(3, "events")
	idle   []chan func() // the work channels of idle goroutines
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

// Settle waits until all other goroutines are blocked. It waits by reading from a file, which the
// simulator makes readable only when every goroutine is blocked.
func Settle() {
	var b [1]byte
	if _, err := events.Read(b[:]); err != nil {
		panic(err)
	}
	if OnIdle != nil {
		OnIdle()
	}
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

// init grows the heap in advance. Each server starts from a copy of the initialized memory, so none
// of them has to grow it again.
func init() {
	room := make([]byte, 3<<20)
	runtime.KeepAlive(room)
	runtime.GC()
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
