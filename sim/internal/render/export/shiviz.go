package export

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/encoding/marker"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/record"
)

// writeShiViz writes a ShiViz log. The first line is the regular expression that parses an event
// line. The second line, ShiViz's execution delimiter, is empty. Each remaining line describes one
// step of a server or client. ShiViz orders events only by their vector clocks.
func writeShiViz(w io.Writer, run *Run) error {
	s := shiviz{
		w: bufio.NewWriter(w), clocks: make(map[actor]vectorClock),
		inFlight: inFlight[vectorClock]{},
	}
	fmt.Fprintf(s.w, "%s\n\n", marker.ShiViz)
	s.vocab = run.vocab()
	steps := stepBuilder{emit: s.write, vocab: s.vocab, part: run.Part}
	if err := run.play(steps.observe, nil); err != nil {
		return err
	}
	steps.flush()
	return s.w.Flush()
}

type shiviz struct {
	vocab    *vocabulary.Vocabulary
	w        *bufio.Writer // retains the first write error
	actors   []actor       // in order of first appearance
	clocks   map[actor]vectorClock
	inFlight inFlight[vectorClock]
	line     []string
}

// A vectorClock holds, for each actor, the number of that actor's steps that the clock's owner
// knows about. It is immutable.
type vectorClock []uint64

func (c vectorClock) of(index int) uint64 {
	if index < len(c) {
		return c[index]
	}
	return 0
}

func (s *shiviz) write(step *step) {
	if step.actor == (actor{}) || s.isLost(step) {
		return // the step is not an action of a server or client
	}
	now := s.tick(step)
	s.line = s.line[:0]
	for i := range step.actions {
		f := &step.actions[i]
		s.line = append(s.line, f.describe())
		switch f.Kind {
		case record.Sent, record.Retransmitted:
			s.inFlight.send(messageOf(&f.Record), now)
		case record.Invoked:
			s.inFlight.send(requestOf(&f.Record), now)
		case record.Answered, record.Refused:
			s.inFlight.send(responseOf(&f.Record), now)
		}
	}
	fmt.Fprintf(s.w, "%s %s %s #%d %s\n", s.vocab.DisplayName(step.actor.String()), s.text(now),
		s.vocab.Origin.Moment(step.at), step.event, strings.Join(s.line, "; "))
}

// isLost reports whether the step consists only of message losses. It also marks the lost messages
// as no longer in flight.
func (s *shiviz) isLost(step *step) bool {
	all := true
	for i := range step.actions {
		r := &step.actions[i].Record
		switch {
		case r.Kind == record.Lost && r.Peer == step.server:
			s.inFlight.receive(messageOf(r))
		case r.Kind == record.Missed:
			s.inFlight.receive(responseOf(r))
		default:
			all = false
		}
	}
	return all
}

// tick returns the vector clock of a step. It merges the actor's previous clock with the clocks of
// the messages that the step receives, and increments the actor's own component.
func (s *shiviz) tick(step *step) vectorClock {
	before, known := s.clocks[step.actor]
	if !known {
		s.actors = append(s.actors, step.actor)
	}
	now := make(vectorClock, len(s.actors))
	copy(now, before)
	for i := range step.actions {
		received, _ := s.inFlight.receive(receivedID(&step.actions[i].Record))
		for p := range received {
			now[p] = max(now[p], received[p])
		}
	}
	now[slices.Index(s.actors, step.actor)]++
	s.clocks[step.actor] = now
	return now
}

// receivedID returns the ID of the message that arrives in r, or the zero ID if there is none.
func receivedID(r *record.Record) messageID {
	switch r.Kind {
	case record.Delivered:
		return messageOf(r)
	case record.Proposed, record.TakenToRead, record.Refused, record.Submitted:
		return requestOf(r)
	case record.Returned:
		if r.Outcome != record.Unknown {
			return responseOf(r)
		}
	}
	return messageID{}
}

// text formats a vector clock as JSON, omitting zero components.
func (s *shiviz) text(c vectorClock) string {
	text := []byte("{")
	for p, at := range s.actors {
		if c.of(p) == 0 {
			continue
		}
		if len(text) > 1 {
			text = append(text, ',')
		}
		text = strconv.AppendQuote(text, s.vocab.DisplayName(at.String()))
		text = append(text, ':')
		text = strconv.AppendUint(text, c.of(p), 10)
	}
	return string(append(text, '}'))
}
