package world

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

func afterEvent(number uint64) Stop   { return Stop{Kind: AfterEvent, Event: number} }
func afterInstant(at vtime.Time) Stop { return Stop{Kind: AfterInstant, At: at} }
func (s trace) through(event uint64) trace {
	return s.before(func(r *record.Record) bool { return r.Event > event })
}

// before returns the records that precede the first one for which isLate is true. It panics unless
// isLate is true for all later records too.
func (s trace) before(isLate func(*record.Record) bool) trace {
	n := 0
	for i := range s {
		if !isLate(&s[i]) {
			if n++; n != i+1 {
				panic("the records are out of order")
			}
		}
	}
	return s[:n:n]
}

// runUntil runs a world until stop and returns its records so far.
func runUntil(c *World, config *Config, seed uint64, stop Stop) (trace, record.Ending) {
	return runUntilInto(nil, c, config, seed, stop)
}

// runUntilInto is like runUntil, but reuses the memory of records.
func runUntilInto(records trace, c *World, config *Config, seed uint64, stop Stop) (trace, record.Ending) {
	records = records[:0]
	c.Reset(config, seed, func(r *record.Record) { records = append(records, *r) })
	ending := c.RunUntil(stop)
	return records, ending
}

func wantSame(t rapid.TB, got, want trace) {
	t.Helper()
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			t.Fatalf("record %d is %+v, want %+v", i, got[i], want[i])
		}
	}
	if len(got) != len(want) {
		t.Fatalf("got %d records, want %d", len(got), len(want))
	}
}

// TestRunUntil_StopsAfterAnyEvent stops a run after each event, and checks that the records so far
// are a prefix of the full trace. Some stops fall within a burst of simultaneous events, such as
// follows the end of a pause or the crash of a paused server.
func TestRunUntil_StopsAfterAnyEvent(t *testing.T) {
	for _, config := range []*Config{
		defaultWorld(), defaultWorld(withFaults), defaultWorld(withNemesis), defaultWorld(withNemesis, healing),
	} {
		whole, ending := run(t, config, 7)
		var c World
		buffer := make(trace, len(whole))
		for event := uint64(1); event <= lastRecord(whole).Event+1; event++ {
			records, got := runUntilInto(buffer, &c, config, 7, afterEvent(event))
			wantSame(t, records, whole.through(event))
			if over := event >= lastRecord(whole).Event; over != (got == ending) || (!over && got != 0) {
				t.Fatalf("stop after event %d of %d: got ending %q, want %q at the last event and none before",
					event, lastRecord(whole).Event, got, ending)
			}
			if got == 0 && c.Event() != event {
				t.Fatalf("stopped after event %d, want %d", c.Event(), event)
			}
		}
	}
}

func TestRunUntil_StopsAfterAnyInstant(t *testing.T) {
	for _, config := range []*Config{
		defaultWorld(withFaults), defaultWorld(withNemesis), defaultWorld(withNemesis, healing),
	} {
		whole, ending := run(t, config, 7)
		var c World
		buffer := make(trace, len(whole))
		for i := 0; i < len(whole); i += deeptest.Of(23, 1) {
			for _, at := range []vtime.Time{whole[i].At, max(0, whole[i].At-1)} {
				records, got := runUntilInto(buffer, &c, config, 7, afterInstant(at))
				wantSame(t, records, whole.before(func(r *record.Record) bool { return r.At > at }))
				if over := at >= lastRecord(whole).At; over != (got == ending) {
					t.Fatalf("stop at %v of %v: got ending %q, want %q at the end and not before",
						at, lastRecord(whole).At, got, ending)
				}
				if got == 0 && c.Now() != at {
					t.Fatalf("stopped at %v, want %v", c.Now(), at)
				}
			}
		}
	}
}

// TestRunUntil_StopsDoNotChangeRun checks that a run that stops repeatedly, at arbitrary points, is
// the same as one that never stops.
func TestRunUntil_StopsDoNotChangeRun(t *testing.T) {
	midways := 0
	var used World
	rapid.Check(t, func(t *rapid.T) {
		config := drawConfig(t)
		seed := rapid.Uint64().Draw(t, "seed")
		var whole trace
		var fresh World
		fresh.Reset(config, seed, func(r *record.Record) { whole = append(whole, *r) })
		want := fresh.Run()

		var records trace
		used.Reset(config, seed, func(r *record.Record) { records = append(records, *r) })
		var ending record.Ending
		stride := rapid.Uint64Range(1, 5).Draw(t, "stride")
		for stop := 0; ending == 0; stop++ {
			if used.trimBacklog() {
				midways++
			}
			if len(records) > 0 && stop%deeptest.Of(100, 1) == 0 {
				used.Upcoming() // inspection must not change the run
			}
			if len(records)%3 == 0 {
				ending = used.RunUntil(afterInstant(used.Now().Add(vtime.Duration(stride) * ms)))
			} else {
				ending = used.RunUntil(afterEvent(used.Event() + stride))
			}
		}
		if again := used.RunUntil(Stop{}); again != ending || ending != want {
			t.Fatalf("got ending %q, then %q, want %q", ending, again, want)
		}
		wantSame(t, records, whole)
	})
	if !testing.Short() && midways == 0 {
		t.Error("got no stop while a resumed server had a backlog, want some")
	}
}

