package zoo

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"raftkv/sim/internal/stats"
)

// Power has the results of hunts: how soon each bug is found, by each strategy. It is a file, from
// which hunts can go on.
type Power struct {
	Format  string    `json:"format"`
	Version int       `json:"version"`
	Code    string    `json:"code"`    // a hash of the source that the bugs were put in
	Judges  string    `json:"judges"`  // the [Word] that ends a hunt
	Catches uint64    `json:"catches"` // with so many runs that it convicts,
	Seeds   uint64    `json:"seeds"`   // or after so many seeds
	Hunts   []Finding `json:"hunts"`   // by the names of the bugs
}

// The format of the file.
const (
	PowerFormat  = "raftkv-zoo"
	PowerVersion = 2
)

// Finding is the result of a hunt for one bug.
type Finding struct {
	Bug      string `json:"bug"`
	Strategy string `json:"strategy"`
	Trail
	Cut bool `json:"cut"` // its time was over before it had the catches or the seeds
	// Need is for each [Word] how many seeds it takes to the first catch.
	Need [words]Odds `json:"need"`
}

// A strategy names the scenarios in which bugs are looked for: a single one, or one of these. Own
// suits somebody who knows the change in the code; chaos, Storms and All assume nothing; and Others
// shows how well the scenarios find an unforeseen bug.
const (
	Own    = "own"
	Storms = "storms"
	All    = "all"
	Others = "others"
	chaos  = "chaos" // a built-in scenario

	// DefaultStrategies are hunted by if none is named.
	DefaultStrategies = Own + "," + chaos + "," + Storms + "," + All
)

// Strategies describes the strategies that are more than one scenario's name.
var Strategies = []struct{ Name, About string }{
	{Own, "the scenario named in the bug's file"},
	{Storms, "seven short built-in stress scenarios, in rotation"},
	{All, "the stress scenarios, interleaved with a few seeds of every other built-in scenario, " +
		"until the bug is detected; uses no knowledge of the bug"},
	{Others, "the scenarios written for other bugs, in rotation"},
}

// ParseStrategies returns the strategies that are named, with commas between them; for "" those of
// [DefaultStrategies].
func ParseStrategies(root, names string) ([]string, error) {
	var special []string
	for _, s := range Strategies {
		special = append(special, s.Name)
	}
	strategies := strings.Split(cmp.Or(names, DefaultStrategies), ",")
	for _, name := range strategies {
		if _, known := scenarioFile(root, name); !known && !slices.Contains(special, name) {
			return nil,
				fmt.Errorf("invalid strategy %q; want %s, a built-in scenario, or a file in %s",
					name,
					strings.Join(special, ", "), Folder)
		}
	}
	return strategies, nil
}

// Find returns the finding on a bug by a strategy, nil if there is none.
func (p *Power) Find(bug, strategy string) *Finding {
	for i := range p.Hunts {
		if f := &p.Hunts[i]; f.Bug == bug && f.Strategy == strategy {
			return f
		}
	}
	return nil
}

// begun returns how far a hunt is.
func (p *Power) begun(bug, strategy string) Finding {
	if old := p.Find(bug, strategy); old != nil {
		f := *old
		f.By = maps.Clone(f.By)
		return f
	}
	return Finding{Bug: bug, Strategy: strategy}
}

// put keeps a finding in the place of an older one, or after others of the same bug, with what
// follows from it. It returns the one that it keeps.
func (p *Power) put(f Finding) *Finding {
	for w := range words {
		f.Need[w] = f.odds(w)
		f.Need[w].Cut = f.Cut && f.Caught[w] < p.Catches
	}
	if old := p.Find(f.Bug, f.Strategy); old != nil {
		*old = f
		return old
	}
	p.Hunts = append(p.Hunts, f)
	slices.SortStableFunc(p.Hunts, func(a, b Finding) int { return cmp.Compare(a.Bug, b.Bug) })
	return p.Find(f.Bug, f.Strategy)
}

// ReadPower reads the file. A missing file is not an error: nothing was found yet.
func ReadPower(file string) (p Power, err error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return Power{Format: PowerFormat, Version: PowerVersion}, nil
	}
	if err != nil {
		return p, err
	}
	if err := json.Unmarshal(text, &p); err != nil {
		return p, fmt.Errorf("%s: %w", file, err)
	}
	if p.Format != PowerFormat || p.Version != PowerVersion {
		return p, fmt.Errorf("%s: the file has format %s, version %d; want %s, version %d", file,
			p.Format,
			p.Version, PowerFormat, PowerVersion)
	}
	return p, nil
}

// JSON returns what the file holds: a line for each finding.
func (p *Power) JSON() ([]byte, error) {
	text, err := json.Marshal(p)
	const finding = `{"bug":`
	text = bytes.ReplaceAll(text, []byte(finding), []byte("\n"+finding))
	return append(text, '\n'), err
}

// Odds is how many seeds it takes to the first catch. Seeds do not depend on each other: each has
// the same chance, so that how many there were, and how many of them were catches, says it all.
type Odds struct {
	Median uint64 `json:"median"` // half of all hunts need at most so many; 0 if nothing was caught
	// Between these the median is, at 90 %. Where nothing was caught High is 0, and the median is
	// more than Low at 95 %.
	Low  uint64 `json:"low"`
	High uint64 `json:"high"`
	Cut  bool   `json:"cut,omitempty"` // with more time it would be known better
}

// odds estimates, from the trail, how many seeds it takes to a catch by that word.
func (t *Trail) odds(w Word) Odds {
	const deviations = 1.645 // 90 % lie within
	if t.Runs == 0 {
		return Odds{}
	}
	low, high := stats.Wilson(t.Caught[w], t.Runs, deviations)
	o := Odds{Low: median(high)}
	if t.Caught[w] > 0 {
		o.Median, o.High = median(float64(t.Caught[w])/float64(t.Runs)), median(low)
	}
	return o
}

// median returns how many seeds half of all hunts need where each has that chance.
func median(chance float64) uint64 {
	if chance >= 0.5 {
		return 1
	}
	return uint64(math.Ceil(math.Log(0.5) / math.Log1p(-chance)))
}

// CPU returns how long so many runs take on average, in two digits.
func (t *Trail) CPU(runs uint64) time.Duration {
	return round(t.CPUTime / time.Duration(max(1, t.Runs)) * time.Duration(runs))
}
