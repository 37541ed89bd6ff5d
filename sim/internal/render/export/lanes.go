package export

import (
	"fmt"
	"slices"
)

// lanes is as many tracks as it takes for spans that overlap, one below the other: on one track
// they would have to lie in each other.
type lanes struct {
	process int
	name    string
	tracks  []track
	spans   []uint64 // the number of the open span on each track, 0 for none
}

// begin begins a span on the first track that is free.
func (l *lanes) begin(e *traceEvents, number uint64, name string, about *details) {
	free := slices.Index(l.spans, 0)
	if free < 0 {
		free = l.add(e)
	}
	l.spans[free] = number
	e.begin(l.tracks[free], name, about)
}

// add adds a track, and returns its place.
func (l *lanes) add(e *traceEvents) int {
	name := l.name
	if len(l.tracks) > 0 {
		name = fmt.Sprintf("%s (%d)", name, len(l.tracks)+1)
	}
	l.tracks = append(l.tracks, e.newTrack(l.process, name))
	l.spans = append(l.spans, 0)
	return len(l.tracks) - 1
}

// end ends a span, if it is there.
func (l *lanes) end(e *traceEvents, number uint64, about *details) {
	if at := slices.Index(l.spans, number); at >= 0 {
		l.spans[at] = 0
		e.end(l.tracks[at], about)
	}
}

func (l *lanes) endAll(e *traceEvents) {
	for at, number := range l.spans {
		if number != 0 {
			l.spans[at] = 0
			e.end(l.tracks[at], nil)
		}
	}
}

// instant marks an instant of a span; where that is not open, or the number is 0, beside the spans.
func (l *lanes) instant(e *traceEvents, number uint64, name string) {
	at := max(0, slices.Index(l.spans, number))
	if len(l.tracks) == 0 {
		l.add(e)
	}
	e.instant(l.tracks[at], name)
}
