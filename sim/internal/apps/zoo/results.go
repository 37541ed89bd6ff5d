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

	"raftkv/scenarios"
	"raftkv/sim/internal/analysis/stats"
)

// Results records how quickly each strategy detects each bug. It is stored as a JSON file, from
// which unfinished searches can resume.
type Results struct {
	Format     string    `json:"format"`
	Version    int       `json:"version"`
	Code       string    `json:"code"`    // hash of the source code under test
	Criterion  string    `json:"judges"`  // name of the [Criterion] that defines a detection
	Detections uint64    `json:"catches"` // a search stops after this many detections
	Seeds      uint64    `json:"seeds"`   // a search stops after this many runs
	Findings   []Finding `json:"hunts"`   // sorted by bug name
}

// The name and version of the file format.
const (
	ResultsFormat  = "raftkv-zoo"
	ResultsVersion = 2
)

// A Finding is the result of a search for one bug with one strategy.
type Finding struct {
	Bug      string `json:"bug"`
	Strategy string `json:"strategy"`
	Progress
	Cut bool `json:"cut"` // the search ran out of time before it reached its limits
	// Estimates holds the number of runs to the first detection under each [Criterion].
	Estimates [criterionCount]Estimate `json:"need"`
}

// A strategy selects the scenarios of a search. It is either a scenario name or one of these
// constants; see [Strategies]. Own models a tester who knows what changed in the code. Stress,
// Storms, All, and chaos use no knowledge of the bug. Others measures how well scenarios written
// for known bugs detect a new one.
const (
	Own    = "own"
	Stress = scenarios.Stress
	Storms = "storms"
	All    = "all"
	Others = "others"
	chaos  = "chaos" // a built-in scenario

	// DefaultStrategies lists the strategies to use if none is given.
	DefaultStrategies = Own + "," + chaos + "," + Storms + "," + All
)

// Strategies describes the built-in strategies. Any scenario name is a valid strategy too.
var Strategies = []struct{ Name, About string }{
	{Own, "the scenario named in the bug's file"},
	{Stress, "the scenario stress, until the bug is detected or a minute of CPU time has passed"},
	{Storms, "seven short built-in stress scenarios, in rotation"},
	{All, "the stress scenarios, interleaved with a few seeds of every other built-in scenario, " +
		"until the bug is detected; uses no knowledge of the bug"},
	{Others, "the scenarios written for other bugs, in rotation"},
}

// ParseStrategies parses a comma-separated list of strategies. An empty list means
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
					strings.Join(special, ", "), Dir)
		}
	}
	return strategies, nil
}

// Find returns the finding for a bug and strategy, or nil if there is none.
func (p *Results) Find(bug, strategy string) *Finding {
	for i := range p.Findings {
		if f := &p.Findings[i]; f.Bug == bug && f.Strategy == strategy {
			return f
		}
	}
	return nil
}

// progress returns a copy of the finding for a bug and strategy, or an empty finding if there is
// none.
func (p *Results) progress(bug, strategy string) Finding {
	if old := p.Find(bug, strategy); old != nil {
		f := *old
		f.By = maps.Clone(f.By)
		return f
	}
	return Finding{Bug: bug, Strategy: strategy}
}

// put computes the estimates of f and stores f, replacing any finding for the same bug and
// strategy. It returns the stored finding.
func (p *Results) put(f Finding) *Finding {
	for w := range criterionCount {
		f.Estimates[w] = f.estimate(w)
		f.Estimates[w].Cut = f.Cut && f.Detected[w] < p.Detections
	}
	if old := p.Find(f.Bug, f.Strategy); old != nil {
		*old = f
		return old
	}
	p.Findings = append(p.Findings, f)
	slices.SortStableFunc(p.Findings, func(a, b Finding) int { return cmp.Compare(a.Bug, b.Bug) })
	return p.Find(f.Bug, f.Strategy)
}

// ReadResults reads a results file. If the file does not exist, it returns empty results.
func ReadResults(file string) (p Results, err error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return Results{Format: ResultsFormat, Version: ResultsVersion}, nil
	}
	if err != nil {
		return p, err
	}
	if err := json.Unmarshal(text, &p); err != nil {
		return p, fmt.Errorf("%s: %w", file, err)
	}
	if p.Format != ResultsFormat || p.Version != ResultsVersion {
		return p, fmt.Errorf("%s: the file has format %s, version %d; want %s, version %d", file,
			p.Format,
			p.Version, ResultsFormat, ResultsVersion)
	}
	return p, nil
}

// JSON encodes p with one line per finding.
func (p *Results) JSON() ([]byte, error) {
	text, err := json.Marshal(p)
	const finding = `{"bug":`
	text = bytes.ReplaceAll(text, []byte(finding), []byte("\n"+finding))
	return append(text, '\n'), err
}

// Estimate is the estimated number of runs to the first detection. Runs are independent and equally
// likely to detect the bug, so the estimate depends only on the numbers of runs and detections.
type Estimate struct {
	Median uint64 `json:"median"` // median number of runs; 0 if there was no detection
	// Low and High are the 90% confidence interval of the median. If there was no detection, High
	// is 0 and the median exceeds Low with 95% confidence.
	Low  uint64 `json:"low"`
	High uint64 `json:"high"`
	Cut  bool   `json:"cut,omitempty"` // more time would have improved the estimate
}

// estimate returns the estimated number of runs to the first detection under criterion w.
func (t *Progress) estimate(w Criterion) Estimate {
	const deviations = 1.645 // z-score of a 90% confidence interval
	if t.Runs == 0 {
		return Estimate{}
	}
	low, high := stats.Wilson(t.Detected[w], t.Runs, deviations)
	o := Estimate{Low: median(high)}
	if t.Detected[w] > 0 {
		o.Median = median(float64(t.Detected[w]) / float64(t.Runs))
		o.High = median(low)
	}
	return o
}

// median returns the median number of runs to the first detection, given the probability that one
// run detects the bug.
func median(probability float64) uint64 {
	if probability >= 0.5 {
		return 1
	}
	return uint64(math.Ceil(math.Log(0.5) / math.Log1p(-probability)))
}

// CPU returns the mean CPU time for the given number of runs, rounded to two significant digits.
func (t *Progress) CPU(runs uint64) time.Duration {
	return round(t.CPUTime / time.Duration(max(1, t.Runs)) * time.Duration(runs))
}
