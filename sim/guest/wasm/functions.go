package wasm

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/tetratelabs/wazero/api"
)

// The functions of sim.h, with their parameter and result types.
var (
	exported = map[string]string{
		"room": "i32 -> i32", "start": "i32", "receive": "i32", "timeout": "i32",
		"propose": "i64 i32 i32", "persisted": "i64 i64 i64 i64", "read_index": "i64",
		"transfer_leader": "i32", "change_membership": "i64 i64", "snapshot_taken": "i32",
		"inner_state": "",

		"on_boot": "i32", "on_message": "i32 i32 i32", "on_submit": "i64 i32 i32",
		"on_timer": "i32", "on_lost": "i32 i32 i32", "on_synced": "", "on_stuck": "",
		"on_describe": "i32 i32 i32 i32",
	}
	imported = map[string]string{
		"send": "i32", "save_vote": "i64 i64", "save_log": "i64 i32 i32",
		"state": "i32 i64 i64 i64",
		"arm":   "i32", "accept": "i64 i64 i64", "refuse": "i64 i32", "read": "i64 i64",
		"cut_log": "i64", "install": "i32 i32", "take_snapshot": "", "inner": "i32 i32",
		"stall": "i32 i32 i32 i32 -> i64",

		"transmit": "i32 i32 i32 i32 i32", "set_timer": "i32 i64", "load": "i32 i32 -> i32",
		"append": "i32 i32 i32 i32", "replace": "i32 i32 i32 i32", "sync": "", "begin_sync": "",
		"applied": "i64 i32 i32", "reject": "i64", "get_snapshot": "-> i32", "restore": "i32 i32",
		"report_role": "i32 i64",

		"now": "-> i64", "random": "-> i32", "setting": "i32 i32 -> i32", "result": "i32",
		"print": "i32 i32", "fail": "i32 i32 i32 i32",
	}
	requiredTyped    = []string{"room", "start", "receive", "timeout", "propose"}
	requiredBlackBox = []string{"room", "on_boot", "on_message", "on_submit"}
)

// interfaceVersion is the newest version of sim.h. A module declares its version N by exporting a
// function named interface_N; a module without one has version 1. Each version only adds to the
// previous one.
const interfaceVersion = 2

// checkVersion returns an error if the module needs a newer simulator.
func (p *program) checkVersion() error {
	for name := range p.code.ExportedFunctions() {
		digits, declares := strings.CutPrefix(name, "interface_")
		if version, _ := strconv.Atoi(digits); declares && version > interfaceVersion {
			return fmt.Errorf("the module was built for a newer version of sim.h; this simulator "+
				"supports versions 1 to %d", interfaceVersion)
		}
	}
	return nil
}

// checkInterface checks the module's exports and imports against sim.h.
func (p *program) checkInterface() error {
	functions := p.code.ExportedFunctions()
	if functions["_start"] != nil {
		return errors.New("the module is a command with a main function; build it as a library " +
			"(see sim/docs/testing/webassembly.md)")
	}
	if err := p.checkVersion(); err != nil {
		return err
	}

	required := requiredTyped
	if p.isBlackBox() || (functions["start"] == nil && functions["on_message"] != nil) {
		required = requiredBlackBox
	}
	for _, name := range required {
		switch {
		case functions[name] != nil:
		case name == "room":
			return errors.New(`the module does not export "room"; in C, #include "sim.h" ` +
				"defines it (for other languages, see sim/docs/testing/webassembly.md)")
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
		want := imported[name]
		switch {
		case functionNamed(from, name) == nil:
			return fmt.Errorf("the module imports %s.%s, which the simulator does not provide; "+
				"see sim.h", from, name)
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
