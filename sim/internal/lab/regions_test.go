package lab

import (
	"slices"
	"testing"

	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
)

func TestLatencyOfRegions(t *testing.T) {
	const cluster = `num_nodes = 3
num_clients = 3
workload.think_time = "50ms"
network.latency = "1ms"
network.link = [{between = ["us", "ap"], latency = "80ms"}, {between = ["us", "moon"], latency = "2s"}]
`
	const ms, servers = vtime.Millisecond, `regions = {n1 = "us", n2 = "us", n3 = "us", `
	var l Lab // reused, so that each run must forget the regions of the last
	r := l.Run(parse(t, "remote", cluster+servers+`c1 = "ap", c2 = "moon"}`), 1, nil)
	got := r.jsonNumbers().Regions
	for i := range got {
		got[i].P99 = 0
		got[i].Longest = 0
	}
	// A request takes a round trip to the leader, one to a follower, and a sync of 1ms.
	want := []jsonRegion{{"ap", 5, 163 * ms, 0, 0, 0}, {Region: "moon", Omitted: 5}, {"", 5, 5 * ms, 0, 0, 0}}
	if !slices.Equal(got, want) {
		t.Errorf("the regions are %v, want %v", got, want)
	}
	b := verdictWriter{width: 100}
	r.writeMetrics(&b)
	golden.Printf(t, "%s", b.String())

	r = l.Run(parse(t, "together", `regions = {n1 = "us", c1 = "ap", c2 = "ap", c3 = "ap"}`), 1, nil)
	if got := r.jsonNumbers().Regions; got != nil {
		t.Errorf("clients in one region have the regions %v, want none", got)
	}
}

func TestRegionsOmitManualRequests(t *testing.T) {
	r := new(Lab).Run(parse(t, "manual", `num_nodes = 1
num_clients = 2
regions = {n1 = "us", c1 = "us", c2 = "ap"}
step = [
  {do = "timeout", node = "n1"}, {do = "sync", node = "n1"}, {do = "sync", node = "n1"},
  {do = "put", node = "n1"}, {do = "sync", node = "n1"},
]`), 1, nil)
	got := r.jsonNumbers().Regions
	want := []jsonRegion{{Region: "us"}, {Region: "ap"}}
	if r.Ops.Answered() != 1 || !slices.Equal(got, want) {
		t.Errorf("%d requests completed, in the regions %v; want 1, in %v", r.Ops.Answered(), got, want)
	}
}
