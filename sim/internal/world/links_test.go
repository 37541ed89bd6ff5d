package world

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// trip is one delivery of a message, with the time when it was sent.
type trip struct {
	sent      vtime.Time
	delivered record.Record
}

// trips returns the deliveries of a run, in order, and the messages sent on each link, in order.
func (s trace) trips() (trips []trip, sent map[[2]raft.ServerID]trace) {
	sent = map[[2]raft.ServerID]trace{}
	for _, r := range s.of(record.Sent, record.Delivered) {
		link := [2]raft.ServerID{r.Server, r.Peer}
		if r.Kind == record.Sent {
			sent[link] = append(sent[link], r)
		} else {
			trips = append(trips, trip{sent[link][r.Number-1].At, r})
		}
	}
	return trips, sent
}

// regions places n1, n2, and c1 in the region "us", and n3, n4, and c2 in "eu". n5 is in neither.
func regions(c *Config) {
	us := network.End{Region: "us"}
	eu := network.End{Region: "eu"}
	takes := func(d vtime.Duration) *random.Distribution {
		latency := constantly(d)
		return &latency
	}
	c.Network = network.Config{
		Link: network.Link{Latency: constantly(3 * ms)},
		Places: []network.Place{
			{Server: 1, Region: "us"}, {Server: 2, Region: "us"}, {Server: 3, Region: "eu"},
			{Server: 4, Region: "eu"}, {Client: 1, Region: "us"}, {Client: 2, Region: "eu"},
		},
		Differences: []network.Difference{
			{From: us, To: us, Latency: takes(ms)},
			{From: us, To: eu, Latency: takes(20 * ms)},
			{From: eu, To: us, Latency: takes(30 * ms)},
			{From: eu, To: eu, Latency: takes(2 * ms)},
		},
	}
}

// latencyIn returns the expected latency from one region to another.
func latencyIn(from, to string) vtime.Duration {
	switch from + " " + to {
	case "us us":
		return ms
	case "us eu":
		return 20 * ms
	case "eu us":
		return 30 * ms
	case "eu eu":
		return 2 * ms
	}
	return 3 * ms
}

func TestLatencyDependsOnTheRegions(t *testing.T) {
	serverIn := map[raft.ServerID]string{1: "us", 2: "us", 3: "eu", 4: "eu"}
	clientIn := map[uint32]string{1: "us", 2: "eu"}
	pairs := map[[2]raft.ServerID]bool{}
	clientMessages := 0
	for seed := range uint64(20) {
		config := defaultWorld(regions, with(crashOf(fault.Leader, 100*ms, 200*ms)))
		records, _ := run(t, config, seed)
		trips, _ := records.trips()
		for _, trip := range trips {
			from := trip.delivered.Server
			to := trip.delivered.Peer
			pairs[[2]raft.ServerID{from, to}] = true
			want := latencyIn(serverIn[from], serverIn[to])
			if got := trip.delivered.At.Sub(trip.sent); got != want {
				t.Fatalf("seed %d: from %v to %v takes %v, want %v", seed, from, to, got, want)
			}
		}
		began := map[uint32]record.Record{}
		for _, r := range records.of(record.Invoked, record.Proposed, record.Answered, record.Returned) {
			before := began[r.Client]
			began[r.Client] = r
			want := latencyIn(clientIn[r.Client], serverIn[r.Server])
			switch {
			case r.Kind == record.Proposed && before.Kind == record.Invoked:
			case r.Kind == record.Returned && before.Kind == record.Answered:
				want = latencyIn(serverIn[r.Server], clientIn[r.Client])
			default:
				continue
			}
			clientMessages++
			if got := r.At.Sub(before.At); got != want {
				t.Fatalf("seed %d: %v of client %d after %v, want %v", seed, r.Kind, r.Client, got, want)
			}
		}
	}
	if len(pairs) != 20 || clientMessages < 300 {
		t.Errorf("got %d links used and %d client messages, want 20 and at least 300",
			len(pairs), clientMessages)
	}
}

