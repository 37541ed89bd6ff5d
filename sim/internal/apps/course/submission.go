package course

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftkv/sim/guest"
	"raftkv/sim/internal/text"
)

// buildMax is how long a compiler may take.
const buildMax = 10 * time.Minute

// Submit judges what a student has written: a file in Go or C, a module, or a folder with one of
// these. Warnings, and what a Go program prints on the way to its mistake, go to output. A
// submission that cannot be judged has that for its mistake.
func Submit(ctx context.Context, path string, asked int, output io.Writer) Verdict {
	return submit(ctx, path, asked, output, (*Verdict).runModule)
}

// A moduleRunner grades the module at path and stores the result in v.
type moduleRunner func(v *Verdict, ctx context.Context, path string)

func submit(ctx context.Context, path string, asked int, output io.Writer,
	run moduleRunner) Verdict {
	v := Verdict{Asked: asked}
	folder, err := os.MkdirTemp("", "sim-course-")
	defer os.RemoveAll(folder)
	inGo, modules, inC := filesOf(path, ".go"), filesOf(path, ".wasm"), filesOf(path, ".c")
	switch {
	case err != nil:
		v.Mistake = &Mistake{
			ID: "cannot-build", Name: "cannot build on this machine", Shown: lastLines(err.Error()),
		}
	case len(inGo) > 0:
		v.runProgram(ctx, inGo, folder, output)
	case len(inC) > 0: // a module beside it may be old
		v.runC(ctx, inC, folder, output, run)
	case len(modules) == 1:
		run(&v, ctx, modules[0])
	case len(modules) > 1:
		v.Mistake = &Mistake{
			ID: "several-modules", Name: "more than one .wasm file", Shown: modules,
		}
	default:
		v.Mistake = &Mistake{ID: "no-source", Name: "no .go, .c, or .wasm file"}
		v.Mistake.Shown = []string{
			"File extensions must be lowercase. Test files and subdirectories are ignored.",
		}
	}
	v.Name = path
	return v
}

// filesOf returns the files of a submission that have an extension, without tests.
func filesOf(path, extension string) (files []string) {
	entries, err := os.ReadDir(path)
	if err != nil {
		files = []string{path}
	}
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") { // such as the ._raft.go of an archive from a Mac
			files = append(files, filepath.Join(path, e.Name()))
		}
	}
	return slices.DeleteFunc(files, func(file string) bool {
		return filepath.Ext(file) != extension || strings.HasSuffix(file, "_test.go")
	})
}

// build runs a compiler on sources, and reports whether that has worked.
func (v *Verdict) build(
	ctx context.Context, line, sources []string, folder string, warnings io.Writer,
) bool {
	for _, file := range sources {
		if !filepath.IsAbs(file) {
			file = "." + string(filepath.Separator) + file // and so no flag
		}
		line = append(line, file)
	}
	ctx, cancel := context.WithTimeout(ctx, buildMax)
	defer cancel()
	compiler := exec.CommandContext(ctx, line[0], line[1:]...)
	compiler.WaitDelay = time.Second
	said, err := compiler.CombinedOutput()
	switch lines := strings.Split(strings.TrimSpace(string(said)), "\n"); {
	case len(said) == 0 && err != nil:
		v.Mistake = &Mistake{
			ID: "cannot-build", Name: "cannot build on this machine", Shown: lastLines(err.Error()),
		}
	case err != nil:
		lines = lines[:min(len(lines), linesOfStory)]
		v.Mistake = &Mistake{ID: "build-failed", Name: "the build failed", Shown: lines}
	default:
		warnings.Write(said)
	}
	return err == nil
}

func (v *Verdict) runModule(_ context.Context, path string) {
	if p, err := guest.File(filepath.ToSlash(path)); err != nil {
		v.Mistake = &Mistake{
			ID: "invalid-module", Name: "cannot load the WebAssembly module",
			Shown: lastLines(err.Error()),
		}
	} else {
		*v = Judge(&p, v.Asked)
	}
}

// clang compiles a module, as the first lines of raft.c say. Without optimizing, a trap has a line.
var clang = []string{
	"clang", "--target=wasm32", "-mbulk-memory", "-g", "-nostdlib", "-Wl,--no-entry",
}

// moduleOf returns where a student keeps the module of sources in C.
func moduleOf(sources []string) string { return strings.TrimSuffix(sources[0], ".c") + ".wasm" }

// runC compiles a module and judges it. A case names the student's own module in its place.
func (v *Verdict) runC(
	ctx context.Context, sources []string, folder string, out io.Writer, run moduleRunner,
) {
	module := filepath.Join(folder, "raft.wasm")
	os.WriteFile(filepath.Join(folder, "sim.h"), guest.Header(), 0o666) // or clang complains
	line := append(slices.Clone(clang), "-I", folder, "-o", module)
	if !v.build(ctx, line, sources, folder, out) {
		return
	}
	if run(v, ctx, module); v.Mistake != nil {
		quoted := func(path string) string { return strconv.Quote(filepath.ToSlash(path)) }
		v.Mistake.Scenario = strings.ReplaceAll(v.Mistake.Scenario, quoted(module),
			quoted(moduleOf(sources)))
	}
}

func lastLines(words string) []string {
	lines := strings.Split(strings.TrimSpace(words), "\n")
	return lines[max(0, len(lines)-linesOfStory):]
}

// Replayer returns the command that runs a scenario with a submission, given that of the simulator.
func Replayer(path, simulator string) string {
	words := func(files []string) (line string) {
		for _, file := range files {
			line += " " + text.Word(file)
		}
		return line
	}
	inC := filesOf(path, ".c")
	switch inGo := filesOf(path, ".go"); {
	case len(inGo) > 0:
		return "go run" + words(inGo)
	case len(inC) > 0:
		line := strings.Join(clang, " ")
		if _, err := os.Stat(filepath.Join(filepath.Dir(inC[0]), "sim.h")); err != nil {
			line += " -I sim/guest/wasm/c"
		}
		return line + " -o " + text.Word(moduleOf(inC)) + words(inC) + " && " + simulator
	}
	return simulator
}
