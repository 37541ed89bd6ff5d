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

// Find reads the scenario file at the path name or, if there is no such file, the built-in scenario
// with that name. A directory does not hide a built-in scenario. A built-in scenario can also be
// named by its path in this repository, such as scenarios/default.toml. Find returns the same
// errors as [Load], or an error if the scenario does not exist.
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
	isDir := err == nil && info.IsDir()
	if !isDir && !errors.Is(err, fs.ErrNotExist) {
		return inputFrom(name)
	}
	builtIn := name
	if file, ok := strings.CutPrefix(name, "scenarios/"); ok {
		builtIn = strings.TrimSuffix(file, ".toml")
	}
	if data, ok := scenarios.Read(builtIn); ok {
		return Input{Name: path.Base(builtIn) + ".toml", Data: data, Open: OpenFile}, nil
	}
	if isDir {
		return Input{}, fmt.Errorf("%s is a directory, not a scenario file", name)
	}
	return Input{}, fmt.Errorf("no file or built-in scenario is named %s%s; see sim list",
		name, suggestScenario(name))
}

// suggestScenario returns a "did you mean" suffix that names the file or built-in scenario most
// similar to name, or "" if there is none.
func suggestScenario(name string) string {
	builtIn := scenarios.All()
	files, _ := filepath.Glob(filepath.Join(filepath.Dir(name), "[^.]*.toml"))
	if file := filepath.Clean(name) + ".toml"; slices.Contains(files, file) {
		name = file
	}
	return cmp.Or(
		text.DidYouMean(filepath.Clean(name), slices.Concat(builtIn, files)),
		text.DidYouMean(strings.TrimSuffix(filepath.Base(name), ".toml"), builtIn))
}
