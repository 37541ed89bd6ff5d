package world

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// TestDisk_ServerOverridesTailLatency checks that a server can override the common tail latency of
// syncs, by measuring the first sync of each server.
func TestDisk_ServerOverridesTailLatency(t *testing.T) {
	always := func(by vtime.Duration) random.LongTail {
		return random.LongTail{Rate: random.One, By: constantly(by)}
	}
	own := always(30 * ms)
	records, _ := run(t, defaultWorld(fixedDelays, func(c *Config) {
		c.Server.Disk.Tail = always(5 * ms)
		c.Own = []Own{{Server: 2, Tail: &own}, {Server: 3, Tail: new(random.LongTail)}}
	}), 1)
	for id, want := range map[raft.ServerID]vtime.Duration{1: 6 * ms, 2: 31 * ms, 3: ms} {
		at := records.atServer(id)
		if got := at.of(record.Persisted)[0].At.Sub(at.of(record.Written)[0].At); got != want {
			t.Errorf("the first sync of %v takes %v, want %v", id, got, want)
		}
	}
}
