package scenario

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

	"raftkv/scenarios"
	"raftkv/sim/internal/text"
)

// Find reads the scenario that a user names: the file of that path or, if there is none, the
// built-in scenario of that name. A folder is no file, so it hides no built-in scenario. Built-in
// scenarios also have the paths of this repository, such as scenarios/default.toml. It fails as
// [Load] does, or because there is no such scenario.
func Find(name string, set ...Assignment) (Resolved, error) {
	in, err := Named(name)
	if err != nil {
		return Resolved{}, err
	}
	in.Set = set
	return Read(in)
}

// Named returns the input that [Find] reads.
func Named(name string) (Input, error) {
	info, err := os.Stat(name)
	folder := err == nil && info.IsDir()
	if !folder && !errors.Is(err, fs.ErrNotExist) {
		return inputFrom(name)
	}
	builtIn := name
	if file, ok := strings.CutPrefix(name, "scenarios/"); ok {
		builtIn = strings.TrimSuffix(file, ".toml")
	}
	if data, ok := scenarios.Read(builtIn); ok {
		return Input{Name: path.Base(builtIn) + ".toml", Data: data, Open: OpenFile}, nil
	}
	if folder {
		return Input{}, fmt.Errorf("%s is a directory, not a scenario file", name)
	}
	return Input{}, fmt.Errorf("no file or built-in scenario is named %s%s; see sim list",
		name, meant(name))
}

func builtIns() []string { return slices.Concat(scenarios.Names(), scenarios.Studies()) }

// meant is the end of a sentence about a name for which there is no scenario: which file or
// built-in scenario it resembles.
func meant(name string) string {
	builtIn := builtIns()
	files, _ := filepath.Glob(filepath.Join(filepath.Dir(name), "*.toml"))
	return cmp.Or(
		text.DidYouMean(filepath.Clean(name), slices.Concat(builtIn, files)),
		text.DidYouMean(strings.TrimSuffix(filepath.Base(name), ".toml"), builtIn))
}
