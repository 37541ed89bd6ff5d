package rules

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// layers lists the directories of each layer, lowest first. A package belongs to the innermost listed
// directory that contains it. Paths are resolved by [packagePath].
//
// Three packages lie outside the layer of their directory, because a public package, which cannot move, comes between.
var layers = [][]string{
	{"raft", "kv", "scenarios", "sim/course", "sim/internal", "vtime", "random", "text", "system",
		"wholeserver/kernel"},
	{"names"},
	{"sim/record", "sim/guest"},
	{"names/vocabulary", "names/claims"},
	{"encoding"},
	{"analysis", "space"},
	{"world"},
	{"sim/scenario", "render", "wholeserver"},
	{"lab"},
	{"batch"},
	{"apps", "operating", "testutil", "rules"},
	{"learning"},
	{"sim/command", "sim/lab", "sim/trial"},
}

// layerOf returns the listed directory of a package and its layer, counted from 1. The layer is 0 if
// the table lists none.
func layerOf(path string) (top string, layer int) {
	for i, dirs := range layers {
		for _, dir := range dirs {
			dir = packagePath(dir)
			contains := path == dir || (dir != "sim/internal" && strings.HasPrefix(path, dir+"/"))
			if contains && len(dir) > len(top) {
				top = dir
				layer = i + 1
			}
		}
	}
	return top, layer
}

// findLayerViolations reports forbidden imports. A package may import only from lower layers and
// from its own listed directory. A main package cannot be imported, so it lies above all layers.
func findLayerViolations(r *sourcePackage) (violations []string) {
	top, layer := layerOf(r.path)
	if slices.ContainsFunc(r.nonTestFiles(), func(f *file) bool { return f.syntax.Name.Name == "main" }) {
		layer = len(layers) + 1
	}
	if layer == 0 {
		return []string{r.path + " is in no layer: add it to the table in layers_test.go"}
	}
	for _, imported := range r.imports() {
		path, ok := strings.CutPrefix(imported.path, module)
		if otherTop, other := layerOf(path); ok && otherTop != top && other >= layer {
			violations = append(violations, r.format(imported.pos, "%s in layer %d may not import %s in layer %d",
				r.path, layer, path, other))
		}
	}
	return violations
}

func TestEachLayerEntryHasAPackage(t *testing.T) {
	tops := map[string]bool{}
	for _, r := range repository(t).sorted() {
		top, _ := layerOf(r.path)
		tops[top] = true
	}
	for _, dir := range slices.Concat(layers...) {
		if !tops[packagePath(dir)] {
			t.Errorf("the layer table lists %s, which contains no package", dir)
		}
	}
}

func TestInternalHasFewDirectories(t *testing.T) {
	const directoriesMax = 18
	entries, err := os.ReadDir(filepath.Join(root, "sim", "internal"))
	dirs := slices.DeleteFunc(entries, func(e os.DirEntry) bool { return !e.IsDir() })
	if err != nil || len(dirs) > directoriesMax {
		t.Errorf("sim/internal has %d directories, want at most %d: put a new package into a group; error %v",
			len(dirs), directoriesMax, err)
	}
}
