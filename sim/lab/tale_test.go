package lab

import (
	"fmt"
	"slices"
	"sync"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

const ms = vtime.Millisecond

func instant(after vtime.Duration) vtime.Time { return vtime.Time(0).Add(after) }

// clockwork is a scenario of five servers in which everything always takes the same time, and n1 sends heartbeats every
// 10 ms, apart from the given faults and the additional text.
func clockwork(t testing.TB, clients int, faults, more string) *scenario.Scenario {
	t.Helper()
	return parse(t, "world", fmt.Sprintf(`
num_clients = %d
duration = "3s"
settle = "off"
fault = [%s]
checks = {finished = false}
[raft]
heartbeat = "10ms"
[network]
latency = "5ms"
[workload]
requests_per_client = 1000
think_time = "3ms"
timeout = "300ms"
%s`, clients, faults, more))
}

// tale is the records of a run, in order.
type tale []record.Record

// teller is a lab, with room for the records of a run. To make one takes longer than most runs.
type teller struct {
	Lab
	all tale
}

var tellers = sync.Pool{New: func() any { return new(teller) }}

// tell runs the scenario, which no judge may convict, and returns its records.
func tell(t testing.TB, s *scenario.Scenario, seed uint64) tale {
	t.Helper()
	used := tellers.Get().(*teller)
	defer tellers.Put(used)
	used.all = used.all[:0]
	r := used.Run(s, seed, func(r *record.Record) { used.all = append(used.all, *r) })
	if r.Violation != nil || r.Ending.CutShort() {
		t.Fatalf("seed %d: %v, %+v", seed, r.Ending, r.Violation)
	}
	return slices.Clone(used.all)
}

func (a tale) where(holds func(*record.Record) bool) (some tale) {
	for i := range a {
		if holds(&a[i]) {
			some = append(some, a[i])
		}
	}
	return some
}

func (a tale) of(kind record.Kind) tale {
	return a.where(func(r *record.Record) bool { return r.Kind == kind })
}

// at returns what happens to a server, or what it does.
func (a tale) at(id raft.ServerID) tale {
	return a.where(func(r *record.Record) bool {
		return r.Kind == record.Delivered && r.Peer == id ||
			r.Kind != record.Delivered && r.Kind != record.Lost && r.Server == id
	})
}

// during returns what happens from a time on, and before another.
func (a tale) during(from, to vtime.Duration) tale {
	return a.where(func(r *record.Record) bool { return r.At >= instant(from) && r.At < instant(to) })
}

// first returns the place of the first record of a kind at a server or after that place; it must be
// there.
func (a tale) first(t testing.TB, from int, kind record.Kind, id raft.ServerID) int {
	t.Helper()
	for i := from; i < len(a); i++ {
		if a[i].Kind == kind && a[i].Server == id {
			return i
		}
	}
	t.Fatalf("no %v of %v", kind, id)
	return 0
}

// same returns the records as they would be at another time.
func (a tale) same() tale {
	timeless := append(tale(nil), a...)
	for i := range timeless {
		timeless[i].At, timeless[i].Event = 0, 0
	}
	return timeless
}

// steps are the kinds with which a server begins to do something.
var steps = map[record.Kind]bool{
	record.Delivered: true, record.TimerFired: true, record.Persisted: true,
	record.Proposed: true, record.Refused: true, record.TakenToRead: true,
	record.TransferAsked: true,
}

// owed are the kinds of what a server carries out, one after the other.
var owed = map[record.Kind]bool{
	record.Written: true, record.Held: true, record.Sent: true, record.Applied: true,
	record.Answered: true,
}

// letter is a message, and how it fared.
type letter struct {
	from, to raft.ServerID
	sent     vtime.Time
	lost     vtime.Time // 0: it was not
	why      string
	arrived  []vtime.Time
}

// letters returns all messages between servers in the order of sending.
func (a tale) letters() (all []*letter) {
	type name struct {
		from, to raft.ServerID
		number   uint64
	}
	known := map[name]*letter{}
	for i := range a {
		r := &a[i]
		n := name{r.Server, r.Peer, r.Number}
		switch r.Kind {
		case record.Sent:
			known[n] = &letter{from: r.Server, to: r.Peer, sent: r.At}
			all = append(all, known[n])
		case record.Lost:
			known[n].lost, known[n].why = r.At, r.Text
		case record.Delivered:
			known[n].arrived = append(known[n].arrived, r.At)
		}
	}
	return all
}
