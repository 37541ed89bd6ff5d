package wasm

// A moduleBug is the value of a panic caused by a bug in a module. Records store its message. A
// caller that recovers the panic can classify it with the Kind method.
type moduleBug struct{ kind, message string }

// The kinds of moduleBug. Package course compares Kind with these values.
const (
	endlessStep      = "endless-step"
	stateNotReported = "state-not-reported"
	logNotSaved      = "log-not-saved"
)

func (b moduleBug) Error() string { return b.message }

// Kind identifies the bug regardless of the wording of its message. It is "" for other bugs.
func (b moduleBug) Kind() string { return b.kind }
