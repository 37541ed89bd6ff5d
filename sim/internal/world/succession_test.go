package world

import (
	"slices"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

// challenged returns a world whose first leader is isolated after a second, until after the next
// election.
func challenged(changes ...func(*Config)) *Config {
	return defaultWorld(append([]func(*Config){
		with(on(record.Isolate, 1, vtime.Second, vtime.Second)), lasting(3 * vtime.Second),
		func(c *Config) {
			c.Clients = 4
			c.Client.Route = client.Challenge
			c.Client.Requests = 200
			c.Client.ThinkTime = constantly(30 * ms)
			c.Client.Timeout = 200 * ms
		},
	}, changes...)...)
}

// TestLeaderGuess compares the guess with the real leader of raftkv/raft, once that leader has had
// an election timeout to show itself.
func TestLeaderGuess(t *testing.T) {
	for seed := range uint64(20) {
		records, _ := run(t, challenged(), seed)
		guess := newLeaderGuess(5, 150*ms)
		wrong := 0
		compared := 0
		var elected record.Record
		for _, r := range records {
			guess.observe(&r)
			if r.Kind == record.BecameLeader {
				elected = r
			}
			isElecting := r.At > instant(vtime.Second) && elected.Server == 1
			if elected.Kind == 0 || isElecting || r.At < elected.At.Add(150*ms) {
				continue
			}
			compared++
			if guess.leader != elected.Server {
				wrong++
			}
		}
		if compared == 0 || wrong > compared/20 {
			t.Errorf("seed %d: the guess is wrong at %d of %d records, want at most 5%%", seed, wrong, compared)
		}
	}
}

func TestChallengers_SendRequestsToOldAndNewLeader(t *testing.T) {
	records, _ := run(t, challenged(), 1)
	elected := records.of(record.BecameLeader)[1]
	requests := map[uint32][]record.Record{}
	for _, r := range records.of(record.Invoked) {
		if r.At >= elected.At {
			requests[r.Client] = append(requests[r.Client], r)
		}
	}
	writes := requests[client.Writer]
	reads := requests[client.Reader]
	for _, r := range slices.Concat(writes, reads) {
		if r.Server != elected.Server {
			t.Errorf("c%d sends a request to %v, want the new leader %v", r.Client, r.Server, elected.Server)
		}
	}
	if len(writes) == 0 || len(reads) == 0 || reads[0].Action != record.Get || reads[0].At != elected.At {
		t.Fatalf("got %d writes and the reads %v, want some writes and a get at the time of the election",
			len(writes), reads)
	}
	readsChange := func(r record.Record) bool {
		return r.Action == record.Get && r.Server == 1 && r.At > writes[0].At
	}
	if got := requests[client.Straggler]; len(got) != 3 || !slices.ContainsFunc(got, readsChange) {
		t.Errorf("the straggler sends %v, want three requests, among them a get to n1", got)
	}
}

// TestIdleChallengersDoNotDelayTheEnd checks that the requests that they never send do not count as
// outstanding.
func TestIdleChallengersDoNotDelayTheEnd(t *testing.T) {
	records, ending := run(t, challenged(func(c *Config) { c.Duration = vtime.Minute }), 1)
	if end := records[len(records)-1]; ending != record.Settled || end.Count != 0 {
		t.Errorf("got ending %q with %d requests left, want %q with 0", ending, end.Count, record.Settled)
	}
}

// TestChurn checks that the pattern keeps replacing the leader, and that its faults are ordinary: a
// world that lists them has the same run.
func TestChurn(t *testing.T) {
	for seed := range deeptest.Of[uint64](8, 30) {
		plan := &fault.Plan{Every: between(30*ms, 200*ms), Lasts: between(300*ms, 750*ms), Majority: true}
		plan.Kinds[fault.Churn], plan.Kinds[record.Crash], plan.Kinds[record.TransferLeader] = 8, 1, 1
		config := challenged(func(c *Config) { c.Duration, c.Faults, c.Nemesis = 6*vtime.Second, nil, plan })
		var w World
		records, _ := runIn(t, &w, config, seed)
		if leaders := len(records.of(record.BecameLeader)); leaders < 3 {
			t.Errorf("seed %d: %d leaders, want at least 3", seed, leaders)
		}
		listed := *config
		listed.Nemesis = nil
		for i := range w.faults.Len() {
			listed.Faults = append(listed.Faults, *w.faults.Fault(i))
		}
		if again, _ := run(t, &listed, seed); !slices.Equal(again, records) {
			t.Errorf("seed %d: the run differs if its faults are listed", seed)
		}
	}
}
