package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// runTool runs a tool of the go command. For a package that gets points, the compiler reads copies
// of its files.
func runTool(tool string, arguments []string) error {
	marked := slices.IndexFunc(arguments, func(a string) bool {
		return strings.HasPrefix(a, flagOfPoints)
	})
	if marked >= 0 {
		var err error
		var p pointed
		if strings.HasSuffix(arguments[marked], inFull) {
			p.prefix = arguments[slices.Index(arguments, "-p")+1] + "/"
		}
		if arguments, err = p.compile(slices.Delete(arguments, marked, marked+1)); err != nil {
			return err
		}
	}
	return run(exec.Command(tool, arguments...))
}

// compile puts points into the files that a compiler is to read, and returns its arguments.
func (p *pointed) compile(arguments []string) ([]string, error) {
	output := slices.Index(arguments, "-o")
	if output < 0 || output+1 == len(arguments) {
		return nil, fmt.Errorf("the compiler was called without -o: %q", arguments)
	}
	// The go command removes that folder, and keeps its name out of what is compiled.
	folder := filepath.Join(filepath.Dir(arguments[output+1]), "points")
	if err := os.MkdirAll(folder, 0o755); err != nil {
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
		arguments[i] = filepath.Join(folder, filepath.Base(path))
		if err := os.WriteFile(arguments[i], text, 0o644); err != nil {
			return nil, err
		}
	}
	own := filepath.Join(folder, "sim__points.go")
	return append(arguments, own), os.WriteFile(own, p.own(), 0o644)
}
