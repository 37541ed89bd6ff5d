// Package optimizer rewrites the functions of a WebAssembly module built by Go so that wazero
// generates faster code for them. The rewritten module computes the same results and writes the
// same values to its memory and globals. That includes the loader's count of work, so a run has the
// same trace with and without the optimizer.
//
// Go compiles each function to a loop around a br_table, so that a goroutine can resume in the
// middle of it. Every jump goes through that table. wazero then checks the bounds of almost every
// memory access, because it sees a new address each time. The optimizer recovers the control flow
// graph (parse.go), identifies accesses that share a base address (simplify.go), finds the loops
// (loops.go), and emits direct branches (emit.go) with one check per base address (bounds.go).
//
// It relies on Go's calling convention, which cmd/compile/internal/wasm/ssa.go describes:
//
//   - A function's only parameter is the position at which to start. Its result is 1 if the
//     goroutine has been suspended, and 0 if the function has returned.
//   - A function is resumed only after a call, or before a call that has no arguments, as
//     runtime.deferreturn has none. At any other position, the rewritten function traps.
//   - The stack does not move during a call that returns 0.
//   - The functions that panic or grow the stack never return 0.
//
// A function that does not have the expected form, as some written in assembly, is left unchanged.
package optimizer

// A Signature holds the number of parameters and results of a function type.
type Signature struct{ Params, Results int }

// A Module holds the functions of a module built by Go.
type Module struct {
	Types     []Signature
	Functions []int          // the type of each function, starting with the imported ones
	Bodies    [][]byte       // the code of the functions that are not imported
	Names     map[int]string // the names of the functions, if the module has them
	Memory    int64          // the initial size of the memory in bytes
}

// imports returns the number of imported functions.
func (m *Module) imports() int { return len(m.Functions) - len(m.Bodies) }

// Optimize replaces the elements of m.Bodies with faster code, and returns how many it replaced.
// Each element of m.Functions must be an index of m.Types, and each body must have one.
//
// The function forEach must call do once for each index below n, and may do so concurrently. The
// result does not depend on the order of those calls.
func Optimize(m *Module, forEach func(n int, do func(i int))) (replaced int) {
	functions := make([]*function, len(m.Bodies)) // nil for those that stay unchanged
	panics := make([]bool, len(m.Functions))
	forEach(len(functions), func(i int) {
		index := m.imports() + i
		f := m.parse(index, m.Bodies[i])
		functions[i] = f
		panics[index] = f != nil && (!f.returns || isFatal(m.Names[index]))
	})

	bodies := make([][]byte, len(functions))
	forEach(len(functions), func(i int) {
		if f := functions[i]; f != nil {
			f.cutAfterPanics(panics)
			bodies[i] = m.emit(f)
			functions[i] = nil // the graphs take most of the memory
		}
	})

	for i, body := range bodies {
		if body != nil {
			m.Bodies[i] = body
			replaced++
		}
	}
	return replaced
}

// isFatal reports whether the named function never returns, although it has a return instruction.
func isFatal(name string) bool {
	return name == "runtime.gopanic" || name == "runtime.throw" || name == "runtime.fatal"
}
