package lab

import (
	"strings"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/encoding/stacks"
	"raftkv/sim/internal/system/watchdog"
	"raftkv/sim/scenario"
)

// identifyPanic adds the function that has panicked to the identity of the violation, because many
// bugs share a message such as "index out of range". It needs the stack of the panic, which the
// world keeps until the Panicked record has been read. It also notes the source location, which
// is no part of the identity, because any edit can move it.
func (l *Lab) identifyPanic() {
	l.where = watchdog.PanicLocation("raftkv/sim/internal/world")
	function, violations := panickingFunction(), l.checker.Violations()
	for i := range violations {
		if v := &violations[i]; v.Check == check.NoPanic && function != "" {
			check.SetIdentity(v, check.Identity(v)+", in "+stacks.StableName(function))
		}
	}
}

// panickingFunction returns the innermost function of the current panic that is not in the standard
// library. It returns "" if that function belongs to the simulator, which then only reports a
// breach of contract or the panic of a WebAssembly module.
func panickingFunction() string {
	for _, f := range watchdog.PanicFrames() {
		pkg := packageOf(f.Function)
		switch {
		case stacks.IsStandard(f.Function, pkg+"/"):
		case isSimulator(pkg):
			return ""
		default:
			return f.Function
		}
	}
	return ""
}

// packageOf returns the import path in the name of a function.
func packageOf(function string) string {
	name, _, _ := strings.Cut(function, "[") // type arguments may have slashes
	base := strings.LastIndexByte(name, '/') + 1
	last, _, _ := strings.Cut(name[base:], ".")
	return name[:base] + last
}

func isSimulator(pkg string) bool {
	return pkg == "raftkv/sim/guest" || pkg == "raftkv/sim/guest/api" ||
		strings.HasPrefix(pkg, "raftkv/sim/guest/wasm") ||
		strings.HasPrefix(pkg, "raftkv/sim/internal/")
}

func (r *Result) hasPanicked() bool {
	return r.Violation != nil && r.Violation.Check == check.NoPanic
}

// isOtherPanic reports whether r and the saved run have panicked in different ways. It does not
// apply to whole servers. Runs that were saved before simulation version 11 have no identity, and
// match any panic.
func (r *Result) isOtherPanic(saved scenario.Saved) bool {
	mayBeReworded := saved.Version != scenario.SimulationVersion && saved.Hash == r.Hash.String()
	differs := saved.Identity != "" && saved.Identity != r.Identity()
	return r.hasPanicked() && differs && !mayBeReworded
}
