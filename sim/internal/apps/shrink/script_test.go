package shrink

import (
	"testing"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/lab"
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
