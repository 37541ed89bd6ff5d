package wasm

import "strconv"

// Between steps, a module's state consists of its memory and its globals. The host can access only
// exported globals, so the loader rewrites the module to export all of them.

func globalName(i int) string { return "sim.global." + strconv.Itoa(i) }

// exportGlobals adds an export for each global that the module defines, and returns the new module
// and the number of globals. It returns a malformed module unchanged, for the compiler to reject.
func exportGlobals(code []byte) (changed []byte, count int) {
	sections, ok := splitSections(code)
	if !ok || sections.count(globalSection) > uint64(len(sections.body(globalSection))) {
		return code, 0
	}
	count = int(sections.count(globalSection))
	exports := make([][]byte, count)
	for i := range exports {
		exports[i] = export(globalName(i), exportGlobal, uint64(i))
	}
	sections.add(exportSection, exports...)
	return sections.join(code[:8]), count
}
