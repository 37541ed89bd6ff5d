package client_test

import (
	"slices"
	"strings"
	"testing"

	"raftkv/kv"
	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/record"
)

// retryConfig returns a configuration for clients that retry after one second.
func retryConfig(requests uint32) *client.Config {
	c := config(requests, client.Mix{Put: 1})
	c.Retry = vtime.Second
	return c
}

// receive passes an outcome, without a leader hint, to the current attempt of the open request.
func (c *testClient) receive(outcome record.Outcome) record.Outcome {
	return c.HandleOutcome(outcome, raft.None)
}

// withSession returns a client whose session was opened by entry 7.
func withSession(t *testing.T, config *client.Config) *testClient {
	t.Helper()
	c := newClient(1, config, 1)
	opening := c.Begin()
	if !opening.OpensSession() || opening.Session != 0 || opening.Command != (kv.Command{Op: kv.OpenSession}).Encode() {
		t.Fatalf("the first request is %+v, want to open a session", opening)
	}
	c.Lane.End(c.receive(record.OK), 7)
	return c
}

func TestRequestsAreNumberedInTheirSession(t *testing.T) {
	c := withSession(t, retryConfig(4))
	wantIn := func(number uint32, session raft.Index, sequence uint64) {
		t.Helper()
		r := c.Begin()
		command, err := kv.Decode(r.Command)
		if err != nil || r.Operation.Number != number || r.Session != session || r.Sequence != sequence ||
			command.Session != uint64(session) || command.Sequence != sequence {
			t.Fatalf("request %+v, command %+v (%v), want %d in session %d as %d",
				r, command, err, number, session, sequence)
		}
	}
	wantIn(2, 7, 1)
	c.Lane.End(record.OK, 9)
	wantIn(3, 7, 2)
	c.Lane.End(record.Unknown, 0) // the session stays open, and the sequence number is not reused
	wantIn(4, 7, 3)
	if outcome := c.receive(record.NoSession); outcome != record.NoSession {
		t.Fatalf("first attempt: got outcome %v, want %v", outcome, record.NoSession)
	}
	c.Lane.End(record.NoSession, 0)
	if r := c.Begin(); !r.OpensSession() || r.Operation.Number != 5 {
		t.Fatalf("after the session expired: got %+v, want request 5 to open a session", r)
	}
	c.Lane.End(c.receive(record.OK), 20)
	wantIn(6, 20, 1)
}

// TestSession_ReopeningDoesNotChangeRequests checks that a client generates the same requests no
// matter how often it has to open a session.
func TestSession_ReopeningDoesNotChangeRequests(t *testing.T) {
	plain := allRequests(newClient(1, config(20, evenMix), 5))
	persistent := config(20, evenMix)
	persistent.Retry = vtime.Second
	c := newClient(1, persistent, 5)
	var asked []client.Request
	for c.Remaining() > 0 {
		r := c.Begin()
		if r.OpensSession() {
			c.Lane.End(record.OK, 3)
			continue
		}
		asked = append(asked, r)
		c.receive(record.NoSession) // the session expires after every request
		c.Lane.End(record.NoSession, 0)
	}
	if summarize(asked) != summarize(plain) {
		t.Errorf("got requests %s, want %s", summarize(asked), summarize(plain))
	}
}

func TestLane_FinalOutcomeAfterRetriesAndDuplicates(t *testing.T) {
	type event func(*testClient) record.Outcome
	hear := func(o record.Outcome) event { return func(c *testClient) record.Outcome { return c.receive(o) } }
	again := func(c *testClient) record.Outcome { c.Retry(); return 0 }
	copied := func(c *testClient) record.Outcome { c.NoteDuplicate(); return 0 }
	giveUp := func(c *testClient) record.Outcome { return c.GiveUp() }
	refusal := hear(record.Rejected)
	silence := hear(record.Unknown)
	for _, test := range []struct {
		name   string
		events []event
		want   record.Outcome
	}{
		{"a response", []event{hear(record.KeyExists)}, record.KeyExists},
		{"a response after retries", []event{silence, again, refusal, again, hear(record.OK)}, record.OK},
		{"a response during backoff", []event{silence, hear(record.OK)}, record.OK},
		{"rejected once", []event{refusal, giveUp}, record.Rejected},
		{"rejected each time", []event{refusal, again, refusal, again, refusal, giveUp}, record.Rejected},
		{"first attempt pending", []event{giveUp}, record.Unknown},
		{"retry pending", []event{refusal, again, giveUp}, record.Unknown},
		{"timeout, then rejection", []event{silence, again, refusal, giveUp}, record.Unknown},
		{"rejection, then timeout", []event{refusal, again, silence, giveUp}, record.Unknown},
		{"duplicated, then rejected", []event{copied, refusal, giveUp}, record.Unknown},
		{"duplicated, then rejected twice", []event{copied, refusal, again, refusal, giveUp}, record.Unknown},
		{"no session", []event{hear(record.NoSession)}, record.NoSession},
		{"superseded", []event{hear(record.Superseded)}, record.Superseded},
		{"no session after a timeout", []event{silence, again, hear(record.NoSession)}, record.Unknown},
		{"no session, late", []event{silence, hear(record.NoSession)}, record.Unknown},
		{"no session after a rejection", []event{refusal, again, hear(record.NoSession)}, record.Unknown},
		{"no session for a duplicate", []event{copied, hear(record.NoSession)}, record.Unknown},
	} {
		c := withSession(t, retryConfig(1))
		c.Begin()
		var got record.Outcome
		for i, e := range test.events {
			if got != 0 {
				t.Errorf("%s: got outcome %v before event %d, want none yet", test.name, got, i)
			}
			got = e(c)
		}
		if got != test.want {
			t.Errorf("%s: got outcome %v, want %v", test.name, got, test.want)
		}
	}
}

