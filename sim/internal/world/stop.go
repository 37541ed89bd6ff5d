package world

import (
	"math"

	"raftkv/sim/internal/vtime"
)

// Stop is a point at which a run stops before its end. The zero Stop is none.
type Stop struct {
	Kind  StopKind
	Event uint64     // AfterEvent
	At    vtime.Time // AfterInstant
}

// StopKind is how a stop is given; 0 if there is none.
type StopKind uint8

// The kinds of stops. No run stops before its first event, in which all servers start.
const (
	AfterEvent   StopKind = iota + 1 // after everything that belongs to the event of that number
	AfterInstant                     // after everything that happens at that time or earlier
)

// last returns the last event and the last instant before the stop.
func (s Stop) last() (uint64, vtime.Time) {
	switch s.Kind {
	case AfterEvent:
		return s.Event, vtime.Never
	case AfterInstant:
		return math.MaxUint64, s.At
	}
	return math.MaxUint64, vtime.Never
}
