package scenario_test

import (
	"testing"

	"raftkv/sim/scenario"
)

// TestGeneratedMaxEventsCoversRetries has eight clients that may each retry 3,600,000 times.
func TestGeneratedMaxEventsCoversRetries(t *testing.T) {
	const file = "generate = true\nnum_clients = 8\nsettle = '1h'\nworkload.retry = '1ms'\n"
	maxEvents := func(file string) uint64 {
		s, err := scenario.Parse("retries.toml", []byte(file))
		if err != nil {
			t.Fatal(err)
		}
		return s.ForSeed(1).Cluster.MaxEvents
	}
	if got := maxEvents(file); got < 8*3_600_000 {
		t.Errorf("max_events is %d, less than the number of retries", got)
	}
	if got := maxEvents(file + "max_events = 1000"); got != 1000 {
		t.Errorf("max_events is %d, want the file's 1000", got)
	}
}

// TestGeneratedLimitsCoverHeartbeats has a leader that may send 720,000 heartbeats to each of eight
// followers. Each has a response, unless it waits at a server that stays paused.
func TestGeneratedLimitsCoverHeartbeats(t *testing.T) {
	const file = "generate = true\nnum_nodes = 9\nraft.heartbeat = '5ms'\nworkload = {timeout = '15m', retry = 'off'}"
	s, err := scenario.Parse("test.toml", []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(30) {
		c := &s.ForSeed(seed).Cluster
		if c.HealsPartly() || c.MaxEvents < 2*8*720_000 {
			t.Errorf("seed %d: heal is %+v, and max_events is %d", seed, c.Heal, c.MaxEvents)
		}
	}
}
