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
// named by its path in this repository, such as scenarios/default.toml. Within a checkout of this
// repository, other files in its directory scenarios can be named in the same ways. Find returns
// the same errors as [Load], or an error if the scenario does not exist.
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
	if file := ownFile(builtIn); file != "" {
		return inputFrom(file)
	}
	if isDir {
		return Input{}, fmt.Errorf("%s is a directory, not a scenario file", name)
	}
	return Input{}, fmt.Errorf("no file or built-in scenario is named %s%s; see sim list",
		name, suggestScenario(name))
}

// ownFile returns the path of the file with the given short name in the directory scenarios of the
// checkout that contains the working directory. It returns "" if there is no such file.
func ownFile(name string) string {
	working, _ := os.Getwd()
	for root := working; root != filepath.Dir(root); root = filepath.Dir(root) {
		dir := filepath.Join(root, "scenarios")
		if _, err := os.Stat(filepath.Join(dir, "scenarios.go")); err != nil {
			continue
		}
		top, _ := fs.Glob(os.DirFS(dir), "[^.]*.toml")
		nested, _ := fs.Glob(os.DirFS(dir), "[^.]*/[^.]*.toml")
		for _, file := range append(top, nested...) {
			if file == name+".toml" || path.Base(file) == name+".toml" {
				return filepath.Join(dir, file)
			}
		}
	}
	return ""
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
