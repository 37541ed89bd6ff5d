package disks

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"raftkv/sim/internal/inspect"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/world/server"
)

// The entries of a machine's directory.
const rootName, outputName, scriptName = "root", "output.log", "run.sh"

// CheckDir returns an error unless dir is missing or empty.
func CheckDir(dir string) error {
	entries, err := os.ReadDir(dir)
	switch {
	case len(entries) > 0:
		return fmt.Errorf("%s is not empty; choose a new directory", text.ShellQuote(dir))
	case errors.Is(err, fs.ErrNotExist):
		return nil
	}
	return err
}

// Write writes the machines to dir. It overwrites nothing, and writes nothing outside dir.
func (e *Export) Write(dir string) error {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return err
	}
	out, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer out.Close()
	for _, m := range e.machines {
		if err := writeMachine(out, &m, e.output[m.ID]); err != nil {
			return err
		}
	}
	for _, id := range e.absent {
		if err := writeOutput(out, id.String(), e.output[id]); err != nil {
			return err
		}
	}
	return nil
}

// writeOutput creates the directory of a machine, with its output.
func writeOutput(out *os.Root, dir string, output []byte) error {
	if err := out.Mkdir(dir, 0o777); err != nil {
		return err
	}
	return create(out, path.Join(dir, outputName), 0o666, output, 0)
}

func writeMachine(out *os.Root, m *inspect.Machine, output []byte) error {
	dir := m.ID.String()
	if err := writeOutput(out, dir, output); err != nil {
		return err
	}
	root := path.Join(dir, rootName)
	err := cmp.Or(out.Mkdir(root, 0o777),
		create(out, path.Join(dir, scriptName), 0o777, script(&m.Image), 0))
	for i := 0; i < len(m.Files) && err == nil; i++ {
		err = writeFile(out, root, &m.Files[i])
	}
	return err
}

// writeFile creates f below root. The owner gets access, because the simulated machine enforces no
// permissions. A socket becomes an empty file, which likewise keeps its name taken.
func writeFile(out *os.Root, root string, f *server.File) error {
	switch name := root + f.Path; {
	case f.Mode.IsDir():
		return out.Mkdir(name, f.Mode.Perm()|0o700)
	case f.Mode.Type() == fs.ModeSymlink:
		return out.Symlink(confinedTarget(f), name)
	case f.Mode.Type() == fs.ModeSocket:
		return create(out, name, 0o600, nil, 0)
	case f.Target != "":
		return out.Link(root+f.Target, name)
	default:
		return create(out, name, f.Mode.Perm()|0o600, f.Data(), f.Size)
	}
}

// confinedTarget returns the target of a symbolic link as a relative path that cannot leave the
// machine's root, so that the native binary does not follow it to the files of the host.
func confinedTarget(link *server.File) string {
	dir, target := path.Dir(link.Path), path.Clean(link.Target)
	if !path.IsAbs(target) {
		target = path.Join(dir, target)
	}
	relative, _ := filepath.Rel(dir, target) // both are absolute
	return relative
}

// create writes a new file, and extends it with a hole if size exceeds the data.
func create(out *os.Root, name string, mode fs.FileMode, data []byte, size int64) error {
	f, err := out.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return cmp.Or(err, f.Truncate(max(size, int64(len(data)))), f.Close())
}

// script returns a shell script that runs the native binary as the process of m.
func script(m *server.Image) []byte {
	b := fmt.Appendf(nil, "#!/bin/sh\nCDPATH= cd -- \"$(dirname -- \"$0\")\"/%s || exit\n",
		text.ShellQuote(rootName+m.Dir))
	b = append(b, "exec env --"...)
	for _, variable := range slices.Backward(m.Env) { // of several with one name, the first counts
		word := text.ShellQuote(variable)
		if name, value, _ := strings.Cut(variable, "="); value == m.Dir {
			word = text.ShellQuote(name) + `="$PWD"`
		}
		b = append(b, " "+word...)
	}
	b = fmt.Appendf(b, " \\\n\t\"${%s:?set it to the absolute path of the binary}\"", m.Program)
	for _, word := range m.Args {
		b = append(b, " "+text.ShellQuote(word)...)
	}
	return append(b, '\n')
}
