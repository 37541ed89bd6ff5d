package main

import (
	"go/token"
	"strings"
)

const syscallHeader = `// This file declares what package syscall has only on Linux.

package syscall

import (
	"sync"
	"unsafe"
)

var _ = unsafe.Sizeof(sync.Mutex{})

`

// deriveSyscall returns a file with the exported declarations of Linux that native lacks. The
// functions are stubs, because their bodies depend on the runtime for Linux.
func deriveSyscall(native map[string]declaration, linux []*file) map[string]string {
	var text strings.Builder
	text.WriteString(syscallHeader)
	for _, f := range linux {
		for _, d := range f.declarations {
			if _, exists := native[d.key()]; exists || !d.isAPI() {
				continue
			}
			switch {
			case d.kind == token.FUNC:
				text.WriteString(d.stub(""))
			case d.isNumbered():
				text.WriteString("const " + d.source(d.node) + numberOffset + "\n")
			default:
				text.WriteString(d.kind.String() + " " + d.source(d.node) + "\n")
			}
		}
	}
	return map[string]string{"sim_linux_api.go": text.String()}
}

// isAPI reports whether d is exported, or is a type of C that an exported type may contain.
func (d declaration) isAPI() bool {
	if d.kind == token.TYPE && strings.HasPrefix(d.name, "ztypes_") {
		return true
	}
	return d.ident.IsExported() && (d.receiver == "" || token.IsExported(d.receiver))
}
