//go:build wasip1

package mitlab

import (
	"os"
	"path"
	"runtime"
	"strconv"
	"strings"
)

// A stack holds the innermost calls of a goroutine.
type stack [3]uintptr

// positions caches the results of callers, because decoding a stack is slow.
var positions = map[stack]string{}

// callers returns the source position of the call of its caller, followed by the positions of the
// calls in the solution that led there.
func callers() string {
	var s stack
	n := runtime.Callers(3, s[:])
	if known, ok := positions[s]; ok {
		return known
	}
	var calls []string
	frames := runtime.CallersFrames(append([]uintptr(nil), s[:n]...))
	for more := n > 0; more; {
		var f runtime.Frame
		if f, more = frames.Next(); strings.HasPrefix(f.Function, "lab/") {
			calls = append(calls, path.Base(f.File)+":"+strconv.Itoa(f.Line))
		}
	}
	positions[s] = strings.Join(calls, ", called by ")
	return positions[s]
}

// Exits prints where a function such as log.Fatal is about to be called, and returns the function.
// Package course knows the prefix.
func Exits[F any](f F) F {
	os.Stdout.WriteString("exits at " + callers() + "\n")
	return f
}
