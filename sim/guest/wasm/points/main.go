// Command points builds a Go program as a module for the simulator, with a point before each
// statement of chosen packages: there a scenario can hold the goroutine for a while.
//
//	go run raftkv/sim/guest/wasm/points -in github.com/hashicorp/raft -o raft.wasm .
//
// The packages stay as they are. The go command has each compiled by this one, which hands the
// compiler a copy.
package main

import (
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
)

const usage = `Points builds a Go program as a WebAssembly module for the simulator. It inserts a
preemption point before each statement of the given packages, where a scenario can
stall the goroutine.

  points -in PACKAGES [-o FILE] [PROGRAM]

PACKAGES is a comma-separated list of import paths or patterns. PROGRAM is the directory or import
path of the program (default "."). FILE defaults to the program's name, such as "my-raft.wasm".
`

// asTool is the first argument when the go command calls this program in place of a tool.
const asTool = "tool"

func main() {
	if len(os.Args) > 2 && os.Args[1] == asTool {
		exit(runTool(os.Args[2], os.Args[3:]))
	}
	flags := flag.NewFlagSet("points", flag.ExitOnError)
	flags.Usage = func() { fmt.Fprint(os.Stderr, usage) }
	in := flags.String("in", "", "")
	to := flags.String("o", "", "")
	flags.Parse(os.Args[1:])
	if *in == "" || flags.NArg() > 1 {
		flags.Usage()
		os.Exit(2)
	}
	program := "."
	if flags.NArg() == 1 {
		program = flags.Arg(0)
	}
	exit(build(program, strings.Split(*in, ","), *to))
}

func exit(err error) {
	if err == nil {
		os.Exit(0)
	}
	if failed, is := err.(*exec.ExitError); is { // it has said why
		os.Exit(failed.ExitCode())
	}
	fmt.Fprintln(os.Stderr, "points:", err)
	os.Exit(1)
}

// author is the package that a program needs to be a server.
const author = "raftkv/sim/guest/wasm/server"

// build has the go command build a program, with points in the packages that match the patterns.
func build(program string, in []string, to string) error {
	parts, err := list("-deps", program)
	if err != nil {
		return err
	}
	if !slices.Contains(parts, author) {
		return fmt.Errorf("%s is not a server for the simulator: it does not import %s", program,
			author)
	}
	pointed, err := choose(parts, in)
	if err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	mark, err := version(self)
	if err != nil {
		return err
	}
	if len(pointed) > 1 { // files of several packages may have the same name
		mark += inFull
	}
	if to == "" {
		to = path.Base(parts[len(parts)-1]) + ".wasm" // the program comes after what it imports
	}
	arguments := []string{
		"build", "-buildmode=c-shared", fmt.Sprintf("-toolexec=%q %s", self, asTool), "-o", to,
	}
	for _, path := range pointed {
		arguments = append(arguments, "-gcflags="+path+"="+mark)
	}
	return run(goCommand(append(arguments, program)...))
}

// Errors that choose wraps.
var (
	errNotImported  = errors.New("the program does not import")
	errUsedByPoints = errors.New("cannot be instrumented, because the preemption points depend " +
		"on it")
)

// choose returns the parts of a program that match the patterns and can have points. Package time
// and what it imports cannot: the runtime calls some of their functions where nothing may wait.
func choose(parts, patterns []string) (chosen []string, err error) {
	without, err := list("-deps", "time")
	if err != nil {
		return nil, err
	}
	without = append(without, author)
	for _, pattern := range patterns {
		pattern = strings.TrimSpace(pattern)
		named, err := list(pattern)
		if err != nil {
			return nil, err
		}
		named = slices.DeleteFunc(named, func(path string) bool {
			return !slices.Contains(parts, path)
		})
		if len(named) == 0 {
			return nil, fmt.Errorf("%w %s", errNotImported, pattern)
		}
		named = slices.DeleteFunc(named, func(path string) bool {
			return slices.Contains(without, path)
		})
		if len(named) == 0 {
			return nil, fmt.Errorf("%s %w", pattern, errUsedByPoints)
		}
		chosen = append(chosen, named...)
	}
	return chosen, nil
}

// list returns the import paths that go list prints.
func list(arguments ...string) ([]string, error) {
	command := goCommand(append([]string{"list", "-f", "{{.ImportPath}}"}, arguments...)...)
	command.Stderr = os.Stderr
	out, err := command.Output()
	return strings.Fields(string(out)), err
}

func goCommand(arguments ...string) *exec.Cmd {
	command := exec.Command("go", arguments...)
	command.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm")
	return command
}

func run(command *exec.Cmd) error {
	command.Stdin, command.Stdout, command.Stderr = os.Stdin, os.Stdout, os.Stderr
	return command.Run()
}

// flagOfPoints is what the go command passes on to the compiler for the packages that get points.
// It names this program's version, so that what an older one has compiled is not taken again.
const flagOfPoints = "-points="

// inFull follows if the names of lines need the package: "mine/raft/log.go:12".
const inFull = "+"

func version(self string) (string, error) {
	code, err := os.ReadFile(self)
	return fmt.Sprintf("%s%x", flagOfPoints, sha256.Sum256(code)), err
}
