// Package campaign runs scenarios with many seeds, on all cores, and keeps a line for each run in a
// file. Sweeps and studies are campaigns: each has a [Plan], and a report of its own.
//
// The report follows from the plan and from the lines, which enter it in the order of the plan. So
// it makes no difference whether a campaign is interrupted and resumed, or split among machines and
// merged. Start reading at [Run]:
//
//	campaign.go  the plan, which is the first line of a file
//	seeds.go     which seeds, and which part of them a machine runs
//	run.go       workers run ahead, lines enter in order
//	lines.go     where the lines of files are; several files as one
//	file.go      a file that begins, or goes on
//	checksum.go  how damage shows
package campaign

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"raftkv/sim/internal/text"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// Kind is a kind of campaigns, and of their files.
type Kind struct {
	Name    string // such as sweep
	Format  string // as the first line has it
	Version int    // that is written; it grows when an older program would misread the file
	Plain   int    // a version that is read too, whose lines have no checksums; 0 for none
	New     func() Plan

	ReportFormat  string // of the report in JSON, and its version
	ReportVersion int
}

// Failed returns the line of JSON in the place of a report that never came about, and why.
func (k Kind) Failed(status lab.Status, why error) []byte {
	return text.JSON(struct {
		Format  string     `json:"format"`
		Version int        `json:"version"`
		Status  lab.Status `json:"status"`
		Error   string     `json:"error"`
	}{k.ReportFormat, k.ReportVersion, status, why.Error()})
}

// Plan has everything that decides what a campaign shows. As JSON it is the first line of a file.
// It holds the scenarios, so that a report needs no other file.
type Plan interface {
	// Shared returns the part that all plans have.
	Shared() *Common

	// Parse reads the parts of a plan that its JSON holds as text, such as scenarios. The error
	// describes the mistake in them.
	Parse() error

	// Protocols returns what the servers of each scenario run, "" for raftkv/raft and where this
	// program does not understand a scenario.
	Protocols() []string

	// Traits returns, in words, the properties that all files of a campaign share.
	Traits() []string

	// Place reads a line, and returns the place of its run. The error describes the mistake in the
	// line.
	Place(line []byte) (Place, error)

	// Label names a run in a sentence.
	Label(Place) string
}

// Place is where a run stands in the order of a campaign.
type Place struct{ Major, Minor uint64 }

func (p Place) compare(other Place) int {
	return cmp.Or(cmp.Compare(p.Major, other.Major), cmp.Compare(p.Minor, other.Minor))
}

// Common is the part that all plans have.
type Common struct {
	Format  string `json:"format"`  // "raftkv-sweep" or "raftkv-study"
	Version int    `json:"version"` // 5 for a sweep, 1 for a study
	// a hash of the code that determines the result of a seed, as printed by sim version. It does
	// not depend on comments, compiler flags, the machine, or the revision. For WebAssembly
	// modules, the name and hash of each follow. Files can be merged or resumed only if their
	// sources are equal, but any binary can report on any file
	Sources string `json:"sources"`
	Build   string `json:"build"` // the revision that the binary was built from
	Seeds   Seeds  `json:"seeds"` // the seeds of all shards, such as "1-100,500-600"
	// "2/7" is the second of every seven seeds in ascending order, and "1/1" is all seeds. Every
	// shard of a study includes its first 10 seeds
	Shard Shard `json:"shard"`
}

// Shared returns c itself, for the plans that embed it.
func (c *Common) Shared() *Common { return c }

// Code names the code that ran the seeds: a plain file knows only the program's build.
func (c *Common) Code() string {
	if c.Sources == "" {
		return fmt.Sprintf("build %q", c.Build)
	}
	return fmt.Sprintf("sources %s (%s)", c.Sources, c.Build)
}

// Modules names the modules that are servers, each with its hash; "" if there are none.
func (c *Common) Modules() string {
	_, modules, _ := strings.Cut(c.Sources, ", ")
	return modules
}

func (c *Common) hasCode(other *Common) bool {
	return c.Sources == other.Sources && (c.Sources != "" || c.Build == other.Build)
}

// Header returns the first line of a file of the plan.
func (k Kind) Header(p Plan) []byte {
	p.Shared().Format, p.Shared().Version = k.Format, k.Version
	return Line(p)
}

// errEmpty is returned for a file that ends before its header does: nothing was done yet.
var errEmpty = errors.New("the file has no header yet")

// parseHeader reads the first line of a file, and reports whether its lines have checksums.
func (k Kind) parseHeader(line []byte) (p Plan, sealed bool, err error) {
	p = k.New()
	wrong := json.Unmarshal(line, p)
	c := p.Shared()
	oldest := cmp.Or(k.Plain, k.Version)
	sealed = c.Version != k.Plain || bytes.Contains(line, []byte(`,"checksum":"`))
	switch {
	case c.Format != k.Format:
		return p, false, fmt.Errorf("not a %s file: format is %q; want %q", k.Name,
			c.Format, k.Format)
	case c.Version < oldest || c.Version > k.Version:
		return p, false, fmt.Errorf("unsupported format version %d; this binary reads versions "+
			"%d to %d", c.Version, oldest, k.Version)
	case wrong == nil && sealed && !IsIntact(line):
		wrong = errChecksum
	}
	if wrong == nil {
		wrong = p.Parse()
	}
	if wrong != nil {
		return p, false, fmt.Errorf("invalid header: %w", wrong)
	}
	return p, sealed, nil
}

// goesOn returns an error if a program with that plan cannot go on with a file.
func goesOn(file, program Plan) error {
	has, want := file.Shared(), program.Shared()
	if !has.hasCode(want) {
		return fmt.Errorf("cannot resume a file written by different code: the file has %s, "+
			"but this binary has %s; use sim merge to report on the file", has.Code(), want.Code())
	}
	return differ(append(file.Traits(), "seeds "+has.Seeds.String(), "shard "+has.Shard.String()),
		append(program.Traits(), "seeds "+want.Seeds.String(), "shard "+want.Shard.String()))
}

// belongs returns an error if a file does not belong to the same campaign as the files before it.
func belongs(file, others Plan) error {
	has, want := file.Shared(), others.Shared()
	if !has.hasCode(want) {
		return fmt.Errorf("the file was written with %s, but the earlier files were written "+
			"with %s; runs of different code cannot be merged", has.Code(), want.Code())
	}
	return differ(file.Traits(), others.Traits())
}

func differ(has, want []string) error {
	for i := range min(len(has), len(want)) {
		if has[i] != want[i] {
			return fmt.Errorf("the file has %s; want %s", has[i], want[i])
		}
	}
	return nil
}

// TextOf returns all that a scenario says, but for its seed: a campaign has its own.
func TextOf(s *scenario.Scenario) string {
	seedless := *s
	seedless.Seed = nil
	return string(seedless.TOML())
}

// HashOf returns the hash of a text, as files have it.
func HashOf(text string) string { return fmt.Sprintf("%016x", uint64(record.Digest(text))) }
