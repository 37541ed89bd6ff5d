package metrics

import (
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

const ms = vtime.Millisecond

// at returns r with its time set to when, in milliseconds.
func at(when int, r record.Record) record.Record {
	r.At, r.Event = vtime.Time(when)*vtime.Time(ms), uint64(when+1)
	return r
}

func newRecord(kind record.Kind, server raft.ServerID, term raft.Term) record.Record {
	return record.Record{Kind: kind, Server: server, Term: term}
}

// start resets m and starts three servers at time 0.
func start(m *Meter) {
	m.Reset()
	for id := raft.ServerID(1); id <= 3; id++ {
		r := at(0, newRecord(record.Started, id, 0))
		m.Observe(&r)
	}
}

// TestTimeWithoutALeader checks when a cluster counts as leaderless: before the first election, and
// while its leader is down, paused, or partitioned from the majority. A stale leader does not count
// as a leader.
func TestTimeWithoutALeader(t *testing.T) {
	var m Meter
	for range 2 {
		start(&m)
		for _, r := range []record.Record{
			at(10, newRecord(record.BecameLeader, 1, 1)),
			at(50, newRecord(record.Crashed, 1, 0)),
			at(80, newRecord(record.BecameLeader, 2, 2)),
			at(100, record.Record{Kind: record.Blocked, Server: 2, Servers: raft.SetOf(1, 3)}),
			at(105, newRecord(record.Restarted, 1, 1)),
			at(130, newRecord(record.BecameLeader, 3, 3)),
			at(140, record.Record{Kind: record.Blocked, Server: 2}),
			at(150, newRecord(record.Paused, 3, 0)), at(150, newRecord(record.Resumed, 3, 0)),
			at(160, newRecord(record.Paused, 3, 0)),
		} {
			m.Observe(&r)
		}
		got := m.Numbers(vtime.Time(200*ms), noOutage).Leaderless
		if want := []vtime.Duration{10 * ms, 30 * ms, 30 * ms, 40 * ms}; !slices.Equal(got, want) {
			t.Errorf("nobody could commit for %v, want %v", got, want)
		}
		for span, want := range map[[2]vtime.Duration]bool{
			{0, 10}: true, {50, 80}: true, {110, 120}: true, {160, 200}: true,
			{20, 30}: false, {49, 80}: false, {50, 81}: false, {60, 110}: false, {159, 200}: false,
		} {
			if got := m.LackedLeader(vtime.Time(span[0]*ms), vtime.Time(span[1]*ms)); got != want {
				t.Errorf("LackedLeader(%dms, %dms) = %v, want %v", span[0], span[1], got, want)
			}
		}
	}
}

// TestTimeWithoutDisksThatWrite checks that a cluster counts as leaderless while a majority of its
// disks are stalled, whether or not the leader's disk is among them.
func TestTimeWithoutDisksThatWrite(t *testing.T) {
	stalls := func(number uint64, kind record.Kind, servers ...raft.ServerID) record.Record {
		return record.Record{
			Kind: kind, Verb: record.StallDisk, Number: number, Servers: raft.SetOf(servers...), Success: true,
		}
	}
	var m Meter
	start(&m)
	for _, r := range []record.Record{
		at(10, newRecord(record.BecameLeader, 1, 1)),
		at(20, stalls(1, record.FaultBegan, 1)), at(30, stalls(1, record.FaultEnded)),
		at(40, stalls(2, record.FaultBegan, 2)), at(50, stalls(3, record.FaultBegan, 3)),
		at(65, stalls(2, record.FaultEnded)), at(70, stalls(4, record.FaultBegan, 1)),
		at(90, record.Record{Kind: record.Healed, Servers: raft.SetOf(1, 3)}),
	} {
		m.Observe(&r)
	}
	got := m.Numbers(vtime.Time(200*ms), noOutage).Leaderless
	if want := []vtime.Duration{10 * ms, 15 * ms, 20 * ms}; !slices.Equal(got, want) {
		t.Errorf("nobody could commit for %v, want %v", got, want)
	}
}

// TestLatencies checks the percentiles of 1000 requests that take 1ms to 1000ms.
func TestLatencies(t *testing.T) {
	var m Meter
	start(&m)
	for n := range 1001 {
		for _, r := range []record.Record{
			at(n, record.Record{Kind: record.Invoked, Client: 1, Operation: uint32(n), Action: record.Get}),
			at(2*n, record.Record{
				Kind: record.Returned, Client: 1, Operation: uint32(n), Action: record.Get, Outcome: record.KeyMissing,
			}),
		} {
			if n == 0 {
				r.Outcome = record.Unknown // must be ignored
			}
			m.Observe(&r)
		}
	}
	n := m.Numbers(vtime.Time(5000*ms), noOutage)
	if want := (Latency{500 * ms, 990 * ms, 1000 * ms}); n.Latency != want || n.Answered != 1000 || n.Span != 2000*ms {
		t.Errorf("%+v, want %v of 1000 answers in 2s", n, want)
	}
}

// TestTermsWithAnElection checks that each term with an election counts once, even if it has
// several candidates or is won without a candidate phase.
func TestTermsWithAnElection(t *testing.T) {
	var m Meter
	for range 2 {
		start(&m)
		for _, r := range []record.Record{
			at(10, newRecord(record.BecameCandidate, 1, 1)), at(10, newRecord(record.BecameCandidate, 2, 1)),
			at(30, newRecord(record.BecameCandidate, 1, 3)), at(40, newRecord(record.BecameCandidate, 2, 2)),
			at(50, newRecord(record.BecameLeader, 1, 3)), at(60, newRecord(record.BecameLeader, 3, 4)),
		} {
			m.Observe(&r)
		}
		if got := m.Numbers(vtime.Time(70*ms), noOutage).Stood; got != 4 {
			t.Errorf("%d terms with an election, want 4", got)
		}
	}
}

// noOutage is an empty sequence of outages.
func noOutage(func([]vtime.Span) bool) {}
