package command

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"

	"raftkv/sim/internal/results"
	"raftkv/sim/internal/text"
)

// inSourceTree is how the program is called at the top of its repository.
const inSourceTree = "go run ./sim"

// name returns how the program was called, for lines to paste.
func (sh *shell) name() string { return cmp.Or(sh.program, inSourceTree) }

// programName returns how this process was called: by the name of its file, or by go run and the
// package if that has built it for this once.
func programName(arguments []string) string {
	if len(arguments) == 0 {
		return inSourceTree
	}
	file := arguments[0]
	byGoRun := strings.Contains(filepath.ToSlash(file), "/go-build")
	if info, ok := debug.ReadBuildInfo(); ok && byGoRun {
		if info.Path == "command-line-arguments" { // go run FILE.go
			return "go run " + text.Word(mainFile())
		}
		return "go run " + packageFrom(info.Main.Path, info.Path)
	}
	name := filepath.Base(file)
	if found, err := exec.LookPath(name); err == nil && results.Same(found, file) {
		return text.Word(name)
	}
	return text.Word(file)
}

// mainFile returns the source file of main.main, which is a caller.
func mainFile() string {
	callers := make([]uintptr, 32)
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers)])
	for f, more := frames.Next(); more; f, more = frames.Next() {
		if f.Function == "main.main" {
			return filepath.FromSlash(f.File)
		}
	}
	return "."
}

var moduleLine = regexp.MustCompile(`(?m)^module\s+"?([^\s"]+)`)

// packageFrom returns the name of a package for go run in the working directory: its relative path
// at the top of its module, and elsewhere its import path.
func packageFrom(module, name string) string {
	text, _ := os.ReadFile("go.mod")
	found := moduleLine.FindSubmatch(text)
	if below, ok := strings.CutPrefix(name, module+"/"); ok && found != nil &&
		string(found[1]) == module {
		return "./" + below
	}
	return name
}
