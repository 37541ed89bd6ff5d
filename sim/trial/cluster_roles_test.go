package trial_test

import (
	"testing"
	"time"

	"raftkv/sim/trial"
)

func TestClusterPartitionsByRole(t *testing.T) {
	c := trial.Set("num_nodes=5").NewCluster(t)
	c.Put("c1", "x", "1")
	old := c.Leader()
	c.Partition("leader", "follower")
	c.Advance(2 * time.Second)
	behind := 0
	for _, name := range []string{"n1", "n2", "n3", "n4", "n5"} {
		if c.Server(name).Term < c.Server(c.Leader()).Term {
			behind++
		}
	}
	if c.Leader() == old || behind != 2 {
		t.Errorf("got the leader %s after %s, and %d servers in the old term; want a new one, and 2",
			c.Leader(), old, behind)
	}
}