// TestLane_IgnoresRejectionOfEarlierAttempt checks that a lane ignores a late rejection of an
// earlier attempt, but accepts a result for any attempt.
func TestLane_IgnoresRejectionOfEarlierAttempt(t *testing.T) {
	c := withSession(t, retryConfig(2))
	number := c.Begin().Operation.Number
	wantHeeds := func(when string, attempt uint32, heeds ...record.Outcome) {
		t.Helper()
		for outcome := record.OK; outcome <= record.Superseded; outcome++ {
			if got := c.Accepts(number, attempt, outcome); got != slices.Contains(heeds, outcome) {
				t.Errorf("%s: Accepts(%v of attempt %d) = %v, want %v", when, outcome, attempt, got, !got)
			}
			if c.Accepts(number+1, attempt, outcome) || c.Accepts(0, attempt, outcome) {
				t.Errorf("%s: accepted an outcome of another request, want it ignored", when)
			}
		}
	}
	answers := []record.Outcome{
		record.OK, record.KeyExists, record.KeyMissing, record.NoSession, record.Superseded,
	}
	everything := append([]record.Outcome{record.Rejected, record.Unknown}, answers...)
	wantHeeds("at first", 1, everything...)
	c.receive(record.Unknown)
	wantHeeds("during backoff", 1, answers...)
	if !c.IsBackingOff(number) || c.IsBackingOff(number+1) || c.IsBackingOff(0) {
		t.Errorf("IsBackingOff() = %v for the open request, %v for the next, and %v for 0, want true, false, false",
			c.IsBackingOff(number), c.IsBackingOff(number+1), c.IsBackingOff(0))
	}
	c.Retry()
	wantHeeds("after a retry, for attempt 1", 1, answers...)
	wantHeeds("after a retry", 2, everything...)
	c.Lane.End(record.OK, 0)
	wantHeeds("at the end", 2)
	if c.IsBackingOff(number) || c.Open() != 0 || c.Attempt() != 0 {
		t.Errorf("after End: IsBackingOff() = %v, Open() = %d, Attempt() = %d, want false, 0, 0",
			c.IsBackingOff(number), c.Open(), c.Attempt())
	}
}

func TestChooseServer_FollowsHintOrTriesAnotherServer(t *testing.T) {
	c := retryConfig(100)
	c.Route = client.Discover
	l := newClient(1, c, 1)
	counts := map[raft.ServerID]int{}
	for range 100 { // the first server is random
		l.Server = raft.None
		l.ChooseServer(l.Lane, raft.Servers(5))
		counts[l.Server]++
	}
	if len(counts) != 5 || counts[raft.None] > 0 {
		t.Errorf("got first servers %v, want each of the 5", counts)
	}
	l.Server = 3
	l.Begin()
	l.HandleOutcome(record.Rejected, 5)
	l.ChooseServer(l.Lane, raft.Servers(5))
	if l.Server != 5 {
		t.Errorf("after a hint: got server %v, want n5", l.Server)
	}
	l.Retry()
	for _, reply := range []struct {
		outcome record.Outcome
		hint    raft.ServerID
	}{{record.Rejected, raft.None}, {record.Rejected, 5}, {record.Unknown, raft.None}} {
		l.Server = 5
		clear(counts)
		for range 100 {
			l.Retry()
			l.HandleOutcome(reply.outcome, reply.hint)
			l.ChooseServer(l.Lane, raft.Servers(5))
			counts[l.Server]++
			l.Server = 5
		}
		if len(counts) != 4 || counts[5] > 0 || counts[raft.None] > 0 {
			t.Errorf("%+v from n5: got servers %v, want the other four", reply, counts)
		}
	}
	l.Server = raft.None
	if true { // with one server, the client must choose it again
		l.ChooseServer(l.Lane, raft.Servers(1))
	}
	if l.Server != 1 {
		t.Errorf("cluster of one: got server %v, want n1", l.Server)
	}
}

