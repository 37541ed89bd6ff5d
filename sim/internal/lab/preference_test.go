package lab

import (
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/record"
)

// leadersOf runs a scenario that must pass and returns the elected leaders in order.
func leadersOf(t *testing.T, text string, seed uint64) (leaders []raft.ServerID) {
	t.Helper()
	r := new(Lab).Run(parse(t, "f", text), seed, func(r *record.Record) {
		if r.Kind == record.BecameLeader {
			leaders = append(leaders, r.Server)
		}
	})
	if r.Status != Pass {
		t.Errorf("seed %d: got %v (%v), want a pass", seed, r.Status, r.Violation)
	}
	return leaders
}

// TestPriority_DistantServerBecomesLeaderUnlessItFallsBehind checks that a distant high-priority
// server becomes leader under steady load, although it always lags slightly behind the commit
// index. It must not become leader if it keeps falling further behind.
func TestPriority_DistantServerBecomesLeaderUnlessItFallsBehind(t *testing.T) {
	const text = `num_nodes = 3
regions = {n1 = "us", n2 = "us", n3 = "eu"}
server = [{name = "n3", priority = 2}]
workload = {requests_per_client = 130, arrivals = {rate = 200}, mix = {write = 1}, retry = "50ms"}
network = {latency = "1ms", link = [{between = ["us", "eu"], latency = "40ms"}]}
fault = [{at = "0s", do = "isolate", node = "n3", for = "1s"}]
[raft]
election_timeout = "500ms..1s"
`
	for more, want := range map[string][]raft.ServerID{"": {1, 3}, "batch_max = 1\ninflight_max = 1": {1}} {
		if got := leadersOf(t, text+more, 1); !slices.Equal(got, want) {
			t.Errorf("with %q the leaders are %v, want %v", more, got, want)
		}
	}
}

// TestWitness_BecomesLeaderOnlyIfNamed checks that a witness (priority 0) is chosen as first leader
// or as the target of a transfer only if the scenario names it.
func TestWitness_BecomesLeaderOnlyIfNamed(t *testing.T) {
	const cluster = "num_nodes = 3\nworkload = {requests_per_client = 20, think_time = '20ms', retry = '50ms'}\n"
	const witness = "server = [{name = 'n1', priority = 0}]\n"
	for text, want := range map[string][]raft.ServerID{
		witness: {2},
		"server = [{name = 'n1', learner = true}, {name = 'n2', priority = 0}]": {3},
		witness + "fault = [{at = '200ms', do = 'transfer_leader'}]":            {2, 3},
		witness + "raft.first_leader = 'n1'\n" +
			"fault = [{at = '0s', do = 'isolate', node = 'n2', for = '100ms'}]": {1, 3},
	} {
		for seed := range uint64(8) {
			if got := leadersOf(t, cluster+text, seed); !slices.Equal(got, want) {
				t.Errorf("seed %d: the leaders are %v, want %v in\n%s", seed, got, want, text)
			}
		}
	}
}
