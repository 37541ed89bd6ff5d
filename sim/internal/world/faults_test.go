package world

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/record"
)

func crashOf(kind fault.TargetKind, at, lasts vtime.Duration) fault.Fault {
	target := fault.Target{Kind: kind}
	return fault.Fault{At: instant(at), For: lasts, Do: record.Crash, Node: target}
}

// times returns the times of the records.
func (s trace) times() (times []vtime.Duration) {
	for i := range s {
		times = append(times, s[i].At.Sub(0))
	}
	return times
}

func wantTimes(t *testing.T, what string, s trace, want ...vtime.Duration) {
	t.Helper()
	got := s.times()
	same := len(got) == len(want)
	for i := 0; same && i < len(want); i++ {
		same = got[i] == want[i]
	}
	if !same {
		t.Errorf("%s at %v, want %v", what, got, want)
	}
}

func TestCrash_EndsAfterDurationOrRestart(t *testing.T) {
	restart := on(record.Restart, 2, 200*ms, 0)
	for _, test := range []struct {
		name                       string
		faults                     []fault.Fault
		crashed, restarted, ending []vtime.Duration
	}{
		{"for a while", []fault.Fault{on(record.Crash, 2, 100*ms, 50*ms)},
			[]vtime.Duration{100 * ms}, []vtime.Duration{150 * ms}, []vtime.Duration{150 * ms}},
		{"permanent", []fault.Fault{on(record.Crash, 2, 100*ms, 0)},
			[]vtime.Duration{100 * ms}, nil, nil},
		{"until a restart", []fault.Fault{on(record.Crash, 2, 100*ms, 0), restart},
			[]vtime.Duration{100 * ms}, []vtime.Duration{200 * ms}, []vtime.Duration{200 * ms}},
		{"restart before it expires", []fault.Fault{on(record.Crash, 2, 100*ms, 500*ms), restart},
			[]vtime.Duration{100 * ms}, []vtime.Duration{200 * ms}, []vtime.Duration{200 * ms}},
		{"two that overlap", []fault.Fault{
			on(record.Crash, 2, 100*ms, 200*ms), on(record.Crash, 2, 200*ms, 200*ms)},
			[]vtime.Duration{100 * ms}, []vtime.Duration{400 * ms},
			[]vtime.Duration{300 * ms, 400 * ms}},
		{"two at once", []fault.Fault{
			on(record.Crash, 2, 100*ms, 50*ms), on(record.Crash, 2, 100*ms, 0), restart},
			[]vtime.Duration{100 * ms}, []vtime.Duration{200 * ms},
			[]vtime.Duration{150 * ms, 200 * ms}},
		{"one after the other", []fault.Fault{
			on(record.Crash, 2, 100*ms, 50*ms), on(record.Crash, 2, 300*ms, 50*ms)},
			[]vtime.Duration{100 * ms, 300 * ms}, []vtime.Duration{150 * ms, 350 * ms},
			[]vtime.Duration{150 * ms, 350 * ms}},
	} {
		records, _ := run(t, defaultWorld(lasting(vtime.Second), with(test.faults...)), 1)
		wantTimes(t, test.name+": crashed", records.of(record.Crashed), test.crashed...)
		wantTimes(t, test.name+": restarted", records.of(record.Restarted), test.restarted...)
		wantTimes(t, test.name+": fault ended", records.of(record.FaultEnded), test.ending...)
	}
}

func TestFault_ResolvesTargetByRole(t *testing.T) {
	for seed := range uint64(20) {
		config := defaultWorld(lasting(3*vtime.Second),
			with(crashOf(fault.Leader, vtime.Second, 0), crashOf(fault.Follower, vtime.Second, 0),
				crashOf(fault.Random, vtime.Second, 100*ms)))
		records, _ := run(t, config, seed)
		began := records.of(record.FaultBegan)
		leaders := records.between(0, vtime.Second).of(record.BecameLeader)
		if leader := leaders[len(leaders)-1].Server; began[0].Server != leader {
			t.Fatalf("seed %d: got target %v, want the leader %v", seed, began[0].Server, leader)
		}
		targets := raft.SetOf(began[0].Server, began[1].Server, began[2].Server)
		if targets.Len() != 3 || targets.Has(raft.None) {
			t.Fatalf("seed %d: got faults %+v, want three different targets", seed, began)
		}
		for i, r := range records.of(record.Crashed) {
			if r.Server != began[i].Server || r.Event != began[i].Event {
				t.Fatalf("seed %d: %v crashed, want the target and event of %+v", seed, r.Server, began[i])
			}
		}
		records.of(record.FaultEnded).wantOne(t, "end of the third fault")
	}
}

