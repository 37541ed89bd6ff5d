package lab

import (
	"testing"

	"raftkv/sim/internal/analysis/coverage"
)

// TestReplaceNode_ReplacesSeveralServersInSequence checks that replace_node replaces several
// servers in sequence, each with a new server that other faults can target.
func TestReplaceNode_ReplacesSeveralServersInSequence(t *testing.T) {
	r := new(Lab).Run(parse(t, "f", `num_nodes = 5
fault = [{at = "500ms", do = "replace_node", nodes = ["n2", "n4"]}, {at = "8s", do = "crash", node = "n7", for = "1ms"}]
workload = {requests_per_client = 200, think_time = "50ms"}
`), 1, nil)
	if done := r.Marks[coverage.ChangeDone]; done != 2 || len(r.Hints) > 0 || len(r.Spared) > 0 {
		t.Errorf("got %d completed changes, the hints %q, and the skipped targets %q; want 2 and none of either",
			done, r.Hints, r.Spared)
	}
}