// TestReadsAnywhere_SendsOnlyReadsToRandomServers checks that reads go to random servers, while
// writes stay with the server that accepted the last write.
func TestReadsAnywhere_SendsOnlyReadsToRandomServers(t *testing.T) {
	c := config(200, client.Mix{Put: 1, Get: 1})
	c.ReadsAnywhere = true
	l := newClient(1, c, 1)
	l.Server = 2
	asked := map[raft.ServerID]int{}
	for range 200 {
		l.ChooseServer(l.Lane, raft.Servers(3))
		if l.Begin().Operation.Action == record.Get {
			asked[l.Server]++
		} else if l.Server != 2 {
			t.Fatalf("got a write to %v, want n2", l.Server)
		}
		l.End(record.OK)
	}
	if len(asked) != 3 || min(asked[1], asked[2], asked[3]) < 20 {
		t.Errorf("got reads per server %v, want at least 20 for each of 3", asked)
	}
}

func TestChooseServer_DoesNothingWithKnownLeaderRoute(t *testing.T) {
	l := newClient(1, retryConfig(2), 1)
	l.ChooseServer(l.Lane, raft.Servers(5))
	if l.Server != raft.None {
		t.Errorf("got server %v, want none", l.Server)
	}
	l.Server = 2
	l.Begin()
	l.HandleOutcome(record.Rejected, 4)
	if l.Server != raft.None {
		t.Errorf("after a rejection with a hint: got server %v, want none", l.Server)
	}
}

func TestAScriptIsFollowed(t *testing.T) {
	c := config(9, evenMix)
	c.Script = []client.Scripted{
		{At: 50, Client: 2, Action: record.Put, Key: "x", Value: "1", Via: 4},
		{At: 10, Client: 1, Action: record.Get, Key: "y"},
		{At: 20, Client: 2, Action: record.Delete, Key: "x"},
	}
	l := newClient(2, c, 1)
	if l.Remaining() != 2 || c.RequestsOf(1) != 1 || c.RequestsOf(3) != 0 {
		t.Errorf("clients 1, 2, and 3 have %d, %d, and %d requests, want 1, 2, and 0",
			c.RequestsOf(1), l.Remaining(), c.RequestsOf(3))
	}
	c.Others = true
	if c.RequestsOf(2) != 2 || c.RequestsOf(3) != 9 {
		t.Errorf("with Others: clients 2 and 3 have %d and %d requests, want 2 and 9",
			c.RequestsOf(2), c.RequestsOf(3))
	}
	c.Others = false
	if got := l.Client.Think(20); got != 30 {
		t.Errorf("Think(20) = %v, want 30ns", got)
	}
	l.ChooseServer(l.Lane, raft.Servers(5))
	if l.Server != 4 {
		t.Errorf("got server %v, want n4", l.Server)
	}
	if o := l.Begin().Operation; o.String() != "put x=1" || o.Number != 1 {
		t.Errorf("got %v with number %d, want put x=1 with number 1", o.String(), o.Number)
	}
	l.End(record.OK)
	if got := l.Client.Think(60); got != 0 {
		t.Errorf("overdue request: Think(60) = %v, want 0", got)
	}
	l.ChooseServer(l.Lane, raft.Servers(5))
	if l.Server != 4 {
		t.Errorf("after a response from n4: got server %v, want n4", l.Server)
	}
	if o := l.Begin().Operation; o.String() != "delete x" || o.Number != 2 || l.Remaining() != 0 {
		t.Errorf("got %v with number %d and %d remaining, want delete x, 2, and 0",
			o.String(), o.Number, l.Remaining())
	}
	if other := newClient(3, c, 1); other.Remaining() != 0 {
		t.Errorf("unscripted client has %d requests, want 0", other.Remaining())
	}
}

// TestScript_ViaAppliesOnlyToFirstAttempt checks that the server that a script names for a
// request is used only for the first attempt. It must not be used to open the session or to retry.
func TestScript_ViaAppliesOnlyToFirstAttempt(t *testing.T) {
	c := retryConfig(0)
	c.Script = []client.Scripted{{Client: 1, Action: record.Get, Key: "y", Via: 4}}
	l := newClient(1, c, 1)
	l.ChooseServer(l.Lane, raft.Servers(5))
	if l.Server != raft.None {
		t.Errorf("opening a session: got server %v, want none", l.Server)
	}
	l.Server = 2
	l.Begin()
	l.Lane.End(l.receive(record.OK), 3)
	l.ChooseServer(l.Lane, raft.Servers(5))
	if l.Server != 4 {
		t.Errorf("first attempt: got server %v, want n4", l.Server)
	}
	l.Begin()
	l.receive(record.Unknown)
	l.ChooseServer(l.Lane, raft.Servers(5))
	if l.Server != raft.None {
		t.Errorf("retry: got server %v, want none", l.Server)
	}
}

