// Package cause finds out what a failure is due to: which parts of a case it needs, and from which
// moment on nothing could have prevented it.
//
// Start reading at [Find]:
//
//	cause.go    what is found
//	outcome.go  what becomes of a case that is changed
//	parts.go    the parts of a case, left out, moved and put elsewhere
//	turns.go    the case with other chance from many moments on, and in all orders
//	report.go   all of it in words
package cause

import (
	"strings"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// Causes is why a case fails.
type Causes struct {
	Message string // of the judge
	Event   uint64 // that convicts
	At      vtime.Time
	Parts   []Part
	Turns   []Turn // by event
	Story   string // of the event after which nothing could prevent it; "" if there is none
	Proof   Proof

	// Missing names the parts that there was no time for; "" for none.
	Missing string
}

// Part is one thing that the case consists of.
type Part struct {
	What    string // in words
	Without Outcome

	// Moves tells that it has a time, or a length. The case fails too where that is shorter by up
	// to Less, or longer by up to More.
	Moves      bool
	Less, More vtime.Duration

	Others []Other // the other servers that it could strike
}

// Other is another server in the place of the one that is struck.
type Other struct {
	Server string
	Outcome
}

// Turn is a moment at which the run goes on with other chance.
type Turn struct {
	Event uint64 // after which
	At    vtime.Time
	Fails int // how many of [Tries] runs fail all the same
}

// Proof is the first event from which on all histories fail in which nothing new happens: see
// [explore.Inevitable]. Event is 0 if there is none.
type Proof struct {
	Event  uint64
	At     vtime.Time
	States int // that the histories of that event have
}

// Tries is the number of runs of a variant that leaves something to chance.
const Tries = 20

// Options is how the causes are looked for.
type Options struct {
	GoOn func() bool       // is asked before each run; nil for always
	Tell func(part string) // hears of each part before it is tried; nil for nobody
}

// finder tries variants of a case.
type finder struct {
	options Options
	lab     lab.Lab
	seed    uint64
	frozen  bool // the case leaves nothing to chance
	first   check.Violation
	events  uint64
	began   []vtime.Time // for each fault, when it did; 0 for never
	times   []vtime.Time // of the events until the conviction
	over    bool         // there is no time for more
}

// Find returns the causes of a scenario's failure in its run with that seed. False: it does not
// fail.
func Find(s *scenario.Scenario, seed uint64, o Options) (Causes, bool) {
	f := finder{options: o, seed: seed}
	first := f.lab.Convict(s, seed, s.Cluster.MaxEvents)
	if first.Violation == nil {
		return Causes{}, false
	}
	f.first, f.events = *first.Violation, first.Events
	f.frozen = f.lab.Convict(s, ^seed, s.Cluster.MaxEvents).Hash == first.Hash
	f.began = f.beginnings(s)
	c := Causes{Message: first.Message, Event: first.Event, At: first.At}
	c.Parts = f.parts(s)
	if f.over {
		c.Missing = "test the remaining parts or find when the failure became inevitable"
		return c, true
	}
	c.Turns = f.turns(s, first.Event)
	if f.over {
		c.Turns, c.Missing = nil, "find when the failure became inevitable"
		return c, true
	}
	event, _, sure := c.Inevitable()
	if sure {
		c.Proof = f.proof(s, event)
	}
	if event > 0 {
		if c.Story = f.tell(s, event, false); c.Story == "" { // nothing that a person would tell
			c.Story = f.tell(s, event, true)
		}
	}
	return c, true
}

// beginnings returns when each fault began.
func (f *finder) beginnings(s *scenario.Scenario) []vtime.Time {
	began := make([]vtime.Time, len(s.Cluster.Faults))
	f.lab.Run(s, f.seed, func(r *record.Record) {
		if r.Kind == record.FaultBegan && r.Number <= uint64(len(began)) {
			began[r.Number-1] = r.At
		}
	})
	return began
}

// tell returns the story of one event.
func (f *finder) tell(s *scenario.Scenario, event uint64, verbose bool) string {
	var b strings.Builder
	story := timeline.New(&b, timeline.Options{
		Servers: s.Cluster.Identities(), Clients: s.Cluster.Clients, Width: text.Width,
		Verbose: verbose, Protocol: s.Cluster.Server.Protocol,
	})
	walk := f.lab.Walk(s, f.seed, story.Observe)
	walk.Before(event)
	story.Pause()
	before := b.Len()
	walk.To(lab.AfterEvent(event))
	story.Pause()
	return b.String()[before:]
}
