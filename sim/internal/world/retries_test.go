package world

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

// retrying makes clients retry and discover the leader themselves.
func retrying(c *Config) {
	c.Client.Timeout = 100 * ms
	c.Client.Retry = 20 * ms
	c.Client.Route = client.Discover
}

func (s trace) ofRequest(number, operation uint32) trace {
	return s.where(func(r *record.Record) bool {
		return r.Client == number && r.Operation == operation
	})
}

// TestRetry_ExecutesOnceDespiteLossAndDuplication checks that with retries every request eventually
// gets a response and is executed exactly once, despite loss and duplication.
func TestRetry_ExecutesOnceDespiteLossAndDuplication(t *testing.T) {
	for seed := range uint64(50) {
		config := defaultWorld(retrying, func(c *Config) {
			c.Network.Loss = random.One / 5
			c.Network.Duplicate = random.One / 3
		})
		records, ending := run(t, config, seed)
		wantEnding(t, ending, record.Settled)
		for _, r := range records.of(record.Returned) {
			if !r.Outcome.Answered() {
				t.Fatalf("seed %d: got %+v, want a result from the store", seed, r)
			}
		}
		done := map[uint64]raft.Index{}
		for _, r := range records.of(record.Applied) {
			if first := done[r.Digest]; r.Success && first != 0 && first != r.Index {
				t.Fatalf("seed %d: request executed at indexes %d and %d, want once", seed, first, r.Index)
			} else if r.Success {
				done[r.Digest] = r.Index
			}
		}
		if len(done) != 15 || len(records.of(record.Retried)) == 0 {
			t.Fatalf("seed %d: got %d executed requests and %d retries, want 15 and some retries",
				seed, len(done), len(records.of(record.Retried)))
		}
	}
}

// TestRequest_IsProposedOrRejectedOncePerDelivery checks that each time a request or its duplicate
// is delivered, the server proposes or rejects it exactly once. The resulting record must identify
// the delivery.
func TestRequest_IsProposedOrRejectedOncePerDelivery(t *testing.T) {
	type delivery struct {
		client, operation, copy uint32
		attempt                 uint64
		server                  raft.ServerID
	}
	config := defaultWorld(retrying, func(c *Config) {
		c.Network.Loss = random.One / 5
		c.Network.Duplicate = random.One / 3
		c.Faults = []fault.Fault{crashOf(fault.Leader, 100*ms, 50*ms), crashOf(fault.Leader, 400*ms, 50*ms)}
		c.Client.ThinkTime = constantly(50 * ms)
	})
	refused := 0
	copies := 0
	later := 0
	for seed := range uint64(20) {
		records, _ := run(t, config, seed)
		seen := map[delivery]bool{}
		for _, r := range records {
			if r.Kind != record.Proposed && r.Kind != record.Refused {
				continue
			}
			d := delivery{r.Client, r.Operation, r.Count, r.Number, r.Server}
			if seen[d] {
				t.Fatalf("seed %d: got a second record for one delivery, want one: %+v", seed, r)
			}
			seen[d] = true
			copies += int(r.Count)
			later += int(min(r.Number, 1))
			if r.Kind == record.Refused {
				refused++
			}
		}
	}
	if refused == 0 || copies == 0 || later == 0 {
		t.Errorf("got %d rejections, %d duplicates, and %d retries, want some of each", refused, copies, later)
	}
}

// TestRetry_FollowsLeaderHint checks that a client retries at the server named in the leader
// hint of a rejection.
func TestRetry_FollowsLeaderHint(t *testing.T) {
	config := defaultWorld(retrying, func(c *Config) { c.Client.ThinkTime = constantly(50 * ms) })
	hints := 0
	for seed := range uint64(20) {
		records, _ := run(t, config, seed)
		for _, refused := range records.of(record.Refused) {
			next := records.ofRequest(refused.Client, refused.Operation).where(
				func(r *record.Record) bool { return r.Kind == record.Retried && r.At > refused.At })
			if refused.Peer == raft.None || len(next) == 0 {
				continue
			}
			hints++
			if next[0].Server != refused.Peer {
				t.Fatalf("seed %d: after a rejection by %v, the client retried at %v, want the hinted %v",
					seed, refused.Server, next[0].Server, refused.Peer)
			}
		}
	}
	if hints < 20 {
		t.Errorf("got %d rejections with a leader hint, want at least 20", hints)
	}
}

