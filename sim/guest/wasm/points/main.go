// Command points builds a Go program as a WebAssembly module for the simulator. It inserts a
// preemption point before each statement of the selected packages, where a scenario can stall the
// goroutine.
//
//	go run raftkv/sim/guest/wasm/points -in github.com/hashicorp/raft -o raft.wasm .
//
// The sim command runs it for a main package that has a line "//points:in PACKAGES".
//
// The source files are not modified. The command runs go build with itself as -toolexec, and passes
// instrumented copies to the compiler. A file with the line "//points:off" gets no points, and
// neither does a function whose body starts with "{/*points:off*/".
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

// asTool is the first argument when the go command runs this program through -toolexec.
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
	if exitErr, is := err.(*exec.ExitError); is { // the command has printed its own error
		os.Exit(exitErr.ExitCode())
	}
	fmt.Fprintln(os.Stderr, "points:", err)
	os.Exit(1)
}

// A program must import one of the first two packages to run in the simulator. Both import the
// third.
const (
	blackBoxPackage = "raftkv/sim/guest/wasm/blackbox"
	serverPackage   = "raftkv/sim/guest/wasm/server"
	threadsPackage  = "raftkv/sim/guest/wasm/internal/threads"
)

// build runs go build on a program, instrumenting the packages that match the patterns.
func build(program string, in []string, to string) error {
	packages, err := list("-deps", program)
	if err != nil {
		return err
	}
	if !slices.Contains(packages, threadsPackage) {
		return fmt.Errorf("%s is not a server for the simulator: it imports neither %s nor %s",
			program, blackBoxPackage, serverPackage)
	}
	chosenPaths, err := choose(packages, in)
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
	if len(chosenPaths) > 1 { // file names may collide across packages
		mark += qualifySuffix
	}
	if to == "" {
		to = path.Base(packages[len(packages)-1]) + ".wasm" // go list -deps prints the program last
	}
	arguments := []string{
		"build", "-buildmode=c-shared", fmt.Sprintf("-toolexec=%q %s", self, asTool), "-o", to,
	}
	for _, path := range chosenPaths {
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

// choose returns the program's packages that match the patterns and can be instrumented. Package
// time and its dependencies cannot, because the runtime calls some of their functions in contexts
// that must not block.
func choose(packages, patterns []string) (chosen []string, err error) {
	excluded, err := list("-deps", "time")
	if err != nil {
		return nil, err
	}
	excluded = append(excluded, blackBoxPackage, serverPackage, threadsPackage)

	for _, pattern := range patterns {
		pattern = strings.TrimSpace(pattern)
		named, err := list(pattern)
		if err != nil {
			return nil, err
		}

		named = slices.DeleteFunc(named, func(path string) bool {
			return !slices.Contains(packages, path)
		})
		if len(named) == 0 {
			return nil, fmt.Errorf("%w %s", errNotImported, pattern)
		}

		named = slices.DeleteFunc(named, func(path string) bool {
			return slices.Contains(excluded, path)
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
	command.Stdin = os.Stdin
	command.Stdout = os.Stdout
	command.Stderr = os.Stderr
	return command.Run()
}

// pointsFlag is the compiler flag that marks a package for instrumentation. Its value is a hash
// of this program, so that the build cache does not reuse the output of another version.
const pointsFlag = "-points="

// qualifySuffix is appended to the flag if positions must include the package path, as in
// "mine/raft/log.go:12".
const qualifySuffix = "+"

func version(self string) (string, error) {
	code, err := os.ReadFile(self)
	return fmt.Sprintf("%s%x", pointsFlag, sha256.Sum256(code)), err
}
