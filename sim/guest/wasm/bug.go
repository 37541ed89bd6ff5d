package wasm

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"regexp"
	"strings"
)

// A moduleBug is the value of a panic caused by a bug in a module. Its message is stored in the
// trace. A caller that recovers the panic can classify it with the Kind method.
type moduleBug struct {
	kind, message string
	contract      bool // the module misused the interface in sim.h
}

// breach returns the bug of a module that misuses the interface in sim.h. The message should name
// the function or field to change.
func breach(format string, arguments ...any) moduleBug {
	return moduleBug{message: fmt.Sprintf(format, arguments...), contract: true}
}

// withKind returns b with the given kind.
func (b moduleBug) withKind(kind string) moduleBug {
	b.kind = kind
	return b
}

// The kinds of moduleBug. Package course compares Kind with these values.
const (
	endlessStep      = "endless-step"
	stateNotReported = "state-not-reported"
	logNotSaved      = "log-not-saved"
)

func (b moduleBug) Error() string { return b.message }

// Kind returns one of the constants above, or "" for an unclassified bug. Unlike the message, it
// does not change when the wording does.
func (b moduleBug) Kind() string { return b.kind }

// BreaksContract reports whether the module misused the interface in sim.h, as opposed to trapping
// or looping in its own code.
func (b moduleBug) BreaksContract() bool { return b.contract }

// keepFatalError shortens output that contains a fatal error of Go's runtime. The runtime prints
// the cause first and then the stacks of all goroutines, so the end of its output says little.
func keepFatalError(output []byte) []byte {
	const size = outputMax / 2 // as much as a failure's message shows
	if len(output) <= size {
		return output
	}
	at := bytes.Index(output, []byte("fatal error: "))
	if at < 0 {
		return output
	}
	return output[:min(len(output), at+size)]
}

// framesMax is the maximum number of stack frames in an error message.
const framesMax = 6

// stackOverflow is the text that both wazero and a module's Go runtime use to report a stack
// overflow.
const stackOverflow = "stack overflow"

// rustPanicFrame matches the mangled names of the functions through which Rust's runtime panics.
var rustPanicFrame = regexp.MustCompile(
	`rust_(abort|start_panic|panic|begin_unwind|end_short_backtrace)|(3std|4core)9panicking`)

// bugOf returns the bug that made a call into the module fail with err.
func (i *instance) bugOf(err error) moduleBug {
	bug, _ := errors.AsType[moduleBug](err)       // a host function may have panicked
	var misuse interface{ BreaksContract() bool } // or the host of a black box
	bug.contract = errors.As(err, &misuse) && misuse.BreaksContract()
	bug.message = i.explain(err)
	if i.hitLoopLimit() || strings.Contains(err.Error()+string(i.output), stackOverflow) {
		bug.kind = endlessStep
	}
	return bug
}

func (i *instance) hitLoopLimit() bool {
	return i.iterations != nil && i.iterations.Get() >= iterationsMax
}

// outOfFuel describes a call that exceeds its limit of work. The text is hashed; do not change it.
const outOfFuel = "it does not return: its loops have made a billion turns"

// explain formats a failed call as one line: the module's last output, which often gives the
// reason, followed by wazero's error and stack trace.
func (i *instance) explain(err error) string {
	reason, stack, _ := strings.Cut(err.Error(), "\nwasm stack trace:\n")
	reason = strings.TrimSuffix(reason, " (recovered by wazero)")
	if trap, traps := strings.CutPrefix(reason, "wasm error: "); traps {
		reason = "it traps: " + trap
	}
	if i.hitLoopLimit() {
		reason = outOfFuel
	}
	if pages := i.memory.Size() >> 16; pages > memoryMax/2 {
		reason += fmt.Sprintf(", with %d of at most %d MB of memory in use", pages>>4, memoryMax>>4)
	}
	tail := lastBytes(i.output, outputMax/2)
	if output := strings.TrimSpace(string(tail)); output != "" {
		reason = strings.ReplaceAll(output, "\n", "; ") + "; " + reason
	}
	var calls []string
	located := false // whether the last element of calls has a source position
	for line := range strings.Lines(stack) {
		line = strings.TrimRight(line, "\n")
		last := len(calls) - 1
		if position, isPosition := strings.CutPrefix(line, "\t\t"); isPosition {
			if file := path.Base(position); last >= 0 && !located {
				calls[last] += " at " + strings.TrimSuffix(file, " (inlined)")
				located = true
			}
			continue
		}
		if strings.HasPrefix(line, "\t... ") {
			break // wazero omitted the remaining frames
		}
		name, _, _ := strings.Cut(strings.TrimLeft(line, "\t."), "(")
		if strings.HasPrefix(name, "runtime.") || strings.HasPrefix(name, "wasi_snapshot") {
			continue // skip the Go runtime's frames for blocking and exiting
		}
		if last < 0 && rustPanicFrame.MatchString(name) {
			continue
		}
		if last < 0 || located || calls[last] != name {
			calls = append(calls, name)
			located = false
		}
	}
	if len(calls) == 0 {
		return reason
	}
	return reason + ", in " + strings.Join(calls[:min(len(calls), framesMax)], ", called by ")
}
