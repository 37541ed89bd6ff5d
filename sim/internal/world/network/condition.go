package network

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/random"
)

// Condition is the combined effect of the active faults on one direction of a link. The zero value
// means no faults. A condition applies in addition to the parameters of the [Link], and draws its
// own random values.
type Condition struct {
	Cut       bool            // no message gets through
	Clogged   bool            // package world holds arriving messages until the clog ends
	Loss      random.Ratio    // probability of additional loss
	Duplicate random.Ratio    // probability of additional duplication
	Slow      random.LongTail // probability and size of additional delay
}

// Blocks reports whether no message gets through while the condition lasts.
func (c *Condition) Blocks() bool { return c.Cut || c.Clogged || c.Loss == random.One }

// LinkCondition is the condition of the link from one server to another.
type LinkCondition struct {
	From, To raft.ServerID
	Condition
}

// SetConditions replaces the conditions of all links with a copy of list. If a link appears more
// than once, its conditions are combined. The probabilities of loss and duplication combine as
// independent events, and the last nonzero Slow wins.
func (n *Network) SetConditions(list []LinkCondition) {
	for i := range n.conditions {
		c := &n.conditions[i]
		n.links[c.From][c.To].condition = 0
	}
	n.conditions = append(n.conditions[:0], LinkCondition{})
	for i := range list {
		c := &list[i]
		l := &n.links[c.From][c.To]
		if l.condition != 0 {
			n.conditions[l.condition].add(&c.Condition)
			continue
		}
		l.condition = uint16(len(n.conditions))
		n.conditions = append(n.conditions, *c)
	}
}

func (c *Condition) add(other *Condition) {
	c.Cut = c.Cut || other.Cut
	c.Clogged = c.Clogged || other.Clogged
	c.Loss = either(c.Loss, other.Loss)
	c.Duplicate = either(c.Duplicate, other.Duplicate)
	if other.Slow.Rate != 0 {
		c.Slow = other.Slow
	}
}

// either returns the probability that at least one of two independent events occurs.
func either(a, b random.Ratio) random.Ratio {
	both := uint64(a) * uint64(b) / uint64(random.One)
	return random.Ratio(uint64(a) + uint64(b) - both)
}

// Condition returns the current condition of the link from one server to another. The result is
// owned by the network.
func (n *Network) Condition(from, to raft.ServerID) *Condition {
	if len(n.conditions) == 1 {
		return &n.conditions[0].Condition // no link has a fault
	}
	return &n.conditions[n.link(from, to).condition].Condition
}

// ClientCondition is the condition that one fault imposes on links of one client.
type ClientCondition struct {
	Client   uint32
	To, From raft.ServerSet // the receivers of its requests, and the senders of responses
	Condition
}

// SetClientConditions replaces the conditions of the clients' links, and keeps list. They combine
// as in [Network.SetConditions].
func (n *Network) SetClientConditions(list []ClientCondition) { n.clients.conditions = list }

// RequestCondition returns the current condition of the link from a client to a server.
func (n *Network) RequestCondition(client uint32, to raft.ServerID) (sum Condition) {
	for i := range n.clients.conditions {
		if c := &n.clients.conditions[i]; c.Client == client && c.To.Has(to) {
			sum.add(&c.Condition)
		}
	}
	return sum
}

// ResponseCondition returns the current condition of the link from a server to a client.
func (n *Network) ResponseCondition(from raft.ServerID, client uint32) (sum Condition) {
	for i := range n.clients.conditions {
		if c := &n.clients.conditions[i]; c.Client == client && c.From.Has(from) {
			sum.add(&c.Condition)
		}
	}
	return sum
}

// BlockedFor returns the servers whose link to or from a client is blocked.
func (n *Network) BlockedFor(client uint32) (servers raft.ServerSet) {
	for i := range n.clients.conditions {
		if c := &n.clients.conditions[i]; c.Client == client && c.Blocks() {
			servers |= c.To | c.From
		}
	}
	return servers
}
