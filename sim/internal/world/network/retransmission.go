package network

import (
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
)

// The retransmission limits are the TCP defaults of Linux: at most 15 retransmissions, at most two
// minutes apart.
const (
	retransmissionsMax = 15
	longestBackOff     = 2 * vtime.Minute
)

// backOff returns the delay before a message is retransmitted after its n'th loss, or 0 if it is
// not retransmitted. The delay doubles with each loss (RFC 6298, 5.5). There is no head-of-line
// blocking, as if each message used its own connection.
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

// StoreLost stores a lost message for retransmission. It returns a new handle and the delay until
// the retransmission, or zeros if the message will not be retransmitted. The parameter earlier is
// the handle that the message had in flight, or 0 if the message was lost as it was sent.
func (n *Network) StoreLost(m *raft.Message, earlier uint32) (handle uint32, after vtime.Duration) {
	losses := uint64(1)
	if earlier != 0 {
		losses += n.inFlight.slots[earlier].losses
	}
	l := n.link(m.From, m.To)
	after = n.profiles[l.profile].backOff(losses)
	if after == 0 {
		return 0, 0
	}
	handle = n.Store(m, 1)
	kept := &n.inFlight.slots[handle]
	kept.losses = losses
	kept.lost = true
	return handle, after
}

// IsLost reports whether the message with the given handle is waiting for retransmission.
func (n *Network) IsLost(handle uint32) bool { return n.inFlight.slots[handle].lost }

// Retransmit retransmits a lost message and decides its fate as for a new message, except that it
// is never duplicated. The number is the message's sequence number on its link. If a crash has
// closed the connection, the message is lost permanently.
func (n *Network) Retransmit(handle uint32, number uint64, now vtime.Time, bytes uint64) Fate {
	kept := &n.inFlight.slots[handle]
	l := n.link(kept.message.From, kept.message.To)
	if number <= l.closedThrough {
		return Fate{}
	}
	profile := &n.profiles[l.profile]
	fault := &n.conditions[l.condition].Condition
	fate := l.send(profile, fault, l.stream.For(number).Again(kept.losses), now, bytes)
	kept.sentAt = l.idleAt
	kept.lost = fate.Copies == 0
	if kept.lost {
		kept.losses++
		fate.Delay = profile.backOff(kept.losses)
		return fate
	}
	return Fate{Copies: 1, Delay: fate.Delay}
}

// Retransmits reports whether any link retransmits lost messages.
func (n *Network) Retransmits() bool { return n.retransmits }

// Disconnect closes the connections of a server that has crashed. Messages to or from the server
// that are waiting for retransmission are lost permanently.
func (n *Network) Disconnect(id raft.ServerID) {
	if !n.retransmits {
		return
	}
	for other := range n.links {
		out := &n.links[id][other]
		in := &n.links[other][id]
		out.closedThrough = out.sent
		in.closedThrough = in.sent
	}
}

// Conflict reports whether any link has both Retransmit and FIFO set. The two are incompatible,
// because retransmission models several connections and FIFO models a single one.
func (c *Config) Conflict(members raft.ServerSet) bool {
	affects := func(d Difference) bool { return d.Retransmit != nil || d.FIFO != nil }
	if !slices.ContainsFunc(c.Differences, affects) { // the usual case, and a Network is large
		return c.Retransmit != 0 && c.FIFO
	}
	n := new(Network)
	n.Reset(*c, 1, members, 0)
	return slices.ContainsFunc(n.profiles, func(l Link) bool { return l.Retransmit != 0 && l.FIFO })
}
