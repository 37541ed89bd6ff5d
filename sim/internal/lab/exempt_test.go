package lab

import (
	"testing"

	"raftkv/sim/record"
)

// TestEveryStaleReadIsCheckedOrCounted compares the count with the responses that clients have received, in runs that
// are long enough for the checker to forget requests.
func TestEveryStaleReadIsCheckedOrCounted(t *testing.T) {
	s := parse(t, "stale", `num_nodes = 3
raft.reads = "stale"
network.loss = 0.02
workload = {requests_per_client = 2000, mix = {write = 1, get = 4}, timeout = "100ms"}
duration = "10m"`)
	var l Lab
	var reads uint64
	r := l.Run(s, 1, func(r *record.Record) {
		if r.Kind == record.Returned && r.EntryTerm == 0 && r.Outcome.Answered() {
			reads++
		}
	})
	if r.Status != Pass || reads < 4000 || r.Exempt != (Exemptions{StaleReads: reads}) {
		t.Errorf("got %s with %d reads and exemptions %#v, want a pass with at least 4000 reads, all exempt",
			r.Status, reads, r.Exempt)
	}
	s.CheckStaleReads = true
	checked := l.Run(s, 1, nil)
	if checked.Failure() != "linearizability" || checked.Exempt != (Exemptions{}) {
		t.Errorf("with stale reads checked: got failure %q and exemptions %#v, want linearizability and none",
			checked.Failure(), checked.Exempt)
	}
}

// TestCurrentReadsPassInStaleMode checks that the mode alone is no violation: a single server is never behind.
func TestCurrentReadsPassInStaleMode(t *testing.T) {
	s := parse(t, "alone", `num_nodes = 1
raft.reads = "stale"
checks.exempt_stale_reads = false
workload = {requests_per_client = 100, mix = {write = 1, get = 4}}`)
	l := Lab{Thorough: true}
	for seed := range uint64(10) {
		if r := l.Run(s, seed, nil); r.Status != Pass || r.Exempt != (Exemptions{}) || r.Searched != 300 {
			t.Errorf("seed %d: got %s, %d requests searched, and exemptions %#v; want a pass, 300, and none",
				seed, r.Status, r.Searched, r.Exempt)
		}
	}
}

// TestResponsesOfAReplacedClusterAreCounted delays a response until an operator has forced a new cluster.
func TestResponsesOfAReplacedClusterAreCounted(t *testing.T) {
	s := parse(t, "replaced", `num_nodes = 3
num_clients = 1
network.latency = "10ms"
workload.script = [{at = "1s", client = "c1", write = "x", value = "1", expect = "ok"}]
fault = [{at = "1035ms", do = "force_new_cluster", node = "follower"}]`)
	if r := new(Lab).Run(s, 1, nil); r.Status != Pass || r.Exempt != (Exemptions{OldCluster: 1}) {
		t.Errorf("got %s %q with exemptions %#v, want a pass with one response of the old cluster",
			r.Status, r.Unmet, r.Exempt)
	}
}
