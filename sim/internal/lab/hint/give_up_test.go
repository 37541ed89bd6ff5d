package hint_test

import (
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/deeptest"
)

// TestPercentile_BeyondGiveUpIsUntested loses the quorum for half of the run. Real clients would give
// up on 40% of these requests, but those that wait for the simulator to name a leader complete late.
func TestPercentile_BeyondGiveUpIsUntested(t *testing.T) {
	const lostQuorum = `num_nodes = 3
		duration = "10s"
		workload = {arrivals = {rate = 50}, retry = "100ms", give_up = "1s"}
		fault = [{at = "3s", do = "crash", nodes = ["n1", "n2"], for = "5s"}]
		expect.max_cost.p99 = "30s"`
	const p50 = "expect.max_cost={p50='30s'}"
	for _, c := range []remarkCase{
		{name: "p99", text: lostQuorum, status: lab.Undecided},
		{name: "explicit route", text: lostQuorum, overrides: []string{"workload.route=leader"}, status: lab.Undecided},
		{name: "p50", text: lostQuorum, overrides: []string{p50, "fault[0].at=1s", "fault[0].for=8s"},
			status: lab.Undecided},

		{name: "advised route", text: lostQuorum, overrides: []string{"workload.route=discover"}, status: lab.Unmet},
		{name: "p50 below give_up", text: lostQuorum, overrides: []string{p50, "fault[0].for=2s"}, status: lab.Pass},
		{name: "no percentile", text: lostQuorum, overrides: []string{"expect={max_unavailable='30s'}"},
			status: lab.Pass},
		{name: "failover", text: lostQuorum, overrides: []string{"fault=[{at='3s',do='crash',node='leader'}]"},
			status: lab.Pass},
		{name: "long give_up", text: lostQuorum, overrides: []string{"workload.give_up=20s"}, status: lab.Pass},
		{name: "no give_up", text: lostQuorum, overrides: []string{"workload={arrivals.rate=50,retry='100ms'}"},
			status: lab.Pass},
		{name: "long run", text: lostQuorum, overrides: []string{"duration=900s", "workload.arrivals.rate=5"},
			status: lab.Pass},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := c.read(t)
			var l lab.Lab
			for seed := range deeptest.Of[uint64](1, 10) {
				r := l.Run(s, seed+1, nil)
				isExplained := lab.IsUntested(&r) && hasCaveat(&r, "leader wait")
				if r.Status != c.status || (c.status == lab.Undecided && !isExplained) {
					t.Errorf("seed %d: got %v with %v, want %v", seed+1, r.Status, r.Caveats, c.status)
				}
			}
		})
	}
}
