package against

import (
	"archive/tar"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"raftkv/sim/internal/text"
)

// commitOf returns the commit that git knows by a name, "" if there is none.
func commitOf(ctx context.Context, name string) string {
	commit, _ := tool(ctx, ".", "git", "rev-parse", "--verify", "--quiet", "--short",
		"--end-of-options", name+"^{commit}")
	return string(bytes.TrimSpace(commit))
}

// buildRevision builds the program as a commit has it or, without one, as the files are now.
//
// It builds in the working tree, with the files that differ laid over it. So the go command finds
// what it has compiled there before, and go.mod may name folders beside the repository.
func (f *Finder) buildRevision(ctx context.Context, name, commit string) (string, error) {
	said, err := tool(ctx, ".", "git", "rev-parse", "--show-cdup")
	if err != nil {
		return "", err
	}
	top, err := filepath.Abs(string(bytes.TrimSpace(said)))
	if err != nil {
		return "", err
	}
	if commit == "" {
		return f.build(ctx, name, top)
	}
	overlay, err := f.overlay(ctx, top, commit)
	if err != nil {
		return "", err
	}
	return f.build(ctx, name, top, "-overlay", overlay)
}

// overlay writes the files of a commit that are not the same in the working tree, and a file that
// names them for the go command. What the commit lacks is named with nothing.
func (f *Finder) overlay(ctx context.Context, top, commit string) (string, error) {
	changed, err1 := tool(ctx, top, "git", "diff", "--name-only", "--no-renames", "-z", commit,
		"--")
	added, err2 := tool(ctx, top, "git", "ls-files", "--others", "--exclude-standard", "-z")
	files, err3 := tool(ctx, top, "git", "archive", "--format=tar", commit)
	if err := errors.Join(err1, err2, err3); err != nil {
		return "", err
	}
	replace := map[string]string{}
	for name := range strings.SplitSeq(string(changed)+string(added), "\x00") {
		if path := filepath.Join(top, name); name != "" && !isFolder(path) {
			replace[path] = ""
		}
	}
	for archive, n := tar.NewReader(bytes.NewReader(files)), 0; ; n++ {
		header, err := archive.Next()
		if err == io.EOF {
			break
		} else if err != nil {
			return "", err
		}
		path := filepath.Join(top, header.Name)
		if _, differs := replace[path]; differs && header.Typeflag == tar.TypeReg {
			replace[path] = filepath.Join(f.Scratch, fmt.Sprintf("%d-%s", n, filepath.Base(path)))
			data, err := io.ReadAll(archive)
			if err = errors.Join(err, os.WriteFile(replace[path], data, 0o666)); err != nil {
				return "", err
			}
		}
	}
	list, _ := json.Marshal(map[string]any{"Replace": replace})
	overlay := filepath.Join(f.Scratch, "overlay.json")
	return overlay, os.WriteFile(overlay, list, 0o666)
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// build builds this program from the sources in a folder, or below it, and returns its path.
func (f *Finder) build(ctx context.Context, name, folder string, flags ...string) (string, error) {
	module := f.moduleIn(folder)
	if module == "" {
		return "", fmt.Errorf("%s has no go.mod of the module %s, which this program is of",
			text.Line(folder), f.Module)
	}
	to, err := os.MkdirTemp(f.Scratch, "")
	if err != nil {
		return "", err
	}
	f.Tell("sim: building %s", text.Line(name))
	program := filepath.Join(to, "sim.exe") // Windows runs no other name
	flags = append([]string{"build", "-buildvcs=false", "-ldflags=-s -w", "-o", program}, flags...)
	_, err = tool(ctx, module, "go", append(flags, f.Package)...)
	return program, err
}

// moduleIn returns the folder with the go.mod of this program, the first of those that are nearest
// to a folder; "" if there is none.
func (f *Finder) moduleIn(folder string) string {
	line := regexp.MustCompile(`(?m)^module\s+"?` + regexp.QuoteMeta(f.Module) + `"?\s`)
	for _, below := range []string{"", "*/", "*/*/", "*/*/*/", "*/*/*/*/"} {
		found, _ := fs.Glob(os.DirFS(folder), below+"go.mod")
		for _, name := range found {
			if data, _ := os.ReadFile(filepath.Join(folder, name)); line.Match(data) {
				return filepath.Join(folder, filepath.Dir(name))
			}
		}
	}
	return ""
}

// tool runs git or go in a folder, and returns what it prints.
func tool(ctx context.Context, folder, name string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = folder
	said, err := cmd.Output()
	if failed := (*exec.ExitError)(nil); errors.As(err, &failed) {
		err = fmt.Errorf("%s %s: %s", name, args[0], firstLines(failed.Stderr))
	}
	return said, err
}

// firstLines returns the beginning of what a program has said of its failure, in one line.
func firstLines(said []byte) string {
	return text.Beginning(strings.Join(strings.Fields(string(said)), " "), 300)
}
