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

	"raftkv/sim/internal/gobuild"
)

// Program is the command, built from a source tree with a bug in it, or from the tree as it is.
type Program struct {
	root   string
	folder string        // it is here, and so is whatever it leaves behind
	start  time.Duration // of the processor, that each start takes; 0 if that was not measured
}

const programName = "sim.exe" // a name that each system takes for a program's

// Build builds the command with the bug in it; nil is none. The folder must be empty, and is the
// program's from then on. It needs the go tool. If the context ends, its error is returned.
func Build(ctx context.Context, root string, b *Bug, folder string) (Program, error) {
	p := Program{folder: folder}
	var err error
	if p.root, err = filepath.Abs(root); err != nil {
		return p, err
	}
	build := gobuild.Build{Dir: p.root, Package: "./sim", Output: p.path()}
	if b != nil {
		if build.Overlay, err = b.Overlay(p.root, folder); err != nil {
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
func (p Program) path() string { return filepath.Join(p.folder, programName) }

// file is the path of the bug's file, from the top of the source tree.
func (b *Bug) file() string {
	if b == nil {
		return "the source tree"
	}
	return Folder + "/" + b.Name + extension
}

// Overlay writes the files that the bug changes to dir and returns a [gobuild.Build] overlay for
// the source tree at root, which is an absolute path.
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

// command returns the program with its arguments, to be run on its own in its folder.
func (p Program) command(ctx context.Context, arguments ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, p.path(), arguments...)
	c.Dir = p.folder
	c.Env = append(environment(), "GOMAXPROCS=1")
	return c
}

// sweep sweeps in a process of its own, and returns its report, and the processor time that took.
func (p Program) sweep(
	ctx context.Context, arguments ...string,
) (report []byte, cpu time.Duration, err error) {
	sweep := []string{"sweep", "-json", "-j", "1", "-keep", "0"}
	c := p.command(ctx, append(sweep, arguments...)...)
	report, err = c.Output() // the report has the exit code too
	if c.ProcessState == nil && ctx.Err() != nil {
		return nil, 0, nil
	}
	if c.ProcessState == nil {
		return nil, 0, err
	}
	return report, c.ProcessState.UserTime() + c.ProcessState.SystemTime(), nil
}

// measureStart measures what a sweep takes before its first run: to start, and to see that its
// judges do convict. It is the mean of a few, since a short time is measured badly.
func (p *Program) measureStart(ctx context.Context) error {
	const starts = 5
	for range starts {
		_, cpu, err := p.sweep(ctx, "-seeds", "1", "-set", "max_events=1", "default")
		if err != nil {
			return err
		}
		p.start += cpu / starts
	}
	return nil
}

// environment returns the environment of this process without variables that would change a run.
func environment() []string {
	return slices.DeleteFunc(os.Environ(), func(variable string) bool {
		return strings.HasPrefix(variable, "SIM_")
	})
}
