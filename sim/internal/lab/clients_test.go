package lab

import (
	"fmt"
	"testing"

	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/record"
)

// hostileClients is a scenario with every failure that clients can encounter. Requests and
// responses are lost and duplicated, leaders crash, and the store holds fewer sessions than the
// clients need.
const hostileClients = `
num_nodes = 3
num_clients = 4
[raft]
heartbeat = "20ms"
election_timeout = {min = "80ms", max = "160ms"}
[network]
latency = {dist = "lognormal", median = "3ms", p99 = "60ms"}
loss = 0.05
duplicate = 0.3
[store]
sessions_max = 5
[workload]
keys = {count = 4, dist = "zipf", s = 1.2}
requests_per_client = 15
arrivals = {rate = 40}
lanes_max = 3
timeout = "120ms"
retry = "15ms"
give_up = "900ms"
route = "discover"
value_size = {dist = "uniform", min = 1, max = 40}
[[fault]]
at = "400ms"
do = "crash"
node = "leader"
for = "500ms"
[[fault]]
at = "1s"
do = "crash"
node = "leader"
for = "300ms"
`

// TestEverySeedOfHostileClients checks that every seed passes and that, across all seeds, clients
// see every possible outcome.
func TestEverySeedOfHostileClients(t *testing.T) {
	t.Parallel()
	seen := map[string]int{}
	watch := func() (record.Sink, func(*Result) string) {
		sink := func(r *record.Record) {
			switch {
			case r.Kind == record.Retried:
				seen["retried"]++
			case r.Kind == record.Returned:
				seen["returned "+r.Outcome.String()]++
			case r.Kind == record.Applied && r.Outcome != 0:
				seen[fmt.Sprintf("applied %v, %v", r.Outcome, r.Success)]++
			}
		}
		return sink, func(r *Result) string {
			if r.Ops.Total != 60 || r.Ops.Pending != 0 {
				return fmt.Sprintf("got the requests %+v, want 60 with none pending", r.Ops)
			}
			return ""
		}
	}
	forSeeds(t, parse(t, "hostile-clients", hostileClients), seeds, watch)
	for _, what := range []string{
		"retried", "returned ok", "returned key exists", "returned key missing",
		"returned unknown", "returned no such session", "applied ok, true", "applied ok, false",
		"applied key exists, false", "applied key missing, false", "applied no such session, false",
		"applied superseded, false",
	} {
		if seen[what] == 0 {
			t.Errorf("no request had the event %q; got %v", what, seen)
		}
	}
}

// TestEverySeedOfRetries checks that clients retry, that duplicate requests are applied once, and
// that a client detects an expired session.
func TestEverySeedOfRetries(t *testing.T) {
	t.Parallel()
	watch := func() (record.Sink, func(*Result) string) {
		return nil, func(r *Result) string {
			for _, m := range []coverage.Mark{
				coverage.OfKind(record.Retried), coverage.RetryRepeated, coverage.SessionGone,
			} {
				if r.Marks[m] == 0 {
					return fmt.Sprintf("the coverage point %v was not reached", m)
				}
			}
			return ""
		}
	}
	forSeeds(t, builtIn(t, "retries"), seeds, watch)
}
