package play

import (
	"bytes"
	"compress/gzip"
	"context"
	"embed"
	"encoding/gob"
	"errors"
	"os"
	"path/filepath"

	"raftkv/sim/internal/apps/zoo"
	"raftkv/sim/internal/atomicfile"
	"raftkv/sim/internal/gobuild"
)

// Program is the simulator for a browser.
type Program struct {
	Packed  []byte // WebAssembly, by gzip
	Support string // the part of Go that is written in JavaScript, of the same version
	Bugs    []Bug  // that a run can have
}

// archived is where an archive of sim has the program; in the source tree there is none.
//
//go:embed archived
var archived embed.FS

const archivedFile = "program.gob"

// Archived returns the program that this one carries, false if it carries none.
func Archived() (p Program, ok bool) {
	data, err := archived.ReadFile("archived/" + archivedFile)
	if err == nil {
		err = gob.NewDecoder(bytes.NewReader(data)).Decode(&p)
	}
	return p, err == nil
}

// Keep writes the program to a folder, as a file for the folder archived.
func (p *Program) Keep(folder string) error {
	var data bytes.Buffer
	err := gob.NewEncoder(&data).Encode(p)
	return errors.Join(err, os.WriteFile(filepath.Join(folder, archivedFile), data.Bytes(), 0o666))
}

// folder is where the program's source is, from the top of the source tree.
const folder = "sim/internal/apps/play/program"

// IsIn reports whether the source tree at root has the program.
func IsIn(root string) bool {
	_, missing := os.Stat(filepath.Join(root, folder))
	return missing == nil
}

// Build compiles the program from the source tree at root, as it stands, with famous bugs of the
// zoo that a run can have, and with the one that is named, if any. A bug that no run can do without
// is the only one there. The error has what the compiler says.
func Build(ctx context.Context, root, named string) (p Program, err error) {
	bench, err := atomicfile.NewFolder(os.TempDir())
	if err != nil {
		return p, err
	}
	defer bench.Remove()
	if root, err = filepath.Abs(root); err != nil {
		return p, err
	}
	bugs := bugsIn(root, named)
	combined, numbers, err := zoo.Combine(root, bugs)
	if i := len(bugs) - 1; named != "" && i >= 0 && numbers[named] == 0 {
		bugs, combined, numbers = bugs[i:], bugs[i], map[string]int{named: 0}
	}
	if err == nil {
		p, err = build(ctx, root, &combined, bench.Path)
	}
	if err != nil && named == "" && ctx.Err() == nil {
		return build(ctx, root, nil, bench.Path) // the bugs no longer fit, or it says what is wrong
	}
	for i := range bugs {
		if number, has := numbers[bugs[i].Name]; has {
			bug := BugOf(root, &bugs[i])
			bug.Number = number
			p.Bugs = append(p.Bugs, bug)
		}
	}
	return p, err
}

// unhurried are packages that do little in a run: without inlining they take less room.
var unhurried = []string{
	"raftkv/sim/scenario", "raftkv/sim/internal/encoding/toml",
	"raftkv/sim/internal/encoding/latencyfile", "raftkv/sim/internal/apps/shrink",
	"raftkv/sim/internal/apps/logs/answer", "raftkv/sim/internal/apps/logs/cases",
	"raftkv/sim/internal/apps/logs/cluster", "github.com/pelletier/...", "regexp/...",
	"encoding/csv",
}

// build compiles the program with a bug in it, nil for none.
func build(ctx context.Context, root string, bug *zoo.Bug, bench string) (p Program, err error) {
	b := gobuild.Build{
		Dir: root, Package: "./" + folder, Output: filepath.Join(bench, "sim.wasm"), Browser: true,
	}
	if bug != nil {
		if b.Overlay, err = bug.Overlay(root, bench); err != nil {
			return p, err
		}
	}
	for _, pattern := range unhurried {
		b.Flags = append(b.Flags, "-gcflags="+pattern+"=-l")
	}
	if err := b.Run(ctx); err != nil {
		return p, err
	}
	program, err := os.ReadFile(b.Output)
	if err != nil {
		return p, err
	}
	var packed bytes.Buffer
	packer, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression) // a level that there is
	_, err = packer.Write(program)
	if err = errors.Join(err, packer.Close()); err != nil {
		return p, err
	}
	p.Packed = packed.Bytes()
	goroot, err := b.GOROOT(ctx)
	if err != nil {
		return p, err
	}
	support, err := os.ReadFile(filepath.Join(goroot, "lib", "wasm", "wasm_exec.js"))
	p.Support = string(support)
	return p, err
}
