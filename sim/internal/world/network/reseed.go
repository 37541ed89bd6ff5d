package network

import "raftkv/sim/internal/random"

// Reseed draws everything from another seed from now on. Constant latencies become uniform, from
// half to twice their value. There are no exceptions for single messages any more.
func (n *Network) Reseed(seed uint64) {
	n.exceptions = n.exceptions[:0]
	for i := range n.profiles {
		latency := &n.profiles[i].Latency
		if low, high := latency.Bounds(); low == high {
			*latency = random.UniformBetween(low/2, 2*high)
		}
	}
	for from := range n.links {
		for to := range n.links[from] {
			identity := random.Link(uint8(from), uint8(to))
			n.links[from][to].stream = random.NewStream(seed, identity)
		}
	}
	for client := uint32(1); int(client) < len(n.clients.senders); client++ {
		n.clients.senders[client].stream = random.NewStream(seed, random.ClientLink(client))
	}
}
