package guest

import (
	"embed"
	"errors"
	"fmt"
	"strings"
)

// Own is the protocol name of raftkv/raft, the built-in implementation, which is not a guest.
const Own = "raft"

// registered holds the protocols in order of registration, and the function that loads a protocol
// from a file.
var registered struct {
	protocols []Protocol
	open      func(path string) (Protocol, error)
}

// Register makes a protocol available under its name. Call it from an init function, because all
// protocols must be registered before any run starts. It panics if the name is empty or taken.
func Register(p Protocol) {
	if _, known := Named(p.Name); known || p.Name == Own || p.Name == "" {
		panic(fmt.Sprintf("guest: protocol name %q is empty or already registered", p.Name))
	}
	registered.protocols = append(registered.protocols, p)
}

// RegisterFiles sets the function that loads protocols from files. The name of such a protocol is
// its path. For a given path, open must always return the same protocol.
func RegisterFiles(open func(path string) (Protocol, error)) { registered.open = open }

// IsFile reports whether a protocol name is the path of a WebAssembly module.
func IsFile(name string) bool { return strings.HasSuffix(name, ".wasm") }

// File loads the protocol in the WebAssembly module at path.
func File(path string) (Protocol, error) {
	if registered.open == nil {
		return Protocol{}, errors.New("cannot load WebAssembly modules: this binary does not " +
			"import raftkv/sim/guest/wasm")
	}
	return registered.open(path)
}

//go:embed wasm/c/sim.h
var header embed.FS

// Header returns the contents of sim.h, the header file for modules written in C.
func Header() []byte {
	text, _ := header.ReadFile("wasm/c/sim.h")
	return text
}

// Named returns the protocol with the given name, and reports whether it exists.
func Named(name string) (p Protocol, known bool) {
	for i := range registered.protocols {
		if p := &registered.protocols[i]; p.Name == name {
			return *p, true
		}
	}
	if IsFile(name) {
		p, err := File(name)
		return p, err == nil
	}
	return Protocol{}, false
}

// Names returns [Own], followed by the names of the registered protocols.
func Names() []string {
	names := []string{Own}
	for _, p := range registered.protocols {
		names = append(names, p.Name)
	}
	return names
}
