// Package wasm runs a WebAssembly module, written in any language, as a server in the simulator.
// sim/docs/testing/webassembly.md explains how to write a module, and c/sim.h defines the
// interface. In a program that imports this package, the path of a module can be used as a protocol
// name.
//
// A module is a library: the simulator calls its exports, and each call returns. Between calls, the
// module's entire state is in its memory and globals, so each server starts as a copy of a freshly
// initialized instance. A module that draws random numbers while it initializes is instead
// initialized for each server, unless it is written in Go.
//
// Start reading at server.go, which translates the simulator's inputs to calls into the module.
// simulator.go and wasi.go implement the module's imports. blackbox.go does both jobs for a module
// that uses the black-box level of the interface. command.go runs the module of a whole server,
// which is not a library, and pool.go reuses its instances.
package wasm

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	raft "raftkv/raft/api"
	guest "raftkv/sim/guest/api"
	"raftkv/sim/internal/names/checkname"
)

func init() {
	// Cache modules by absolute path, so that the process ignores later changes to a file.
	var opened sync.Map
	guest.RegisterFiles(func(path string) (guest.Protocol, error) {
		abs, err := filepath.Abs(path)
		if err != nil {
			return guest.Protocol{}, err
		}
		once, _ := opened.LoadOrStore(abs, sync.OnceValues(func() (guest.Protocol, error) {
			return open(abs)
		}))
		p, err := once.(func() (guest.Protocol, error))()
		p.Name = path
		return p, err
	})
}

// fileMax is the maximum size of a module file in bytes.
const fileMax = 256 << 20

// open loads the module at path and returns it as a protocol.
func open(path string) (guest.Protocol, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return guest.Protocol{}, err
	case !info.Mode().IsRegular():
		return guest.Protocol{}, errors.New("not a regular file")
	case info.Size() > fileMax:
		return guest.Protocol{}, fmt.Errorf("the module is %d MB; the limit is %d MB",
			info.Size()>>20, fileMax>>20)
	}

	code, err := os.ReadFile(path)
	if err != nil {
		return guest.Protocol{}, err
	}
	p, err := load(code)
	if err != nil {
		return guest.Protocol{}, err
	}

	sum := fmt.Sprintf("%x", sha256.Sum256(code))
	if p.isBlackBox() {
		protocol := p.blackBoxProtocol()
		protocol.Sum = sum
		return protocol, nil
	}
	return guest.Protocol{
		Sum: sum,
		Start: func(start *guest.Start, out *raft.Output) guest.Guest {
			return startServer(p, start, out)
		},
		Threads: p.threads,
		Blocks:  p.exports("wait_for_disk"),
		Follows: p.follows(), Unchecked: p.unchecked(),
	}, nil
}

// features maps optional exports to the scenario settings and operations that they enable.
var features = []struct {
	export string
	words  []string
}{
	{"pre_vote", []string{"pre_vote"}},
	{"check_quorum", []string{"check_quorum"}},
	{"read_index", []string{"read_index"}},
	{"transfer_leader", []string{"transfer_leader"}},
	{"snapshot_taken", []string{"snapshot_every", "trailing_entries"}},
	{"change_membership", []string{
		"add_node", "remove_node", "replace_node", "promote", "demote",
	}},
}

func (p *program) follows() (words []string) {
	if p.imports("stall") {
		words = append(words, "stall")
	}
	for _, a := range features {
		if p.exports(a.export) {
			words = append(words, a.words...)
		}
	}
	return words
}

// unchecked returns the checks that do not apply to the module, with the reason for each.
func (p *program) unchecked() map[string]string {
	if !p.threads {
		return nil
	}
	return map[string]string{
		checkname.LeaderStepsDown: "the check counts heartbeats, but a threaded implementation " +
			"runs its own timers",
	}
}
