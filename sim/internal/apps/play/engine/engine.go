// Package engine is the simulator as a page asks for it: a scenario in, as its text, and out comes
// what a browser draws.
package engine

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"

	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/apps/logs/answer"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/render/chart"
	"raftkv/sim/internal/viewer/view"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// Mistake is one thing that is wrong in the text of a scenario.
type Mistake struct {
	Line   int    `json:"line"` // from 1; 0 if it is in no line
	Column int    `json:"column"`
	Text   string `json:"text"`
}

// Answer is what becomes of a scenario: a run, or mistakes.
type Answer struct {
	Mistakes []Mistake       `json:"mistakes"`
	Heading  *view.Heading   `json:"heading"` // nil if there is no run
	Result   json.RawMessage `json:"result"`
	Around   json.RawMessage `json:"around"`
	Values   string          `json:"values"` // the scenario with every value
}

// Lines takes lines of JSON while a run goes on, many at a time. After a Reset, others come in the
// place of all that came before.
type Lines interface {
	io.Writer
	Reset()
}

// Engine runs one scenario after the other. The zero value is ready.
type Engine struct {
	lab lab.Lab // whose memory serves each run

	// Of the logs that were read last; nil if they said nothing.
	cluster *cluster.Cluster
	answer  *answer.Answer
}

// Run runs the scenario in a file of that name, which holds that text, with a seed.
func (e *Engine) Run(name, text, seed string, records Lines) Answer {
	s, number, err := read(name, text, seed)
	if err != nil {
		return Answer{Mistakes: mistakesIn(err)}
	}
	return e.run(s, number, records)
}

// Values returns a scenario with every value, which is known before its run has ended; "" if there
// is no run.
func (e *Engine) Values(name, text, seed string) string {
	s, _, err := read(name, text, seed)
	if err != nil {
		return ""
	}
	return string(s.TOML())
}

// eventsMax is how many events a run in a page has at most, whatever its scenario says. A browser
// takes some ten seconds for so many.
const eventsMax = 500_000

// read reads a scenario and a seed, as a user has typed them.
func read(name, text, seed string) (s *scenario.Scenario, number uint64, err error) {
	s, err = scenario.Parse(name, []byte(text))
	number, ok := scenario.ParseSeed(seed)
	if err == nil && !ok {
		err = fmt.Errorf("invalid seed %q; want a 64-bit number, such as 42 or 0x2a, "+
			"or a Git commit hash", seed)
	}
	if err == nil {
		s.Cluster.MaxEvents = min(s.Cluster.MaxEvents, eventsMax)
	}
	return s, number, err
}

func mistakesIn(err error) (all []Mistake) {
	wrong := (*scenario.Error)(nil)
	if !errors.As(err, &wrong) {
		return []Mistake{{Text: err.Error()}}
	}
	for _, m := range wrong.Mistakes {
		all = append(all, Mistake{m.Line, m.Column, m.Text})
	}
	return all
}

// run runs a scenario and says what became of it.
func (e *Engine) run(s *scenario.Scenario, seed uint64, records Lines) Answer {
	v, result := e.view(s, seed, records, nil)
	around, err := v.Around()
	if err != nil {
		panic("engine: " + err.Error()) // all is written to memory
	}
	heading := v.Heading()
	if result.Status == lab.Undecided && result.Events == eventsMax {
		heading.Part += fmt.Sprintf(" The browser stops a run after %d events; "+
			"use the sim command for longer runs.", eventsMax)
	}
	return Answer{
		Mistakes: []Mistake{}, Heading: &heading,
		Result: result.JSON(0), Around: around, Values: string(s.TOML()),
	}
}

// view runs a scenario, a long one twice: what is shown of it depends on how it ends. Nil is for
// records or a story that nobody wants.
func (e *Engine) view(
	s *scenario.Scenario, seed uint64, records, story Lines,
) (*view.View, lab.Result) {
	e.lab.Thorough = true
	v := view.Begin(s, seed, records, story)
	e.lab.OnElectionTimer = v.ObserveTimer
	defer func() { e.lab.OnElectionTimer = nil }()
	result := e.lab.Run(s, seed, v.Observe)
	if !v.End(&result) {
		for _, lines := range []Lines{records, story} {
			if lines != nil {
				lines.Reset()
			}
		}
		v = view.New(s, &result, 0, records, story)
		e.lab.OnElectionTimer = v.ObserveTimer
		e.lab.Run(s, seed, v.Observe)
	}
	if err := v.Close(); err != nil {
		panic("engine: " + err.Error())
	}
	return v, result
}

// Story tells the story of a run, if there is one. It is no part of the answer, which a page shows
// before it.
func (e *Engine) Story(name, text, seed string, story Lines) {
	if s, number, err := read(name, text, seed); err == nil {
		e.view(s, number, nil, story)
	}
}

// Picture returns the part of a run around an event as SVG; "" if there is no run.
func (e *Engine) Picture(name, text, seed string, event uint64) string {
	s, number, err := read(name, text, seed)
	if err != nil {
		return ""
	}
	d := chart.Diagram{Event: event, Protocol: s.Cluster.Server.Protocol}
	e.lab.Run(s, number, d.Observe)
	return string(d.SVG(fmt.Sprintf("%s, seed %d", s.Name, number)))
}

// Failure is what [Engine.Seek] takes in place of a mark for a run that a check fails.
const Failure = "violation"

// Sought is how far [Engine.Seek] has come.
type Sought struct {
	Seed  string // the first with which it happens; "" if there is none yet
	Event uint64 // in which it first does
	Last  string // the last seed that was tried
}

// Seek runs a scenario with so many seeds, those after one, until a mark occurs.
func (e *Engine) Seek(name, text, seed, mark string, count int) Sought {
	s, number, err := read(name, text, seed)
	m, known := coverage.Named(mark)
	if err != nil || !known && mark != Failure {
		return Sought{Last: seed}
	}
	for range count {
		number++
		r, event := e.lab.Run(s, number, nil), uint64(0)
		switch {
		case known && r.Marks[m] > 0:
			e.lab.Run(s, number, coverage.First(m, &event))
		case !known && r.Violation != nil:
			event = r.Violation.Event
		default:
			continue
		}
		found := strconv.FormatUint(number, 10)
		return Sought{Seed: found, Event: event, Last: found}
	}
	return Sought{Last: strconv.FormatUint(number, 10)}
}
