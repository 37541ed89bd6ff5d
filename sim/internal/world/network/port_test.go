package network_test

import (
	"math"
	"testing"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/network"
)

// withPorts returns a network without latency, in which each server sends a byte per microsecond.
func withPorts() *network.Network {
	n := new(network.Network)
	config := network.Config{Link: network.Link{Latency: random.Constantly(0)}, ServerBandwidth: 1_000_000}
	n.Reset(config, 1, raft.Servers(4), 3)
	return n
}

// TestServerBandwidthIsALimit checks that the messages that are both sent and delivered within any
// period fit into it. The margin is ln(links) times the longest time that a message has waited. No
// message may be later than with a single queue, so bandwidth is not wasted either.
func TestServerBandwidthIsALimit(t *testing.T) {
	type message struct {
		sent, arrives vtime.Time
		takes         vtime.Duration
	}
	rapid.Check(t, func(t *rapid.T) {
		n := withPorts()
		links := rapid.IntRange(1, 6).Draw(t, "links")
		var all []message
		var now, idleAt vtime.Time
		var longest vtime.Duration
		for range rapid.IntRange(1, 60).Draw(t, "messages") {
			now = now.Add(vtime.Duration(rapid.IntRange(0, 5000).Draw(t, "pause")) * vtime.Microsecond)
			bytes := rapid.Uint64Range(1, 10_000).Draw(t, "bytes")
			link := rapid.IntRange(0, links-1).Draw(t, "link")
			var fate network.Fate
			if link%2 == 0 {
				fate, _ = n.Send(1, raft.ServerID(2+link/2), now, bytes)
			} else {
				fate = n.SendResponse(1, uint32(1+link/2), now, bytes)
			}
			m := message{now, now.Add(fate.Delay), vtime.Duration(bytes) * vtime.Microsecond}
			if idleAt = max(idleAt, now).Add(m.takes); m.arrives > idleAt || fate.Delay < m.takes {
				t.Fatalf("got %+v, want arrival after its transmission time, and by %v as with a single queue",
					m, idleAt)
			}
			all, longest = append(all, m), max(longest, fate.Delay)
		}
		margin := vtime.Duration(math.Log(float64(links)) * float64(longest))
		for i, first := range all {
			for _, last := range all[i:] {
				var busy vtime.Duration
				for _, m := range all[i:] {
					if m.arrives <= last.arrives {
						busy += m.takes
					}
				}
				if period := last.arrives.Sub(first.sent); busy > period+margin {
					t.Fatalf("sent %v of data in the %v from %v, want an excess of at most %v",
						busy, period, first.sent, margin)
				}
			}
		}
	})
}

func TestServerBandwidthIsSharedUntilHealing(t *testing.T) {
	n := withPorts()
	expect := func(from, to raft.ServerID, bytes uint64, want vtime.Duration) {
		t.Helper()
		if fate, _ := n.Send(from, to, 0, bytes); fate.Delay != want {
			t.Errorf("%d bytes from %v to %v take %v, want %v", bytes, from, to, fate.Delay, want)
		}
	}
	expect(1, 2, 1_000_000, vtime.Second)
	expect(1, 3, 100, 200*vtime.Microsecond) // a heartbeat does not wait for another link's snapshot
	expect(2, 1, 100, 100*vtime.Microsecond)
	n.Heal(raft.Servers(4))
	expect(1, 2, 1_000_000, 0)
}