// TestBandwidth_QueuesMessagesOnSaturatedLink checks that heartbeats of 100 bytes every 20 ms
// saturate a link of 4,000 bytes per second. A message is transmitted after all earlier ones, and
// its latency starts when its transmission ends.
func TestBandwidth_QueuesMessagesOnSaturatedLink(t *testing.T) {
	const bandwidth = 4000
	narrow := func(c *Config) {
		c.Network.Link = network.Link{Latency: constantly(ms), Bandwidth: bandwidth}
		c.Server.Heartbeat = 20 * ms
	}
	records, _ := run(t, defaultWorld(narrow, lasting(3*vtime.Second)), 1)
	trips, sent := records.trips()
	wants := map[[2]raft.ServerID][]vtime.Time{}
	for link, messages := range sent {
		var free vtime.Time
		for _, r := range messages {
			bytes := headerBytes + entryBytes*vtime.Duration(r.Count) // entries without a command
			free = max(free, r.At).Add(bytes * vtime.Second / bandwidth)
			wants[link] = append(wants[link], free.Add(ms))
		}
	}
	late := 0
	for _, trip := range trips {
		r := &trip.delivered
		want := wants[[2]raft.ServerID{r.Server, r.Peer}][r.Number-1]
		if r.At != want {
			t.Fatalf("message %d from %v to %v arrives at %v, want %v", r.Number, r.Server, r.Peer, r.At, want)
		}
		if r.At.Sub(trip.sent) > 100*ms {
			late++
		}
	}
	if late < 50 {
		t.Errorf("%d of %d messages took over 100ms, want at least 50", late, len(trips))
	}
	// In three seconds, a link carries 12,000 bytes, which is 120 of the 150 heartbeats.
	if n := len(records.of(record.Delivered).where(func(r *record.Record) bool {
		return r.Server == 1 && r.Peer == 2
	})); n < 110 || n > 120 {
		t.Errorf("got %d deliveries from n1 to n2, want 110 to 120", n)
	}
}

func TestMessages_KeepOrderOnlyOnFIFOLinks(t *testing.T) {
	for _, fifo := range []bool{true, false} {
		jittery := func(c *Config) {
			c.Network.Link = network.Link{Latency: between(0, 60*ms), FIFO: fifo,
				Loss: random.One / 20, Duplicate: random.One / 10}
			c.Server.Heartbeat = 10 * ms
		}
		overtaken := 0
		for seed := range uint64(10) {
			records, _ := run(t, defaultWorld(jittery, lasting(vtime.Second)), seed)
			last := map[[2]raft.ServerID]uint64{}
			for _, r := range records.of(record.Delivered) {
				link := [2]raft.ServerID{r.Server, r.Peer}
				if r.Number < last[link] {
					overtaken++
				}
				last[link] = r.Number
			}
		}
		if (fifo && overtaken > 0) || (!fifo && overtaken < 100) {
			t.Errorf("fifo %v: got %d reordered messages, want 0 with FIFO and at least 100 without",
				fifo, overtaken)
		}
	}
}

func TestMessageSizes(t *testing.T) {
	m := raft.Message{Entries: []raft.Entry{{Command: "12345"}, {}, {Command: "1"}}}
	request := clientEvent{kind: RequestArrives, request: server.Request{Command: "1234567"}}
	answer := clientEvent{kind: ResponseArrives, request: request.request, value: "abc"}
	for what, weights := range map[string][2]uint64{
		"empty message":     {messageBytes(&raft.Message{}), 100},
		"three entries":     {messageBytes(&m), 100 + 3*20 + 6},
		"a request":         {request.bytes(), 107},
		"a response":        {answer.bytes(), 103},
		"an empty response": {(&clientEvent{kind: ResponseArrives}).bytes(), 100},
	} {
		if weights[0] != weights[1] {
			t.Errorf("%s: got %d bytes, want %d", what, weights[0], weights[1])
		}
	}
}

// TestBandwidth_DelaysClientRequests checks that the bandwidth of a link also delays client
// requests.
func TestBandwidth_DelaysClientRequests(t *testing.T) {
	narrow := func(c *Config) {
		c.Clients = 1
		c.Network.Link = network.Link{Latency: constantly(ms)}
		c.Network.Places = []network.Place{{Client: 1, Region: "far"}}
		slow := uint64(1000)
		c.Network.Differences = []network.Difference{
			{From: network.End{Region: "far"}, To: network.End{Server: 1}, Bandwidth: &slow},
		}
	}
	records, _ := run(t, defaultWorld(narrow), 1)
	var invoked record.Record
	for _, r := range records.of(record.Invoked, record.Proposed) {
		if r.Kind == record.Invoked {
			invoked = r
			continue
		}
		// A request consists of a 100-byte header and a command of at most 100 bytes.
		if took := r.At.Sub(invoked.At); took < 101*ms || took > 201*ms {
			t.Errorf("request arrived after %v, want 101ms to 201ms", took)
		}
	}
	if len(records.of(record.Proposed)) != 5 {
		t.Errorf("%d requests arrived, want 5", len(records.of(record.Proposed)))
	}
}
