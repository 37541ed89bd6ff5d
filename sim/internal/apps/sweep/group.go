package sweep

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/lab"
	"raftkv/sim/record"
)

// Group is the runs that failed, or were not decided, in one way.
type Group struct {
	Status    lab.Status
	Signature string   // the name of the group: see signatureOf
	Reasons   []string // as in [Line]
	Count     uint64
	Seeds     []uint64 // the first few
	Least     Line     // of the run with the fewest events, the first such run

	// violated is in how many of the runs each check is violated, also checks that are not in the
	// signature.
	violated checkCounts

	// Again is that run, run again by [Report.Prove]; nil before.
	Again *lab.Result

	// leaks reports that runs in new worlds are alike, and only the run of the sweep differs, whose
	// world was used before.
	leaks bool
}

// maxGroups is how many groups a scenario has at most, and maxSeeds how many seeds a group names.
// Beyond that they are only counted.
const (
	maxGroups = 64
	maxSeeds  = 10
)

// groups are the groups of a scenario, in the order in which they were found.
type groups struct {
	all    []*Group
	others uint64 // runs of no group
}

func (g *groups) add(l *Line) {
	for _, one := range g.all {
		if one.includes(l) {
			one.add(l)
			return
		}
	}
	if len(g.all) == maxGroups {
		g.others++
		return
	}
	one := &Group{
		Status: l.Status, Signature: signatureOf(l), Reasons: l.Reasons, Least: *l,
		violated: checkCounts{},
	}
	one.add(l)
	g.all = append(g.all, one)
}

// includes reports whether l belongs to g. Violations have fixed signatures. Other runs are grouped
// by their reasons; lines of older programs have none and can only be grouped by their wording.
func (g *Group) includes(l *Line) bool {
	switch {
	case g.Status != l.Status:
		return false
	case len(g.Reasons) > 0 && len(l.Reasons) > 0:
		return slices.Equal(g.Reasons, l.Reasons)
	}
	return g.Signature == signatureOf(l)
}

func (g *Group) add(l *Line) {
	g.Count++
	if len(g.Reasons) == 0 {
		g.Reasons = l.Reasons
	}
	if len(g.Seeds) < maxSeeds {
		g.Seeds = append(g.Seeds, l.Seed)
	}
	if l.Events < g.Least.Events {
		g.Least = *l
	}
	g.violated.add(l.Violated)
}

// checkCounts is in how many runs something is true of a check, by its name.
type checkCounts map[string]uint64

func (n checkCounts) add(names []string) {
	for _, name := range names {
		n[name]++
	}
}

// list returns the counts in the fixed order of the checks, without those that only another program
// knows.
func (n checkCounts) list() []jsonCount {
	list := []jsonCount{}
	for _, c := range check.Checks() {
		if runs := n[c.String()]; runs > 0 {
			list = append(list, jsonCount{c.String(), runs})
		}
	}
	return list
}

func (n checkCounts) inWords() string {
	var parts []string
	for _, c := range n.list() {
		parts = append(parts, fmt.Sprintf("%s in %s", c.Check, text.Count(c.Count, "seed")))
	}
	return strings.Join(parts, ", ")
}

// violationSignature joins a check and a record kind. It is part of the file format.
const violationSignature = "%s at %s"

// signatureOf returns the name of the group that l starts. For a violation, it consists of the
// check and the kind of the offending record, which are nearly always the same for one bug.
// Otherwise it describes the unmet expectations or why the run is inconclusive.
func signatureOf(l *Line) string {
	switch {
	case l.Status == lab.Violated:
		return fmt.Sprintf(violationSignature, l.Violation.Check, l.Violation.Kind)
	case l.Status != lab.Unmet:
		return l.Undecided
	case len(l.Reasons) == 0:
		return legacySignature(l.Unmet)
	}
	return l.Expected
}

// legacySignature returns the signature of an unmet run whose line has no reasons. The programs
// that wrote such lines stored each expectation as "expected: actual".
func legacySignature(unmet []string) string {
	var expected []string
	for _, message := range unmet {
		summary, _, _ := strings.Cut(message, ": ")
		expected = append(expected, summary)
	}
	return strings.Join(expected, "; ")
}

// title returns the name of g to display.
func (g *Group) title() string {
	if g.Status == lab.Undecided {
		return displayUndecided(g.Signature)
	}
	if v := g.Least.Violation; g.Status == lab.Violated && v != nil {
		return fmt.Sprintf("%s, detected at a \"%s\" trace record", v.Check, v.Kind)
	}
	return g.Signature
}

// displayUndecided returns the display text for [Line.Undecided], which may be a stored ending.
func displayUndecided(undecided string) string {
	for _, ending := range []record.Ending{record.Exhausted, record.Flooded} {
		if undecided == ending.String() {
			return vocabulary.Ending(ending)
		}
	}
	return undecided
}

// Prove runs the run with the fewest events of each group again, in a new world, and keeps the
// result. What other code has shown this program cannot prove: it is left as it is.
func (r *Report) Prove() {
	if r.foreign {
		return
	}
	for i := range r.parts {
		p := &r.parts[i]
		for _, g := range p.groups.all {
			s, seed := p.subject.Scenario, g.Least.Seed
			again := run(new(timelimit.Lab), s, seed)
			g.Again = &again
			g.leaks = false
			if g.Differs() && !r.Merged { // runs of other machines cannot be blamed on this one
				third := run(new(timelimit.Lab), s, seed)
				g.leaks = lineOf(&again).sameRun(lineOf(&third))
			}
		}
	}
}

// Differs reports whether the same seed gave another run, or another verdict, when it was run
// again.
func (g *Group) Differs() bool {
	return g.Again != nil && !g.Least.sameRun(lineOf(g.Again))
}

func (g *groups) differ() bool {
	for _, one := range g.all {
		if one.Differs() {
			return true
		}
	}
	return false
}

// EachFailure calls f for each group of failures, the most severe first, until f returns false.
func (r *Report) EachFailure(f func(*Subject, *Group) bool) {
	for i := range r.parts {
		for _, g := range r.parts[i].groups.sorted() {
			if g.Status != lab.Undecided && !f(r.parts[i].subject, g) {
				return
			}
		}
	}
}
