//go:build wasip1

package blackbox

import (
	"cmp"
	"fmt"
	"path"
	"runtime"
	"slices"
	"strings"
)

// These limits keep the description of a stuck server on one screen.
const (
	placesMax = 15
	framesMax = 3
)

// blockedGoroutines returns a line for each place in the program at which goroutines are blocked.
func blockedGoroutines() string {
	records := make([]runtime.StackRecord, runtime.NumGoroutine()+8)
	count, _ := runtime.GoroutineProfile(records)
	counts := map[string]int{}
	var places []string
	for i := range records[:min(count, len(records))] {
		if place := describeStack(records[i].Stack()); place != "" {
			counts[place]++
			if counts[place] == 1 {
				places = append(places, place)
			}
		}
	}
	slices.SortFunc(places, func(a, b string) int { // the rare places are the likely causes
		return cmp.Or(cmp.Compare(counts[a], counts[b]), strings.Compare(a, b))
	})
	var lines strings.Builder
	for _, place := range places[:min(len(places), placesMax)] {
		subject := "1 goroutine is"
		if counts[place] > 1 {
			subject = fmt.Sprint(counts[place], " goroutines are")
		}
		fmt.Fprintln(&lines, subject, "blocked in", place)
	}
	return lines.String()
}

// describeStack names the operation that a goroutine waits for and the innermost functions of the
// program on its stack. It returns "" if the goroutine is not running any of the program's code.
func describeStack(stack []uintptr) string {
	var operation string
	var calls []string
	for frames := runtime.CallersFrames(stack); len(calls) < framesMax; {
		frame, more := frames.Next()
		if !isLibrary(frame.Function) && !strings.HasPrefix(path.Base(frame.File), "sim__") {
			calls = append(calls, fmt.Sprintf("%s (%s:%d)", path.Base(frame.Function),
				path.Base(frame.File), frame.Line))
		} else if len(calls) == 0 {
			operation = frame.Function
		}
		if !more {
			break
		}
	}
	if len(calls) == 0 {
		return ""
	}
	return operationName(operation) + " at " + strings.Join(calls, ", called by ")
}

// isLibrary reports whether a function belongs to the simulator or to the parts of the standard
// library that block.
func isLibrary(function string) bool {
	return function == "" || !strings.Contains(function, ".") || slices.ContainsFunc([]string{
		"runtime.", "runtime/", "internal/", "sync.", "time.", "reflect.", "os.",
		"raftkv/sim/guest/wasm/",
	}, func(prefix string) bool { return strings.HasPrefix(function, prefix) })
}

// operationName returns the name under which programmers know a blocking function.
func operationName(function string) string {
	switch {
	case strings.HasPrefix(function, "runtime.chansend"):
		return "a channel send"
	case strings.HasPrefix(function, "runtime.chanrecv"), function == "reflect.Value.Recv":
		return "a channel receive"
	case function == "runtime.selectgo", function == "runtime.block":
		return "a select"
	}
	return strings.NewReplacer("(*", "", ")", "").Replace(path.Base(function))
}
