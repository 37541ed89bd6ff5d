package scenario_test

import (
	"testing"

	"raftkv/sim/scenario"
)

// TestGeneratedLanesFitABlockingDisk checks that a new leader can sync all waiting requests within
// an election timeout. Otherwise CheckQuorum would depose it in every term.
func TestGeneratedLanesFitABlockingDisk(t *testing.T) {
	const file = "generate = true\nnum_clients = 8\nstorage.fsync = '10ms'\n" +
		"raft = {heartbeat = '20ms', election_timeout = '100ms..200ms'}\n"
	for _, more := range []string{"", "storage.fsync_blocks = true"} {
		s, err := scenario.Parse("lanes.toml", []byte(file+more))
		if err != nil {
			t.Fatal(err)
		}
		tested := 0
		for seed := range uint64(1000) {
			c := &s.ForSeed(seed).Cluster
			blocks := c.Server.SyncsBlock
			for _, own := range c.Own {
				blocks = blocks || (own.SyncsBlock != nil && *own.SyncsBlock)
			}
			if !blocks || c.Client.Arrivals.Rate == 0 {
				continue
			}
			tested++
			if c.Client.LanesMax > 1 {
				t.Errorf("%q, seed %d: each client has %d lanes, want 1", more, seed, c.Client.LanesMax)
			}
		}
		if tested == 0 {
			t.Errorf("%q: no seed has an open loop and a blocking disk", more)
		}
	}
}
