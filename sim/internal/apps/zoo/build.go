package zoo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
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
	arguments := []string{"build", "-buildvcs=false", "-o", filepath.Join(folder, programName),
		"-ldflags=-s -w"}
	if b != nil {
		overlay, err := Overlay(p.root, b, folder)
		if err != nil {
			return p, fmt.Errorf("%s: %w", b.file(), err)
		}
		arguments = append(arguments, "-overlay", overlay)
	}
	build := exec.CommandContext(ctx, "go", append(arguments, "./sim")...)
	build.Dir = p.root
	build.Env = append(os.Environ(), "GOTMPDIR="+folder) // if it is interrupted, that goes too
	output, err := build.CombinedOutput()
	switch {
	case ctx.Err() != nil:
		return p, ctx.Err()
	case errors.Is(err, exec.ErrNotFound):
		return p, errors.New("zoo: bugs are built with the go tool, which is not there")
	case err != nil:
		return p, fmt.Errorf("%s: it does not build: %w\n%s", b.file(), err, output)
	}
	return p, nil
}

// file is the path of the bug's file, from the top of the source tree.
func (b *Bug) file() string {
	if b == nil {
		return "the source tree"
	}
	return Folder + "/" + b.Name + extension
}

// Overlay writes the files that the bug changes to a folder, and a file that tells the go tool what
// they replace of the source tree at root, which is an absolute path.
func Overlay(root string, b *Bug, folder string) (file string, err error) {
	changed, err := b.apply(root)
	if err != nil {
		return "", err
	}
	var replace struct{ Replace map[string]string }
	replace.Replace = map[string]string{}
	for name, text := range changed {
		into := filepath.Join(folder, strings.ReplaceAll(name, "/", "-"))
		if err := os.WriteFile(into, []byte(text), 0o644); err != nil {
			return "", err
		}
		replace.Replace[filepath.Join(root, filepath.FromSlash(name))] = into
	}
	text, err := json.Marshal(replace)
	if err != nil {
		return "", err
	}
	file = filepath.Join(folder, "overlay.json")
	return file, os.WriteFile(file, text, 0o644)
}

// command returns the program with its arguments, to be run on its own in its folder.
func (p Program) command(ctx context.Context, arguments ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, filepath.Join(p.folder, programName), arguments...)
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
