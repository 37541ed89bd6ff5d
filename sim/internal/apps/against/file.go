package against

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"time"

	"raftkv/sim/internal/analysis/cost"
	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/text"
	"raftkv/sim/scenario"
)

// The format of a file of numbers.
const (
	Format      = "raftkv-costs"
	FileVersion = 1
)

// fileMax is how many bytes a file has at most: that of 100,000 runs.
const fileMax = 16 << 20

// File has the numbers of one version.
type File struct {
	Format  string `json:"format"`  // "raftkv-costs"
	Version int    `json:"version"` // [FileVersion]
	// the commit whose numbers they are; left out if that is not known
	Revision string         `json:"revision,omitempty"`
	Traces   int            `json:"traces"` // the version of the traces that it writes
	Seeds    campaign.Seeds `json:"seeds"`  // such as "1-40"
	Set      []string       `json:"set"`    // what -set has said
	// the names of the numbers of each run, in their order. Those that a program does not know
	// are passed over, and what a file lacks is not compared
	Counts    []string `json:"counts"`
	Scenarios []Kept   `json:"scenarios"` // each with its runs
}

// Kept is a scenario in a file, and its runs.
type Kept struct {
	Argument string `json:"scenario"` // how the command line named it
	Text     string `json:"text"`     // what it says of the world
	// processor time for all runs; left out of files, since machines differ
	Processor time.Duration `json:"processor_ns,omitempty"`
	Lines     []line        `json:"runs"` // one for each seed

	runs map[uint64]Run
}

// line is a run as a file has it.
type line struct {
	Seed uint64 `json:"seed,string"` // decimal
	// the check that it fails, or "undecided"; left out for neither
	Failed string  `json:"failed,omitempty"`
	Counts []int64 `json:"counts"` // -1 for what is not known
}

// Run is what a run has cost.
type Run struct {
	Seed   uint64
	Failed string
	Counts cost.Counts
}

func newFile(seeds campaign.Seeds, traces int, scenarios ...Kept) *File {
	return &File{
		Format: Format, Version: FileVersion, Traces: traces, Seeds: seeds, Set: []string{},
		Counts: cost.CountNames(), Scenarios: scenarios,
	}
}

func (k *Kept) add(r Run) { k.Lines = append(k.Lines, line{r.Seed, r.Failed, r.Counts[:]}) }

// File returns the numbers of the version before or, if there is none, of the present one.
func (c *Comparison) File() *File {
	v, side := c.Now, now
	if c.Before != nil {
		v, side = c.Before, before
	}
	f := newFile(c.Seeds, v.traces)
	f.Revision, f.Set = v.Revision, append(f.Set, c.Set...)
	for _, s := range c.compared() {
		kept := Kept{Argument: s.Argument, Text: string(s.Now)}
		for _, r := range s.runs(side) {
			kept.add(r)
		}
		f.Scenarios = append(f.Scenarios, kept)
	}
	return f
}

// Arguments returns how the command line named the scenarios.
func (f *File) Arguments() (all []string) {
	for i := range f.Scenarios {
		all = append(all, f.Scenarios[i].Argument)
	}
	return all
}

// Write writes the file, with a line for each scenario and each run.
func (f *File) Write(w io.Writer) error {
	data := append(text.JSON(f), '\n')
	for _, object := range []string{`{"scenario":`, `{"seed":`} {
		data = bytes.ReplaceAll(data, []byte(object), []byte("\n"+object))
	}
	_, err := w.Write(data)
	return err
}

// open makes v the version whose numbers a file has.
func (v *Version) open(name string) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, fileMax+1))
	if len(data) > fileMax {
		return fmt.Errorf("the file is larger than %d MB, too large for a baseline from sim "+
			"study -o", fileMax>>20)
	}
	if err == nil {
		v.Kept, err = parse([]byte(text.OfFile(data)))
	}
	if err == nil {
		v.Revision, v.traces = v.Kept.Revision, v.Kept.Traces
	}
	return err
}

func parse(data []byte) (*File, error) {
	f := new(File)
	wrong := json.NewDecoder(bytes.NewReader(data)).Decode(f)
	switch {
	case f.Format != Format && (f.Format != "" || wrong == nil):
		return nil, fmt.Errorf("the file has format %q; want %q, which sim study -o writes",
			text.Beginning(f.Format, 40), Format)
	case f.Version > FileVersion:
		return nil, fmt.Errorf("the file has format version %d, but this binary supports only up "+
			"to version %d",
			f.Version, FileVersion)
	case wrong != nil:
		return nil, fmt.Errorf("invalid baseline file: %w", wrong)
	case len(f.Scenarios) == 0 || f.Seeds.Count() == 0:
		return nil, errors.New("the baseline file contains no runs")
	}
	for i := range f.Scenarios {
		if err := f.Scenarios[i].read(f.Counts); err != nil {
			return nil, err
		}
	}
	return f, nil
}

// read makes runs of the lines, whose counts have those names.
func (k *Kept) read(names []string) error {
	k.runs = make(map[uint64]Run)
	for _, l := range k.Lines {
		if len(l.Counts) != len(names) {
			return fmt.Errorf("seed %d of %s has %d metric values; want %d", l.Seed,
				text.Line(k.Argument), len(l.Counts), len(names))
		}
		run := Run{l.Seed, l.Failed, lost()}
		for i, name := range cost.CountNames() {
			if at := slices.Index(names, name); at >= 0 {
				run.Counts[i] = max(l.Counts[at], cost.Unknown)
			}
		}
		k.runs[l.Seed] = run
	}
	return nil
}

// batch returns the runs of the scenario that has the same world as that of a job.
func (f *File) batch(j job) (batch, error) {
	for i := range f.Scenarios {
		if k := &f.Scenarios[i]; isSameWorld([]byte(k.Text), j.text) {
			return k.batch(j.seeds)
		}
	}
	return batch{}, errors.New("the baseline has no runs of this scenario with its current " +
		"settings; write a new baseline with sim study -o")
}

var moduleLine = regexp.MustCompile(`(?m)^protocol = .*\.wasm".*$`)

// isSameWorld reports whether two scenarios differ at most in how they are written, and in the file
// of a module: its versions are what is compared, wherever they lie.
func isSameWorld(text, other []byte) bool {
	if moduleLine.Match(text) && moduleLine.Match(other) {
		text, other = moduleLine.ReplaceAll(text, nil), moduleLine.ReplaceAll(other, nil)
	}
	if bytes.Equal(text, other) {
		return true
	}
	a, err1 := scenario.Parse("", text)
	b, err2 := scenario.Parse("", other)
	return err1 == nil && err2 == nil && a.Digest() == b.Digest()
}

func (k *Kept) batch(seeds campaign.Seeds) (b batch, err error) {
	for place := range seeds.Count() {
		run, has := k.runs[seeds.At(place)]
		if !has {
			return b, fmt.Errorf("the baseline has no run with seed %d", seeds.At(place))
		}
		b.runs = append(b.runs, run)
	}
	return b, nil
}
