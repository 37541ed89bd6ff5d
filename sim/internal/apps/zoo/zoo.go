// Package zoo keeps bugs that Rafts have had, put back into this one on purpose: proof that the
// judges see them. A bug is a file in testdata/zoo: the smallest run that shows it, and the text of
// the source that it replaces. The go tool builds the command with the replacement in the place of
// the file (-overlay), so that neither the source nor the command has a switch for any bug. Then
// seeds are run until a check fails.
//
// Some bugs have another run in a folder beside it. In theorems it goes on until a theorem fails,
// since the smallest run ends when a lemma does. In by-hand it was written by hand, and tests
// compare the smallest run to it. The folder hunts has scenarios in which bugs are hunted.
//
// Start reading at [Bug]:
//
//	zoo.go       what a bug is
//	build.go     the command with a bug in it
//	combined.go  the command with many bugs in it, of which a run has one
//	hunt.go      runs seeds until a check fails
//	hunts.go     hunts many bugs
//	power.go     what they have shown: how soon each bug is found
//	table.go     the same for people
package zoo

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
)

// Bug is one way in which the source can be wrong. Its file is a scenario, the smallest run that
// shows the bug, with a table [bug] that no run depends on.
type Bug struct {
	Name string `toml:"-"`
	Case string `toml:"-"` // the scenario, without the table

	About    string   // what goes wrong, in a sentence without a full stop
	Source   string   // where it has happened
	Rule     string   // what it breaks: a section of the paper or the thesis, a promise
	Harmless string   // why only checks of that rule can see it; "" if others can
	Judges   []string // checks, of which one must fail; or [expectation]
	Scenario string   // in which it is hunted: a built-in one, or a file beside the bug's
	Changes  []Change `toml:"change"`

	// ShrunkFrom is the scenario that the smallest run is made from, if that is not Scenario: one
	// that goes on until harm is done, although a check of the rule would end the run earlier.
	ShrunkFrom string `toml:"shrunk_from"`

	table string // the text of [bug]
}

// Change is a piece of one file, as it stands there exactly once, and what to put in its place.
type Change struct {
	File        string // from the top of the source tree, with slashes
	Text        string
	Replacement string
}

// expectation stands for the checks of a bug that none of them notices: it breaks no promise, but
// its scenario expects more of a run. Such a bug has no smallest run.
const expectation = "expect"

// Expects reports whether only an expectation shows the bug.
func (b *Bug) Expects() bool { return slices.Equal(b.Judges, []string{expectation}) }

// Folder is where the bugs of a source tree are.
const Folder = "testdata/zoo"

// Folders in it.
const (
	hunts    = "hunts"    // scenarios made for bugs
	theorems = "theorems" // a run in which a theorem falls, for bugs that fail others long before
)

// extension is the extension of the files of bugs, and of scenarios.
const extension = ".toml"

// Read returns the bugs of the source tree at root, sorted by name, and an error for each file that
// cannot be read.
func Read(root string) (bugs []Bug, err error) {
	files, _ := fs.Glob(os.DirFS(root), Folder+"/*"+extension)
	if len(files) == 0 {
		return nil, fmt.Errorf("zoo: no bugs found in %s; want the root of the source tree", root)
	}
	for _, file := range files {
		b, wrong := read(filepath.Join(root, file))
		if wrong != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", b.file(), wrong))
			continue
		}
		bugs = append(bugs, b)
	}
	return bugs, err
}

var errIncomplete = errors.New("the [bug] table must set the judges key and have at least " +
	"one [[bug.change]]")

func read(file string) (b Bug, err error) {
	b.Name = strings.TrimSuffix(filepath.Base(file), extension)
	text, err := os.ReadFile(file)
	if err != nil {
		return b, err
	}
	const header = "\n[bug]\n"
	b.Case, b.table, _ = strings.Cut(string(text), header)
	b.table = header + b.table
	decoder := toml.NewDecoder(strings.NewReader(b.table)).DisallowUnknownFields()
	err = decoder.Decode(&struct{ Bug *Bug }{&b})
	if unknown := (*toml.StrictMissingError)(nil); errors.As(err, &unknown) {
		return b, errors.New(unknown.String()) // it names them
	}
	if err == nil && (len(b.Judges) == 0 || len(b.Changes) == 0) {
		err = errIncomplete
	}
	return b, err
}

// isInGuest reports whether the bug is in a guest, and nowhere else.
func (b *Bug) isInGuest() bool {
	return !slices.ContainsFunc(b.Changes, func(c Change) bool {
		return !strings.HasPrefix(c.File, "sim/guest/")
	})
}

// apply returns the source tree's files with the bug in them, by their paths from the root. The
// error names a text that does not stand exactly once where it should.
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
		switch n := strings.Count(text, c.Text); {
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
