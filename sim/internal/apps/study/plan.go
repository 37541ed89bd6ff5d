package study

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// Kind is the kind of campaigns that studies are.
var Kind = campaign.Kind{
	Name: "study", Format: Format, Version: Version,
	New: func() campaign.Plan { return new(Plan) }, ReportFormat: ReportFormat,
	ReportVersion: ReportVersion,
}

// The format of a file.
const (
	Format  = "raftkv-study"
	Version = 1
)

// Plan has the settings that a study compares. The first seeds are in each shard: they decide which
// cells are run with the others.
type Plan struct {
	campaign.Common
	Name     string   `json:"scenario"` // of the scenario
	Argument string   `json:"argument"` // how the command line named it
	Set      []string `json:"set"`      // what it set
	Flags    []string `json:"flags"`    // its -vary and -by
	Measures string   `json:"by"`       // what counts, as -by has it, unless -by is given again
	// whether the study ends as soon as the measure that counts is known well enough
	Enough bool   `json:"enough"`
	Axes   []Axis `json:"vary"` // each key that varies, with its values
	// one for each combination of values; the values of the last key change first
	Cells []Cell `json:"settings"`

	By   *Measure `json:"-"`
	Then *Measure `json:"-"` // decides between cells that are about as good; nil for the elections
}

// Cell is a combination of values, one of each axis.
type Cell struct {
	Wrong string `json:"impossible"` // why the values do not fit together; "" if they do
	Text  string `json:"text"`       // the whole scenario, as a file has it

	Values   []string           `json:"-"`
	Scenario *scenario.Scenario `json:"-"` // nil if the values do not fit together
}

// CompareBy sets the measure that counts, and the one that decides between cells about as good, if
// two are named: "outage" or "outage,messages".
func (p *Plan) CompareBy(names string) (err error) {
	p.Measures = names
	p.By, p.Then, err = measuresNamed(names)
	return err
}

// Parse reads the scenarios from their texts. One that another program has written, and this one
// does not understand, is left empty: it is not run.
func (p *Plan) Parse() error {
	cells, err := Grid(p.Axes)
	if err = errors.Join(err, p.CompareBy(p.Measures)); err != nil {
		return err
	}
	if len(cells) != len(p.Cells) {
		return fmt.Errorf("the file has %d settings; want %d", len(p.Cells), len(cells))
	}
	for i := range p.Cells {
		c := &p.Cells[i]
		if c.Values = cells[i].Values; c.Wrong != "" {
			continue
		}
		if c.Scenario, err = scenario.Parse(p.Name+".toml", []byte(c.Text)); err != nil {
			c.Scenario = &scenario.Scenario{Name: p.Name}
		}
	}
	return nil
}

// Protocols returns what the servers run, with each setting that there can be.
func (p *Plan) Protocols() (all []string) {
	for _, c := range p.Cells {
		if c.Scenario != nil {
			all = append(all, c.Scenario.Cluster.Server.Protocol)
		}
	}
	return all
}

// Traits returns what is the same in all files of a study. The measure that counts and the words on
// the command line may differ.
func (p *Plan) Traits() []string {
	axes, seeds, texts := "no -vary", "a fixed list of seeds", ""
	for i, a := range p.Axes {
		axes = [...]string{"", axes + " "}[min(i, 1)] + "-vary " + a.String()
	}
	if p.Enough {
		seeds = "an automatic number of seeds"
	}
	for _, c := range p.Cells {
		texts += c.Text
	}
	name := "scenario " + p.Name
	return []string{name, axes, seeds, name + " with hash " + campaign.HashOf(texts)}
}

// place returns the place of a seed among all seeds, by its place among the seeds of the shard.
func (p *Plan) place(own int) uint64 {
	if own < probation {
		return uint64(own)
	}
	return probation + p.Shard.Place(uint64(own-probation))
}

// count returns how many seeds the shard has.
func (p *Plan) count() int {
	all := p.Seeds.Count()
	first := min(all, probation)
	return int(first + p.Shard.Of(all-first))
}

// run is the result of one run, as files have it. Without a status there was no run: the cell is
// left out.
type run struct {
	Seed   uint64     `json:"seed,string"`
	Cell   int        `json:"setting"`    // the place of the setting in the header, from 0
	Status lab.Status `json:"status"`     // "pass", "violation", "unmet" or "undecided"
	Trace  string     `json:"trace_hash"` // the hash of all records: it names the run
	Wrong  string     `json:"wrong"`      // what is not as the scenario expects; "" for nothing
	Event  uint64     `json:"event"`      // the event that shows it; 0 for none
	// what the run has measured, exactly, by the names that the report has; null for what it lacks
	Measures values `json:"measures"`
}

func parseRun(line []byte) (*run, error) {
	r := new(run)
	if err := json.Unmarshal(line, r); err != nil {
		return r, fmt.Errorf("not a study result: %w", err)
	}
	return r, nil
}

// Place returns which run a line is of.
func (p *Plan) Place(line []byte) (at campaign.Place, err error) {
	r, err := parseRun(line)
	if err != nil {
		return at, err
	}
	place, ok := p.Seeds.Place(r.Seed)
	if ok && place >= probation {
		_, ok = p.Shard.Has(place - probation)
	}
	switch statuses := []lab.Status{lab.Pass, lab.Violated, lab.Unmet, lab.Undecided}; {
	case !ok:
		return at, fmt.Errorf("seed %d is not listed in the file's header", r.Seed)
	case r.Cell < 0 || r.Cell >= len(p.Cells) || p.Cells[r.Cell].Scenario == nil:
		return at, fmt.Errorf("setting %d is not listed in the file's header", r.Cell)
	case !slices.Contains(statuses, r.Status) || (r.Status == lab.Pass) != (r.Wrong == ""):
		return at, fmt.Errorf("status %q is invalid or contradicts the recorded failure %q",
			r.Status, r.Wrong)
	case len(r.Measures) == 0:
		return at, errors.New("the result has no metrics")
	}
	return campaign.Place{Major: r.Seed, Minor: uint64(r.Cell)}, nil
}

// Label names a run in a sentence.
func (p *Plan) Label(at campaign.Place) string {
	label := fmt.Sprintf("%s with seed %d", p.Name, at.Major)
	for k, value := range p.Cells[at.Minor].Values {
		label += fmt.Sprintf(" and %s=%s", p.Axes[k].Key, value)
	}
	return label
}

// values are the measured values of a run, in the order of the measures. Files have them exactly.
type values []float64

// MarshalJSON returns an object, with null for what the run lacks.
func (v values) MarshalJSON() ([]byte, error) {
	text := []byte{'{'}
	for i := range measures {
		if i > 0 {
			text = append(text, ',')
		}
		text = append(strconv.AppendQuote(text, measures[i].column()), ':')
		if math.IsNaN(v[i]) {
			text = append(text, "null"...)
		} else {
			text = strconv.AppendFloat(text, v[i], 'g', -1, 64)
		}
	}
	return append(text, '}'), nil
}

// UnmarshalJSON reads it, but for the measures that only another program knows.
func (v *values) UnmarshalJSON(text []byte) error {
	var all map[string]*float64
	if err := json.Unmarshal(text, &all); err != nil {
		return err
	}
	*v = make(values, len(measures))
	for i := range measures {
		if one := all[measures[i].column()]; one != nil {
			(*v)[i] = *one
		} else {
			(*v)[i] = math.NaN()
		}
	}
	return nil
}