// TestRetry_EndsAsRejectedIfAllAttemptsAreRejected checks that a request ends as Rejected, not
// Unknown, if all its attempts were rejected. The cluster has no leader, so every server rejects
// it.
func TestRetry_EndsAsRejectedIfAllAttemptsAreRejected(t *testing.T) {
	config := defaultWorld(retrying,
		func(c *Config) {
			c.Clients = 1
			c.Duration = vtime.Second
			c.Server.Heartbeat, c.Server.ElectionTimeout = 0, constantly(0)
			c.Client.GiveUp = 290 * ms
			c.Network.Latency = constantly(5 * ms)
			c.Client.Script = []client.Scripted{
				{Client: 1, Action: record.Put, Key: "a", Value: "1"},
				{At: instant(500 * ms), Client: 1, Action: record.Put, Key: "b", Value: "1", Via: 3},
			}
		},
		with(on(record.Crash, 1, 400*ms, 50*ms)))
	records, ending := run(t, config, 1)
	wantEnding(t, ending, record.TimeUp) // n1 never relearns the commit index
	last := records.of(record.Returned)[2]
	if last.Outcome != record.Rejected || last.At != instant(790*ms) {
		t.Errorf("got %+v, want a rejection at 790ms", last)
	}
	asked := records.ofRequest(1, last.Operation).of(record.Invoked, record.Retried)
	if len(asked) < 3 || asked[0].Server != 3 || asked[0].At != instant(500*ms) {
		t.Errorf("got attempts %+v, want at least 3, the first to n3 at 500ms", asked)
	}
}

// TestScript_SendsOneRequestAtATimeWhenDue checks that a scripted client sends one request at a
// time, and none before it is due.
func TestScript_SendsOneRequestAtATimeWhenDue(t *testing.T) {
	config := defaultWorld(func(c *Config) {
		c.Clients = 2
		c.Client.Script = []client.Scripted{
			{At: instant(100 * ms), Client: 1, Action: record.Put, Key: "a", Value: "1", Via: 1},
			{At: instant(101 * ms), Client: 1, Action: record.Get, Key: "a", Via: 2},
			{At: instant(102 * ms), Client: 2, Action: record.Get, Key: "b", Via: 1},
			{At: instant(400 * ms), Client: 1, Action: record.Delete, Key: "a", Via: 1},
		}
	})
	records, ending := run(t, config, 1)
	wantEnding(t, ending, record.Settled)
	invoked := records.byClient(1).of(record.Invoked)
	returned := records.byClient(1).of(record.Returned)
	if len(invoked) != 3 || len(records.byClient(2).of(record.Invoked)) != 1 {
		t.Fatalf("clients 1 and 2 sent %d and %d requests, want 3 and 1",
			len(invoked), len(records.byClient(2).of(record.Invoked)))
	}
	if invoked[0].At != instant(100*ms) || invoked[1].At != returned[0].At || invoked[2].At != instant(400*ms) {
		t.Errorf("got requests at %v, %v, and %v, want 100ms, %v (the first response), and 400ms",
			invoked[0].At, invoked[1].At, invoked[2].At, returned[0].At)
	}
	if invoked[1].Server != 2 || returned[1].Outcome != record.Rejected || returned[2].Outcome != record.OK {
		t.Errorf("got %+v, then %+v; want a rejection by n2, then ok", returned[1], returned[2])
	}
}

// TestOpenLoop checks that open-loop requests are issued without waiting for responses. While there
// is no leader, LanesMax requests are outstanding, and the rest are queued until one of those ends.
func TestOpenLoop(t *testing.T) {
	var c World
	config := defaultWorld(func(c *Config) {
		c.Clients = 1
		c.Client.Requests = 20
		c.Client.Arrivals = client.Arrivals{Rate: 100_000, Gap: constantly(10 * ms)}
		c.Client.LanesMax = 4
		c.Network.Latency = constantly(20 * ms)
	})
	var open, most int
	tail := record.NewTail(1000)
	c.Reset(config, 1, func(r *record.Record) {
		tail.Observe(r)
		switch r.Kind {
		case record.Invoked:
			open++
		case record.Returned:
			open--
		}
		most = max(most, open)
	})
	c.RunUntil(Stop{Kind: AfterInstant, At: instant(75 * ms)})
	view := c.Client(1)
	if view.Remaining() != 16 || view.Queued() != 3 || len(view.Lanes) != 4 || view.Lanes[3].Open() == 0 {
		t.Errorf("client after 75ms: got %+v, want 4 open lanes, 3 queued requests, and 16 remaining", view)
	}
	wantEnding(t, c.Run(), record.Settled)
	if most != 4 || len(tail.Operations()) != 20 {
		t.Errorf("%d requests were open at once, of %d; want 4 of 20", most, len(tail.Operations()))
	}
	for i, o := range tail.Operations() {
		if o.Number != uint32(i+1) || !o.Outcome.Answered() {
			t.Errorf("request %d is %+v, want that number and a result from the store", i+1, o)
		}
	}
}

// TestOnlyRequestsInSessionsAreDuplicated checks that the network duplicates a client's messages
// only if the client retries, regardless of the duplication rate.
func TestOnlyRequestsInSessionsAreDuplicated(t *testing.T) {
	for _, retry := range []vtime.Duration{0, vtime.Second} {
		config := defaultWorld(func(c *Config) {
			c.Network.Duplicate = random.One
			c.Client.Retry = retry
		})
		records, ending := run(t, config, 1)
		wantEnding(t, ending, record.Settled)
		came := len(records.of(record.Proposed))
		if asked := len(records.of(record.Invoked, record.Retried)); (came > asked) != (retry > 0) {
			t.Errorf("retry %v: got %d proposals for %d attempts, want duplicates only with retries",
				retry, came, asked)
		}
	}
}
