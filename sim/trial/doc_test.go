package trial_test

import (
	"testing"
	"time"

	"raftkv/sim/trial"
)

// These calls belong in a test function, whose parameter is t.
func Example() {
	var t *testing.T

	// Run two built-in scenarios with 100 seeds each.
	trial.Run(t, trial.Seeds(1, 100), "leader-crash", "partition")

	// Override keys, as the -set flag does.
	trial.Set("num_nodes=5", "network.loss=0.1").Run(t, trial.Seeds(1, 100), "leader-crash")

	// Search random clusters, workloads, and faults for ten seconds.
	trial.Stress(t, 10*time.Second)
}
