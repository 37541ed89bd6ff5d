// Package fingerprint names the code that decides what a seed shows. Programs of one name give the
// same lines in a sweep, whatever compiler, flags, machine or revision they were built with.
//
// The name is a hash of the text of our own packages and of guests, which is part of the program,
// and of the versions of other modules. Comments, the layout of lines and tests are not in it, nor
// is the version of Go: what a seed shows does not depend on them.
package fingerprint

import (
	"crypto/sha256"
	"fmt"
	"go/scanner"
	"go/token"
	"io"
	"io/fs"
	"os"
	"path"
	"runtime/debug"
	"slices"
	"strings"
	"sync"

	"raftkv/kv"
	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// module is the path of this repository's module.
const module = "raftkv"

// publicSources holds the public packages that can affect a run. [internal.Fingerprinted] lists the
// internal ones.
var publicSources = []struct {
	path  string
	files fs.FS
}{
	{"kv", kv.Source},
	{"raft", raft.Source},
	{"sim/guest", guest.Source},
	{"sim/lab", lab.Source},
	{"sim/record", record.Source},
	{"sim/scenario", scenario.Source},
}

// borrowed are the modules of others that these packages use.
var borrowed = []string{"github.com/anishathalye/porcupine", "github.com/pelletier/go-toml/v2"}

// Name returns the name of the code in this program. It reads all of it, so it does so once, when
// all guests are registered.
var Name = sync.OnceValues(func() (string, error) {
	var guests []guest.Protocol
	for _, name := range guest.Names() {
		if p, isGuest := guest.Named(name); isGuest {
			guests = append(guests, p)
		}
	}
	info, _ := debug.ReadBuildInfo()
	return nameOf(guests, info)
})

// Of returns the name of the code that decides what runs with these protocols show: that of the
// program, and of each protocol that is a module.
func Of(protocols ...string) (string, error) {
	name, err := Name()
	var modules []string
	for _, protocol := range protocols {
		if p, _ := guest.Named(protocol); p.Sum != "" {
			modules = append(modules, fmt.Sprintf(", %s %.12s", p.Name, p.Sum))
		}
	}
	slices.Sort(modules)
	return name + strings.Join(slices.Compact(modules), ""), err
}

func nameOf(guests []guest.Protocol, info *debug.BuildInfo) (string, error) {
	h := sha256.New()
	for _, t := range publicSources {
		hashText(h, t.path, t.files)
	}
	hashInternal(h, internal.Source)
	known := hashModules(h, info, guests)
	for _, p := range guests {
		if p.Source == nil {
			known = false
			continue
		}
		hashText(h, "guest "+p.Name, p.Source)
	}
	if !known {
		if err := hashProgram(h); err != nil {
			return "", fmt.Errorf("sim: cannot fingerprint this binary: %w", err)
		}
	}
	return fmt.Sprintf("%.6x", h.Sum(nil)), nil
}

// hashInternal writes the packages that [internal.Fingerprinted] lists to h.
func hashInternal(h io.Writer, files fs.FS) {
	hashFiles(h, "sim/internal", files, func(name string) bool {
		return isSource(name) && slices.Contains(internal.Fingerprinted, path.Dir(name))
	})
}

// hashText writes all Go source files in a file tree to h. The label identifies the tree.
func hashText(h io.Writer, label string, files fs.FS) { hashFiles(h, label, files, isSource) }

func hashFiles(h io.Writer, label string, files fs.FS, include func(name string) bool) {
	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !include(name) {
			return err
		}
		file, err := fs.ReadFile(files, name)
		fmt.Fprintf(h, "%s/%s\n", label, name)
		hashTokens(h, file)
		return err
	})
	if err != nil {
		panic("sources: " + err.Error()) // the files are part of the program
	}
}

// isSource reports whether a file decides anything.
func isSource(name string) bool {
	return strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go")
}

// hashTokens writes what the compiler sees of a file: neither comments nor the ends of lines, which
// differ between systems.
func hashTokens(h io.Writer, file []byte) {
	var s scanner.Scanner
	files := token.NewFileSet()
	s.Init(files.AddFile("", files.Base(), len(file)), file, nil, 0)
	var all []byte
	for {
		_, kind, literal := s.Scan()
		if kind == token.EOF {
			break
		}
		if kind == token.SEMICOLON || literal == "" {
			literal = kind.String()
		}
		all = append(append(all, literal...), 0) // no text has this byte
	}
	h.Write(all)
}

// hashModules writes which modules of others decide anything: those that we use, and with guests
// any. It returns false if one that we use has no sum, so that nobody can tell what is in it.
func hashModules(h io.Writer, info *debug.BuildInfo, guests []guest.Protocol) bool {
	if info == nil {
		return false
	}
	known := true
	for _, m := range info.Deps {
		ours := slices.Contains(borrowed, m.Path)
		if m.Path == module || !ours && len(guests) == 0 {
			continue
		}
		if m.Replace != nil {
			m = m.Replace
		}
		if m.Sum != "" {
			fmt.Fprintf(h, "%s %s %s\n", m.Path, m.Version, m.Sum)
		} else if ours {
			known = false
		}
	}
	return known
}

// hashProgram writes the file of the program.
func hashProgram(h io.Writer) error {
	path, err := os.Executable()
	if err != nil {
		return err
	}
	program, err := os.Open(path)
	if err != nil {
		return err
	}
	defer program.Close()
	_, err = io.Copy(h, program)
	return err
}
