package against

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"raftkv/sim/internal/gobuild"
	"raftkv/sim/internal/text"
)

// commitOf returns the commit that git knows by a name, "" if there is none.
func (f *Finder) commitOf(ctx context.Context, name string) string {
	commit, _ := git(ctx, ".", "rev-parse", "--verify", "--quiet", "--short",
		"--end-of-options", name+"^{commit}")
	return string(bytes.TrimSpace(commit))
}

// buildRevision builds the program as a commit has it.
//
// It builds in the working tree, with the files that differ laid over it. So the go command finds
// what it has compiled there before, and go.mod may name folders beside the repository.
func (f *Finder) buildRevision(ctx context.Context, name, commit string) (string, error) {
	top, err := f.top(ctx)
	if err != nil {
		return "", err
	}
	replace := map[string]string{}
	if err := f.overlay(ctx, top, commit, replace); err != nil {
		return "", err
	}
	return f.build(ctx, name, top, replace)
}

// top returns the folder of the repository that the working directory is in.
func (f *Finder) top(ctx context.Context) (string, error) {
	said, err := git(ctx, ".", "rev-parse", "--show-cdup")
	if err != nil {
		return "", err
	}
	return filepath.Abs(string(bytes.TrimSpace(said)))
}

var submodules = regexp.MustCompile(`(?:^|\x00)160000 commit (\w+)\t([^\x00]+)`)

// overlay writes the files of a commit that are not the same in the working tree, those of its
// submodules too, and notes in replace where each is. What the commit lacks is noted with "".
func (f *Finder) overlay(ctx context.Context, top, commit string, replace map[string]string) error {
	changed, err1 := git(ctx, top, "diff", "--name-only", "--no-renames",
		"--ignore-submodules=none", "-z", commit, "--")
	added, err2 := git(ctx, top, "ls-files", "--others", "--exclude-standard", "-z")
	tree, err3 := git(ctx, top, "ls-tree", "-r", "-z", commit)
	files, err4 := git(ctx, top, "archive", "--format=tar", commit)
	if err := cmp.Or(err1, err2, err3, err4); err != nil {
		return err
	}
	names := strings.Split(string(changed)+string(added), "\x00")
	for _, name := range names {
		if path := filepath.Join(top, name); !isFolder(path) {
			replace[path] = ""
		}
	}
	for _, found := range submodules.FindAllStringSubmatch(string(tree), -1) {
		if was, name := found[1], found[2]; slices.Contains(names, name) {
			if err := f.overlay(ctx, filepath.Join(top, name), was, replace); err != nil {
				return fmt.Errorf("cannot read submodule %s at commit %.8s: %w", name, was, err)
			}
		}
	}
	return f.extract(files, top, replace)
}

// extract writes the files of an archive that replace names, and notes where each is.
func (f *Finder) extract(files []byte, top string, replace map[string]string) error {
	to, err := os.MkdirTemp(f.Scratch, "")
	for archive, n := tar.NewReader(bytes.NewReader(files)), 0; err == nil; n++ {
		var header *tar.Header
		if header, err = archive.Next(); err != nil {
			break
		}
		path := filepath.Join(top, header.Name)
		if _, differs := replace[path]; differs && header.Typeflag == tar.TypeReg {
			replace[path] = filepath.Join(to, fmt.Sprintf("%d-%s", n, filepath.Base(path)))
			data, wrong := io.ReadAll(archive)
			err = cmp.Or(wrong, os.WriteFile(replace[path], data, 0o666))
		}
	}
	if err == io.EOF {
		return nil
	}
	return err
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// build compiles this program from the source in or below folder and returns the path of the
// binary. The overlay may be nil.
func (f *Finder) build(
	ctx context.Context, name, folder string, overlay map[string]string,
) (string, error) {
	module := f.moduleIn(folder)
	if module == "" {
		return "",
			fmt.Errorf("%s contains no go.mod for module %s, from which this binary was built",
				text.Line(folder), f.Module)
	}
	to, err := os.MkdirTemp(f.Scratch, "")
	if err != nil {
		return "", err
	}
	f.Tell("sim: building %s", text.Line(name))
	program := filepath.Join(to, "sim.exe") // Windows runs no other name
	err = gobuild.Build{Dir: module, Package: f.Package, Output: program, Overlay: overlay}.Run(ctx)
	if failed, ok := errors.AsType[*gobuild.Error](err); ok {
		reason := cmp.Or(failed.Stderr, failed.Err.Error())
		err = fmt.Errorf("go %s: %s", failed.Verb, firstLines([]byte(reason)))
	}
	return program, err
}

// moduleIn returns the folder with the go.mod of this program, the first of those that are nearest
// to a folder; "" if there is none.
func (f *Finder) moduleIn(folder string) string {
	for _, below := range []string{"", "*/", "*/*/", "*/*/*/", "*/*/*/*/"} {
		found, _ := fs.Glob(os.DirFS(folder), below+"go.mod")
		for _, name := range found {
			if module := filepath.Join(folder, filepath.Dir(name)); f.isModule(module) {
				return module
			}
		}
	}
	return ""
}

// moduleAround returns the folder with the go.mod of this program that the working directory is
// in; "" if there is none.
func (f *Finder) moduleAround() string {
	folder, _ := os.Getwd()
	for ; !f.isModule(folder); folder = filepath.Dir(folder) {
		if folder == filepath.Dir(folder) {
			return ""
		}
	}
	return folder
}

func (f *Finder) isModule(folder string) bool {
	data, _ := os.ReadFile(filepath.Join(folder, "go.mod"))
	return regexp.MustCompile(`(?m)^module\s+"?` + regexp.QuoteMeta(f.Module) + `"?\s`).Match(data)
}

// git runs git in dir and returns its output.
func git(ctx context.Context, dir string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Dir = dir
	said, err := cmd.Output()
	if failed := (*exec.ExitError)(nil); errors.As(err, &failed) {
		err = fmt.Errorf("git %s: %s", args[0], firstLines(failed.Stderr))
	}
	return said, err
}

// firstLines returns the beginning of what a program has said of its failure, in one line.
func firstLines(said []byte) string {
	return text.Beginning(strings.Join(strings.Fields(string(said)), " "), 300)
}
