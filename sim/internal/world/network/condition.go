package network

import (
	"raftkv/raft"
	"raftkv/sim/internal/random"
)

// Condition is the effect of faults on a link for a while, in one direction. The zero value is no
// fault. It comes on top of what the link does by itself, and draws random numbers of its own.
type Condition struct {
	Cut       bool            // no message gets through
	Clogged   bool            // messages that arrive wait until it ends; the world keeps them
	Loss      random.Ratio    // how many more messages are lost
	Duplicate random.Ratio    // how many more messages are duplicated
	Slow      random.LongTail // how many messages take longer, and by how much
}

// Blocks reports whether no message gets through while the condition lasts.
func (c *Condition) Blocks() bool { return c.Cut || c.Clogged || c.Loss == random.One }

// LinkCondition is the condition of the link from one server to another.
type LinkCondition struct {
	From, To raft.ServerID
	Condition
}

// SetConditions replaces all conditions. It copies. If the list names a link more than once, all of
// its conditions apply: the chances of loss and of duplicates add up as for independent events.
// Only for slowness, the last one counts.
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

// either returns the chance that at least one of two independent events happens.
func either(a, b random.Ratio) random.Ratio {
	both := uint64(a) * uint64(b) / uint64(random.One)
	return random.Ratio(uint64(a) + uint64(b) - both)
}

// Condition returns the present condition of the link from one server to another. It belongs to the
// network.
func (n *Network) Condition(from, to raft.ServerID) *Condition {
	if len(n.conditions) == 1 {
		return &n.conditions[0].Condition // no link has one
	}
	return &n.conditions[n.link(from, to).condition].Condition
}
