package watchdog

import (
	"fmt"
	"path"
	"path/filepath"
	"runtime"
	"strings"
)

// framesMax is the maximum number of stack frames reported for a panic.
const framesMax = 4

// PanicLocation returns the source locations at which a guest panicked or called runtime.Goexit,
// innermost first. It returns "" if the locations are not in the guest's own Go code. The parameter
// caller names the package that called the guest. Call PanicLocation from a deferred function while
// the panic is in progress.
func PanicLocation(caller string) string {
	var locations []string
	for _, f := range PanicFrames() {
		if strings.HasPrefix(f.Function, caller) || len(locations) == framesMax {
			break
		}
		if strings.HasPrefix(f.Function, "raftkv/sim/guest/wasm.") {
			return "" // a WebAssembly module's panic message includes its location
		}
		if !strings.HasPrefix(f.Function, "runtime.") {
			file := filepath.ToSlash(f.File)
			location := path.Join(path.Base(path.Dir(file)), path.Base(file))
			locations = append(locations, fmt.Sprintf("%s:%d", location, f.Line))
		}
	}
	return strings.Join(locations, ", called from ")
}

// PanicFrames returns the calls that have led to the current panic or runtime.Goexit, innermost
// first, or nil if neither is in progress.
func PanicFrames() (callers []runtime.Frame) {
	var calls [64]uintptr
	frames := runtime.CallersFrames(calls[:runtime.Callers(0, calls[:])])
	inPanic := false
	for more := true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		if inPanic {
			callers = append(callers, f)
		}
		inPanic = inPanic || f.Function == "runtime.gopanic" || f.Function == "runtime.Goexit"
	}
	return callers
}
