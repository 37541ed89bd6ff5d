// Package explore goes through all histories of a small cluster: every state that its servers can
// reach, whatever arrives late, in another order or never, and whichever server waits too long. The
// servers run the real code of raftkv/raft. If no state breaks a rule, that is a proof, for the
// scope in which it was done (see [Scope]).
//
// Start reading at [Explore]:
//
//	scope.go        the limits of a search: how many servers, terms, crashes
//	moment.go       where it begins; transcript.go: after some commands of a transcript
//	inputs.go       the events that can occur on a server, and those that a scope leaves out
//	server.go       a server and how it handles them; disk.go, snapshot.go: its storage
//	rules.go        what must hold in each state; majorities.go: of votes and disks
//	steps.go        each server, message and step once, so that the code takes few steps
//	assumptions.go  which messages and servers need not be told apart, and whether that is so
//	symmetry.go     servers with other names
//	state.go        a state of the cluster, and what follows from it
//	search.go       all states, breadth first
//	inevitable.go   whether all histories of a moment break a rule
//	resume.go       a search that goes on later
//	history.go      how a state came about, as a story; scenario.go: and as a scenario
package explore

import (
	"io"

	"raftkv/sim/internal/watchdog"
)

// Options say how the states are gone through. They do not change what is found.
type Options struct {
	// Together does n things, side by side if it can, and returns when all are done. Without
	// it they are done one after the other.
	Together func(n int, do func(i int))
	// GoOn reports whether to go on. Without it nothing ends the search early.
	GoOn func() bool
	// Tell is told now and then how many states were found, and how many moves lead to the last.
	Tell func(states uint64, depth int)
	// Restarted is told why the search had to start over: an assumption of its own was wrong.
	Restarted func(why string)
	// IsFull reports whether the search has to end for want of memory.
	IsFull func() bool

	// Resume has an earlier search to go on with, if it is not nil. Save is called at the end if
	// there are more states, with a function that writes the search down; and Pause whenever it
	// could be written down, too.
	Resume io.Reader
	Save   func(write func(io.Writer) error) error
	Pause  func(write func(io.Writer) error)
	// Program names the sources of this program.
	Program string
}

// Result has the findings about all histories of a scope.
type Result struct {
	States uint64 // that were found, without those that others cover: see [search]
	Depth  int    // how many moves lead to the last one; no state of the servers takes more
	Ended  bool   // there are no others, or a rule is broken
	Full   bool   // it has not ended for want of memory
	Stuck  string // nor for this reason: a guest has not returned

	// The most that the cluster reached in any history: a proof says little if it never does
	// anything.
	Led       int   // terms with a leader
	Committed int   // commands, of those that clients ask for
	Changed   int   // changes of members that are over, of those that an operator asks for
	Err       error // or for an error of a file; without states, the earlier search is none

	Broken  *Broken  // the rule that is broken, if any
	History []string // the events that lead there, in as few moves as possible

	// Scenario returns a file in which this history happens, and which expects that check to fail
	// unless it is "". It is nil if a transcript has written the disks: no scenario can.
	Scenario func(check string) string
}

// Explore goes through all states of a scope, until one breaks a rule.
func Explore(scope Scope, o Options) (r Result) {
	defer func() {
		switch value := recover().(type) {
		case nil:
		case watchdog.Stuck:
			r.Stuck = string(value)
		default:
			panic(value)
		}
	}()
	if o.Together == nil {
		o.Together = oneByOne
	}
	if broken := scope.starts(o.GoOn); broken != nil {
		return Result{Ended: true, Broken: broken}
	}
	s, err := newSearch(&scope, assumptions{}), error(nil)
	if o.Resume != nil {
		if s, err = resume(o.Resume, &scope, o.Program); err != nil {
			return Result{Err: err}
		}
	}
	s.run(&o, &r)
	for s.refuted != "" {
		if o.Restarted != nil {
			o.Restarted(s.refuted)
		}
		s = newSearch(&scope, s.assumptions)
		s.run(&o, &r)
	}
	if s.broken != nil {
		var events []event
		events, r.Broken = s.history(&s.broken.reached)
		if scope.moment == nil || !scope.moment.given {
			r.Scenario = func(check string) string {
				return scenarioOf(&scope, events, r.Broken, check)
			}
		}
		for i := range events {
			r.History = append(r.History, events[i].String())
		}
	}
	return r
}

func oneByOne(n int, do func(int)) {
	for i := range n {
		do(i)
	}
}

// betweenTests is by how much the states grow from one test of the assumptions to the next.
const betweenTests = 8

// run goes through the states. It ends early if an assumption turns out to be wrong.
func (s *search) run(o *Options, r *Result) {
	*r = Result{}
	defer s.report(r) // also if a guest does not return
	s.life.goOn = o.GoOn
	write := func(w io.Writer) error { return s.save(w, o.Program) }
	for o.GoOn == nil || o.GoOn() {
		if r.Full = o.IsFull != nil && o.IsFull(); r.Full {
			break
		}
		r.Ended = !s.advance(o.Together)
		if states := s.states(); r.Ended || states > betweenTests*s.tested {
			goOn := o.GoOn
			if s.broken != nil {
				goOn = nil // a search that is written down would not find it again
			}
			if !s.test(goOn) {
				r.Ended = false
				break
			}
			s.tested = states
		}
		if r.Ended || s.refuted != "" {
			return
		}
		if o.Tell != nil {
			o.Tell(s.states(), s.depth)
		}
		if o.Pause != nil {
			o.Pause(write)
		}
	}
	if o.Save != nil {
		r.Err = o.Save(write)
	}
}

func (s *search) report(r *Result) {
	r.States, r.Depth = s.states(), s.depth
	if r.Ended && s.broken == nil {
		r.Depth-- // nothing was found there
	}
	s.reached(r)
}
