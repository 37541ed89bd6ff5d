package course

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftkv/sim/guest"
	"raftkv/sim/internal/text"
)

// Protocol is the name of the Raft in a student's program.
const Protocol = "mine"

// How long a compiler may take, and a program until it has judged itself.
const (
	buildMax   = 10 * time.Minute
	programMax = 2 * time.Minute
)

// ofCrash matches the lines of a crash that are of use to a student: its cause, and their code.
var ofCrash = regexp.MustCompile(`(?m)^fatal error: .*|^main\.(\(\*?\w+\)\.)?\w+`)

// Submit judges what a student has written: a file in Go or C, a module, or a folder with one of
// these. What a Go program prints on the way to its mistake goes to output. A submission that
// cannot be judged has that for its mistake.
func Submit(ctx context.Context, path string, asked int, output io.Writer) Verdict {
	v := Verdict{Asked: asked}
	folder, err := os.MkdirTemp("", "sim-course-")
	defer os.RemoveAll(folder)
	inGo, modules, inC := filesOf(path, ".go"), filesOf(path, ".wasm"), filesOf(path, ".c")
	switch {
	case err != nil:
		v.Mistake = &Mistake{Name: "it cannot be built here", Shown: lastLines(err.Error())}
	case len(inGo) > 0:
		v.runProgram(ctx, inGo, folder, output)
	case len(modules) == 1:
		v.runModule(modules[0])
	case len(modules) > 1:
		v.Mistake = &Mistake{Name: "it has several .wasm files", Shown: modules}
	case len(inC) > 0:
		v.runC(ctx, inC, folder)
	default:
		v.Mistake = &Mistake{Name: "it has no .go, .c or .wasm file"}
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
func (v *Verdict) build(ctx context.Context, sources []string, folder string, line ...string) bool {
	for _, file := range sources {
		if !filepath.IsAbs(file) {
			file = "." + string(filepath.Separator) + file // and so no flag
		}
		line = append(line, file)
	}
	ctx, cancel := context.WithTimeout(ctx, buildMax)
	defer cancel()
	compiler := exec.CommandContext(ctx, line[0], line[1:]...)
	compiler.Env, compiler.WaitDelay = append(os.Environ(), "GOTMPDIR="+folder), time.Second
	said, err := compiler.CombinedOutput()
	switch lines := strings.Split(strings.TrimSpace(string(said)), "\n"); {
	case len(said) == 0 && err != nil:
		v.Mistake = &Mistake{Name: "it cannot be built here", Shown: lastLines(err.Error())}
	case err != nil:
		lines = lines[:min(len(lines), linesOfStory)]
		v.Mistake = &Mistake{Name: "it does not build", Shown: lines}
	}
	return err == nil
}

func (v *Verdict) runModule(path string) {
	if p, err := guest.File(filepath.ToSlash(path)); err != nil {
		v.Mistake = &Mistake{Name: "it is no module", Shown: lastLines(err.Error())}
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
func (v *Verdict) runC(ctx context.Context, sources []string, folder string) {
	module := filepath.Join(folder, "raft.wasm")
	os.WriteFile(filepath.Join(folder, "sim.h"), guest.Header(), 0o666) // or clang complains
	if !v.build(ctx, sources, folder, append(slices.Clone(clang), "-I", folder, "-o", module)...) {
		return
	}
	if v.runModule(module); v.Mistake != nil {
		quoted := func(path string) string { return strconv.Quote(filepath.ToSlash(path)) }
		v.Mistake.Scenario = strings.ReplaceAll(v.Mistake.Scenario, quoted(module),
			quoted(moduleOf(sources)))
	}
}

// runProgram builds a program against the module of the present folder, and has it judge itself.
func (v *Verdict) runProgram(ctx context.Context, sources []string, folder string, out io.Writer) {
	program := filepath.Join(folder, "mine.exe")
	if !v.build(ctx, sources, folder, "go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o",
		program) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, programMax)
	defer cancel()
	var printed tail
	run := exec.CommandContext(ctx, program, "course", strconv.Itoa(v.Asked), "-json")
	run.Dir, run.Stdout, run.Stderr, run.WaitDelay = folder, &printed, &printed, time.Second
	run.Env = append(os.Environ(), paged+"=1")
	run.Run() // the verdict says more than the exit code
	before, _, _ := bytes.Cut(printed, []byte(`{"name":"`+Protocol+`","asked":`))
	var got Verdict
	if json.Unmarshal(printed[len(before):], &got) != nil || !got.fits(v.Asked) {
		said := fmt.Sprintf("%s\n%v", lastPage(printed), run.ProcessState)
		if at := strings.Index(said, "fatal error: "); at >= 0 { // its beginning says most
			said = strings.Join(ofCrash.FindAllString(said[at:], 5), "\n")
		}
		v.Mistake = &Mistake{Name: "it ends without a verdict", Shown: lastLines(said)}
		return
	}
	if *v = got; v.Mistake != nil {
		out.Write(lastPage(before))
	}
}

// fits reports whether a verdict can be that of a program that was asked for so many steps.
func (v *Verdict) fits(asked int) bool {
	if v.Mistake == nil {
		return v.Asked == asked && v.Passed == asked
	}
	return v.Asked == asked && 0 <= v.Passed && v.Passed < v.Mistake.Step && v.Mistake.Step <= asked
}

// tail keeps the end of what is written.
type tail []byte

func (t *tail) Write(p []byte) (int, error) {
	const most = 1 << 20
	if *t = append(*t, p...); len(*t) > 2*most {
		*t = slices.Clone((*t)[len(*t)-most:])
	}
	return len(p), nil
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
	case len(inC) > 0 && len(filesOf(path, ".wasm")) == 0:
		return strings.Join(clang, " ") + " -o " + text.Word(moduleOf(inC)) + words(inC) +
			" && " + simulator
	}
	return simulator
}
