// Package study compares settings of a scenario: it runs each with the same seeds, and names the
// one to take and the price of the others.
//
// One run is one observation: what is measured within a run depends on what came before, runs do
// not depend on each other. Statistics are floating point here. No run depends on them, and what is
// printed of them has far fewer digits than compilers disagree about. Start reading at [Study.Run]:
//
//	axis.go     what varies, and all its combinations
//	files.go    whole scenarios as values, and what differs between two
//	plans.go    scenarios whose faults are the steps of plans
//	measure.go  what a run measures
//	plan.go     what is compared, and a run in a line
//	run.go      seed after seed, until it is enough
//	compare.go  which setting is best, as far as that is shown
//	report.go   the table and the answer, for people; json.go and csv.go for programs
package study

import (
	"cmp"
	"slices"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/batch/timelimit"
)

// Study is a plan, and the runs that are done. New makes one.
type Study struct {
	Plan
	campaign.Lines
	runs     [][]run  // by seed and cell; cells that fail soon are left out of the later ones
	places   []uint64 // of these seeds, in the order of all
	complete bool     // nothing is left to do

	try func(world *timelimit.Lab, cell int, seed uint64) run
}

// New returns the study of a plan, before its first run.
func New(p Plan) *Study {
	p.Shard = cmp.Or(p.Shard, campaign.Whole)
	p.Set, p.Flags = append([]string{}, p.Set...), append([]string{}, p.Flags...)
	p.Axes = append([]Axis{}, p.Axes...)
	s := &Study{Plan: p}
	s.Lines = campaign.NewLines(Kind, &s.Plan)
	s.try = s.simulate
	return s
}

// Merged returns the study whose runs files have. Its report follows from the rules by which one
// machine goes on: runs that it would not have done do not count.
func Merged(lines *campaign.Lines) (*Study, error) {
	s := New(*lines.Plan().(*Plan))
	s.Lines = *lines
	return s, s.Run(campaign.Options{})
}

// Done returns how many seeds each cell was run with.
func (s *Study) Done() int { return len(s.runs) }

// Complete reports whether nothing is left to do.
func (s *Study) Complete() bool { return s.complete }

// seed returns a seed that was run, by its place among these.
func (s *Study) seed(at int) uint64 { return s.Seeds.At(s.places[at]) }

// Ran returns the seeds that each cell was run with, as -seeds has them; -shard takes its part.
func (s *Study) Ran() string {
	done := len(s.places)
	switch {
	case s.complete && s.Shard != campaign.Whole:
		return s.Seeds.String()
	case done > 0 && s.places[done-1] == s.place(done-1):
		return s.Seeds.First(s.places[done-1] + 1).String()
	}
	return s.Seeds.Only(s.places).String()
}

// Missing returns the seeds that the files of a study lack, and how many of how many they are.
func (s *Study) Missing() (seeds campaign.Seeds, missing, all int) {
	if !s.Merged || s.complete || s.Enough {
		return seeds, 0, s.count()
	}
	var places []uint64
	for at := range s.count() {
		if _, ran := slices.BinarySearch(s.places, s.place(at)); !ran {
			places = append(places, s.place(at))
		}
	}
	return s.Seeds.Only(places), len(places), s.count()
}