// TestRunUntil_ReturnsEndingIfRunEndsBeforeStop checks that RunUntil returns the ending if the stop
// lies beyond the end of the run.
func TestRunUntil_ReturnsEndingIfRunEndsBeforeStop(t *testing.T) {
	for _, stop := range []Stop{
		{}, afterEvent(1e9), afterInstant(vtime.Never), afterInstant(instant(vtime.Minute)),
	} {
		records, ending := runUntil(new(World), defaultWorld(), 3, stop)
		wantEnding(t, ending, record.Settled)
		if end := lastRecord(records); end.Kind != record.Finished || end.Ending != ending {
			t.Errorf("got last record %+v, want the ending %q", end, ending)
		}
	}
}

// TestRunUntil_StopsAtTimeAndEventLimits checks that reaching the time limit counts as an event,
// and that reaching the event limit does not.
func TestRunUntil_StopsAtTimeAndEventLimits(t *testing.T) {
	config := defaultWorld(lasting(vtime.Second))
	whole, _ := run(t, config, 1)
	end := lastRecord(whole)
	for _, test := range []struct {
		stop Stop
		want record.Ending
	}{
		{afterEvent(end.Event - 1), 0},
		{afterEvent(end.Event), record.TimeUp},
		{afterInstant(end.At - 1), 0},
		{afterInstant(end.At), record.TimeUp},
	} {
		if _, ending := runUntil(new(World), config, 1, test.stop); ending != test.want {
			t.Errorf("stop %+v: got ending %q, want %q", test.stop, ending, test.want)
		}
	}
	few := defaultWorld(func(c *Config) { c.MaxEvents = 50 })
	_, ending := runUntil(new(World), few, 1, afterEvent(50))
	wantEnding(t, ending, record.Exhausted)
	_, ending = runUntil(new(World), few, 1, afterEvent(49))
	wantEnding(t, ending, 0)
}

// TestRunUntil_StartsServersBeforeEarliestStop checks that a run never stops before its servers
// start, and that a stop at time 0 follows all events at that time.
func TestRunUntil_StartsServersBeforeEarliestStop(t *testing.T) {
	records, _ := runUntil(new(World), defaultWorld(), 1, afterEvent(0))
	if len(records) != 5 || len(records.of(record.Started)) != 5 {
		t.Errorf("got %d records, want only the 5 server starts", len(records))
	}
	records, _ = runUntil(new(World), defaultWorld(), 1, afterInstant(0))
	records.of(record.BecameCandidate).wantOne(t, "election at time 0")
}

func TestRunUntil_ReportsPanicBeforeStop(t *testing.T) {
	var c World
	var records trace
	c.Reset(defaultWorld(), 1, func(r *record.Record) { records = append(records, *r) })
	inject(&c, raft.Message{Term: 99}, 20*ms)
	wantEnding(t, c.RunUntil(afterInstant(instant(20*ms)-1)), 0)
	wantEnding(t, c.RunUntil(afterInstant(instant(vtime.Second))), record.Broken)
	wantEnding(t, c.RunUntil(Stop{}), record.Broken)
	if end := lastRecord(records); end.Kind != record.Finished || end.At != instant(20*ms) {
		t.Errorf("got last record %+v, want the end of the run at 20ms", end)
	}
	if !c.Server(3).Busy() || c.Server(2).Busy() {
		t.Errorf("Busy() = %v for n3 and %v for n2, want true only for n3, which panicked",
			c.Server(3).Busy(), c.Server(2).Busy())
	}
	c.Upcoming() // must work after a panic
}

// TestUpcoming_ListsMessagesInFlightInOrder checks that Upcoming lists exactly the messages in
// flight, in order. Messages in the inbox of a paused server come first.
func TestUpcoming_ListsMessagesInFlightInOrder(t *testing.T) {
	config := defaultWorld(with(on(record.Pause, 2, 20*ms, 60*ms)))
	whole, _ := run(t, config, 5)
	waited := 0
	for event := uint64(1); event < lastRecord(whole).Event; event++ {
		var c World
		records, _ := runUntil(&c, config, 5, afterEvent(event))
		inFlight := len(records.of(record.Sent)) - len(records.of(record.Lost)) -
			len(records.of(record.Delivered))
		upcoming := c.Upcoming()
		for i := range upcoming {
			u := &upcoming[i]
			if u.Kind == MessageArrives {
				inFlight--
			}
			if u.Queued {
				waited++
				continue
			}
			if u.At < c.Now() {
				t.Fatalf("event %d: got upcoming %+v, want none before the current time %v", event, u, c.Now())
			}
		}
		if inFlight != 0 {
			t.Fatalf("event %d: messages in flight minus those in Upcoming() = %d, want 0", event, inFlight)
		}
		inOrder := slices.IsSortedFunc(upcoming, func(a, b Upcoming) int { return int(a.At - b.At) })
		if !inOrder {
			t.Fatalf("event %d: Upcoming() = %+v, want it sorted by time", event, upcoming)
		}
	}
	if waited == 0 {
		t.Error("got no message queued in an inbox, want some")
	}
}
