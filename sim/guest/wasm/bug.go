package wasm

import "bytes"

import "fmt"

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
