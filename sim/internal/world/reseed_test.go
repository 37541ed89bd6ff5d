package world

import (
	"testing"

	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// TestReseed checks that Reseed leaves the earlier part of a run unchanged, and that the new seed
// determines the rest, even if the configuration fixes latencies and timeouts.
func TestReseed(t *testing.T) {
	still := defaultWorld(func(c *Config) {
		c.Network.Latency = constantly(5 * ms)
		c.Waits = []Waits{{Server: 1, Spans: []vtime.Duration{200 * ms}}}
	})
	run := func(event, fresh uint64) (digests []uint64) {
		var c World
		sum := uint64(0)
		c.Reset(still, 1, func(r *record.Record) {
			sum = sum*31 + uint64(r.Kind) + uint64(r.At)
			digests = append(digests, sum)
		})
		c.RunUntil(Stop{Kind: AfterEvent, Event: event})
		c.Reseed(fresh)
		c.Run()
		return digests
	}
	const event = 100
	first := run(event, 1)
	again := run(event, 1)
	other := run(event, 2)
	if first[len(first)-1] != again[len(again)-1] {
		t.Errorf("same seeds: got digest %x, want %x", again[len(again)-1], first[len(first)-1])
	}
	if first[len(first)-1] == other[len(other)-1] {
		t.Error("got the same run with another seed, want a different one")
	}
	for i := range event {
		if first[i] != other[i] {
			t.Fatalf("runs differ at record %d, want no difference before event %d", i, event)
		}
	}
}
