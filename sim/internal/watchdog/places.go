package watchdog

import (
	"fmt"
	"path"
	"path/filepath"
	"runtime"
	"strings"
)

// placesMax is how many calls of a panic are named.
const placesMax = 4

// Places returns where a guest panics or ends its goroutine, the innermost call first; "" if that
// is not in its own code. caller is the package that has called the guest. Call Places while the
// panic goes on.
func Places(caller string) string {
	var calls [64]uintptr
	frames := runtime.CallersFrames(calls[:runtime.Callers(0, calls[:])])
	var places []string
	panics := false
	for more := true; more && len(places) < placesMax; {
		var f runtime.Frame
		f, more = frames.Next()
		if panics && strings.HasPrefix(f.Function, caller) {
			break
		}
		if panics && strings.HasPrefix(f.Function, "raftkv/sim/guest/wasm.") {
			return "" // its panic says where a module was
		}
		if panics && !strings.HasPrefix(f.Function, "runtime.") {
			file := filepath.ToSlash(f.File)
			place := path.Join(path.Base(path.Dir(file)), path.Base(file))
			places = append(places, fmt.Sprintf("%s:%d", place, f.Line))
		}
		panics = panics || f.Function == "runtime.gopanic" || f.Function == "runtime.Goexit"
	}
	return strings.Join(places, ", called from ")
}