func TestOpenLoop_ArrivalsFollowGapDistribution(t *testing.T) {
	c := config(500, evenMix)
	c.Arrivals = client.Arrivals{Rate: 1, Gap: random.UniformBetween(100, 200)}
	var l client.Client
	l.Reset(1, c, 1)
	if !l.IsOpenLoop() {
		t.Fatal("IsOpenLoop() = false with arrivals, want true")
	}
	var sum vtime.Duration
	for number := uint32(0); ; number++ {
		gap, ok := l.Gap(0)
		if !ok {
			if number != 500 || l.Queued() != 500-c.LanesMax || l.Unsent(0) != 500 {
				t.Errorf("got %d arrivals, %d queued, and %d unsent, want 500, %d, and 500",
					number, l.Queued(), l.Unsent(0), 500-c.LanesMax)
			}
			break
		}
		if gap < 100 || gap > 200 {
			t.Fatalf("got a gap of %d, want 100 to 200", gap)
		}
		sum += gap
		l.Arrive(vtime.Time(sum))
	}
	if mean := sum / 500; mean < 145 || mean > 155 {
		t.Errorf("the mean gap is %d, want 150", mean)
	}
	if newClient(1, config(5, evenMix), 1).IsOpenLoop() {
		t.Error("IsOpenLoop() = true without arrivals, want false")
	}
}

func TestRequest_FollowsKeyCountSkewAndValueSize(t *testing.T) {
	c := config(3000, client.Mix{Put: 1})
	c.Keys, c.KeyCount, c.Skew = nil, 50, random.ZipfOf(50, 1000)
	c.ValueSize = random.UniformBetween(1, 12)
	counts := map[string]int{}
	lengths := map[int]int{}
	values := map[string]bool{}
	for _, r := range allRequests(newClient(3, c, 1)) {
		counts[r.Operation.Key]++
		v := r.Operation.Value
		name := strings.TrimRight(v, ".")
		if values[v] || !strings.HasPrefix(name, "c3-") || (len(v) > 12 && len(v) > len(name)) {
			t.Fatalf("got value %q, want a unique one that starts with c3- and is padded to at most 12 bytes",
				v)
		}
		values[v] = true
		lengths[len(v)]++
	}
	// Key k is expected 3000 / (4.499 k) times. The bounds are five standard deviations.
	if n := counts["k1"]; n < 540 || n > 790 {
		t.Errorf("k1: got %d of 3000 requests, want about 667", n)
	}
	if n := counts["k10"]; n < 30 || n > 105 {
		t.Errorf("k10: got %d of 3000 requests, want about 67", n)
	}
	if len(counts) > 50 || counts["k0"] > 0 || counts["k51"] > 0 || len(lengths) < 5 {
		t.Errorf("got keys %v and value lengths %v, want only k1 to k50 and at least 5 lengths",
			counts, lengths)
	}
	c.Skew = nil
	clear(counts)
	for _, r := range allRequests(newClient(3, c, 1)) {
		counts[r.Operation.Key]++
	}
	if n := counts["k50"]; n < 25 || n > 100 || len(counts) != 50 {
		t.Errorf("got %d keys and %d requests for k50, want 50 and about 60", len(counts), n)
	}
}

func TestBurstsPostponeRequests(t *testing.T) {
	for _, c := range []struct {
		now         vtime.Time
		think, want vtime.Duration
	}{{0, 9, 9}, {0, 10, 40}, {25, 0, 15}, {39, 1, 1}, {45, 20, 35}} {
		var one client.Client
		one.Reset(1, &client.Config{
			Requests: 1, ThinkTime: random.Constantly(int64(c.think)), BurstLength: 10, BurstPause: 30,
		}, 1)
		if got := one.Think(c.now); got != c.want {
			t.Errorf("at %d with a think time of %d: got a delay of %d, want %d", c.now, c.think, got, c.want)
		}
	}
}

func TestBackoffCountsTheFailuresOfOneRequest(t *testing.T) {
	config := retryConfig(2)
	config.RetryMax = vtime.Minute
	c := withSession(t, config)
	for range 2 {
		c.Begin()
		for _, longest := range []vtime.Duration{vtime.Second, 2 * vtime.Second, 4 * vtime.Second} {
			c.receive(record.Rejected)
			if got := c.Client.RetryDelay(c.Lane); got < longest/2 || got > longest {
				t.Errorf("attempt %d: the delay is %v, want %v to %v", c.Attempt(), got, longest/2, longest)
			}
			c.Retry()
			c.HandleOutcome(record.Rejected, 2) // a redirect
			c.Retry()
		}
		c.Lane.End(record.OK, 0)
	}
}
