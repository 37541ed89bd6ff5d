package study

import (
	"math"
	"strings"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/text"
	"raftkv/sim/lab"
)

// firstSeeds is how many seeds a study has at least, unless it is stopped: with fewer the interval
// of a lopsided measure would miss the mean more often than it says.
const firstSeeds = 100

// atOnce is how many seeds begin before the first of them is kept.
const atOnce = 1000

// Narrow is how far a mean may be off for a study to end by itself, as a part of the mean.
const Narrow = 0.05

// Run runs the cells with one seed after the other, until all seeds are done, it is enough or it is
// stopped, as [campaign.Run] does.
func (s *Study) Run(o campaign.Options) error {
	s.runs, s.places = nil, nil
	s.complete = true
	var cells []int
	for i := range s.Cells {
		if s.Cells[i].Scenario != nil {
			cells = append(cells, i)
		}
	}
	for done, next := 0, probation; done < min(next, s.count()) && len(cells) > 0; {
		from, ran := done, len(s.runs)
		done = min(next, s.count())
		if err := campaign.Run(&s.Lines, o, s.work(cells, from, done)); err != nil {
			return err
		}
		if len(s.runs)-ran < done-from {
			if s.complete = false; !s.Merged || s.Enough {
				break
			}
		}
		switch {
		case done == probation:
			cells, next = s.passing(cells), firstSeeds
		case s.Enough:
			next = s.needed()
		default:
			next = done + atOnce
		}
	}
	return nil
}

// work is the runs of the cells with the seeds from one place to another.
func (s *Study) work(cells []int, from, to int) campaign.Work[*run] {
	var row []run // of the seed whose runs are entered
	var seed uint64
	ran := 0
	each := uint64(len(cells))
	return campaign.Work[*run]{
		From: uint64(from) * each, To: uint64(to) * each,
		At: func(number uint64) campaign.Place {
			seed := s.Seeds.At(s.place(int(number / each)))
			return campaign.Place{Major: seed, Minor: uint64(cells[number%each])}
		},
		Run: func(world *timelimit.Lab, at campaign.Place) *run {
			world.Unread = lab.Unread{Hash: s.New == nil, Marks: true}
			one := s.try(world, int(at.Minor), at.Major)
			one.Seed, one.Cell = at.Major, int(at.Minor)
			return &one
		},
		Read:  parseRun,
		Label: s.Label,
		Add: func(one *run) bool {
			if ran == 0 || seed != one.Seed { // of another one, files may lack some
				row, seed, ran = make([]run, len(s.Cells)), one.Seed, 0
			}
			row[one.Cell] = *one
			if ran++; ran == len(cells) {
				place, _ := s.Seeds.Place(one.Seed)
				s.runs, s.places, ran = append(s.runs, row), append(s.places, place), 0
			}
			return true
		},
	}
}

// probation is how many seeds each cell is run with. One that fails with any of them is no choice,
// and is run with no more: such cells often take by far the most time.
const probation = 10

// passing returns the cells that have not failed. A study of a single cell measures it even if it
// fails.
func (s *Study) passing(cells []int) (fit []int) {
	if len(s.Cells) == 1 {
		return cells
	}
	for _, i := range cells {
		if row := s.row(i); row.fits() {
			fit = append(fit, i)
		}
	}
	return fit
}

// needed estimates how many seeds make the intervals narrow. It is generous, and a study runs them
// all at once if they are not too many: a study that looks at its result again and again would end
// when luck makes it seem sure.
func (s *Study) needed() int {
	const generous = 1.2
	r := s.Report()
	ratio := r.Reached() / Narrow
	for _, i := range r.open() {
		ratio = max(ratio, r.gain(i)/r.much())
	}
	if ratio <= 1 {
		return 0
	}
	seeds, farthest := float64(len(s.runs)), float64(len(s.runs)+atOnce)
	return int(min(generous*ratio*ratio*seeds, farthest)) + 1
}

// simulate runs a cell with a seed.
func (s *Study) simulate(world *timelimit.Lab, cell int, seed uint64) run {
	result := world.Run(s.Cells[cell].Scenario, seed, nil)
	one := run{
		Status: result.Status, Trace: result.Hash.String(), Measures: make(values, len(measures)),
	}
	for i := range measures {
		if one.Measures[i] = measures[i].of(&result); math.IsInf(one.Measures[i], 0) {
			one.Measures[i] = math.NaN()
		}
	}
	one.Wrong, one.Event = wrongIn(&result)
	if one.Wrong = strings.ToValidUTF8(one.Wrong, "�"); len(one.Wrong) > maxWrong {
		one.Wrong = text.Clipped(one.Wrong, maxWrong)
	}
	return one
}

// maxWrong is how many bytes say at most what is wrong: code that panics may say anything.
const maxWrong = 4096

// wrongIn describes how a run differs from what the scenario expects, and returns the event that
// shows it.
func wrongIn(r *lab.Result) (words string, event uint64) {
	switch {
	case r.Status == lab.Pass:
		return "", 0
	case r.Status == lab.Violated:
		return r.Violation.Check.String() + ": " + r.Violation.Message, r.Violation.Event
	case len(r.Unmet) > 0:
		return "expected " + r.Unmet[0], 0
	case r.Stuck != "":
		return r.Stuck, 0
	}
	return "the run exceeded its event or time limit", 0
}
