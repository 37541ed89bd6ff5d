package lab

import (
	"testing"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// TestLatencyOfAFollowerRead counts hops: two to the follower, two to the leader, and two for a round.
func TestLatencyOfAFollowerRead(t *testing.T) {
	for mode, hops := range map[string]vtime.Duration{"lease": 4, "read_index": 6} {
		for _, learner := range []string{"false", "true"} {
			r := new(Lab).Run(parse(t, mode, `num_nodes = 3
raft = {reads = "`+mode+`", follower_reads = true}
server = [{name = "n3", learner = `+learner+`}]
network.latency = "5ms"
workload.script = [{at = "1s", client = "c1", get = "x", via = "n3"}]`), 1, nil)
			if got, want := r.Numbers.Latency.P50, hops*5*vtime.Millisecond; r.Status != Pass || got != want {
				t.Errorf("%s, learner %s: %s after %v, want %v", mode, learner, r.Status, got, want)
			}
		}
	}
}

func TestNearestBeginsInTheRegionOfTheClient(t *testing.T) {
	var first [4]raft.ServerSet
	for _, r := range passingRecords(t, `num_nodes = 4
regions = {n1 = "a", n2 = "b", n3 = "b", n4 = "c", c1 = "b", c2 = "c", c3 = "d"}
workload = {requests_per_client = 50, route = "nearest", retry = "1ms"}`, record.Invoked) {
		first[r.Client] = first[r.Client].With(r.Server)
	}
	if want := [4]raft.ServerSet{0, raft.SetOf(2, 3), raft.SetOf(4), raft.Servers(4)}; first != want {
		t.Errorf("requests began at %v, want %v", first, want)
	}
}

// TestFollowersSaveTheTransferOfAValue checks the built-in study: 50 KB take 50ms between its regions.
func TestFollowersSaveTheTransferOfAValue(t *testing.T) {
	without := runFigure(t, "follower-reads").Numbers.Latency.P50
	with := runFigure(t, "follower-reads", "raft.follower_reads=true").Numbers.Latency.P50
	expectNear(t, "gain", inSeconds(without-with), 0.05, 0.1)
}

func TestStressWithFollowerReads(t *testing.T) {
	var l Lab
	stress := builtInWith(t, "stress", "raft.follower_reads=true")
	indexes := 0
	for seed := range deeptest.Of[uint64](100, 1000) {
		r := l.Run(stress.ForSeed(seed), seed, func(r *record.Record) {
			if r.Kind == record.Delivered && r.Message == raft.ReadIndexResponse {
				indexes++
			}
		})
		if r.Status != Pass {
			t.Errorf("seed %d: got %s %s, want a pass", seed, r.Status, r.Failure())
		}
	}
	if indexes < 100 {
		t.Errorf("%d ReadIndex responses arrived, want at least 100", indexes)
	}
}
