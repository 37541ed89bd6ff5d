// Package against says what a change costs: it runs the same scenarios with the same seeds in two
// versions, and compares what [cost] counts of each run.
//
// Both versions run as processes of their own, a few seeds at a time and side by side. So both meet
// the same machine, and one that crashes takes nothing with it. Start reading at [Comparison.Run]:
//
//	version.go  what can be compared with: a revision, a folder, a program, a protocol, a file
//	build.go    the program of a revision or a folder
//	process.go  how a program is asked for its numbers, and how this one answers
//	protocol.go its other answers: its formats, and why it rejects a scenario
//	earlier.go  the same numbers of a program that knows nothing of them, by its traces
//	file.go     numbers that are kept
//	compare.go  what has changed beyond chance
//	report.go   that in words; json.go for programs
package against

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"raftkv/sim/internal/batch/campaign"
)

// The two sides of a comparison.
const (
	before = iota
	now
)

// Comparison is scenarios, and their runs in two versions.
type Comparison struct {
	Before, Now *Version // without Before, Now is only measured
	Scenarios   []*Scenario
	Set         []string // as -set has them
	Seeds       campaign.Seeds
}

// Scenario is one of the scenarios.
type Scenario struct {
	Argument string // how the command line named it
	// Before and Now are its file for each version. They differ in the protocol at most.
	Before, Now []byte
	Fails       bool   // it expects a check to fail
	Refused     string // why one version cannot run it; "" if both can

	batches []*[2]batch // in the order of the seeds
	// wanted ends when one version refuses the scenario, and so do the processes of the other.
	wanted context.Context
	drop   context.CancelFunc
}

// batch is what one process has measured.
type batch struct {
	runs []Run
	took time.Duration // of the processor, for so many events; 0 if that was not measured
	of   int64
}

// refusal is the error of a version that does not know what a scenario says.
type refusal struct{ error }

// Options is how a comparison is carried out.
type Options struct {
	Workers int
	// Budget is after how long no more seeds begin, once there are enough for an interval; 0 for no
	// limit.
	Budget time.Duration
	Tell   func(runs int) // is called when so many more have ended
}

// seedsMin is how many seeds are enough for an interval.
const seedsMin = 10

// Run runs the scenarios in turn, each with a few seeds in both versions, until all seeds are done
// or the time is over.
func (c *Comparison) Run(ctx context.Context, o Options) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var workers sync.WaitGroup
	var mutex sync.Mutex // of Refused, and of Tell
	free := make(chan struct{}, o.Workers)
	for _, s := range c.Scenarios {
		s.wanted, s.drop = context.WithCancel(ctx)
	}
	begin := func(s *Scenario, side int, seeds campaign.Seeds, into *batch) {
		free <- struct{}{}
		workers.Go(func() {
			defer func() { <-free }()
			v, err := [...]*Version{c.Before, c.Now}[side], error(nil)
			*into, err = v.measure(s.wanted, c.job(s, side, seeds))
			mutex.Lock()
			defer mutex.Unlock()
			if errors.As(err, new(refusal)) && side == before {
				s.Refused = fmt.Sprintf("%s: %v", v.Name, err)
				s.drop()
			} else if err != nil && s.Refused == "" {
				stop(fmt.Errorf("%s, %s: %w", v.Name, s.Argument, err))
			}
			o.Tell(len(into.runs))
		})
	}
	began, done := time.Now(), uint64(0)
	for round := 0; done < c.Seeds.Count() && ctx.Err() == nil; round++ {
		if o.Budget > 0 && time.Since(began) > o.Budget && done >= seedsMin {
			break
		}
		seeds := c.next(done)
		mutex.Lock()
		compared := c.compared()
		mutex.Unlock()
		for _, s := range compared {
			pair := new([2]batch)
			s.batches = append(s.batches, pair)
			for _, side := range [...]int{round % 2, 1 - round%2} { // neither is always first
				if side == now || c.Before != nil {
					begin(s, side, seeds, &pair[side])
				}
			}
		}
		if done += seeds.Count(); round == 0 {
			workers.Wait() // what is refused is not tried again
		}
	}
	workers.Wait()
	if c.Seeds = c.Seeds.First(done); ctx.Err() == nil && len(c.compared()) == 0 {
		first := c.Scenarios[0]
		return fmt.Errorf("cannot compare %s with %s", first.Argument, first.Refused)
	}
	return context.Cause(ctx)
}

// next returns the seeds of the next round: few at first, since runs may be long, and then a
// twentieth of all, since each process takes time to start.
func (c *Comparison) next(done uint64) campaign.Seeds {
	const rounds, most = 20, 1000
	all := c.Seeds.Count()
	places := make([]uint64, min(max(2, done), max(seedsMin, all/rounds), most, all-done))
	for i := range places {
		places[i] = done + uint64(i)
	}
	return c.Seeds.Only(places)
}

// compared returns the scenarios that both versions run.
func (c *Comparison) compared() []*Scenario {
	return slices.DeleteFunc(slices.Clone(c.Scenarios), func(s *Scenario) bool {
		return s.Refused != ""
	})
}

// job is what one process is to measure.
type job struct {
	text  []byte // of the scenario
	seeds campaign.Seeds
	// Both versions are measured by what the earlier one has: records of that version of traces,
	// and perhaps no way to time itself.
	traces int
	swept  bool
	timed  bool
}

func (c *Comparison) job(s *Scenario, side int, seeds campaign.Seeds) job {
	j := job{text: [...][]byte{s.Before, s.Now}[side], seeds: seeds, traces: c.Now.traces}
	if c.Before != nil {
		j.traces, j.swept = c.Before.traces, c.Before.isEarlier()
		place, _ := c.Seeds.Place(seeds.At(0))
		j.timed = !j.swept || place < sweptSeeds
	}
	return j
}

// runs returns the runs of a scenario in one version.
func (s *Scenario) runs(side int) (all []Run) {
	for _, pair := range s.batches {
		all = append(all, pair[side].runs...)
	}
	return all
}
