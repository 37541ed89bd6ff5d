package client_test

import (
	"fmt"
	"reflect"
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

func config(requests uint32, mix client.Mix) *client.Config {
	return &client.Config{
		Keys:      []string{"a", "b", "c"},
		Requests:  requests,
		ThinkTime: random.UniformBetween(3, 7),
		Timeout:   vtime.Second,
		Mix:       mix,
	}
}

var evenMix = client.Mix{Put: 1, Get: 1, Delete: 1}

// testClient is a closed-loop client together with its only lane.
type testClient struct {
	client.Client
	*client.Lane
}

func newClient(number uint32, config *client.Config, seed uint64) *testClient {
	c := new(testClient)
	c.Reset(number, config, seed)
	return c
}

func (c *testClient) Reset(number uint32, config *client.Config, seed uint64) {
	c.Client.Reset(number, config, seed)
	c.Lane = &c.Lanes[0]
}

func (c *testClient) Begin() client.Request { return *c.Client.Begin(c.Lane) }

func (c *testClient) Think() vtime.Duration { return c.Client.Think(0) }

func (c *testClient) End(outcome record.Outcome) { c.Lane.End(c.HandleOutcome(outcome, raft.None), 0) }

// allRequests makes a client complete all its requests and returns them.
func allRequests(c *testClient) (requests []client.Request) {
	for c.Remaining() > 0 {
		requests = append(requests, c.Begin())
		c.End(record.OK)
	}
	return requests
}

func countActions(requests []client.Request) (counts [4]int) {
	for _, r := range requests {
		counts[r.Operation.Action]++
	}
	return counts
}

func TestActionsFollowTheirWeights(t *testing.T) {
	const count = 6000
	for _, test := range []struct {
		mix  client.Mix
		want [4]int // counts per action, within five standard deviations
	}{
		{client.Mix{Put: 1}, [4]int{0, count, 0, 0}},
		{client.Mix{Get: 7}, [4]int{0, 0, count, 0}},
		{client.Mix{Delete: 1}, [4]int{0, 0, 0, count}},
		{evenMix, [4]int{0, 2000, 2000, 2000}},
		{client.Mix{Put: 3, Get: 2, Delete: 1}, [4]int{0, 3000, 2000, 1000}},
		{client.Mix{Put: 1, Delete: 1}, [4]int{0, 3000, 0, 3000}},
	} {
		got := countActions(allRequests(newClient(1, config(count, test.mix), 1)))
		for action, want := range test.want {
			slack := 190
			if want == 0 || want == count {
				slack = 0
			}
			if got[action] < want-slack || got[action] > want+slack {
				t.Errorf("%+v: got counts %v of none, put, get, and delete, want about %v",
					test.mix, got, test.want)
			}
		}
	}
}

func TestKeys_AreSampledUniformlyFromConfig(t *testing.T) {
	counts := map[string]int{}
	for _, r := range allRequests(newClient(1, config(3000, evenMix), 1)) {
		counts[r.Operation.Key]++
	}
	for _, key := range []string{"a", "b", "c"} {
		if counts[key] < 850 || counts[key] > 1150 {
			t.Errorf("key %s: got %d of 3000 requests, want about 1000", key, counts[key])
		}
	}
	if len(counts) != 3 {
		t.Errorf("got %d distinct keys, want 3: %v", len(counts), counts)
	}
}

// TestRequest_ActionAndKeyAreIndependent checks that the action and the key of a request are
// sampled independently.
func TestRequest_ActionAndKeyAreIndependent(t *testing.T) {
	counts := map[string]int{}
	for _, r := range allRequests(newClient(1, config(9000, evenMix), 1)) {
		counts[fmt.Sprint(r.Operation.Action, r.Operation.Key)]++
	}
	for pair, count := range counts {
		if count < 850 || count > 1150 {
			t.Errorf("%s: got %d of 9000 requests, want about 1000", pair, count)
		}
	}
	if len(counts) != 9 {
		t.Errorf("%d pairs of action and key, want 9", len(counts))
	}
}

// TestNoTwoPutsWriteTheSameValue checks that every put writes a unique value, so that a read
// identifies the put that it observed. A naive encoding would confuse request 11 of client 1 with
// request 1 of client 11.
func TestNoTwoPutsWriteTheSameValue(t *testing.T) {
	written := map[string]bool{}
	for number := uint32(1); number <= 120; number++ {
		for _, r := range allRequests(newClient(number, config(120, client.Mix{Put: 1}), 1)) {
			value := r.Operation.Value
			if value == "" || written[value] {
				t.Fatalf("client %d, request %d: got value %q, want a unique, nonempty value",
					number, r.Operation.Number, value)
			}
			written[value] = true
		}
	}
}

func TestRequest_CommandMatchesHistoryOperation(t *testing.T) {
	ops := map[record.Action]kv.Op{
		record.Put: kv.Put, record.Get: kv.Get, record.Delete: kv.Delete,
	}
	many := config(5000, evenMix) // fills many arena blocks; some values exceed a block
	many.ValueSize = random.UniformBetween(1, 5000)
	for i, r := range allRequests(newClient(7, many, 3)) {
		o := r.Operation
		command, err := kv.Decode(r.Command)
		if err != nil {
			t.Fatal(err)
		}
		if command != (kv.Command{Op: ops[o.Action], Key: o.Key, Value: o.Value}) {
			t.Errorf("got command %+v, want it to match the history's %v", command, o.String())
		}
		if o.Client != 7 || o.Number != uint32(i+1) || (o.Value != "") != (o.Action == record.Put) {
			t.Errorf("got %+v, want request %d of client 7, with a value only for a put", o, i+1)
		}
		if o.Invoked != 0 || o.Returned != 0 || o.Outcome != 0 || o.Event != 0 {
			t.Errorf("new request %d is %+v, want no times, outcome, or event", i+1, o)
		}
	}
}

// TestRequestsDependOnNothingButSeedAndNumber checks that a client's requests depend only on the
// seed and the client's number. Responses, the choice of servers, and calls to Think must not
// affect them.
func TestRequestsDependOnNothingButSeedAndNumber(t *testing.T) {
	want := allRequests(newClient(2, config(50, evenMix), 9))
	c := newClient(2, config(50, evenMix), 9)
	other := newClient(1, config(50, evenMix), 9)
	for i := range want {
		for range i % 3 {
			c.Think()
		}
		c.Server = raft.ServerID(i % 5)
		other.Begin()
		if got := c.Begin(); got != want[i] {
			t.Fatalf("request %d is %+v, want %+v", i+1, got, want[i])
		}
		c.End(record.Outcome(1 + i%5)) // the outcomes possible without a session
	}
	if reflect.DeepEqual(allRequests(newClient(2, config(50, evenMix), 10)), want) {
		t.Error("got the same requests with another seed, want different ones")
	}
	if summarize(allRequests(newClient(3, config(50, evenMix), 9))) == summarize(want) {
		t.Error("got the same requests from another client, want different ones")
	}
}

// summarize formats the actions and keys of requests, omitting their numbers.
func summarize(requests []client.Request) string {
	var b strings.Builder
	for _, r := range requests {
		fmt.Fprint(&b, r.Operation.Action, r.Operation.Key)
	}
	return b.String()
}

func TestThinkTimesFollowTheirDistribution(t *testing.T) {
	c := newClient(1, config(1000, evenMix), 1)
	var seen [8]int
	for c.Remaining() > 0 {
		think := c.Think()
		if c.Think() != think {
			t.Fatalf("second Think() = %v, want %v again", c.Think(), think)
		}
		seen[think]++
		c.Begin()
		c.End(record.OK)
	}
	if slices.Max(seen[:3]) != 0 || slices.Min(seen[3:]) < 120 {
		t.Errorf("got counts %v of think times 0 to 7ns, want a uniform distribution over 3 to 7", seen)
	}
}

func TestAClientHasOneRequestOpen(t *testing.T) {
	c := newClient(1, config(2, evenMix), 1)
	wantState(t, "new", c, 2, 0)
	first := c.Begin()
	wantState(t, "first request open", c, 1, 1)
	c.End(record.OK)
	wantState(t, "first request done", c, 1, 0)
	second := c.Begin()
	wantState(t, "second request open", c, 0, 2)
	c.End(record.Unknown)
	wantState(t, "done", c, 0, 0)
	if first.Operation.Number != 1 || second.Operation.Number != 2 {
		t.Errorf("got request numbers %d and %d, want 1 and 2", first.Operation.Number, second.Operation.Number)
	}
}

func wantState(t *testing.T, when string, c *testClient, left, open uint32) {
	t.Helper()
	if c.Remaining() != left {
		t.Errorf("%s: Remaining() = %d, want %d", when, c.Remaining(), left)
	}
	for number := range uint32(4) {
		if want := number == open && open != 0; c.Accepts(number, 1, record.Unknown) != want {
			t.Errorf("%s: request %d is open: %v, want %v", when, number, !want, want)
		}
	}
}

// TestClient_KeepsServerUntilRejectionOrTimeout checks that a client keeps using a server that
// responds, and drops it after a rejection or a timeout.
func TestClient_KeepsServerUntilRejectionOrTimeout(t *testing.T) {
	for outcome, want := range map[record.Outcome]raft.ServerID{
		record.OK: 4, record.KeyExists: 4, record.KeyMissing: 4,
		record.Rejected: raft.None, record.Unknown: raft.None,
	} {
		c := newClient(1, config(5, evenMix), 1)
		c.Server = 4
		c.Begin()
		if c.Server != 4 {
			t.Errorf("got server %v after Begin, want n4", c.Server)
		}
		c.End(outcome)
		if c.Server != want {
			t.Errorf("after outcome %v: got server %v, want %v", outcome, c.Server, want)
		}
	}
}

func TestAResetClientBehavesLikeANewOne(t *testing.T) {
	c := newClient(1, config(5, evenMix), 1)
	c.Begin()
	c.Server = 3
	c.Reset(2, config(9, evenMix), 6)
	if c.Server != raft.None || c.Remaining() != 9 || c.Open() != 0 {
		t.Errorf("after Reset: got server %v, %d remaining, and open request %d, want none, 9, and 0",
			c.Server, c.Remaining(), c.Open())
	}
	want := allRequests(newClient(2, config(9, evenMix), 6))
	if got := allRequests(c); !reflect.DeepEqual(got, want) {
		t.Errorf("after Reset: got requests %v, want %v as from a new client", got, want)
	}
}

// TestRequestsDoNotAllocate checks that a request causes no allocation on average, because commands
// and values share an arena.
func TestRequestsDoNotAllocate(t *testing.T) {
	for _, mix := range []client.Mix{{Put: 1}, {Get: 1}, {Delete: 1}} {
		c := newClient(1, config(1000, mix), 1)
		if n := testing.AllocsPerRun(100, func() {
			c.Think()
			c.Begin()
			c.End(record.OK)
		}); n != 0 {
			t.Errorf("%+v: a request allocates %v times, want 0", mix, n)
		}
	}
}
