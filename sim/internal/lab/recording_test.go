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

// fixedTiming returns a five-server scenario with constant latencies, a heartbeat interval of 10ms,
// and the given faults. The argument more holds additional TOML.
func fixedTiming(t testing.TB, clients int, faults, more string) *scenario.Scenario {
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

// A recordedRun holds the records of a run, in order.
type recordedRun []record.Record

// A recorder is a Lab with a buffer for records. Recorders are pooled, because creating one takes
// longer than most runs.
type recorder struct {
	Lab
	all recordedRun
}

var recorders = sync.Pool{New: func() any { return &recorder{Lab: Lab{Unread: onlyVerdict}} }}

// recordRun runs the scenario, which must not have a violation, and returns its records.
func recordRun(t testing.TB, s *scenario.Scenario, seed uint64) recordedRun {
	t.Helper()
	used := recorders.Get().(*recorder)
	defer recorders.Put(used)
	used.all = used.all[:0]
	r := used.Run(s, seed, func(r *record.Record) { used.all = append(used.all, *r) })
	if r.Violation != nil || r.Ending.CutShort() {
		t.Fatalf("seed %d: got the ending %v and the violation %+v, want a complete run with none",
			seed, r.Ending, r.Violation)
	}
	return slices.Clone(used.all)
}

func (a recordedRun) where(holds func(*record.Record) bool) (some recordedRun) {
	for i := range a {
		if holds(&a[i]) {
			some = append(some, a[i])
		}
	}
	return some
}

func (a recordedRun) of(kind record.Kind) recordedRun {
	return a.where(func(r *record.Record) bool { return r.Kind == kind })
}

// at returns the records of the given server, including the messages delivered to it.
func (a recordedRun) at(id raft.ServerID) recordedRun {
	return a.where(func(r *record.Record) bool {
		return (r.Kind == record.Delivered && r.Peer == id) ||
			(r.Kind != record.Delivered && r.Kind != record.Lost && r.Server == id)
	})
}

// during returns the records in the time interval [from, to).
func (a recordedRun) during(from, to vtime.Duration) recordedRun {
	return a.where(func(r *record.Record) bool { return r.At >= instant(from) && r.At < instant(to) })
}

// first returns the index of the first record in a[from:] with the given kind and server, as an
// index into a. It fails the test if there is none.
func (a recordedRun) first(t testing.TB, from int, kind record.Kind, id raft.ServerID) int {
	t.Helper()
	for i := from; i < len(a); i++ {
		if a[i].Kind == kind && a[i].Server == id {
			return i
		}
	}
	t.Fatalf("no %v of %v", kind, id)
	return 0
}

// withoutTimes returns a copy of the records with their times and event numbers cleared.
func (a recordedRun) withoutTimes() recordedRun {
	timeless := append(recordedRun(nil), a...)
	for i := range timeless {
		timeless[i].At = 0
		timeless[i].Event = 0
	}
	return timeless
}

// stepKinds is the set of record kinds that start a server's step.
var stepKinds = map[record.Kind]bool{
	record.Delivered: true, record.TimerFired: true, record.Persisted: true,
	record.Proposed: true, record.Refused: true, record.TakenToRead: true,
	record.TransferAsked: true,
}

// actionKinds is the set of record kinds for the actions that a server performs after a step.
var actionKinds = map[record.Kind]bool{
	record.Written: true, record.Held: true, record.Sent: true, record.Applied: true,
	record.Answered: true,
}

// A sentMessage is a message between servers and its outcome.
type sentMessage struct {
	from, to raft.ServerID
	sent     vtime.Time
	lost     vtime.Time // 0 if the message was not lost
	cause    string
	arrived  []vtime.Time
}

// messages returns all messages between servers, in the order in which they were sent.
func (a recordedRun) messages() (all []*sentMessage) {
	type name struct {
		from, to raft.ServerID
		number   uint64
	}
	known := map[name]*sentMessage{}
	for i := range a {
		r := &a[i]
		n := name{r.Server, r.Peer, r.Number}
		switch r.Kind {
		case record.Sent:
			known[n] = &sentMessage{from: r.Server, to: r.Peer, sent: r.At}
			all = append(all, known[n])
		case record.Lost:
			known[n].lost = r.At
			known[n].cause = r.Text
		case record.Delivered:
			known[n].arrived = append(known[n].arrived, r.At)
		}
	}
	return all
}
