package sweep

import (
	"encoding/json"
	"strconv"

	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/stats"
	"raftkv/sim/internal/text"
	"raftkv/sim/lab"
)

// The format of a report in JSON. The version grows with every change that an older program would
// misread.
const (
	ReportFormat  = "raftkv-sweep-report"
	ReportVersion = 3
)

type jsonReport struct {
	Format  string `json:"format"`  // [ReportFormat]
	Version int    `json:"version"` // [ReportVersion]
	// the most severe of the scenarios': "pass", "undecided", "unmet", "violation",
	// "nondeterministic"; while runs are missing nothing passes; "void" if there is no violation
	// and the canary violates no check
	Status      lab.Status `json:"status"`
	Sources     string     `json:"sources"` // this and the next five are as in the header
	Build       string     `json:"build"`
	Canary      Canary     `json:"canary"`
	Seeds       string     `json:"seeds"`
	Shard       string     `json:"shard"`
	MaxFailures uint64     `json:"max_failures"`
	Planned     uint64     `json:"planned"` // how many runs the sweep has
	Runs        uint64     `json:"runs"`    // how many of them are in the report
	// whether none is missing before the last failure allowed
	Complete  bool       `json:"complete"`
	Failures  uint64     `json:"failures"` // how many runs are violations or unmet
	Scenarios []jsonPart `json:"scenarios"`
}

type jsonPart struct {
	Name      string     `json:"name"`
	Hash      string     `json:"hash"`
	Status    lab.Status `json:"status"`
	Runs      uint64     `json:"runs"`
	Passed    uint64     `json:"passed"`
	Violated  uint64     `json:"violated"`
	Unmet     uint64     `json:"unmet"`
	Undecided uint64     `json:"undecided"`
	Missing   uint64     `json:"missing"` // how many seeds were not run
	Events    uint64     `json:"events"`  // of all runs together
	SimNS     int64      `json:"sim_ns"`  // likewise
	// of the traces of all runs in their order: it names this part of the sweep
	Trace hashText `json:"trace_hash"`
	// without a failure, if some check had something to check: how rare failures are at least, at
	// 95 %, of all decided runs
	FewerThan json.Number `json:"fewer_than_per_million,omitempty"`
	Failing   *jsonRate   `json:"failing_percent,omitempty"` // with failures: of the decided runs
	// the checks that the scenario does without
	Off      []string `json:"checks_off"`
	Idle     []string `json:"checks_idle"` // those on that had nothing to check
	Searched uint64   `json:"searched"`    // runs that were searched for an order too
	Spared   uint64   `json:"spared"`      // runs in which a fault spared whom it names
	// how many runs pass although they violate a check, as that is excused, and which checks
	Excused   uint64              `json:"excused"`
	ExcusedBy []jsonCount         `json:"checks_excused"`
	Marks     map[string]jsonMark `json:"marks"`
	// marks of expect.sometimes that no run showed, when all runs are there
	Lacking []string `json:"lacking"`
	// the means over all runs of what the lines have, and of messages_per_answer and
	// bytes_per_answer
	Numbers map[string]jsonMean `json:"numbers"`
	NotYet  []string            `json:"not_yet"` // the same marks, while runs are missing
	// how many some run has shown, of those looked at
	Patterns uint64 `json:"patterns"`
	// how many only one run has shown: the next run shows about 8 times this, divided by the number
	// of runs, of new ones
	Once      uint64      `json:"patterns_seen_once"`
	Groups    []jsonGroup `json:"groups"`    // failures by what they have in common
	Ungrouped uint64      `json:"ungrouped"` // how many runs were beyond the number of groups
}

type jsonRate struct {
	Seen json.Number `json:"seen"`
	// of all seeds so many fail at least, at 95 % (Wilson's interval),
	Low    json.Number `json:"low"`
	High   json.Number `json:"high"`   // and at most
	Biased bool        `json:"biased"` // too high, since the sweep ended with a failure
}

type jsonMark struct {
	Seeds uint64 `json:"seeds"` // that showed it
	Times uint64 `json:"times"` // in all
}

