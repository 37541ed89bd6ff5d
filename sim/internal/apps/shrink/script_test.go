package shrink

import (
	"slices"
	"testing"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// TestAShrunkScriptExpectsNothing checks that a case fails only because of its violation. The case
// needs only one of the writes, so not even a correct run would meet all expectations.
func TestAShrunkScriptExpectsNothing(t *testing.T) {
	s, err := scenario.Parse("lost.toml", []byte(`num_nodes = 1
network.latency = "5ms"
storage.lie_sync = 1.0
fault = [{at = "1500ms", do = "power_loss", node = "n1", for = "100ms"}]
workload.script = [
  {at = "500ms", client = "c1", put = "x", value = "1", expect = "ok"},
  {at = "1s", client = "c1", write = "x", value = "2", expect = "ok"},
  {at = "3s", client = "c1", get = "x", expect_value = "2"},
]`))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range check.Checks() {
		if c != check.Linearizability { // the others fail without the read
			s.ChecksOff = append(s.ChecksOff, c.String())
		}
	}
	c, fails := Shrink(s, 1, Options{Events: 100_000})
	if !fails {
		t.Fatal("the scenario violates no check")
	}
	c.ExpectFailure()
	if r := new(lab.Lab).Run(c.Scenario, c.Seed, nil); r.Status != lab.Pass {
		t.Errorf("the case has status %s, and misses %q:\n%s", r.Status, r.Unmet, c.Scenario.Short())
	}
	if s.Cluster.Client.Script[2].ExpectValue == nil {
		t.Error("Shrink has changed its argument")
	}
}

// TestScriptKeepsTheWrongResult shrinks a run in which only the crash of the only server keeps a write from succeeding.
func TestScriptKeepsTheWrongResult(t *testing.T) {
	s, err := scenario.Parse("unmet.toml", []byte(`num_nodes = 1
num_clients = 4
raft.pre_vote = false
fault = [
  {at = "600ms", do = "pause", node = "n1", for = "10ms"},
  {at = "900ms", do = "crash", node = "n1", for = "20s"},
]
workload.script = [
  {at = "500ms", client = "c2", put = "x", value = "1", expect = "ok"},
  {at = "700ms", client = "c1", get = "y"},
  {at = "899ms", client = "c2", write = "x", value = "2", expect = "ok"},
]`))
	if err != nil {
		t.Fatal(err)
	}
	c, fails := Script(s, 1, Options{Events: 1_000_000})
	if !fails {
		t.Fatal("no request has a wrong result")
	}
	file := c.TOML("a test", 100)
	read, err := scenario.Read(scenario.Input{Data: file})
	if err != nil {
		t.Fatal(err)
	}
	small := &read.Cluster
	r := new(lab.Lab).Run(read.Scenario, c.Seed, nil)
	if !slices.EqualFunc(small.Client.Script, s.Cluster.Client.Script, isSameRequest) || small.Clients != 2 ||
		len(small.Faults) != 1 || small.Faults[0].Do != record.Crash || read.Saved.Failure != scenario.FailureUnmet {
		t.Errorf("got the case\n%s", file)
	}
	if r.Status != lab.Unmet || r.UnmetExpectations[0].Key != "workload.script[2].expect" {
		t.Errorf("the case has status %s, and misses %q", r.Status, r.Unmet)
	}
	s.Cluster.Faults = nil
	if _, fails := Script(s, 1, Options{Events: 1000}); fails {
		t.Error("a run that passes has a wrong result")
	}
}
