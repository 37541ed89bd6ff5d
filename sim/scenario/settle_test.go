package scenario_test

import (
	"fmt"
	"testing"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/scenario"
)

// TestSettleOfAForcedCluster has a file for which simulation version 15 required 35s.
func TestSettleOfAForcedCluster(t *testing.T) {
	const file = `num_nodes = 5
settle = %q
fault = [
  {at = "1s", do = "crash", nodes = ["n1", "n2", "n3"]},
  {at = "3s", do = "force_new_cluster", node = "n4"},
]
workload = {requests_per_client = 60, think_time = "100ms", route = "discover", retry = "50ms"}`
	for _, settle := range []string{"36s", "1m", "2m"} {
		s, err := scenario.Read(scenario.Input{Data: fmt.Appendf(nil, file, settle)})
		if err != nil || len(toml.WarningsOf(s)) > 0 {
			t.Errorf("%s: error %v and warnings %v, want none", settle, err, toml.WarningsOf(s))
		}
	}
	if _, err := scenario.Read(scenario.Input{Data: fmt.Appendf(nil, file, "30s")}); err == nil {
		t.Error("a settle of 30s is accepted")
	}
}
