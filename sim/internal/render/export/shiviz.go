package export

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/marker"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/record"
)

// writeShiViz writes the log that ShiViz draws: how to read a line, an empty line where runs could
// be told apart, and a line for each step of a server or a client. ShiViz goes by vector clocks
// alone: each step counts one at its place, and knows of all that whoever it hears from knew.
func writeShiViz(w io.Writer, run *Run) error {
	s := shiviz{
		w: bufio.NewWriter(w), clocks: make(map[place]clock), inFlight: inFlight[clock]{},
	}
	fmt.Fprintf(s.w, "%s\n\n", marker.ShiViz)
	s.own = vocabulary.Of(run.Header.Protocol).From(run.Header.Origin)
	steps := steps{tell: s.write, own: s.own, part: run.Part}
	if err := run.play(steps.observe, nil); err != nil {
		return err
	}
	steps.end()
	return s.w.Flush()
}

type shiviz struct {
	own      *vocabulary.Vocabulary
	w        *bufio.Writer // which keeps the first error
	places   []place       // in the order in which they were first heard of
	clocks   map[place]clock
	inFlight inFlight[clock]
	line     []string
}

// clock is a vector clock: how many steps of each of the places are known. Nobody changes one.
type clock []uint64

func (c clock) of(place int) uint64 {
	if place < len(c) {
		return c[place]
	}
	return 0
}

func (s *shiviz) write(step *step) {
	if step.place == (place{}) || s.isLost(step) {
		return // no server and no client takes such a step
	}
	now := s.tick(step)
	s.line = s.line[:0]
	for i := range step.facts {
		f := &step.facts[i]
		s.line = append(s.line, f.words())
		switch f.Kind {
		case record.Sent, record.Retransmitted:
			s.inFlight.send(messageOf(&f.Record), now)
		case record.Invoked:
			s.inFlight.send(requestOf(&f.Record), now)
		case record.Answered, record.Refused:
			s.inFlight.send(answerOf(&f.Record), now)
		}
	}
	fmt.Fprintf(s.w, "%s %s %s #%d %s\n", s.own.Own(step.place.String()), s.text(now),
		s.own.Origin.Moment(step.at), step.event, strings.Join(s.line, "; "))
}

// isLost reports whether all of a step is that something did not arrive there. It is not on its way
// any more.
func (s *shiviz) isLost(step *step) bool {
	all := true
	for i := range step.facts {
		r := &step.facts[i].Record
		switch {
		case r.Kind == record.Lost && r.Peer == step.server:
			s.inFlight.receive(messageOf(r))
		case r.Kind == record.Missed:
			s.inFlight.receive(answerOf(r))
		default:
			all = false
		}
	}
	return all
}

// tick returns the clock of a step: one more than before at its place, and of the others what is
// known there, or by those from whom it hears now.
func (s *shiviz) tick(step *step) clock {
	before, known := s.clocks[step.place]
	if !known {
		s.places = append(s.places, step.place)
	}
	now := make(clock, len(s.places))
	copy(now, before)
	for i := range step.facts {
		heard, _ := s.inFlight.receive(heardIn(&step.facts[i].Record))
		for p := range heard {
			now[p] = max(now[p], heard[p])
		}
	}
	now[slices.Index(s.places, step.place)]++
	s.clocks[step.place] = now
	return now
}

// heardIn names what arrives with a record, if anything does.
func heardIn(r *record.Record) name {
	switch r.Kind {
	case record.Delivered:
		return messageOf(r)
	case record.Proposed, record.TakenToRead, record.Refused:
		return requestOf(r)
	case record.Returned:
		if r.Outcome != record.Unknown {
			return answerOf(r)
		}
	}
	return name{}
}

// text writes a clock as JSON, without places of which it knows nothing.
func (s *shiviz) text(c clock) string {
	text := []byte("{")
	for p, at := range s.places {
		if c.of(p) == 0 {
			continue
		}
		if len(text) > 1 {
			text = append(text, ',')
		}
		text = strconv.AppendQuote(text, s.own.Own(at.String()))
		text = append(text, ':')
		text = strconv.AppendUint(text, c.of(p), 10)
	}
	return string(append(text, '}'))
}
