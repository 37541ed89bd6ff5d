package zoo

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"raftkv/sim/internal/system/gobuild"
)

// A Program is a sim binary built from a source tree, with or without an injected bug.
type Program struct {
	root       string
	dir        string        // holds the binary and the files that it writes
	startupCPU time.Duration // CPU time to start the binary; 0 if not measured
}

const programName = "sim.exe" // a valid name for an executable on every system

// Build uses the go tool to build sim with bug b injected, or unmodified if b is nil. dir must be
// empty, and belongs to the Program afterward. The flags are passed to go build. If ctx is
// canceled, Build returns its error.
func Build(ctx context.Context, root string, b *Bug, dir string, flags ...string) (Program, error) {
	p := Program{dir: dir}
	var err error
	if p.root, err = filepath.Abs(root); err != nil {
		return p, err
	}
	build := gobuild.Build{Dir: p.root, Package: "./sim", Output: p.path(), Flags: flags}
	if b != nil {
		if build.Overlay, err = b.Overlay(p.root, dir); err != nil {
			return p, fmt.Errorf("%s: %w", b.file(), err)
		}
	}
	err = build.Run(ctx)
	if failed, ok := errors.AsType[*gobuild.Error](err); ok {
		err = fmt.Errorf("cannot build the simulator with %s: %w\n%s", b.file(), failed.Err,
			failed.Stderr)
	}
	return p, err
}

// path returns the path of the binary.
func (p Program) path() string { return filepath.Join(p.dir, programName) }

// file returns the path of the bug's file, relative to the root of the source tree.
func (b *Bug) file() string {
	if b == nil {
		return "the source tree"
	}
	return Dir + "/" + b.Name + extension
}

// Overlay writes patched copies of the bug's files to dir and returns an overlay for
// [gobuild.Build]. The argument root is the absolute path of the source tree.
func (b *Bug) Overlay(root, dir string) (map[string]string, error) {
	changed, err := b.apply(root)
	if err != nil {
		return nil, err
	}
	overlay := map[string]string{}
	for name, text := range changed {
		file := filepath.Join(dir, strings.ReplaceAll(name, "/", "-"))
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			return nil, err
		}
		overlay[filepath.Join(root, filepath.FromSlash(name))] = file
	}
	return overlay, nil
}

// command returns a command that runs the binary in its directory on one CPU.
func (p Program) command(ctx context.Context, arguments ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, p.path(), arguments...)
	c.Dir = p.dir
	c.Env = append(environment(), "GOMAXPROCS=1")
	return c
}

// sweep runs "sim sweep" in a child process and returns its JSON report and CPU time.
func (p Program) sweep(
	ctx context.Context, arguments ...string,
) (report []byte, cpu time.Duration, err error) {
	sweep := []string{"sweep", "-json", "-j", "1", "-keep", "0"}
	c := p.command(ctx, append(sweep, arguments...)...)
	report, err = c.Output() // the report includes the exit code
	if c.ProcessState == nil && ctx.Err() != nil {
		return nil, 0, nil
	}
	if c.ProcessState == nil {
		return nil, 0, err
	}
	return report, c.ProcessState.UserTime() + c.ProcessState.SystemTime(), nil
}

// measureStart measures the CPU time that a sweep spends before its first run. This covers process
// startup and the canary (the checker's self-test). It averages several samples, because short
// times are measured imprecisely.
func (p *Program) measureStart(ctx context.Context) error {
	const starts = 5
	for range starts {
		_, cpu, err := p.sweep(ctx, "-seeds", "1", "-set", "max_events=1", "default")
		if err != nil {
			return err
		}
		p.startupCPU += cpu / starts
	}
	return nil
}

// environment returns the environment of this process without variables that would change a run.
func environment() []string {
	return slices.DeleteFunc(os.Environ(), func(variable string) bool {
		return strings.HasPrefix(variable, "SIM_")
	})
}
