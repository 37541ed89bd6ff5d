package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// runTool runs a tool on behalf of go build -toolexec. For a package that is to be instrumented, it
// passes the compiler instrumented copies of the files.
func runTool(tool string, arguments []string) error {
	marked := slices.IndexFunc(arguments, func(a string) bool {
		return strings.HasPrefix(a, pointsFlag)
	})
	if marked >= 0 {
		var err error
		var p instrumenter
		if strings.HasSuffix(arguments[marked], qualifySuffix) {
			p.prefix = arguments[slices.Index(arguments, "-p")+1] + "/"
		}
		if arguments, err = p.compile(slices.Delete(arguments, marked, marked+1)); err != nil {
			return err
		}
	}
	return run(exec.Command(tool, arguments...))
}

// compile writes instrumented copies of the Go files in the compiler's arguments, and returns the
// updated arguments.
func (p *instrumenter) compile(arguments []string) ([]string, error) {
	output := slices.Index(arguments, "-o")
	if output < 0 || output+1 == len(arguments) {
		return nil, fmt.Errorf("the compiler was called without -o: %q", arguments)
	}

	// The go command removes this directory and trims its name from the compiled output.
	dir := filepath.Join(filepath.Dir(arguments[output+1]), "points")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}

	for i, path := range arguments {
		if !strings.HasSuffix(path, ".go") {
			continue
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		if text, err = p.add(path, text); err != nil {
			return nil, err
		}
		arguments[i] = filepath.Join(dir, filepath.Base(path))
		if err := os.WriteFile(arguments[i], text, 0o644); err != nil {
			return nil, err
		}
	}

	own := filepath.Join(dir, "sim__points.go")
	return append(arguments, own), os.WriteFile(own, p.supportFile(), 0o644)
}
