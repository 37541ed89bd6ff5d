package guest

import (
	"embed"
	"errors"
	"fmt"
	"strings"
)

// Own is the name of raftkv/raft, which is no guest.
const Own = "raft"

// registered are the protocols of this program, in the order in which they were registered, and
// what opens others that are files.
var registered struct {
	protocols []Protocol
	open      func(path string) (Protocol, error)
}

// Register makes a protocol known by its name. Call it from an init function: runs must not begin
// before all protocols are known.
func Register(p Protocol) {
	if _, known := Named(p.Name); known || p.Name == Own || p.Name == "" {
		panic(fmt.Sprintf("guest: protocol name %q is empty or already registered", p.Name))
	}
	registered.protocols = append(registered.protocols, p)
}

// RegisterFiles makes protocols known that are files: their names are their paths. Each call of
// open with one path returns the same.
func RegisterFiles(open func(path string) (Protocol, error)) { registered.open = open }

// IsFile reports whether the name of a protocol is the path of a file, a WebAssembly module.
func IsFile(name string) bool { return strings.HasSuffix(name, ".wasm") }

// File returns the protocol in a file.
func File(path string) (Protocol, error) {
	if registered.open == nil {
		return Protocol{}, errors.New("cannot load WebAssembly modules: this binary does not " +
			"import raftkv/sim/guest/wasm")
	}
	return registered.open(path)
}

//go:embed wasm/c/sim.h
var header embed.FS

// Header returns sim.h, against which a module in C is compiled.
func Header() []byte {
	text, _ := header.ReadFile("wasm/c/sim.h")
	return text
}

// Named returns the protocol of that name.
func Named(name string) (p Protocol, known bool) {
	for _, p := range registered.protocols {
		if p.Name == name {
			return p, true
		}
	}
	if IsFile(name) {
		p, err := File(name)
		return p, err == nil
	}
	return Protocol{}, false
}

// Names returns the names of all protocols, beginning with raftkv/raft's.
func Names() []string {
	names := []string{Own}
	for _, p := range registered.protocols {
		names = append(names, p.Name)
	}
	return names
}
