// Package labbuild compiles a solution of the Raft lab of MIT 6.5840 (formerly 6.824) to a
// WebAssembly module. In a program that imports this package, the directory of a solution can be
// used as a protocol name.
//
// A build never writes to the solution's directory. It assembles a temporary module from the
// simulator's packages for modules and from a copy of the solution, which the labprep command
// makes. The points command then compiles that module.
//
//	labbuild.go   the steps of a build
//	find.go       recognizing a solution
//	toolchain.go  choosing the version of Go
//	control.go    deciding whether a solution is at fault
package labbuild

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	guest "raftkv/sim/guest/api"
	"raftkv/sim/internal/system/cache"
	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/internal/system/gorelease"
	"raftkv/sim/internal/wholeserver/wasmbuild"
)

// isLab maps directories to whether they hold a solution. Every run asks.
var isLab sync.Map

func init() {
	guest.RegisterLabs(func(dir string) (string, error) {
		found, ok := isLab.Load(dir)
		if !ok {
			_, found = Find(dir)
			isLab.Store(dir, found)
		}
		if !found.(bool) {
			return "", nil
		}
		l, err := Build(context.Background(), dir)
		if err != nil {
			return "", err
		}
		return l.Module, nil
	})
}

// A Lab is a compiled solution. The fields after Module are the output of labprep.
type Lab struct {
	Module string // path of the WebAssembly module, in a separate directory

	Year      string // the years whose tests the solution has, such as "2023 or 2024"
	HasTests  bool   // Year comes from the tests, not from the solution's methods
	Snapshots bool   // the lab of that year has a part on snapshots

	Applies   bool              // the solution creates an ApplyMsg somewhere
	Appends   bool              // the Start method uses its command
	Compacts  bool              // the Snapshot method uses its snapshot
	Package   string            // import path of package raft in the copy
	Dirs      map[string]string // the original directory of each copied package
	Downloads []string          // imported packages that are in other modules
	// Guessed lists the functions with added parameters, which get zero values.
	Guessed []string
	Files   []string // the paths of the source files
	// GoVersion is the minor version of Go in the solution's go.mod, or 0.
	GoVersion int
	// Warning says that the solution was built without the Go that it selects, or is "".
	Warning string

	selected string // the result of selectedGo
}

// A SourceError reports that a solution cannot be built. Other errors are faults of the machine.
type SourceError struct{ Output string }

// Error returns the messages of the compiler.
func (e *SourceError) Error() string { return e.Output }

// buildTimeout is the time limit for a build.
const buildTimeout = 10 * time.Minute

// errTimeout is the cause of a context that ends after buildTimeout.
var errTimeout = fmt.Errorf("the build did not finish within %v", buildTimeout)

// built maps directories to their results, so that a process ignores later changes to a solution.
var built sync.Map

// Build returns the compiled solution in or below dir; see [Find]. If only the compiler fails, it
// returns a description of the solution along with the error.
func Build(ctx context.Context, dir string) (*Lab, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}

	once, ok := built.Load(dir)
	if !ok {
		once, _ = built.LoadOrStore(dir, sync.OnceValues(func() (*Lab, error) {
			return buildAndDiagnose(ctx, dir)
		}))
	}
	return once.(func() (*Lab, error))()
}

// buildAndDiagnose builds the solution in or below dir, within buildTimeout. If the build fails, it
// determines whether the solution or the toolchain is at fault.
func buildAndDiagnose(ctx context.Context, dir string) (*Lab, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, buildTimeout, errTimeout)
	defer cancel()

	selected, unavailable := selectedGo(ctx, dir)
	l, err := build(ctx, dir, selected)
	if err == nil && unavailable != nil {
		l.Warning = fallbackWarning(unavailable)
		gobuild.Warn(l.Warning)
	}

	if _, failed := errors.AsType[*SourceError](err); !failed || ctx.Err() != nil {
		return l, err
	}
	if unavailable != nil { // the source may be valid, so this is no SourceError
		all := strings.ReplaceAll(err.Error(), "\n", "; ")
		return l, fmt.Errorf("%w. The installed Go reports %s", unavailable, all)
	}
	return l, cmp.Or(cmp.Or(l, &Lab{selected: selected}).Control(ctx), err)
}

