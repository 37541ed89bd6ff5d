// Package zoo validates the checkers by injecting known Raft bugs and measuring how quickly they
// are detected. The zoo is the collection of bugs in testdata/zoo. Each bug is a file that holds a
// minimal scenario that exposes it, and a patch to the source code. The patch is applied with the
// go tool's -overlay flag, so neither the source nor the sim binary needs a switch for any bug. The
// patched binary then runs seeds until a check fails.
//
// There are three subdirectories. For some bugs, theorems holds a scenario that continues until a
// safety or liveness property is violated, since the minimal scenario stops at the first violated
// invariant. by-hand holds scenarios written manually, with which tests compare the shrunk ones.
// hunts holds the randomized scenarios that are used to search for the bugs.
//
// Start reading at [Bug]:
//
//	zoo.go        reading and applying a bug's file
//	file.go       decoding the [bug] table of a bug's file
//	build.go      building a binary with one bug
//	combined.go   building a binary with many bugs, of which each run selects one
//	split.go      finding the function bodies in a source file
//	search.go     running seeds until a check fails
//	benchmark.go  searching for many bugs
//	results.go    the results: how quickly each bug is detected
//	table.go      formatting the results
//	specimen.go   shrinking a run that detects a bug
package zoo

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A Bug is a defect that can be injected into the source code. Its file is a minimal scenario that
// exposes the bug, followed by a [bug] table that does not affect the run.
type Bug struct {
	Name string
	Case string // the scenario, without the [bug] table

	About  string // one-sentence description, without a period
	Source string // where the bug has occurred
	Rule   string // the violated rule, such as a section of the paper or thesis
	// Harmless is set for a bug that violates only invariants. It explains why the bug cannot
	// violate a safety or liveness property.
	Harmless string
	Judges   []string // checks of which at least one must fail, or [expectation]
	Scenario string   // scenario to search in: a built-in name or a file in [Dir]
	Changes  []Change

	// ShrunkFrom names the scenario from which Case was shrunk. It is set only if that differs from
	// Scenario. Such a scenario keeps running past the first violation of Rule, until the bug
	// causes visible harm.
	ShrunkFrom string

	table string // text of the [bug] table
}

// A Change replaces Text, which must occur exactly once in File, with Replacement.
type Change struct {
	File        string // slash-separated path relative to the root of the source tree
	Text        string
	Replacement string
}

// expectation is used in place of a check name for a bug that no check detects. Such a bug violates
// no guarantee; it only makes its scenario miss an expectation. It has no minimal scenario.
const expectation = "expect"

// Expects reports whether only an unmet expectation detects the bug.
func (b *Bug) Expects() bool { return slices.Equal(b.Judges, []string{expectation}) }

// Dir is the directory of the bugs, relative to the root of the source tree.
const Dir = "testdata/zoo"

// Subdirectories of [Dir].
const (
	huntsDir    = "hunts"    // scenarios written to search for bugs
	theoremsDir = "theorems" // scenarios that violate a safety or liveness property
)

// extension is the file name extension of bugs and scenarios.
const extension = ".toml"

// Read returns the bugs of the source tree at root, sorted by name, and an error for each file that
// cannot be read.
func Read(root string) (bugs []Bug, err error) {
	files, _ := fs.Glob(os.DirFS(root), Dir+"/[^.]*"+extension)
	if len(files) == 0 {
		return nil, fmt.Errorf("zoo: no bugs found in %s; want the root of the source tree", root)
	}
	for _, file := range files {
		b, readErr := read(filepath.Join(root, file))
		if readErr != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", b.file(), readErr))
			continue
		}
		bugs = append(bugs, b)
	}
	return bugs, err
}

// isInGuest reports whether the bug changes only guests, the implementations other than
// raftkv/raft, or their driver.
func (b *Bug) isInGuest() bool {
	return !slices.ContainsFunc(b.Changes, func(c Change) bool {
		return !strings.HasPrefix(c.File, "sim/guest/") &&
			c.File != "sim/internal/world/server/guest.go"
	})
}

// apply returns the patched contents of the files that the bug changes, keyed by path relative to
// root. It returns an error if the text of a change does not occur exactly once.
func (b *Bug) apply(root string) (map[string]string, error) {
	changed := map[string]string{}
	for i, c := range b.Changes {
		text, known := changed[c.File]
		if !known {
			data, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(c.File)))
			if err != nil {
				return nil, fmt.Errorf("change %d: file %s does not exist", i+1, c.File)
			}
			text = string(data)
		}
		n := strings.Count(text, c.Text)
		switch {
		case n == 0:
			return nil, fmt.Errorf("change %d: text not found in %s; if the source has changed, "+
				"copy the text from it again, including tabs", i+1, c.File)
		case n > 1:
			return nil, fmt.Errorf("change %d: text occurs %d times in %s; include more "+
				"surrounding lines to make it unique", i+1, n, c.File)
		}
		changed[c.File] = strings.Replace(text, c.Text, c.Replacement, 1)
	}
	return changed, nil
}
