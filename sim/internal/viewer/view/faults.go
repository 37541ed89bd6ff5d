package view

import (
	"strings"

	"raftkv/sim/record"
)

// span is when a fault was in force.
type span struct {
	number  uint64
	Event   uint64   `json:"event"` // in which it began
	Text    string   `json:"text"`
	Servers []string `json:"servers"` // the servers that it struck; none if it struck links by name
	FromNS  int64    `json:"from_ns"`
	ToNS    int64    `json:"to_ns"` // as FromNS if it strikes once; -1 for the end of the run
}

const untilTheEnd = -1

// spans is the faults of a run so far, in the order in which they began.
type spans []span

func (s *spans) observe(r *record.Record) {
	switch r.Kind {
	case record.FaultBegan:
		one := span{
			number: r.Number, Event: r.Event, Text: r.Text,
			Servers: strings.Fields(r.Servers.String()), FromNS: int64(r.At), ToNS: int64(r.At),
		}
		if r.Success && r.Lasts() {
			one.ToNS = untilTheEnd
		}
		*s = append(*s, one)
	case record.FaultEnded:
		for i := range *s {
			if one := &(*s)[i]; one.number == r.Number {
				one.ToNS = int64(r.At)
			}
		}
	}
}
