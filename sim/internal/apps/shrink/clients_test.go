package shrink

import (
	"testing"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/lab"
	"raftkv/sim/scenario"
)

func TestFaultsOfClientsShrink(t *testing.T) {
	// One fault is enough to lose a reply, and the clients have no sessions.
	s, err := scenario.Parse("s.toml", []byte(`num_clients = 4
network.latency = "5ms"
fault = [
  {at = "100ms", do = "partition", groups = [["n5", "c4"], ["c3"]], for = "1s"},
  {at = "200ms", do = "pause", nodes = ["n4", "c2"], for = "1s"},
  {at = "300ms", do = "cut", link = {from = "n1", to = "c1"}, for = "2s"},
]
workload = {retry = "50ms", sessions = false, requests_per_client = 20, mix = {append = 1}}`))
	if err != nil {
		t.Fatal(err)
	}
	small, fails := Shrink(s, 1, Options{Events: 2_000_000})
	if !fails {
		t.Fatal("the run passes")
	}
	read, err := scenario.Parse("case.toml", small.TOML("a test", 80))
	if err != nil {
		t.Fatal(err)
	}
	c := &read.Cluster
	r := new(lab.Lab).Run(read, 7, nil)
	if r.Violation == nil || r.Violation.Check != check.Sessions || len(c.Faults) > 1 || c.Requests() > 2 {
		t.Errorf("violation %+v of the case\n%s", r.Violation, read.Short())
	}
}

func TestSmallerClustersKeepTheOtherTargets(t *testing.T) {
	for target, want := range map[string]string{
		`do = "partition", groups = [["n1"], ["n2", "c1", "c3"], ["c3"], ["c2"]]`: "partition n1 c1 | c2",
		`do = "crash", nodes = ["n1", "c1"]`:                                      "crash c1",
		`do = "crash", nodes = ["n2", "c3"]`:                                      "crash n1",
		`do = "crash", nodes = ["n1", "c3"]`:                                      "",
		`do = "cut", link = {from = "c1", to = "n2"}`:                             "cut c1 -> n1",
		`do = "cut", link = {from = "c3", to = "n2"}`:                             "",
		`do = "cut", link = {from = "c1", to = "n1"}`:                             "",
	} {
		s, err := scenario.Parse("s.toml", []byte(`fault = [{at = "1s", `+target+"}]"))
		if err != nil {
			t.Fatal(err)
		}
		removeServer(&s.Cluster, 1)
		s.Cluster.Clients = 2
		s.Cluster.Tidy()
		got := ""
		if left := s.Cluster.Faults; len(left) > 0 {
			got = left[0].String()
		}
		if got != want {
			t.Errorf("%s without n1 and c3: got %q, want %q", target, got, want)
		}
	}
}

// TestFreezingKeepsRegionsAndRemovesJitter uses a pool whose distance makes it time out and retry.
func TestFreezingKeepsRegionsAndRemovesJitter(t *testing.T) {
	s, err := scenario.Parse("s.toml", []byte(`num_nodes = 1
num_clients = 0
regions.n1 = "us"
network = {latency = "1ms", link = [{between = ["us", "eu"], latency = "700ms"}]}
[workload]
retry = "50ms"
retry_max = "1s"
sessions = false
mix = {append = 1}
pool = [{name = "far", num_clients = 2, region = "eu", stop = "3s", arrivals = {rate = 2, dist = "constant"}}]`))
	if err != nil {
		t.Fatal(err)
	}
	h := newShrinker(s, Options{})
	h.first.Events, h.best.Events = 1000, 1000
	frozen, err := scenario.Parse("case.toml", h.recorded(s, 1, onlyLost).Short())
	if err != nil {
		t.Fatal(err)
	}
	if r := new(lab.Lab).Run(frozen, 7, nil); r.Failure() != check.Sessions.String() || !isFrozen(frozen) {
		t.Errorf("violation %+v, want one of sessions with any seed:\n%s", r.Violation, frozen.Short())
	}
	frozen.Cluster.Client.RetryMax = frozen.Cluster.Client.Retry
	if isFrozen(frozen) {
		t.Error("a case with jitter counts as frozen")
	}
}
