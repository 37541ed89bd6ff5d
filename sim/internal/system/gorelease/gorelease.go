// Package gorelease lists the releases of Go whose WebAssembly modules the simulator is tested
// with. sim/docs/internals.md has the checklist for adding one.
package gorelease

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// tested lists the releases, oldest first.
var tested = []string{"go1.26", "go1.27"}

// release matches the release in a version such as "go1.27.3" or "devel go1.28-8f2e1c0".
var release = regexp.MustCompile(`go1\.\d+`)

// IsTested reports whether a version of Go, such as "go1.27.3", belongs to a tested release.
func IsTested(version string) bool { return slices.Contains(tested, release.FindString(version)) }

// warned is the set of releases that this process has warned of.
var warned sync.Map

// Warn tells the user if a module is built by a version of Go that is not tested. It prints to
// standard error, at most once per release and process.
func Warn(version string) { warn(os.Stderr, version) }

func warn(w io.Writer, version string) {
	name := release.FindString(version)
	if name == "" || IsTested(version) {
		return
	}
	if _, again := warned.LoadOrStore(name, nil); !again {
		fmt.Fprintf(w, "sim: warning: this version of sim is tested with %s, but not with %s. "+
			"Modules that %[2]s builds run about three times slower, and may not work. To select "+
			"another release, set GOTOOLCHAIN=%s.0.\n",
			strings.Join(tested, " and "), name, tested[len(tested)-1])
	}
}
