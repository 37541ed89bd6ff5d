package world

import (
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

const (
	pausedAt  = 100 * ms
	resumedAt = 500 * ms
)

// fixedDelays makes network and disk delays constant, so that a test can predict the times of
// events.
func fixedDelays(c *Config) {
	c.Network.Latency = constantly(ms)
	c.Server.Disk.Fsync = constantly(ms)
}

func pausedWorld(id raft.ServerID, changes ...func(*Config)) *Config {
	pause := on(record.Pause, id, pausedAt, resumedAt-pausedAt)
	return defaultWorld(append(changes, fixedDelays, lasting(vtime.Second), with(pause))...)
}

func TestAPausedServerDoesNothing(t *testing.T) {
	records, _ := run(t, pausedWorld(2), 1)
	records.atServer(2).between(pausedAt, resumedAt).wantNone(t, "during the pause")
	if before := records.atServer(2).between(0, pausedAt); len(before) < 5 {
		t.Errorf("n2 has %d records before the pause (%v), want at least 5", len(before), before.kinds())
	}
	for _, test := range []struct {
		kind record.Kind
		at   vtime.Duration
	}{
		{record.Paused, pausedAt}, {record.FaultBegan, pausedAt},
		{record.Resumed, resumedAt}, {record.FaultEnded, resumedAt},
	} {
		if r := records.of(test.kind).wantOne(t, test.kind.String()); r.At != instant(test.at) {
			t.Errorf("%v at %v, want %v", test.kind, r.At, test.at)
		}
	}
}

// TestResume_HandlesOverdueTimerBeforeInbox checks that a resumed server first handles its overdue
// election timer, and then the messages that arrived during the pause, in order of arrival.
func TestResume_HandlesOverdueTimerBeforeInbox(t *testing.T) {
	records, _ := run(t, pausedWorld(2), 1)
	kept := records.of(record.Sent).between(pausedAt-ms, resumedAt-ms).where(func(r *record.Record) bool {
		return r.Peer == 2
	})
	if len(kept) < 8 {
		t.Fatalf("%d messages were sent to n2 during its pause, want a heartbeat each 50 ms", len(kept))
	}
	now := records.atServer(2).between(resumedAt, resumedAt+1)
	wantPrefix(t, now.kinds(), record.TimerFired, record.BecameCandidate, record.Written,
		record.Held, record.Delivered)
	if timer := raft.Timer(now[0].Number); timer != raft.ElectionTimer {
		t.Errorf("the %v timer fired, want the election timer", timer)
	}
	var arrived []uint64
	for _, r := range now.of(record.Delivered) {
		arrived = append(arrived, r.Number)
	}
	var want []uint64
	for _, r := range kept {
		want = append(want, r.Number)
	}
	if !slices.Equal(arrived, want) {
		t.Errorf("got messages %v on resuming, want %v", arrived, want)
	}
}

func wantPrefix(t *testing.T, got []record.Kind, want ...record.Kind) {
	t.Helper()
	if len(got) < len(want) || !slices.Equal(got[:len(want)], want) {
		t.Fatalf("got records %v, want the prefix %v", got, want)
	}
}

// TestAnInboxIsHandledInTheOrderOfArrival checks that an inbox preserves the order of arrival
// across links, so that messages from different senders interleave.
func TestAnInboxIsHandledInTheOrderOfArrival(t *testing.T) {
	// n2 to n5 start elections repeatedly and request votes from n1, which is paused.
	config := defaultWorld(lasting(vtime.Second), with(on(record.Pause, 1, pausedAt, 600*ms)),
		func(c *Config) { c.Server.ElectionTimeout = between(20*ms, 60*ms) })
	mixed := false
	for seed := range uint64(20) {
		c := new(World)
		records := resumedWith(t, c, config, seed)
		var senders []raft.ServerID
		for _, r := range records {
			if len(senders) == 0 || senders[len(senders)-1] != r.Server {
				senders = append(senders, r.Server)
			}
		}
		mixed = mixed || len(senders) > 6
	}
	if !mixed {
		t.Error("got messages grouped by sender in all seeds, want them interleaved in some")
	}
}

func resumedWith(t *testing.T, c *World, config *Config, seed uint64) trace {
	t.Helper()
	var inbox []vtime.Event
	var delivered trace
	c.Reset(config, seed, func(r *record.Record) {
		switch {
		case r.Kind == record.Resumed:
			inbox = slices.Clone(c.hosts.byID[1].inbox)
		case r.Kind == record.Delivered && r.Peer == 1 && r.At == instant(pausedAt+600*ms):
			delivered = append(delivered, *r)
		}
	})
	c.Run()
	if len(delivered) < len(inbox) || len(inbox) == 0 {
		t.Fatalf("seed %d: got %d deliveries from an inbox of %d, want a nonempty inbox delivered in full",
			seed, len(delivered), len(inbox))
	}
	if !slices.IsSortedFunc(inbox, func(a, b vtime.Event) int { return int(a.At - b.At) }) {
		t.Fatalf("seed %d: the inbox is not in the order of arrival", seed)
	}
	for i, event := range inbox {
		if delivered[i].Number != event.Ordinal()/maxCopies {
			t.Fatalf("seed %d: delivery %d has message number %d, want %d",
				seed, i+1, delivered[i].Number, event.Ordinal()/maxCopies)
		}
	}
	return delivered
}

// TestResume_HandlesTimersThenSyncThenMessages checks that a disk sync can finish while its
// server is paused. On resuming, the server handles overdue timers, then the finished sync, and
// then messages.
func TestResume_HandlesTimersThenSyncThenMessages(t *testing.T) {
	const slow = 30 * ms
	// n1 sends RequestVote at 30 ms, when its own vote is durable, and the message arrives at 31
	// ms. n2's vote becomes durable at 61 ms, during the pause.
	config := defaultWorld(fixedDelays, lasting(vtime.Second), with(on(record.Pause, 2, 40*ms, 400*ms)),
		func(c *Config) { c.Server.Disk.Fsync = constantly(slow) })
	records, _ := run(t, config, 1)
	own := records.atServer(2)
	own.between(40*ms, 440*ms).wantNone(t, "during the pause")
	own.between(0, 40*ms).of(record.Written).wantOne(t, "the vote")
	wantPrefix(t, own.between(440*ms, 440*ms+1).kinds(),
		record.TimerFired, record.BecameCandidate, record.Written, record.Held,
		record.Persisted, record.Sent, record.Delivered)
	granted := own.of(record.Sent)[0]
	if granted.Message != raft.RequestVoteResponse || !granted.Success || granted.Term != 1 {
		t.Errorf("got first message %+v, want the granted vote of term 1", granted)
	}
}

// TestAShortPauseChangesNoTimer checks that a pause does not delay a timer that expires after the
// pause.
func TestAShortPauseChangesNoTimer(t *testing.T) {
	config := defaultWorld(fixedDelays, lasting(vtime.Second), with(on(record.Pause, 1, 60*ms, 20*ms)))
	records, _ := run(t, config, 1)
	var beats []vtime.Time
	for _, r := range records.atServer(1).of(record.TimerFired) {
		if raft.Timer(r.Number) == raft.HeartbeatTimer {
			beats = append(beats, r.At)
		}
	}
	for i := 1; i < len(beats); i++ {
		if beats[i].Sub(beats[i-1]) != 50*ms {
			t.Fatalf("got heartbeats at %v and %v, want them 50ms apart", beats[i-1], beats[i])
		}
	}
	if len(beats) < 18 {
		t.Errorf("got %d heartbeats in 1s, want at least 18", len(beats))
	}
}

func TestACrashOfAPausedServerEmptiesItsInbox(t *testing.T) {
	const crashedAt, restartedAt = 300 * ms, 400 * ms
	config := pausedWorld(2, with(on(record.Crash, 2, crashedAt, restartedAt-crashedAt)))
	records, _ := run(t, config, 1)

	lost := records.of(record.Lost).between(crashedAt, crashedAt+1)
	queued := records.of(record.Sent).between(pausedAt-ms, crashedAt-ms).where(
		func(r *record.Record) bool { return r.Peer == 2 })
	if len(lost) != len(queued) || len(lost) < 4 {
		t.Fatalf("%d messages were lost in the crash, want the %d that waited", len(lost), len(queued))
	}
	for _, r := range lost {
		if r.Text != frozen.LostServerDown || r.Peer != 2 {
			t.Errorf("got %+v, want a message to n2 lost because n2 is down", r)
		}
	}
	// n2 restarts while the pause is still active, and later handles only messages that arrived
	// after the restart.
	at := func(kind record.Kind) vtime.Time {
		return records.of(kind).where(func(r *record.Record) bool {
			return r.Server == 2 && r.At >= instant(crashedAt)
		}).wantOne(t, kind.String()).At
	}
	if at(record.Restarted) != instant(restartedAt) || at(record.Paused) != instant(restartedAt) ||
		at(record.Resumed) != instant(resumedAt) {
		t.Errorf("got restart at %v, pause at %v, and resume at %v, want %v, %v, and %v",
			at(record.Restarted), at(record.Paused), at(record.Resumed), restartedAt, restartedAt, resumedAt)
	}
	records.atServer(2).between(crashedAt, resumedAt).of(record.Delivered, record.Sent).
		wantNone(t, "before it is resumed")
	delivered := records.atServer(2).between(resumedAt, resumedAt+1).of(record.Delivered)
	sent := records.of(record.Sent).between(restartedAt-ms, resumedAt-ms).where(
		func(r *record.Record) bool { return r.Peer == 2 })
	if len(delivered) != len(sent) || len(delivered) == 0 {
		t.Errorf("got %d deliveries on resuming, want the %d sent since the restart", len(delivered), len(sent))
	}
}

// TestRequestsWaitAtAPausedServer checks that client requests wait in the inbox of a paused server
// and are lost if it crashes.
func TestRequestsWaitAtAPausedServer(t *testing.T) {
	asked := func(c *Config) { c.Client.ThinkTime = constantly(4 * ms); c.Client.Requests = 10 }
	pause := on(record.Pause, 1, 50*ms, 100*ms)
	records, ending := run(t, defaultWorld(fixedDelays, asked, with(pause)), 1)
	wantEnding(t, ending, record.Settled)
	at := records.of(record.Proposed, record.Refused).between(150*ms, 150*ms+1)
	if len(at) == 0 {
		t.Error("no request was handled when its server was resumed")
	}
	crash := on(record.Crash, 1, 120*ms, 0)
	records, ending = run(t, defaultWorld(fixedDelays, asked, with(pause, crash)), 1)
	wantEnding(t, ending, record.Settled)
	missed := records.of(record.Missed).between(120*ms, 120*ms+1)
	if len(missed) != len(at) {
		t.Fatalf("%d requests were lost with the server, want the %d that waited", len(missed), len(at))
	}
	for _, r := range missed {
		if r.Text != record.ConnectionRefused || r.Server != 1 {
			t.Errorf("got %+v, want a refused connection to n1", r)
		}
		returned := records.of(record.Returned).where(func(o *record.Record) bool {
			return o.Client == r.Client && o.Operation == r.Operation
		}).wantOne(t, "the request")
		if returned.Outcome != record.Unknown {
			t.Errorf("got %+v, want the outcome unknown", returned)
		}
	}
}

func TestAnEventHasOneInput(t *testing.T) {
	asked := func(c *Config) { c.Client.ThinkTime = constantly(5 * ms); c.Client.Requests = 10 }
	paused := with(on(record.Pause, 1, 50*ms, 100*ms))
	records, _ := run(t, defaultWorld(fixedDelays, asked, paused), 1)
	seen := map[uint64]record.Kind{}
	for _, r := range records.of(record.TimerFired, record.Persisted, record.Delivered,
		record.Proposed, record.Refused) {
		if first, two := seen[r.Event]; two {
			t.Errorf("event %d: got inputs %v and %v, want one", r.Event, first, r.Kind)
		}
		seen[r.Event] = r.Kind
	}
}
