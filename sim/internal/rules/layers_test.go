package rules

import (
	"slices"
	"strings"
	"testing"
)

// layers lists the top directories of each layer, lowest first. Paths are resolved by [packagePath].
var layers = [][]string{
	{"raft", "kv", "scenarios", "sim/course", "sim/internal", "vtime", "random", "text", "sysinfo", "filelock",
		"checkname", "faultverb", "marker", "cache", "gorelease", "linked", "realpath", "cover", "wholeserver/kernel",
		"names"},
	{"sim/record", "sim/guest", "stats", "stored", "memdisk", "watchdog", "atomicfile", "gobuild"},
	{"encoding", "vocabulary", "claims", "wholeserver/wasmbuild"},
	{"analysis"},
	{"world", "render", "space"},
	{"sim/scenario", "inspect", "recording", "wholeserver/goserver"},
	{"sim/lab", "generator"},
	{"batch", "viewer"},
	{"results"},
	{"apps", "testutil", "rules"},
	{"sim/command", "sim/trial"},
}

// layerOf returns the top directory of a package and its layer, counted from 1. The layer is 0 if
// the table does not list the directory.
func layerOf(path string) (top string, layer int) {
	depth := 1
	if strings.HasPrefix(path, packagePath("wholeserver/")) { // its parts lie in three layers
		depth = 4
	} else if strings.HasPrefix(path, "sim/internal/") {
		depth = 3
	} else if strings.HasPrefix(path, "sim/") {
		depth = 2
	}
	parts := strings.Split(path, "/")
	top = strings.Join(parts[:min(depth, len(parts))], "/")
	return top, 1 + slices.IndexFunc(layers, func(dirs []string) bool {
		return slices.ContainsFunc(dirs, func(dir string) bool { return packagePath(dir) == top })
	})
}

// findLayerViolations reports forbidden imports. A package may import only from lower layers and
// from its own top directory. A main package cannot be imported, so it lies above all layers.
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
