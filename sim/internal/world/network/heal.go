package network

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
)

// healed returns the link as it is when it is healthy: with its latency and its order, but without
// loss, duplicates, a tail or limited bandwidth.
func (l Link) healed() Link {
	return Link{Latency: l.Latency, FIFO: l.FIFO}
}

// Heal heals all links among the servers of the core, and between them and all clients, until the
// next Reset. Messages in flight arrive as they would have. New messages do not wait for them, not
// even where messages keep their order, as if the connection were new. Messages that have not left
// their sender by then (see [Network.Left]) were sent on the old connection.
func (n *Network) Heal(core raft.ServerSet) {
	before := uint32(len(n.profiles))
	for i := range before {
		n.profiles = append(n.profiles, n.profiles[i].healed())
	}
	heal := func(w *way) { *w = way{profile: w.profile + before} }
	for from := core.Next(raft.None); from != raft.None; from = core.Next(from) {
		for to := core.Next(raft.None); to != raft.None; to = core.Next(to) {
			heal(&n.links[from][to].way)
		}
		for client := range n.clients.senders {
			heal(n.clients.wayTo(from, uint32(client)))
			heal(n.clients.wayFrom(from, uint32(client)))
		}
	}
}

// RoundTrip returns how long a message and its answer take on the slowest healed link, using the
// latency that only one in a hundred exceeds: some distributions have no upper limit. It is at most
// longestRoundTrip.
func (c *Config) RoundTrip() vtime.Duration {
	slowest := c.Latency.Usual()
	for i := range c.Differences {
		if own := c.Differences[i].Latency; own != nil {
			slowest = max(slowest, own.Usual())
		}
	}
	return 2 * vtime.Duration(min(slowest, int64(longestRoundTrip)/2))
}

// longestRoundTrip leaves room for sums and small multiples.
const longestRoundTrip = 24 * 60 * vtime.Minute
