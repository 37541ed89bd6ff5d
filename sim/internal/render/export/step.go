package export

import (
	"cmp"
	"strconv"

	"raftkv/raft"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// place is where something happens: at a server or at a client. The zero place is the run: what
// happens there concerns them all.
type place struct {
	server raft.ServerID
	client uint32
}

func (p place) String() string {
	switch {
	case p.server != raft.None:
		return p.server.String()
	case p.client != 0:
		return "c" + strconv.FormatUint(uint64(p.client), 10)
	}
	return "run"
}

// compare puts the run first, then servers, then clients, each by number.
func (p place) compare(other place) int {
	return cmp.Or(cmp.Compare(p.client, other.client), cmp.Compare(p.server, other.server))
}

// fact is a record, or several in a row that differ by the index of their entries only.
type fact struct {
	record.Record
	last raft.Index // of those entries
	own  *vocabulary.Vocabulary
}

// step has the effects of one event at one place, without the work of its disk.
type step struct {
	place
	event uint64
	at    vtime.Time
	facts []fact // at least one
}

// steps makes steps of records. It keeps one at a time, however long the run.
type steps struct {
	now    step
	tell   func(*step) // of each when it is complete; it may keep nothing of it
	own    *vocabulary.Vocabulary
	part   Part                 // of which it tells
	before func(*record.Record) // takes what was earlier; may be nil
}

// observe takes the next record of the run.
func (s *steps) observe(r *record.Record) {
	if !s.part.Has(r.At) {
		if r.At < s.part.From && s.before != nil {
			s.before(r)
		}
		return
	}
	if isOfDisk(r.Kind) || r.Kind == record.Blocked || r.Verb == record.Stall {
		return // a fault tells the links that it blocks, and a server how it stalls
	}
	at := s.placeOf(r)
	if r.Event != s.now.event || at != s.now.place {
		s.end()
		s.now.place, s.now.event, s.now.at = at, r.Event, r.At
	}
	s.add(r)
}

// end tells of the last step.
func (s *steps) end() {
	if len(s.now.facts) > 0 {
		s.tell(&s.now)
	}
	s.now.facts = s.now.facts[:0]
}

// placeOf returns where a record belongs. A message is lost at its sender if it never leaves, else
// where it would have arrived.
func (s *steps) placeOf(r *record.Record) place {
	switch r.Kind {
	case record.Delivered:
		return place{server: r.Peer}
	case record.Lost:
		if s.hasSent(r) {
			return s.now.place
		}
		return place{server: r.Peer}
	case record.Invoked, record.Retried, record.Returned, record.Missed:
		return place{client: r.Client}
	case record.FaultBegan, record.FaultEnded, record.Healed, record.GroupsLed:
		return place{}
	}
	return place{server: r.Server}
}

// hasSent reports whether the message of a record was sent right before.
func (s *steps) hasSent(r *record.Record) bool {
	if len(s.now.facts) == 0 || s.now.event != r.Event {
		return false
	}
	last := &s.now.facts[len(s.now.facts)-1]
	return last.Kind == record.Sent && messageOf(&last.Record) == messageOf(r)
}

// add adds a record to the step. What follows the same thing at the entry before becomes one with
// it; a message that is lost as it is sent was never on its way.
func (s *steps) add(r *record.Record) {
	if len(s.now.facts) > 0 {
		last := &s.now.facts[len(s.now.facts)-1]
		if r.Kind == record.Lost && last.Kind == record.Sent {
			last.Kind, last.Text = record.Lost, r.Text
			return
		}
		runs := r.Kind == record.Appended || r.Kind == record.Applied
		if runs && r.Kind == last.Kind && r.Index == last.last+1 {
			last.last = r.Index
			return
		}
	}
	s.now.facts = append(s.now.facts, fact{Record: *r, last: r.Index, own: s.own})
}

// isOfDisk tells of which kinds of records no picture tells: there would be no end of them.
func isOfDisk(k record.Kind) bool {
	switch k {
	case record.Recovered, record.Written, record.Persisted, record.Held,
		record.SnapshotRecovered, record.SnapshotWritten, record.Compacted:
		return true
	}
	return false
}
