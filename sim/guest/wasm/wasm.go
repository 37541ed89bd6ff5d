// Package wasm lets a WebAssembly module stand in the simulator as a server, whatever language it
// was written in. README.md tells its author how, and sim.h is the interface. A program that
// imports this package takes the path of a module for the name of a protocol.
//
// A module is a library: the simulator calls what it exports, and it returns. Between two steps all
// that it is lies in its memory. So a server starts as a copy of one that has just been loaded.
package wasm

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/checkname"
)

func init() {
	// By the whole path: a file that changes later is the same for this process.
	var opened sync.Map
	guest.RegisterFiles(func(path string) (guest.Protocol, error) {
		whole, err := filepath.Abs(path)
		if err != nil {
			return guest.Protocol{}, err
		}
		once, _ := opened.LoadOrStore(whole, sync.OnceValues(func() (guest.Protocol, error) {
			return open(whole)
		}))
		p, err := once.(func() (guest.Protocol, error))()
		p.Name = path
		return p, err
	})
}

// fileMax is how large a module may be.
const fileMax = 256 << 20

// open returns the protocol that a module is.
func open(path string) (guest.Protocol, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return guest.Protocol{}, err
	case !info.Mode().IsRegular():
		return guest.Protocol{}, errors.New("not a regular file")
	case info.Size() > fileMax:
		return guest.Protocol{}, fmt.Errorf("the module is %d MB; the limit is %d MB",
			info.Size()>>20,
			fileMax>>20)
	}
	code, err := os.ReadFile(path)
	if err != nil {
		return guest.Protocol{}, err
	}
	p, err := load(path, code)
	if err != nil {
		return guest.Protocol{}, err
	}
	return guest.Protocol{
		Sum: fmt.Sprintf("%x", sha256.Sum256(code)),
		Start: func(start *guest.Start, out *raft.Output) guest.Guest {
			return begin(p, start, out)
		},
		Threads: p.threads,
		Blocks:  p.exports("wait_for_disk"),
		Follows: p.follows(), Unchecked: p.unchecked(),
	}, nil
}

// abilities are what scenarios can ask for, by the exports that show that a module has them.
var abilities = []struct {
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
	for _, a := range abilities {
		if p.exports(a.export) {
			words = append(words, a.words...)
		}
	}
	return words
}

// unchecked are the checks that say nothing about the module, each with the reason.
func (p *program) unchecked() map[string]string {
	if !p.threads {
		return nil
	}
	return map[string]string{
		checkname.LeaderStepsDown: "the check counts heartbeats, but a threaded implementation " +
			"runs its own timers",
	}
}
