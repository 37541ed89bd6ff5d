package gobuild

import (
	"path/filepath"
	"sync"
)

// inputs is the set of paths that [AddInput] has recorded.
var inputs sync.Map

// AddInput records that a build depends on the contents of a file, on the entries of a directory,
// or on the absence of either.
func AddInput(path string) { inputs.Store(path, nil) }

// AddModuleInputs records the files that can determine the module and the workspace of a directory.
func AddModuleInputs(dir string) {
	for below := ""; dir != below; below, dir = dir, filepath.Dir(dir) {
		AddInput(filepath.Join(dir, "go.mod"))
		AddInput(filepath.Join(dir, "go.work"))
	}
}

// Inputs yields the recorded inputs of all builds of this process, including cached builds.
func Inputs(yield func(path string) bool) {
	inputs.Range(func(path, _ any) bool { return yield(path.(string)) })
}
