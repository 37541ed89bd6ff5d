package network

import (
	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
)

// clients are the links between each client and each server. One sender draws for all messages of a
// client and for all answers to it, in one order.
type clients struct {
	senders  []sender  // by the client's number; index 0 is unused
	stations []station // the region of each client
	ways     []way     // from each client to each server, and back
	servers  int       // one more than the highest server
}

func (c *clients) reset(seed uint64, members raft.ServerSet, count uint32) {
	c.servers = 1
	for id := members.Next(raft.None); id != raft.None; id = members.Next(id) {
		c.servers = int(id) + 1
	}
	c.senders = append(c.senders[:0], sender{})
	for client := uint32(1); client <= count; client++ {
		stream := random.NewStream(seed, random.ClientLink(client))
		c.senders = append(c.senders, sender{stream: stream})
	}
	c.stations = append(c.stations[:0], make([]station, len(c.senders))...)
	c.ways = append(c.ways[:0], make([]way, 2*c.servers*len(c.senders))...)
}

func (c *clients) wayTo(id raft.ServerID, client uint32) *way {
	return &c.ways[2*(int(client)*c.servers+int(id))]
}

func (c *clients) wayFrom(id raft.ServerID, client uint32) *way {
	return &c.ways[2*(int(client)*c.servers+int(id))+1]
}

// SendRequest decides the fate of a request from a client to a server. It is never duplicated
// unless clients use sessions: without them, a server cannot tell a copy from a second request.
func (n *Network) SendRequest(
	client uint32, to raft.ServerID, now vtime.Time, bytes uint64,
) Fate {
	return n.sendClient(client, n.clients.wayTo(to, client), now, bytes)
}

// SendAnswer decides the fate of an answer from a server to a client. It is never duplicated unless
// clients use sessions.
func (n *Network) SendAnswer(
	from raft.ServerID, client uint32, now vtime.Time, bytes uint64,
) Fate {
	return n.sendClient(client, n.clients.wayFrom(from, client), now, bytes)
}

// RefuseClient returns how long it takes until a client learns that a server's process is down.
func (n *Network) RefuseClient(client uint32, by raft.ServerID) vtime.Duration {
	profile := &n.profiles[n.clients.wayFrom(by, client).profile]
	draw := n.clients.senders[client].stream.Draw(n.clients.senders[client].sent, random.Refusal)
	return vtime.Duration(profile.Latency.Draw(draw))
}

func (n *Network) sendClient(client uint32, w *way, now vtime.Time, bytes uint64) Fate {
	draw, profile := n.clients.senders[client].next(), &n.profiles[w.profile]
	if !n.config.Sessions && profile.Duplicate != 0 {
		once := *profile
		once.Duplicate = 0
		profile = &once
	}
	return w.send(profile, &Condition{}, draw, now, bytes)
}
