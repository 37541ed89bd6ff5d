package network

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
)

// inFlight holds the messages in flight. Slots, each with a buffer for entries, are used again.
type inFlight struct {
	slots   []slot // the first is unused
	free    uint32 // the first free slot; 0 if there is none
	carried int    // entries of all messages in flight
	room    int    // entries for which all buffers together have room
}

// Limits of the memory that is kept for later messages: room for entries in the buffers of free
// slots and, after a reset, slots. Usual runs need less; only a flood exceeds them.
const (
	roomMax  = 1 << 20
	slotsMax = 1 << 16
)

// slot holds a message, with a copy of its entries, until its last delivery. A slot without
// deliveries is free.
type slot struct {
	message    raft.Message
	entries    []raft.Entry
	deliveries int
	next       uint32     // the next free slot; 0 if there is none
	left       vtime.Time // see [Network.Left]
	losses     uint64     // how often it was lost so far, on a link that retransmits
	lost       bool       // it waits to be sent again
}

func (l *inFlight) reset() {
	if len(l.slots) > slotsMax || l.room > roomMax {
		*l = inFlight{}
	}
	l.free, l.carried = 0, 0
	for handle := 1; handle < len(l.slots); handle++ {
		s := &l.slots[handle]
		s.deliveries, s.left, s.losses, s.lost = 0, 0, 0, false
		s.next, l.free = l.free, uint32(handle)
	}
}

// grow adds a free slot.
func (l *inFlight) grow() {
	if len(l.slots) == 0 {
		l.slots = append(l.slots, slot{})
	}
	l.free = uint32(len(l.slots))
	l.slots = append(l.slots, slot{})
}

// Keep copies the message, so that its sender may overwrite it, and holds it for so many
// deliveries. It returns a handle for it.
func (n *Network) Keep(m *raft.Message, deliveries int) uint32 {
	l := &n.inFlight
	if l.free == 0 {
		l.grow()
	}
	handle := l.free
	kept := &l.slots[handle]
	l.free = kept.next
	kept.message = *m
	kept.deliveries = deliveries
	if !n.plain {
		kept.left, kept.losses, kept.lost = n.link(m.From, m.To).free, 0, false
	}
	if len(m.Entries) > 0 {
		l.keepEntries(kept)
	}
	return handle
}

// keepEntries copies the entries, which belong to the sender.
func (l *inFlight) keepEntries(kept *slot) {
	l.room -= cap(kept.entries)
	kept.entries = append(kept.entries[:0], kept.message.Entries...)
	l.room += cap(kept.entries)
	l.carried += len(kept.entries)
	kept.message.Entries = kept.entries
}

// Message returns the message with that handle. It is valid until the next Keep or Done.
func (n *Network) Message(handle uint32) *raft.Message { return &n.inFlight.slots[handle].message }

// Left returns when the message with that handle has left, or will leave, its sender; 0 if its link
// has no limited bandwidth.
func (n *Network) Left(handle uint32) vtime.Time { return n.inFlight.slots[handle].left }

// Done ends one delivery of the message. After the last one, its slot is free.
func (n *Network) Done(handle uint32) {
	kept := &n.inFlight.slots[handle]
	if kept.deliveries == 0 {
		panic("network: a message was delivered more often than it was sent")
	}
	kept.deliveries--
	if kept.deliveries == 0 {
		n.inFlight.release(handle, kept)
	}
}

// release frees a slot. It drops the slot's buffer if all buffers together are too large: over
// time, every slot may have carried a large batch.
func (l *inFlight) release(handle uint32, kept *slot) {
	l.carried -= len(kept.message.Entries)
	if l.room > roomMax {
		l.room -= cap(kept.entries)
		kept.entries, kept.message.Entries = nil, nil
	}
	kept.next, l.free = l.free, handle
}

// Carried returns how many entries the messages in flight carry.
func (n *Network) Carried() int { return n.inFlight.carried }
