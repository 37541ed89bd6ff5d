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
)

// Protocol is the name of the Raft in a student's program.
const Protocol = "mine"

// programMax is how long a program may take until it has judged itself.
const programMax = 2 * time.Minute

// ofCrash matches the lines of a crash that are of use to a student: its cause, and their code.
var ofCrash = regexp.MustCompile(`(?m)^fatal error: .*|^main\.(\(\*?\w+\)\.)?\w+`)

// Submit judges what a student has written: a module, a Go file, or a folder with either. Go is
// built with the go tool, and what the program prints goes to output. A submission that cannot be
// judged has that for its mistake.
func Submit(ctx context.Context, path string, asked int, output io.Writer) Verdict {
	v := Verdict{Asked: asked}
	modules, sources := filesOf(path, ".wasm"), filesOf(path, ".go")
	switch {
	case len(sources) > 0:
		v.Mistake = v.runProgram(ctx, sources, output)
	case len(modules) == 1:
		if p, err := guest.File(filepath.ToSlash(modules[0])); err != nil {
			v.Mistake = &Mistake{Name: "it is no module", Shown: lastLines(err.Error())}
		} else {
			v = Judge(&p, asked)
		}
	default:
		v.Mistake = &Mistake{Name: "it has no .go file, and not exactly one .wasm"}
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
		files = append(files, filepath.Join(path, e.Name()))
	}
	return slices.DeleteFunc(files, func(file string) bool {
		return filepath.Ext(file) != extension || strings.HasSuffix(file, "_test.go")
	})
}

// runProgram builds a program against the module of the present folder, and has it judge itself.
func (v *Verdict) runProgram(ctx context.Context, sources []string, output io.Writer) *Mistake {
	folder, err := os.MkdirTemp("", "sim-course-")
	if err != nil {
		return &Mistake{Name: "it cannot be built here", Shown: lastLines(err.Error())}
	}
	defer os.RemoveAll(folder)
	program := filepath.Join(folder, "mine.exe")
	arguments := []string{"build", "-buildvcs=false", "-ldflags=-s -w", "-o", program}
	for _, file := range sources {
		if !filepath.IsAbs(file) {
			file = "." + string(filepath.Separator) + file // and so no flag
		}
		arguments = append(arguments, file)
	}
	build := exec.CommandContext(ctx, "go", arguments...)
	build.Env = append(os.Environ(), "GOTMPDIR="+folder)
	if said, err := build.CombinedOutput(); err != nil {
		return &Mistake{Name: "it does not build", Shown: lastLines(fmt.Sprint(string(said), err))}
	}
	ctx, cancel := context.WithTimeout(ctx, programMax)
	defer cancel()
	var printed tail
	run := exec.CommandContext(ctx, program, "course", strconv.Itoa(v.Asked), "-json")
	run.Dir, run.Stdout, run.Stderr, run.WaitDelay = folder, &printed, &printed, time.Second
	run.Run() // the verdict says more than the exit code
	before, _, _ := bytes.Cut(printed, []byte(`{"name":"`+Protocol+`","asked":`))
	var got Verdict
	if json.Unmarshal(printed[len(before):], &got) != nil || !got.fits(v.Asked) {
		said := fmt.Sprintf("%s\n%v", printed, run.ProcessState)
		if at := strings.Index(said, "fatal error: "); at >= 0 { // its beginning says most
			said = strings.Join(ofCrash.FindAllString(said[at:], 5), "\n")
		}
		return &Mistake{Name: "it ends without a verdict", Shown: lastLines(said)}
	}
	output.Write(before)
	*v = got
	return v.Mistake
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
