package lab

import (
	"fmt"
	"testing"

	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
	"raftkv/sim/record"
)

// TestStaleReads_StalenessBoundedByMessageLatency checks that, without faults, staleness is bounded
// by the message latency, because a leader sends each new commit index to its followers
// immediately.
func TestStaleReads_StalenessBoundedByMessageLatency(t *testing.T) {
	for latency, least := range map[string]vtime.Duration{"5ms": 4 * ms, "20ms": 18 * ms, "40ms": 36 * ms} {
		s := parse(t, latency, `num_nodes = 3
raft.reads = "stale"
network.latency = "`+latency+`"
workload = {requests_per_client = 100, mix = {put = 1, get = 4, delete = 1}}
expect = {min_answered_ratio = 1.0, max_stale = "`+latency+`"}`)
		var l Lab
		var oldest vtime.Duration
		for seed := range uint64(20) {
			r := l.Run(s, seed, nil)
			if r.Status != Pass || r.Numbers.Stale.P50 != 0 {
				t.Errorf("%s, seed %d: got %v %v with the staleness %+v, want a pass with a p50 of 0",
					latency, seed, r.Status, r.Unmet, r.Numbers.Stale)
			}
			oldest = max(oldest, r.Numbers.Stale.Longest)
		}
		if oldest < least {
			t.Errorf("%s: got a maximum staleness of %v, want at least %v", latency, oldest, least)
		}
	}
}

// TestScenario_ReadsAnywhere checks that an isolated server serves stale values, and that clients
// that switch servers see a key revert to an older value.
func TestScenario_ReadsAnywhere(t *testing.T) {
	shows(t, "reads-anywhere", func(_ recordedRun, r *Result) string {
		if s := r.Numbers.Stale; s.P50 != 0 || s.Longest < 400*ms || s.Back == 0 {
			return fmt.Sprintf("got the staleness %+v, want a p50 of 0, a maximum of at least 400ms, and a key that "+
				"reverts", s)
		}
		return ""
	})
}

// TestStaleReadsNeedNoLeader checks that, with stale reads, the last running server serves reads
// but no writes while the majority is down.
func TestStaleReadsNeedNoLeader(t *testing.T) {
	s := parse(t, "alone", `num_nodes = 3
raft.reads = "stale"
workload = {requests_per_client = 200, arrivals = {rate = 150}, route = "discover"}
fault = [{at = "1s", do = "crash", nodes = ["n1", "n2"], for = "1s"}]`)
	for seed := range uint64(20) {
		var all recordedRun
		r := new(Lab).Run(s, seed, func(r *record.Record) { all = append(all, *r) })
		alone := all.during(vtime.Second+20*ms, 2*vtime.Second).of(record.Answered)
		for _, a := range alone {
			if a.Server != 3 || a.EntryTerm != 0 {
				t.Errorf("seed %d: n%d responded from entry %d, want only stale reads at n3", seed, a.Server, a.Index)
			}
		}
		if r.Status != Pass || len(alone) < 20 || r.Unavailable > 300*ms || r.Numbers.Stale.Back == 0 {
			t.Errorf("seed %d: got %v, %d responses, unavailable for %v, and %+v; "+
				"want a pass, at least 20, at most 300ms, and a key that reverts",
				seed, r.Status, len(alone), r.Unavailable, r.Numbers.Stale)
		}
	}
}

// TestStaleReads_StaleOnlyIfKeyChanged checks that a read from an isolated server counts as stale
// only if its key changed during the isolation. It runs with and without client sessions.
func TestStaleReads_StaleOnlyIfKeyChanged(t *testing.T) {
	for _, retry := range []string{"off", "50ms"} {
		s := parse(t, "keys", `num_nodes = 3
num_clients = 2
raft.reads = "stale"
network.latency = "1ms"
fault = [{at = "500ms", do = "isolate", node = "n3", for = "3s"}]
workload.retry = "`+retry+`"
workload.script = [
	{at = "100ms", client = "c1", write = "a", value = "1"},
	{at = "100ms", client = "c2", get = "a", via = "n1"},
	{at = "1s", client = "c1", write = "b", value = "2"},
	{at = "1500ms", client = "c1", put = "a", value = "3"},
	{at = "2s", client = "c1", get = "b", via = "n3"},
	{at = "3s", client = "c2", get = "a", via = "n1"},
	{at = "3100ms", client = "c2", get = "a", via = "n3"}]`)
		got := new(Lab).Run(s, 1, nil).Numbers.Stale
		if got.Reads != 4 || got.P50 != 0 || got.Longest < 990*ms || got.Longest > vtime.Second || got.Back != 1 {
			t.Errorf("retry %s: got the staleness %+v, "+
				"want 4 reads, a p50 of 0, a maximum of 990ms to 1s, and 1 that reverts", retry, got)
		}
	}
}

// TestStaleReadsMaySearchForAHealedServer has a seed with which a client keeps choosing the silent servers.
func TestStaleReadsMaySearchForAHealedServer(t *testing.T) {
	s := parse(t, "stale", `duration = "2s"
		heal = ["n1", "n2", "n3"]
		fault = [{at = "1s", do = "power_loss", nodes = ["n4", "n5"]}]
		raft.reads = "stale"
		workload = {retry = "50ms", timeout = "10s", think_time = "100ms", requests_per_client = 20}`)
	for _, settle := range []vtime.Duration{world.AutoSettle, 20 * vtime.Second} { // too short
		s.Cluster.Settle = settle
		if r := new(Lab).Run(s, 82, nil); r.Status != Pass || r.Simulated < 50*vtime.Second {
			t.Errorf("settle %v: got %v after %v, want a pass after at least five timeouts",
				settle, r.Status, r.Simulated)
		}
	}
}
