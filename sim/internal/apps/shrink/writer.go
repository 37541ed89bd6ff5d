package shrink

import (
	"raftkv/raft"
	"raftkv/sim/internal/stored"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/record"
)

// writer collects from the records of a run what chance decided: the requests and their times, the
// targets of faults, and unusual messages.
type writer struct {
	usual vtime.Duration // how long a message takes that nothing is written of
	long  vtime.Duration // only what takes longer is strange
	retry vtime.Duration // how long clients pause before they ask again
	much  detail

	script     []client.Scripted
	struck     map[uint64]raft.ServerID // by faults, where that was a single server
	exceptions []network.Exception

	all      []*sending                             // in their order
	counts   map[way]*[raft.MessageTypeCount]uint64 // of them, by type; under 0, of clients
	letters  map[letter]*sending                    // between servers
	requests map[attempt]*sending
	answers  map[request]*sending  // the last to each
	opened   map[uint32]vtime.Time // by client, when it has opened its session
}

// way is the sender and the receiver of a message.
type way struct{ from, to network.Party }

// letter is a message between servers, by its number on its link.
type letter struct {
	way
	number uint64
}

type request struct{ client, operation uint32 }

// attempt is one of the times that a request was asked for, from 1.
type attempt struct {
	request
	number uint64
}

// sending is a message that was sent.
type sending struct {
	way
	kind    raft.MessageType // 0 for messages of clients
	nth     uint64
	at      vtime.Time
	lost    bool
	late    bool // it was lost by chance, and is sent again: the case has a delay instead
	arrived bool
	after   vtime.Duration // how long it took, if it has arrived

	scripted int // of a request that can be asked for later: where in the script it is, from 1
}

func newWriter(usual, long vtime.Duration, much detail) *writer {
	return &writer{
		usual: usual, long: long, much: much,
		struck: map[uint64]raft.ServerID{}, counts: map[way]*[raft.MessageTypeCount]uint64{},
		letters: map[letter]*sending{}, requests: map[attempt]*sending{},
		answers: map[request]*sending{}, opened: map[uint32]vtime.Time{},
	}
}

func (w *writer) observe(r *record.Record) {
	between := letter{
		way{network.Party{Server: r.Server}, network.Party{Server: r.Peer}}, r.Number,
	}
	switch r.Kind {
	case record.FaultBegan:
		w.struck[r.Number] = r.Server
	case record.Sent:
		w.letters[between] = w.send(between.way, r.Message, r.At)
	case record.Delivered:
		w.arrive(w.letters[between], r.At)
	case record.Lost:
		w.lose(w.letters[between], r)
		if r.Bound != 0 && r.Text != stored.LostAtRandom {
			delete(w.letters, between) // its link sends it again, in the case too
		}
	case record.Finished:
		w.finish(r.At)
	}
	if r.Client != 0 {
		w.observeClient(r)
	}
}

func (w *writer) observeClient(r *record.Record) {
	server, client := network.Party{Server: r.Server}, network.Party{Client: r.Client}
	asked := request{r.Client, r.Operation}
	switch r.Kind {
	case record.Invoked:
		w.requests[attempt{asked, 1}] = w.send(way{client, server}, 0, r.At)
		w.invoke(r, w.requests[attempt{asked, 1}])
	case record.Retried:
		// It has heard a refusal, or nothing, before it paused.
		if a := w.answers[asked]; a != nil && !a.arrived {
			w.arrive(a, r.At.Add(-w.retry))
		}
		w.requests[attempt{asked, r.Number}] = w.send(way{client, server}, 0, r.At)
	case record.Proposed, record.TakenToRead:
		w.come(w.requests[attempt{asked, w.attemptOf(r)}], r.At)
	case record.Refused:
		w.come(w.requests[attempt{asked, w.attemptOf(r)}], r.At)
		w.answers[asked] = w.send(way{server, client}, 0, r.At)
	case record.Answered:
		w.answers[asked] = w.send(way{server, client}, 0, r.At)
	case record.Missed:
		w.miss(r)
	case record.Returned:
		if r.Outcome != record.Unknown {
			w.arrive(w.answers[asked], r.At)
		}
	}
}

// attemptOf returns which attempt a request is that a server has got.
func (w *writer) attemptOf(r *record.Record) uint64 {
	if r.Kind == record.TakenToRead { // its number is another
		return 1
	}
	return max(1, r.Number)
}