// build compiles the solution in or below dir with at least the selected version of Go.
func build(ctx context.Context, dir, selected string) (*Lab, error) {
	if _, err := os.Stat(dir); err != nil {
		return nil, err
	}
	raft, ok := Find(dir)
	if !ok {
		return nil, errors.New("want a .wasm file, or the directory of a solution of the MIT " +
			"6.5840 Raft lab, with func Make")
	}

	work, err := os.MkdirTemp("", "sim-lab-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(work)
	b := builder{ctx: ctx, root: filepath.Join(work, "raftkv"), work: work}
	if err := b.prepareTools(selected); err != nil {
		return nil, err
	}

	l := &Lab{selected: selected}
	out, err := b.run(b.labprep, []string{"GOROOT=" + b.goroot}, raft, b.root)
	if err == nil {
		err = json.Unmarshal(out, l)
	}
	if err != nil {
		return nil, err
	}

	gobuild.AddModuleInputs(raft)
	for _, name := range l.Files {
		gobuild.AddInput(name)
		gobuild.AddInput(filepath.Dir(name))
	}

	key, err := wasmbuild.TreeKey(os.DirFS(b.root), b.version+b.points)
	if err != nil {
		return nil, err
	}
	entry, err := wasmbuild.Cached(cache.Labs, key, func(into string) error {
		return b.compile(l, into)
	})
	l.Module = filepath.Join(entry, moduleName)
	return l, err
}

const moduleName = "raft.wasm"

// A builder holds the state of one build.
type builder struct {
	ctx     context.Context
	work    string // temporary directory
	root    string // the module in work
	goroot  string
	version string   // of Go
	env     []string // overrides the Go settings for the user's own projects

	labprep, points string // the executables
}

// The packages that a build needs. They import only each other and the standard library, so a build
// downloads nothing.
const (
	harnessDir = "sim/guest/wasm/internal/mitlab"
	labprepDir = "sim/internal/learning/labprep"
)

var sourceDirs = []string{
	harnessDir, harnessDir + "/gob", "sim/guest/wasm/blackbox",
	"sim/guest/wasm/internal/threads",
}

// prepareTools writes the simulator's packages to b.root, and compiles the tools if necessary.
func (b *builder) prepareTools(selected string) error {
	files, err := gobuild.Sources(b.ctx, sourceDirs...)
	if err != nil {
		return err
	}
	public := strings.NewReplacer(harnessDir, "sim/guest/wasm/mitlab") // the solution imports it
	moved := map[string][]byte{"go.mod": []byte("module raftkv\ngo 1.27.0\n")}
	for name, text := range files {
		moved[public.Replace(name)] = []byte(public.Replace(string(text)))
	}
	if err := gobuild.WriteFiles(b.root, moved); err != nil {
		return err
	}

	b.env = gobuild.AtLeast(b.ctx, b.root, []string{
		"GOWORK=off", "GO111MODULE=on", "CGO_ENABLED=0", "GOTMPDIR=" + b.work,
		"GOFLAGS=" + gobuild.Flags + " -mod=mod -buildvcs=false",
	}, selected)
	env, err := gobuild.Go(b.ctx, b.root, b.env, "env", "GOVERSION", "GOROOT")
	if err != nil {
		return err
	}
	b.version, b.goroot, _ = strings.Cut(env, "\n")
	gorelease.Warn(b.version)

	if b.labprep, err = wasmbuild.Tool(b.ctx, labprepDir, b.version); err != nil {
		return err
	}
	b.points, err = wasmbuild.Tool(b.ctx, wasmbuild.PointsDir, b.version)
	return err
}

// run runs a tool and returns its output. If the tool reports an error, run returns a
// [*SourceError].
func (b *builder) run(tool string, env []string, args ...string) ([]byte, error) {
	out, err := wasmbuild.RunTool(b.ctx, tool, b.root, slices.Concat(b.env, env), args...)
	if context.Cause(b.ctx) == errTimeout { // a tool works only on the solution
		return nil, &SourceError{errTimeout.Error()}
	}
	if failed, ok := errors.AsType[*gobuild.Error](err); ok {
		return nil, &SourceError{failed.Stderr}
	}
	return out, err
}

// compile writes the module to a directory.
func (b *builder) compile(l *Lab, into string) error {
	module := filepath.Join(into, moduleName)
	_, err := b.run(b.points, nil, "-in", l.Package, "-o", module, "./main")
	failed, ok := errors.AsType[*SourceError](err)
	if !ok || b.ctx.Err() != nil {
		return err
	}
	isForeign := aboutModules.MatchString(failed.Output)
	failed.Output = l.originalPaths(failed.Output)
	if len(l.Downloads) > 0 && isForeign {
		failed.Output += fmt.Sprintf("\nThe solution imports %s. Packages from other modules must "+
			"be in the module cache or downloadable, and must support GOOS=wasip1.",
			strings.Join(slices.Compact(slices.Sorted(slices.Values(l.Downloads))), ", "))
	}
	return failed
}

// aboutModules matches the messages of the go command about a module that it cannot get or compile.
var aboutModules = regexp.MustCompile(
	`(?m)^# [\w-]+\.[a-z]|cannot find module|build constraints exclude|^go: \S+@|: reading \S+:|` +
		`module lookup disabled|dial tcp|verifying \S+|no required module`)

// originalPaths rewrites the compiler's messages to refer to the student's files.
func (l *Lab) originalPaths(output string) string {
	output = regexp.MustCompile(`(?m)^# .*\n`).ReplaceAllString(output, "")
	for _, copied := range slices.Sorted(maps.Keys(l.Dirs)) {
		position := regexp.MustCompile(`\S*\blab(@v0\.0\.0)?[/\\]` + path.Base(copied) + `[/\\]`)
		output = position.ReplaceAllLiteralString(output, l.Dirs[copied]+string(filepath.Separator))
	}
	return output
}
