// Package catalog lists the built-in scenarios for the repository's tests.
//
// Package scenarios embeds every scenario in its directory, including a user's own. Such a file may
// fail, be invalid, or have the name of a study. In a binary that imports this package, package
// scenarios therefore has only the files in builtin.txt. Every test under sim imports it through
// package golden, and so does the sim command of the test scripts, which is a test binary.
//
// .ci/run compares builtin.txt with the directory.
package catalog

import (
	_ "embed"
	"strings"
	_ "unsafe" // for go:linkname

	_ "raftkv/scenarios"
)

//go:embed builtin.txt
var builtin string

// Files returns the paths of the built-in scenarios, relative to the directory scenarios.
func Files() []string { return strings.Fields(builtin) }

// visible is linked instead of exported, because every exported name of package scenarios is
// public API.
//
//go:linkname visible raftkv/scenarios.visible
var visible map[string]bool

func init() {
	visible = make(map[string]bool)
	for _, file := range Files() {
		visible[file] = true
	}
}
