package world

import (
	"testing"

	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// TestGroupCommit_SpeedsUpBlockingSyncs checks that if syncs block the servers, group commit makes
// them at least three times as fast.
func TestGroupCommit_SpeedsUpBlockingSyncs(t *testing.T) {
	took := func(group bool) vtime.Duration {
		config := defaultWorld(func(c *Config) {
			c.Clients, c.Client.Requests, c.Client.ThinkTime = 20, 20, constantly(0)
			c.Client.Timeout = vtime.Minute
			c.Server.Disk.Fsync = constantly(10 * ms)
			c.Server.SyncsBlock = true
			c.Server.GroupCommit = group
		})
		records, ending := run(t, config, 1)
		wantEnding(t, ending, record.Settled)
		return lastRecord(records).At.Sub(0)
	}
	if alone, together := took(false), took(true); together > alone/3 {
		t.Errorf("400 requests took %v with group commit, want at most a third of %v", together, alone)
	}
}
