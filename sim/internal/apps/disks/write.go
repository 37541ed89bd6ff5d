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

	"raftkv/sim/internal/render/inspect"
	"raftkv/sim/internal/system/atomicfile"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/world/server"
)

// The entries of a machine's directory.
const rootName, outputName, scriptName = "root", "output.log", "run.sh"

// CheckDir returns an error unless dir is missing or empty.
func CheckDir(dir string) error {
	entries, err := os.ReadDir(dir)
	switch {
	case len(slices.DeleteFunc(entries, atomicfile.IsDraft)) > 0:
		return fmt.Errorf("%s is not empty; choose a new directory", text.ShellQuote(dir))
	case errors.Is(err, fs.ErrNotExist):
		return nil
	}
	return err
}

// Write writes the machines to dir. It overwrites nothing, and writes nothing outside dir. The
// machines appear only when all are complete.
func (e *Export) Write(dir string) error {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return err
	}
	draft, err := atomicfile.NewDir(dir)
	if err != nil {
		return err
	}
	defer draft.Remove()
	if err = e.writeMachines(draft.Path); err == nil {
		err = draft.CommitEntries(dir)
	}
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		failed.Path = strings.Replace(failed.Path, draft.Path, dir, 1)
	}
	return err
}

func (e *Export) writeMachines(dir string) error {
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
	return out.WriteFile(path.Join(dir, outputName), output, 0o666)
}

func writeMachine(out *os.Root, m *inspect.Machine, output []byte) error {
	dir := m.ID.String()
	if err := writeOutput(out, dir, output); err != nil {
		return err
	}
	root := path.Join(dir, rootName)
	err := cmp.Or(out.Mkdir(root, 0o777),
		out.WriteFile(path.Join(dir, scriptName), script(&m.Image), 0o777))
	links := map[string]string{}
	for _, f := range m.Files {
		if f.Mode.Type() == fs.ModeSymlink {
			links[f.Path] = f.Target
		}
	}
	for i := 0; i < len(m.Files) && err == nil; i++ {
		err = writeFile(out, root, &m.Files[i], links)
	}
	return err
}

// writeFile creates f below root. The owner gets access, because the simulated machine enforces no
// permissions. A socket becomes an empty file, which likewise keeps its name taken.
func writeFile(out *os.Root, root string, f *server.File, links map[string]string) error {
	name := root + f.Path
	switch {
	case f.Mode.IsDir():
		return out.Mkdir(name, f.Mode.Perm()|0o700)
	case f.Mode.Type() == fs.ModeSymlink:
		return out.Symlink(confinedTarget(f, links), name)
	case f.Mode.Type() == fs.ModeSocket:
		return out.WriteFile(name, nil, 0o600)
	case f.Target != "":
		return out.Link(root+f.Target, name)
	default:
		return createSparse(out, name, f)
	}
}

// confinedTarget returns the target of a symbolic link as a relative path that cannot leave the
// machine's root, so that the native binary does not follow it to the files of the host. The
// argument links maps the path of each link on the machine to its target.
func confinedTarget(link *server.File, links map[string]string) string {
	const hopsMax = 40 // as on Linux
	at := link.Path
	names := []string(nil)
	follow := func(target string) {
		at = path.Dir(at)
		names = append(strings.Split(target, "/"), names...)
		if path.IsAbs(target) {
			at = "/"
		}
	}
	follow(link.Target)
	// After a link, ".." leads to the parent of its target.
	for hops := 0; slices.Contains(names, ".."); {
		at = path.Join(at, names[0])
		names = names[1:]
		if target, ok := links[at]; ok && hops < hopsMax {
			hops++
			follow(target)
		}
	}
	target := path.Join(at, path.Join(names...))
	relative, _ := filepath.Rel(path.Dir(link.Path), target) // both are absolute
	return relative
}

// createSparse writes a new regular file with the holes of f.
func createSparse(out *os.Root, name string, f *server.File) error {
	file, err := out.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, f.Mode.Perm()|0o600)
	if err != nil {
		return err
	}
	err = file.Truncate(f.Size)
	for offset, data := range f.Data {
		if err != nil {
			break
		}
		_, err = file.WriteAt(data, offset)
	}
	return cmp.Or(err, file.Close())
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