// invoke takes down what a client asks for.
func (w *writer) invoke(r *record.Record, s *sending) {
	if r.Action == record.OpenSession {
		w.opened[r.Client] = r.At
		return
	}
	one := client.Scripted{
		At: r.At, Client: r.Client, Action: r.Action, Key: r.Key, Value: r.Value, Via: r.Server,
	}
	if at, opened := w.opened[r.Client]; opened {
		one.At = at // it was due then, and the session was opened for it
		delete(w.opened, r.Client)
		w.script = append(w.script, one)
		return
	}
	w.script = append(w.script, one)
	s.scripted = len(w.script)
}

func (w *writer) send(along way, kind raft.MessageType, at vtime.Time) *sending {
	if w.counts[along] == nil {
		w.counts[along] = new([raft.MessageTypeCount]uint64)
	}
	count := &w.counts[along][kind]
	*count++
	s := &sending{way: along, kind: kind, at: at, nth: *count}
	w.all = append(w.all, s)
	return s
}

// sent returns how many messages were sent of those that an exception counts.
func (w *writer) sent(e *network.Exception) (count uint64) {
	for _, s := range w.all {
		if s.way == (way{e.From, e.To}) && e.Concerns(s.kind, s.at) {
			count++
		}
	}
	return count
}

// finish notes a delay for each message that has not arrived when the run ends.
func (w *writer) finish(end vtime.Time) {
	for _, s := range w.all {
		if !s.arrived && !s.lost && (w.much >= everything || s.late) && end > s.at {
			w.except(s, network.Delay, end.Sub(s.at))
		}
	}
}

// lose takes down that a message is lost: by chance, or since its link was cut, or since it has
// arrived where nobody hears it.
func (w *writer) lose(s *sending, r *record.Record) {
	switch {
	case r.Text == stored.LostAtRandom && r.Bound != 0:
		s.late = true
	case r.Text == stored.LostAtRandom:
		w.except(s, network.Drop, 0)
	case r.At == s.at:
		s.lost = true
	default:
		w.arrive(s, r.At)
	}
}

// arrive notes when a message arrived, if its latency was unusual.
func (w *writer) arrive(s *sending, at vtime.Time) {
	if s == nil {
		return
	}
	took := at.Sub(s.at)
	switch {
	case s.arrived:
		if w.much != onlyLost {
			w.except(s, network.Copy, max(1, took-s.after))
		}
		return
	case s.late && took > w.usual, w.much >= everything && took > w.usual,
		w.much == onlyStrange && took > w.long:
		w.except(s, network.Delay, took-w.usual)
	}
	s.arrived, s.after = true, took
}

// come notes when a request arrived. If it took long, the client can as well ask later.
func (w *writer) come(s *sending, at vtime.Time) {
	if s == nil || s.scripted == 0 || s.arrived || w.much == exactly {
		w.arrive(s, at)
		return
	}
	one := &w.script[s.scripted-1]
	one.At = max(one.At, at.Add(-w.usual))
	s.arrived, s.after = true, at.Sub(s.at)
}

// miss notes that a request was lost or, if it had arrived, the answer to it.
func (w *writer) miss(r *record.Record) {
	of := request{r.Client, r.Operation}
	last := w.requests[attempt{of, 1}]
	for number := uint64(2); w.requests[attempt{of, number}] != nil; number++ {
		last = w.requests[attempt{of, number}]
	}
	switch answer := w.answers[of]; {
	case r.Text != stored.LostAtRandom:
		w.come(last, r.At)
	case answer != nil && last.arrived:
		w.except(answer, network.Drop, 0)
	default:
		w.except(last, network.Drop, 0)
	}
}

func (w *writer) except(s *sending, do network.ExceptionKind, by vtime.Duration) {
	s.lost = s.lost || do == network.Drop
	w.exceptions = append(w.exceptions, network.Exception{
		From: s.from, To: s.to, Type: s.kind, Nth: s.nth, Do: do, By: by,
	})
}

// askOnceMore has each client that was to ask for more ask once more: a world in which nobody wants
// anything ends.
func (w *writer) askOnceMore(c *world.Config) {
	asked := make([]uint32, c.Clients+1)
	for i := range w.script {
		asked[w.script[i].Client]++
	}
	for number := uint32(1); number <= c.Clients; number++ {
		if asked[number] < c.Client.RequestsOf(number) {
			w.script = append(w.script, client.Scripted{
				Client: number, Action: record.Get, Key: "a",
			})
		}
	}
}
