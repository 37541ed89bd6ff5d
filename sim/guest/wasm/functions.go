package wasm

import (
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/tetratelabs/wazero/api"
)

// The functions of sim.h, with the types of what they take and return.
var (
	exported = map[string]string{
		"room": "i32 -> i32", "start": "i32", "receive": "i32", "timeout": "i32",
		"propose": "i64 i32 i32", "persisted": "i64 i64 i64 i64", "read_index": "i64",
		"transfer_leader": "i32", "change_membership": "i64 i64", "snapshot_taken": "i32",
		"inner_state": "",
	}
	imported = map[string]string{
		"send": "i32", "save_vote": "i64 i64", "save_log": "i64 i32 i32",
		"state": "i32 i64 i64 i64",
		"arm":   "i32", "accept": "i64 i64 i64", "refuse": "i64 i32", "read": "i64 i64",
		"cut_log": "i64", "install": "i32 i32", "take_snapshot": "", "inner": "i32 i32",
		"stall": "i32 i32 i32 i32 -> i64",
	}
	required = []string{"room", "start", "receive", "timeout", "propose"}
)

// fit checks the functions that a module exports and imports.
func (p *program) fit() error {
	functions := p.code.ExportedFunctions()
	if functions["_start"] != nil {
		return errors.New("the module is a command with a main function; build it as a library " +
			"(see sim/guest/wasm/README.md)")
	}
	for _, name := range required {
		switch {
		case functions[name] != nil:
		case name == "room":
			return errors.New(`the module does not export "room"; in C, #include "sim.h" ` +
				"defines it (for other languages, see sim/guest/wasm/README.md)")
		default:
			return fmt.Errorf("the module does not export the required function %q; see sim.h",
				name)
		}
	}
	for name, f := range functions {
		if want, known := exported[name]; known && typeOf(f) != want {
			return fmt.Errorf("exported function %s has type (%s); want (%s), as in sim.h", name,
				typeOf(f), want)
		}
	}
	for _, f := range p.code.ImportedFunctions() {
		from, name, _ := f.Import()
		switch want := imported[name]; {
		case functionNamed(from, name) == nil:
			return fmt.Errorf("the module imports %s.%s, which the simulator does not provide; "+
				"see sim.h",
				from, name)
		case from == "sim" && typeOf(f) != want:
			return fmt.Errorf("imported function %s has type (%s); want (%s), as in sim.h", name,
				typeOf(f), want)
		}
	}
	if len(p.code.ImportedMemories()) > 0 {
		return errors.New("the module imports its memory; it must define its own")
	}
	return nil
}

func typeOf(f api.FunctionDefinition) string {
	var words []string
	for _, t := range f.ParamTypes() {
		words = append(words, api.ValueTypeName(t))
	}
	if results := f.ResultTypes(); len(results) > 0 {
		words = append(words, "->")
		for _, t := range results {
			words = append(words, api.ValueTypeName(t))
		}
	}
	return strings.Join(words, " ")
}

// callsMax is how many of the calls are named in which a module has ended.
const callsMax = 6

// stackOverflow is the text with which wazero and the Go runtime in a module report that error.
const stackOverflow = "stack overflow"

// bugOf returns the bug that made a call into the module fail with err.
func (i *instance) bugOf(err error) moduleBug {
	bug, _ := errors.AsType[moduleBug](err) // a host function may have panicked
	bug.message = i.explain(err)
	if i.isOutOfTurns() || strings.Contains(err.Error()+string(i.said), stackOverflow) {
		bug.kind = endlessStep
	}
	return bug
}

func (i *instance) isOutOfTurns() bool { return i.turns != nil && i.turns.Get() >= turnsMax }

// explain says why a module has ended, and where: first what it has printed, which is often the
// reason, and then what wazero says in several lines.
func (i *instance) explain(err error) string {
	why, stack, _ := strings.Cut(err.Error(), "\nwasm stack trace:\n")
	why = strings.TrimSuffix(why, " (recovered by wazero)")
	if trap, traps := strings.CutPrefix(why, "wasm error: "); traps {
		why = "it traps: " + trap
	}
	if i.isOutOfTurns() {
		why = "it does not return: its loops have made a billion turns"
	}
	if pages := i.memory.Size() >> 16; pages > memoryMax/2 {
		why += fmt.Sprintf(", with %d of at most %d MB of memory in use", pages>>4, memoryMax>>4)
	}
	if said := strings.TrimSpace(string(i.said[max(0, len(i.said)-saidMax/2):])); said != "" {
		why = strings.ReplaceAll(said, "\n", "; ") + "; " + why
	}
	var calls []string
	located := false // the last call has its source position
	for line := range strings.Lines(stack) {
		line = strings.TrimRight(line, "\n")
		last := len(calls) - 1
		if place, isPlace := strings.CutPrefix(line, "\t\t"); isPlace {
			if file := path.Base(place); last >= 0 && !located {
				calls[last] += " at " + strings.TrimSuffix(file, " (inlined)")
				located = true
			}
			continue
		}
		name, _, _ := strings.Cut(strings.TrimLeft(line, "\t."), "(")
		if strings.HasPrefix(name, "runtime.") || strings.HasPrefix(name, "wasi_snapshot") {
			continue // that is how Go waits or ends
		}
		if last < 0 || located || calls[last] != name {
			calls, located = append(calls, name), false
		}
	}
	if len(calls) == 0 {
		return why
	}
	return why + ", in " + strings.Join(calls[:min(len(calls), callsMax)], ", called by ")
}
