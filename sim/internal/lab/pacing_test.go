package lab

import (
	"fmt"
	"slices"
	"testing"

	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// sendTimes runs a scenario, and returns the times at which each client sent or retried a request.
func sendTimes(t *testing.T, name string, set ...string) map[uint32][]vtime.Time {
	t.Helper()
	times := map[uint32][]vtime.Time{}
	r := new(Lab).Run(figureCase(t, name, set...).Scenario, 1, func(r *record.Record) {
		if r.Kind == record.Invoked || r.Kind == record.Retried {
			times[r.Client] = append(times[r.Client], r.At)
		}
	})
	if r.Status != Pass || len(times) == 0 {
		t.Fatalf("%v with %d clients: %+v", r.Status, len(times), r.Violation)
	}
	return times
}

func TestTimedClientsBeginOutOfStep(t *testing.T) {
	r := runFigure(t, "leases.toml")
	expectNear(t, "the throughput", throughputOf(r), 200.0/10, 0.02)
	_, failover := r.Numbers.WithoutLeader()
	expectNear(t, "the unavailability", inSeconds(r.Unavailable), inSeconds(failover), 0.2)
	if r.Status != Unmet {
		t.Errorf("%v, want an unmet max_unavailable", r.Status)
	}
}

// TestRandomThinkTimesBeginAtTheirRate expects one request of each client, on average.
func TestRandomThinkTimesBeginAtTheirRate(t *testing.T) {
	for _, pause := range []string{`{dist="exponential",mean="10s"}`, "0s..20s", "9s..11s"} {
		r := runFigure(t, "leases.toml", "fault=[]", "num_clients=1000", "duration=10s", "workload.think_time="+pause)
		expectNear(t, "the requests with "+pause, float64(r.Numbers.Due), 1000, 0.09)
	}
}

func TestCountedClientsBeginAfterAWholePause(t *testing.T) {
	for number, times := range sendTimes(t, "default", "workload.think_time=1s") {
		if times[0].Sub(0) != vtime.Second {
			t.Errorf("c%d begins at %v, want 1s", number, times[0])
		}
	}
}

func TestConstantArrivals(t *testing.T) {
	const load = `start="1s", stop="31s", arrivals={rate=20, dist="constant"}`
	for _, set := range [][]string{
		{"num_clients=200", "workload={" + load + "}"},
		{"num_clients=0", "workload={" + load + `, pool=[{name="inherits", num_clients=200}]}`},
		{"num_clients=0", `workload={pool=[{name="own", num_clients=200, ` + load + "}]}"},
	} {
		const gap = 200 * vtime.Second / 20
		byClient := sendTimes(t, "default", set...)
		phases := 0.0
		for number, times := range byClient {
			if want := []vtime.Time{times[0], times[0].Add(gap), times[0].Add(2 * gap)}; !slices.Equal(times, want) {
				t.Fatalf("%s: c%d sends at %v, want %v", set, number, times, want)
			}
			phases += inSeconds(times[0].Sub(0) - vtime.Second)
		}
		expectNear(t, "the number of clients", float64(len(byClient)), 200, 0)
		expectNear(t, "the mean phase", phases/200, inSeconds(gap)/2, 0.13) // three standard errors
	}
}

func TestBackoffDoublesUpToItsLimit(t *testing.T) {
	const ms = vtime.Millisecond
	for _, test := range []struct {
		set            string
		attempt, limit vtime.Duration
	}{
		{"network.silent_crashes=true", 100 * ms, 7000 * ms}, // timeouts
		{"network.silent_crashes=false", 2 * ms, 7000 * ms},  // refused connections
		{"workload.retry_max=200ms", 100 * ms, 200 * ms},     // only jitter
	} {
		byClient := sendTimes(t, "backoff.toml", test.set)
		for n := range 10 {
			longest := min(200*ms<<n, test.limit)
			sum := 0.0
			for number, times := range byClient {
				delay := times[n+1].Sub(times[n]) - test.attempt
				if delay < longest/2 || delay > longest {
					t.Fatalf("%s: delay %d of c%d is %v, want %v to %v",
						test.set, n+1, number, delay, longest/2, longest)
				}
				sum += inSeconds(delay)
			}
			expectNear(t, fmt.Sprint(test.set, ": mean delay ", n+1), sum/100, 0.75*inSeconds(longest), 0.06)
		}
	}
}

// TestRedirectSkipsBackoff relies on the clients that find a follower once the servers are back.
func TestRedirectSkipsBackoff(t *testing.T) {
	const want = 201 * vtime.Millisecond // the latency of the rejection, and retry
	redirected := map[uint32]vtime.Time{}
	count := 0
	new(Lab).Run(figureCase(t, "backoff.toml").Scenario, 1, func(r *record.Record) {
		switch at, ok := redirected[r.Client]; {
		case r.Kind == record.Refused && r.Peer != 0:
			redirected[r.Client] = r.At
		case r.Kind == record.Retried && ok:
			count++
			delete(redirected, r.Client)
			if got := r.At.Sub(at); got != want {
				t.Errorf("c%d follows a redirect after %v, want %v", r.Client, got, want)
			}
		}
	})
	expectNear(t, "the number of redirects", float64(count), 100*2.0/3, 0.25)
}

func TestSettleAllowsForBackoff(t *testing.T) {
	set := []string{"num_clients=10", "duration=5m", "workload.retry_max=2m"}
	s := figureCase(t, "backoff.toml", set...)
	r := new(Lab).Run(s.Scenario, 1, nil)
	if r.Status != Pass || r.Numbers.Answered != 10 || s.Cluster.Excuse().Why != "" {
		t.Errorf("%v with %d responses, want 10 and no excuse", r.Status, r.Numbers.Answered)
	}
	fixed := figureCase(t, "backoff.toml", append(set, "workload.retry_max=off")...).Cluster.SettleBound()
	if took := r.Simulated - s.Cluster.Duration; took <= fixed {
		t.Errorf("the run settles in %v, which the bound without backoff (%v) allows too", took, fixed)
	}
}

func TestRegionOfPool(t *testing.T) {
	for _, clients := range []string{"num_clients=2", "num_clients=4"} {
		pools := runFigure(t, "remote-pool.toml", clients).jsonPools()
		expectNear(t, "the local p50", inSeconds(pools[0].P50), 0.003, 0)
		expectNear(t, "the remote p50", inSeconds(pools[1].P50), 0.082, 0)
	}
}

func TestRegionOfPoolEqualsListedClients(t *testing.T) {
	listed := []string{`workload.pool=[{name="europe", num_clients=2}]`, "regions.c3=eu", "regions.c4=eu"}
	for _, set := range []string{"workload.route=nearest", "raft.follow_clients=true", "regions.c4=us"} {
		common := []string{"regions.n3=eu", "workload.retry=1ms", set}
		got := runFigure(t, "remote-pool.toml", common...)
		want := runFigure(t, "remote-pool.toml", slices.Concat(listed, common)...)
		if got.Hash != want.Hash || !slices.Equal(got.regions, want.regions) {
			t.Errorf("%s: %v with %v, want %v with %v", set, got.Hash, got.regions, want.Hash, want.regions)
		}
		s := figureCase(t, "remote-pool.toml", common...)
		s.Cluster.RemovePools()
		if r := new(Lab).Run(s.Scenario, 1, nil); r.Hash != want.Hash {
			t.Errorf("%s, without the pool: %v, want %v", set, r.Hash, want.Hash)
		}
	}
}
