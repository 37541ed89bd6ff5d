package export

import (
	"cmp"
	"strconv"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// An actor is a server or a client. The zero actor stands for the run as a whole.
type actor struct {
	server raft.ServerID
	client uint32
}

func (p actor) String() string {
	switch {
	case p.server != raft.None:
		return p.server.String()
	case p.client != 0:
		return "c" + strconv.FormatUint(uint64(p.client), 10)
	}
	return "run"
}

// compare orders the run first, then the servers, then the clients, each by number.
func (p actor) compare(other actor) int {
	return cmp.Or(cmp.Compare(p.client, other.client), cmp.Compare(p.server, other.server))
}

// An action is a single record, or a sequence of records that are identical except that they refer
// to consecutive log entries.
type action struct {
	record.Record
	last  raft.Index // index of the last entry in the sequence
	vocab *vocabulary.Vocabulary
}

// A step holds everything that one actor does in one event, except disk activity. For a black box,
// whose log is not visible, it includes disk activity.
type step struct {
	actor
	event   uint64
	at      vtime.Time
	actions []action // never empty
}

// A stepBuilder groups records into steps. It holds only one step at a time, so its memory use does
// not grow with the run.
type stepBuilder struct {
	current step
	emit    func(*step) // called for each complete step; must not retain it
	vocab   *vocabulary.Vocabulary
	part    Part                 // time range to emit
	before  func(*record.Record) // receives the records before part; may be nil
}

// observe processes the next record of the run.
func (s *stepBuilder) observe(r *record.Record) {
	if !s.part.Has(r.At) {
		if r.At < s.part.From && s.before != nil {
			s.before(r)
		}
		return
	}
	if isDiskActivity(r.Kind) && !s.vocab.Level.IsBlackBox() {
		return
	}
	if r.Kind == record.Blocked || r.Verb == record.Stall {
		return // redundant with the fault's record or the server's Stalled record
	}
	at := s.actorOf(r)
	if r.Event != s.current.event || at != s.current.actor {
		s.flush()
		s.current.actor = at
		s.current.event = r.Event
		s.current.at = r.At
	}
	s.add(r)
}

// flush emits the current step, if there is one.
func (s *stepBuilder) flush() {
	if len(s.current.actions) > 0 {
		s.emit(&s.current)
	}
	s.current.actions = s.current.actions[:0]
}

// actorOf returns the actor to which r belongs. A message that is dropped at the moment of sending
// belongs to its sender. A message that is lost later belongs to its recipient.
func (s *stepBuilder) actorOf(r *record.Record) actor {
	switch r.Kind {
	case record.Delivered:
		return actor{server: r.Peer}
	case record.Lost:
		if s.hasSent(r) {
			return s.current.actor
		}
		return actor{server: r.Peer}
	case record.Invoked, record.Retried, record.Returned, record.Missed:
		return actor{client: r.Client}
	case record.FaultBegan, record.FaultEnded, record.Healed, record.GroupsLed:
		return actor{}
	}
	return actor{server: r.Server}
}

// hasSent reports whether the previous action in the same event sent the message in r.
func (s *stepBuilder) hasSent(r *record.Record) bool {
	if len(s.current.actions) == 0 || s.current.event != r.Event {
		return false
	}
	last := &s.current.actions[len(s.current.actions)-1]
	return last.Kind == record.Sent && messageOf(&last.Record) == messageOf(r)
}

// add adds r to the current step. Records that append consecutive entries merge into one action,
// and so do records that apply them. A message that is lost as it is sent becomes a single Lost
// action.
func (s *stepBuilder) add(r *record.Record) {
	if len(s.current.actions) > 0 {
		last := &s.current.actions[len(s.current.actions)-1]
		if r.Kind == record.Lost && last.Kind == record.Sent {
			last.Kind = record.Lost
			last.Text = r.Text
			return
		}
		mergeable := r.Kind == record.Appended ||
			(r.Kind == record.Applied && !s.vocab.Level.IsBlackBox())
		if mergeable && r.Kind == last.Kind && r.Index == last.last+1 {
			last.last = r.Index
			return
		}
	}
	s.current.actions = append(s.current.actions, action{Record: *r, last: r.Index, vocab: s.vocab})
}

// isDiskActivity reports whether k describes disk activity. Such records are too numerous to draw.
func isDiskActivity(k record.Kind) bool {
	switch k {
	case record.Recovered, record.Written, record.Persisted, record.Held,
		record.SnapshotRecovered, record.SnapshotWritten, record.Compacted:
		return true
	}
	return false
}
