package world

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/record"
)

// TestOpenLoop_LanesShareALeader checks where a client sends its new requests. n1 goes silent at 1s,
// and n2 succeeds it at 1.2s. n2 is paused at 2.2s, and n3 succeeds it at 2.4s.
func TestOpenLoop_LanesShareALeader(t *testing.T) {
	const margin = 50 * ms // covers a round trip and the gap between two requests
	for _, test := range []struct {
		name   string
		do     record.Verb
		leaves [2]vtime.Duration // when the client leaves n1, and n2
	}{
		// Requests to n1 time out until 3s, which must not make the client leave n2.
		{"timeout", record.Pause, [2]vtime.Duration{2000 * ms, 3200 * ms}},
		{"no claim to the role", record.PowerLoss, [2]vtime.Duration{1200 * ms, 3200 * ms}},
	} {
		t.Run(test.name, func(t *testing.T) {
			faults := with(on(test.do, 1, 1000*ms, 5000*ms), on(record.Stand, 2, 1200*ms, 0),
				on(record.Pause, 2, 2200*ms, 5000*ms), on(record.Stand, 3, 2400*ms, 0))
			records, _ := run(t, defaultWorld(faults, func(c *Config) {
				c.Clients = 1
				c.Server.ElectionTimeout = between(5000*ms, 6000*ms)
				c.Client.Requests = 400
				c.Client.Arrivals = client.Arrivals{Rate: 100_000, Gap: constantly(10 * ms)}
				c.Client.LanesMax = 1000
				c.Client.Timeout = vtime.Second
			}), 1)

			from := 500 * ms
			for i, to := range append(test.leaves[:], 3900*ms) {
				want := raft.ServerID(i + 1)
				sent := records.of(record.Invoked).between(from+margin, to-margin)
				isToLeader := func(r *record.Record) bool { return r.Server == want }
				if got := len(sent.where(isToLeader)); got == 0 || got != len(sent) {
					t.Errorf("from %v to %v, %d of %d requests went to %v, want all", from, to, got, len(sent), want)
				}
				from = to
			}
		})
	}
}