// TestFault_EndsAtOnceWithoutTarget checks that a fault that finds no target is recorded as such
// and ends at once, so that the run does not wait for its duration.
func TestFault_EndsAtOnceWithoutTarget(t *testing.T) {
	never := func(c *Config) { c.FirstLeader = raft.None }
	records, _ := run(t, defaultWorld(never, with(crashOf(fault.Leader, ms, vtime.Minute/2))), 1)
	began := records.of(record.FaultBegan).wantOne(t, "the fault")
	if began.Text != "crash leader: nobody to strike" || began.Server != raft.None || began.Number != 1 {
		t.Errorf("got %+v, want fault 1 without a target", began)
	}
	records.of(record.Crashed, record.FaultEnded).wantNone(t, "fault without a target")
	if end := lastRecord(records); end.Ending != record.Settled || end.At > instant(2*vtime.Second) {
		t.Errorf("got last record %+v, want the run to settle within 2s", end)
	}
}

func TestFaultsAreRecorded(t *testing.T) {
	cut := fault.Fault{At: instant(20 * ms), For: 30 * ms, Do: record.Cut, From: 1, To: 2}
	pause := on(record.Pause, 3, 40*ms, 50*ms)
	records, _ := run(t, defaultWorld(with(cut, pause)), 1)
	for i, want := range []record.Record{
		{Kind: record.FaultBegan, At: instant(20 * ms), Number: 1, Verb: record.Cut, Success: true,
			Text: "cut n1 -> n2", Bound: 30 * ms},
		{Kind: record.FaultBegan, At: instant(40 * ms), Number: 2, Verb: record.Pause, Success: true, Text: "pause n3",
			Server: 3, Servers: raft.SetOf(3), Bound: 50 * ms},
		{Kind: record.FaultEnded, At: instant(50 * ms), Number: 1, Verb: record.Cut, Text: "cut n1 -> n2"},
		{Kind: record.FaultEnded, At: instant(90 * ms), Number: 2, Verb: record.Pause, Text: "pause n3"},
	} {
		got := records.of(record.FaultBegan, record.FaultEnded)[i]
		got.Event = 0
		if got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

// crosses reports whether a record is about a message from one set to the other.
func crosses(r *record.Record, from, to raft.ServerSet) bool {
	return from.Has(r.Server) && to.Has(r.Peer)
}

func TestCutsKeepMessagesFromArriving(t *testing.T) {
	const begins, ends = 200 * ms, 700 * ms
	at := instant(begins)
	lasts := ends - begins
	left := raft.SetOf(1, 2)
	right := raft.SetOf(3, 4, 5)
	for _, test := range []struct {
		fault    fault.Fault
		from, to raft.ServerSet
		back     bool // the reverse direction is cut too
	}{
		{fault.Fault{Do: record.Partition, Groups: []raft.ServerSet{left, right}}, left, right, true},
		{fault.Fault{Do: record.Partition, Groups: []raft.ServerSet{left}}, left, right, true},
		{on(record.Isolate, 1, 0, 0), raft.SetOf(1), raft.SetOf(2, 3, 4, 5), true},
		{fault.Fault{Do: record.Cut, From: 1, To: 3}, raft.SetOf(1), raft.SetOf(3), false},
		{fault.Fault{Do: record.Cut, From: 1, To: 3, Both: true}, raft.SetOf(1), raft.SetOf(3), true},
	} {
		test.fault.At = at
		test.fault.For = lasts
		records, _ := run(t, defaultWorld(lasting(2*vtime.Second), with(test.fault)), 4)
		during := records.between(begins, ends)
		there := func(r *record.Record) bool { return crosses(r, test.from, test.to) }
		back := func(r *record.Record) bool { return crosses(r, test.to, test.from) }
		name := test.fault.String()

		during.of(record.Delivered).where(there).wantNone(t, name+": deliveries across the cut")
		if came := during.of(record.Delivered).where(back); (len(came) == 0) != test.back {
			t.Errorf("%s: got %d deliveries in the reverse direction, want that direction cut: %v",
				name, len(came), test.back)
		}
		for _, r := range during.of(record.Lost) {
			cut := there(&r) || (test.back && back(&r))
			if !cut || r.Text != network.LinkCut.String() {
				t.Errorf("%s: got loss %+v, want losses only because of the cut", name, r)
			}
		}
		for _, when := range []trace{records.between(0, begins), records.between(ends+50*ms, 2*vtime.Second)} {
			if len(when.of(record.Delivered).where(there)) == 0 || len(when.of(record.Lost)) > 0 {
				t.Errorf("%s: got %d deliveries and %d losses before or after the cut, "+
					"want some deliveries and no loss",
					name, len(when.of(record.Delivered).where(there)), len(when.of(record.Lost)))
			}
		}
	}
}

// TestACutStopsMessagesInFlight checks that messages that are in flight when a cut begins are lost.
func TestACutStopsMessagesInFlight(t *testing.T) {
	slow := func(c *Config) { c.Network.Latency = constantly(20 * ms) }
	cut := fault.Fault{At: instant(60 * ms), For: 300 * ms, Do: record.Cut, From: 1, To: 2}
	records, _ := run(t, defaultWorld(slow, lasting(vtime.Second), with(cut)), 1)
	inFlight := records.of(record.Sent).between(40*ms+1, 60*ms).where(
		func(r *record.Record) bool { return r.Server == 1 && r.Peer == 2 })
	if len(inFlight) == 0 {
		t.Fatal("setup: got no message in flight when the cut began, want some")
	}
	for _, sent := range inFlight {
		lost := records.of(record.Lost).where(func(r *record.Record) bool {
			return r.Server == 1 && r.Peer == 2 && r.Number == sent.Number
		}).wantOne(t, "loss of a message in flight")
		if lost.At != sent.At.Add(20*ms) {
			t.Errorf("sent at %v, lost at %v, want when it would arrive", sent.At, lost.At)
		}
	}
}

// TestMessage_IsDeliveredAfterReceiverRestarts checks that a message sent before its receiver
// crashes is delivered if the receiver has restarted by the time it arrives.
func TestMessage_IsDeliveredAfterReceiverRestarts(t *testing.T) {
	slow := func(c *Config) { c.Network.Latency = constantly(30 * ms) }
	records, _ := run(t, defaultWorld(slow, lasting(vtime.Second), with(on(record.Crash, 2, 70*ms, 5*ms))), 1)
	came := records.of(record.Delivered).between(75*ms, 100*ms).where(
		func(r *record.Record) bool { return r.Peer == 2 })
	if len(came) == 0 {
		t.Error("got no delivery to n2 after its restart, want the messages sent before the crash")
	}
	records.of(record.Lost).wantNone(t, "losses during the 5ms crash")
}

// TestMessage_IsDeliveredAfterSenderCrashes checks that messages in flight are delivered after
// their sender has crashed.
func TestMessage_IsDeliveredAfterSenderCrashes(t *testing.T) {
	records, _ := run(t, defaultWorld(fixedDelays, lasting(vtime.Second), with(on(record.Crash, 1, ms+1, 0))), 1)
	for _, r := range records.of(record.Sent).where(func(r *record.Record) bool { return r.Server == 1 }) {
		records.of(record.Delivered).where(func(d *record.Record) bool {
			return d.Server == 1 && d.Peer == r.Peer && d.Number == r.Number
		}).wantOne(t, "delivery from the crashed server")
	}
	if asked := records.of(record.Sent).where(func(r *record.Record) bool { return r.Server == 1 }); len(asked) != 4 {
		t.Errorf("n1 sent %d messages, want 4 vote requests", len(asked))
	}
}

// TestCrash_CancelsSyncInProgress checks that a sync in progress at a crash has no effect, even if
// the server restarts before the sync would have finished.
func TestCrash_CancelsSyncInProgress(t *testing.T) {
	slow := func(c *Config) { c.Server.Disk.Fsync = constantly(40 * ms) }
	for _, lose := range []bool{true, false} {
		config := defaultWorld(slow, lasting(vtime.Second), with(on(record.Crash, 1, 10*ms, 10*ms)),
			func(c *Config) { c.Server.Disk.LoseUnsynced = lose })
		records, _ := run(t, config, 1)
		own := records.where(func(r *record.Record) bool { return r.Server == 1 })
		own.between(20*ms, 60*ms).of(record.Persisted).wantNone(t, "completion of the sync from before the crash")
		back := own.of(record.Restarted).wantOne(t, "the restart")
		if voted := back.Peer == 1 && back.Term == 1; voted == lose {
			t.Errorf("lose_unsynced %v: restarted with %+v, want the vote only if unsynced writes are kept",
				lose, back)
		}
	}
}
