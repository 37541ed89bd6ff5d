package network

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
)

// A lost message is sent again for as long as Linux keeps a connection by default: 15 times, with
// two minutes in between at most.
const (
	retransmissionsMax = 15
	longestBackOff     = 2 * vtime.Minute
)

// backOff returns how long after its n-th loss a message is sent again: twice as long each time
// (RFC 6298, 5.5); 0 if it is not. Messages do not wait for one another, as on several connections.
func (l *Link) backOff(n uint64) vtime.Duration {
	longest := max(l.Retransmit, longestBackOff)
	switch {
	case l.Retransmit == 0 || n > retransmissionsMax:
		return 0
	case l.Retransmit > longest>>(n-1):
		return longest
	}
	return l.Retransmit << (n - 1)
}

// KeepLost keeps a message that was lost, on its way or as it was sent, until it is sent again.
// It returns after how long that is; 0 if it is not kept. Earlier is the handle that it had on its
// way, or 0.
func (n *Network) KeepLost(m *raft.Message, earlier uint32) (handle uint32, after vtime.Duration) {
	losses := uint64(1)
	if earlier != 0 {
		losses += n.inFlight.slots[earlier].losses
	}
	l := n.link(m.From, m.To)
	after = n.profiles[l.profile].backOff(losses)
	if after == 0 {
		return 0, 0
	}
	handle = n.Keep(m, 1)
	kept := &n.inFlight.slots[handle]
	kept.losses, kept.lost = losses, true
	return handle, after
}

// IsLost reports whether the message with that handle waits to be sent again.
func (n *Network) IsLost(handle uint32) bool { return n.inFlight.slots[handle].lost }

// SendAgain decides the fate of a lost message, whose number on its link is given, as if it were
// new. It never arrives twice. If its connection has ended, it is lost for good.
func (n *Network) SendAgain(handle uint32, number uint64, now vtime.Time, bytes uint64) Fate {
	kept := &n.inFlight.slots[handle]
	l := n.link(kept.message.From, kept.message.To)
	if number <= l.ended {
		return Fate{}
	}
	profile, fault := &n.profiles[l.profile], &n.conditions[l.condition].Condition
	fate := l.send(profile, fault, l.stream.For(number).Again(kept.losses), now, bytes)
	kept.left, kept.lost = l.free, fate.Copies == 0
	if kept.lost {
		kept.losses++
		fate.Delay = profile.backOff(kept.losses)
		return fate
	}
	return Fate{Copies: 1, Delay: fate.Delay}
}

// Retransmits reports whether any link sends lost messages again.
func (n *Network) Retransmits() bool { return n.retransmits }

// Disconnect ends the connections of a server that crashes. Messages to and from it that wait to be
// sent again are lost for good.
func (n *Network) Disconnect(id raft.ServerID) {
	if !n.retransmits {
		return
	}
	for other := range n.links {
		out, in := &n.links[id][other], &n.links[other][id]
		out.ended, in.ended = out.sent, in.sent
	}
}

// Conflict reports whether some link both retransmits and keeps the order. A link retransmits as
// several connections do, and keeps the order as a single one does.
func (c *Config) Conflict(members raft.ServerSet) bool {
	n := new(Network)
	n.Reset(*c, 1, members, 0)
	return slices.ContainsFunc(n.profiles, func(l Link) bool { return l.Retransmit != 0 && l.FIFO })
}