type jsonGroup struct {
	Status lab.Status `json:"status"`
	// the name of the group. For a violation it is "CHECK at RECORD_KIND". Otherwise it is a
	// description whose wording may change, and programs should use reasons
	Signature string `json:"signature"`
	// as in the lines; omitted for violations and for lines of older programs
	Reasons []string `json:"reasons,omitempty"`

	Count    uint64      `json:"count"`
	Seeds    []string    `json:"seeds"`    // the first few
	Violated []jsonCount `json:"violated"` // each check that a run of them violates
	Shortest *Line       `json:"shortest"` // the line of the run with the fewest events
	// whether that run was the same when it ran again; a program of other sources does not try
	Repeats bool   `json:"repeats"`
	Advice  string `json:"advice"` // lines to paste
}

type jsonCount struct {
	Check string `json:"check"`
	Count uint64 `json:"count"` // of such runs
}

// JSON returns the report as one line of JSON, without its line feed. advice is as in
// [TextOptions].
func (r *Report) JSON(advice func(s *Subject, seed, event uint64) string) []byte {
	done, planned := r.Done()
	line := jsonReport{
		Format: ReportFormat, Version: ReportVersion, Status: r.Status(),
		Sources: r.plan.Sources, Build: r.plan.Build, Canary: r.plan.Canary,
		Seeds: r.plan.Seeds.String(), Shard: r.plan.Shard.String(),
		MaxFailures: r.plan.MaxFailures, Planned: planned, Runs: done, Complete: r.Complete(),
		Failures: r.failures,
	}
	for i := range r.parts {
		line.Scenarios = append(line.Scenarios, r.jsonPart(&r.parts[i], advice))
	}
	return text.JSON(&line)
}

func (r *Report) jsonPart(p *part, advice func(*Subject, uint64, uint64) string) jsonPart {
	never, notYet := r.lacking(p)
	_, missing := r.missing(p)
	j := jsonPart{
		Name: p.subject.Name, Hash: p.subject.Hash, Status: r.status(p), Runs: p.runs,
		Passed: p.ended[lab.Pass], Violated: p.ended[lab.Violated], Unmet: p.ended[lab.Unmet],
		Undecided: p.ended[lab.Undecided], Missing: missing, Events: p.events, SimNS: p.simulated,
		Trace: p.trace, Marks: map[string]jsonMark{}, Lacking: append([]string{}, never...),
		Numbers:  p.means.json(),
		NotYet:   append([]string{}, notYet...),
		Patterns: p.patterns.seen, Once: p.patterns.once, Groups: []jsonGroup{},
		Ungrouped: p.groups.others, Off: p.subject.Off, Idle: p.idle(), Searched: p.searched,
		Spared: p.spared, Excused: p.excused, ExcusedBy: p.excusedBy.list(),
	}
	switch {
	case p.failed() > 0:
		low, high := interval(p.failed(), p.decided())
		j.Failing = &jsonRate{
			json.Number(percent(p.failed(), p.decided())), json.Number(low), json.Number(high),
			r.cutShort(p),
		}
	case p.judged && p.decided() > 0:
		j.FewerThan = json.Number(stats.RoundedUp(1e6*stats.AtMost(p.decided()), 3))
	}
	for _, m := range coverage.All() {
		o := p.marks[m.String()]
		j.Marks[m.String()] = jsonMark{o.runs, o.times}
	}
	for _, g := range p.groups.sorted() {
		j.Groups = append(j.Groups, p.jsonGroup(g, advice))
	}
	return j
}

func (p *part) jsonGroup(g *Group, advice func(*Subject, uint64, uint64) string) jsonGroup {
	j := jsonGroup{
		Status: g.Status, Signature: g.Signature, Reasons: g.Reasons, Count: g.Count,
		Shortest: &g.Least, Repeats: g.Again != nil && !g.Differs(), Violated: g.violated.list(),
	}
	for _, seed := range g.Seeds {
		j.Seeds = append(j.Seeds, strconv.FormatUint(seed, 10))
	}
	if advice != nil {
		j.Advice = advice(p.subject, g.Least.Seed, g.Least.event())
	}
	return j
}
