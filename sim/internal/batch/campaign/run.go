package campaign

import (
	"fmt"
	"sync"

	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/watchdog"
)

// MaxWorkers is how many seeds run at once at most.
const MaxWorkers = 1024

// Options is how a campaign is carried out. None of it decides what it shows, but Stop, which
// decides how much.
type Options struct {
	Workers int             // to MaxWorkers; with 0 only what files have counts
	Stop    <-chan struct{} // closed when no more runs are to begin; nil for never
	Tell    func()          // is called for each run that has ended; may be nil
}

// Work is a part of a campaign: the runs from one number to another, in the order of the campaign.
type Work[L any] struct {
	From, To uint64
	At       func(number uint64) Place
	Label    func(Place) string // names a run in a sentence
	Run      func(*timelimit.Lab, Place) L
	Read     func(line []byte) (L, error) // a line of a file
	Add      func(L) (more bool)          // enters the next run in the report
}

// Bug is a panic of the simulator itself, in one run.
type Bug struct {
	Run   string // in words
	Value any
	Stack []byte
}

// Error names the run in which the simulator gave up.
func (b *Bug) Error() string { return fmt.Sprintf("%s: %v", b.Run, b.Value) }

// ahead limits how many runs, for each worker, wait in memory for an earlier one that has not
// ended.
const ahead = 64

// Run carries out some work. Runs begin in order, and those that files have are not run again. A
// line is written as soon as its run has ended: killing the program loses only the runs under way.
// It enters the report in order, so that the report always covers the campaign up to some place.
// When the campaign is stopped, runs under way are completed. The error is of a file, or a [*Bug];
// the report then has what came before. What merged files lack is left out.
func Run[L any](lines *Lines, o Options, w Work[L]) error {
	r := runner[L]{Options: o, Work: w, lines: lines, next: w.From, ended: map[uint64]outcome[L]{}}
	r.entered.L = &r.mutex
	var workers sync.WaitGroup
	for range o.Workers {
		workers.Go(r.work)
	}
	workers.Wait()
	for o.Workers == 0 {
		number, ok := r.take()
		if !ok || !lines.Merged {
			break
		}
		r.enter(number, outcome[L]{missing: true})
	}
	return r.err
}

// runner is the workers of a campaign. Each runs seeds alone, and enters their results in the
// report itself, under the mutex: no other goroutine has to be woken for that.
//
// Invariant: all numbers below next were taken, and a worker that takes a number ends it.
type runner[L any] struct {
	Options
	lines *Lines

	mutex   sync.Mutex // of all that follows
	entered sync.Cond  // signals that the report has grown, or is over
	Work[L]            // From is the first number that is not in the report
	next    uint64     // to be taken
	ended   map[uint64]outcome[L]
	over    bool // the report needs no more
	err     error
}

// outcome is the line of a run, or the reason why there is none.
type outcome[L any] struct {
	line    L
	missing bool
	err     error
}

// work runs one place after another, all in one world.
func (r *runner[L]) work() {
	world := new(timelimit.Lab)
	for {
		number, ok := r.take()
		if !ok {
			return
		}
		one := r.attempt(world, r.At(number))
		if one.err != nil {
			world = new(timelimit.Lab) // the other one is torn
		}
		r.end(number, one)
	}
}

func (r *runner[L]) attempt(world *timelimit.Lab, p Place) (one outcome[L]) {
	defer func() {
		if value := recover(); value != nil {
			said, stack := watchdog.Details(value)
			one.err = &Bug{r.Label(p), said, stack}
		}
	}()
	return outcome[L]{line: r.Run(world, p)}
}

// take returns the next run that no file has, as soon as it is not too far ahead of the report;
// false if no more are to begin.
func (r *runner[L]) take() (number uint64, ok bool) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for !r.isOver() && r.next < r.To {
		if r.next-r.From >= uint64(max(1, r.Workers))*ahead {
			r.entered.Wait()
			continue
		}
		number := r.next
		r.next++
		text, err := r.lines.find(r.At(number))
		if text == nil && err == nil {
			return number, true
		}
		known := outcome[L]{err: err}
		if err == nil {
			known.line, known.err = r.Read(text)
		}
		r.enter(number, known)
	}
	return 0, false
}

// isOver reports whether the campaign is to stop, or has nothing to add to the report.
func (r *runner[L]) isOver() bool {
	select {
	case <-r.Stop:
		return true
	default:
		return r.err != nil || r.over
	}
}

// end writes the line of a run that has ended, and enters it in the report. Runs that end after the
// last one that counts are dropped.
func (r *runner[L]) end(number uint64, one outcome[L]) {
	var text []byte
	if r.lines.New != nil && one.err == nil {
		text = Line(one.line)
	}
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.err != nil || r.over {
		return
	}
	if text != nil {
		_, r.err = r.lines.New.Write(text)
	}
	r.enter(number, one)
	if r.Tell != nil {
		r.Tell()
	}
}

// enter enters the runs that have ended in order, up to the first that is missing.
func (r *runner[L]) enter(number uint64, one outcome[L]) {
	r.ended[number] = one
	for r.err == nil && !r.over {
		next, ok := r.ended[r.From]
		if !ok {
			break
		}
		delete(r.ended, r.From)
		if r.err = next.err; r.err == nil {
			r.From++
			r.over = !next.missing && !r.Add(next.line)
		}
	}
	r.entered.Broadcast()
}
