package vtime

import (
	"fmt"
	"math/bits"
	"slices"
)

// This file implements the event queue, from which the scheduler in package world pops events in
// order of virtual time. key.go defines that order.

// Event is a scheduled event. Handle identifies the slot in which the event's owner stores its
// details. Slots are reused, so the order of events must not depend on handles.
type Event struct {
	Key
	Handle uint32
}

// Queue is the event queue: a priority queue of pending events, ordered by key. The zero Queue is
// empty and ready to use.
//
// No two pending events have the same [Key], except for events of one [Timer] at one instant, which
// are identical. The order in which events are popped therefore depends only on the set of events
// pushed, not on how the queue stores them.
//
// Most events are message deliveries in the near future. They are stored in a timing wheel, a ring
// with one sorted list for each tick (a fixed interval of time). Events that are beyond the range
// of the ring, or that would be far from the head of their list, go into a heap. Push and Pop take
// constant time for events in the ring, and O(log n) for events in the heap. They allocate only
// when the queue grows beyond its previous maximum.
//
// A Queue has no size limit. Package world enforces [MaxPending], because it can end the run and
// also knows about the pending work outside the queue.
type Queue struct {
	ring      ring   // events within ringTicks ticks of the last event popped
	heap      heap   // all other events
	count     int    // number of pending events, including a peeked one
	next      Event  // earliest event, if it has been removed from the ring or heap
	peeked    bool   // whether next holds such an event
	last      Time   // time of the last event popped; no pending event is earlier
	lastTick  uint64 // the tick of last
	tickShift uint8  // a tick lasts 1<<(tickBits+tickShift) nanoseconds
}

// A tick is the interval of time that one list of the ring covers. With tickBits, the shortest tick
// is about a quarter of a millisecond, so few messages share a tick and the ring still covers a
// typical network latency. maxTickShift limits the longest tick to about two milliseconds.
const (
	tickBits     = 18
	maxTickShift = 3
)

func (q *Queue) tickOf(at Time) uint64 { return uint64(at) >> ((tickBits + q.tickShift) % 64) }

// SetHorizon widens the ticks, if possible, so that the ring covers the given duration into the
// future. It affects only performance. The queue must be empty.
func (q *Queue) SetHorizon(ahead Duration) {
	for q.tickShift = 0; q.tickShift < maxTickShift && q.tickOf(Time(ahead)) >= ringTicks; {
		q.tickShift++
	}
	q.lastTick = q.tickOf(q.last)
}

// MaxPending limits the pending work in one simulation. Pending work is the number of queued
// events, plus the messages that wait outside the queue, plus a weight for the size of message
// contents. The limit keeps a simulation below 1 GB, regardless of what the servers send. A typical
// run has a few hundred pending items, and a stress scenario a few thousand.
const MaxPending = 1_000_000

// maxRetained is the largest capacity, in events, that Reset retains. It ensures that memory is
// released after a rare flood of events.
const maxRetained = 1 << 16

// Len returns the number of pending events.
func (q *Queue) Len() int { return q.count }

// Reset empties q for a new run. It keeps the allocated memory unless the capacity exceeds
// maxRetained. Timers that were armed in q must be set to their zero value too.
func (q *Queue) Reset() {
	if cap(q.heap)+cap(q.ring.slots) > maxRetained {
		*q = Queue{}
	}
	q.heap = q.heap[:0]
	q.ring.reset()
	q.peeked, q.count, q.last, q.lastTick = false, 0, 0, 0
}

// Push adds an event. It panics if the event's time is negative or earlier than that of the last
// event popped, because time would run backward. An event at the current instant is allowed,
// regardless of its class.
func (q *Queue) Push(event Event) {
	if event.At < q.last || q.peeked || q.ring.free == 0 {
		q.pushSlow(event)
		return
	}
	q.count++
	if tick := q.tickOf(event.At); tick-q.lastTick < ringTicks {
		if link := q.ring.findLink(tick, event.Key); link != nil {
			q.ring.put(tick, link, event)
			return
		}
	}
	q.heap.push(event)
}

// pushSlow is the slow path of Push. It panics if event is in the past. If Peek has removed an
// event, pushSlow puts it back, because the new event may precede it. It also ensures that the ring
// has a free slot.
func (q *Queue) pushSlow(event Event) {
	if event.At < q.last {
		panic(fmt.Sprintf("vtime: event of class %d, source %d scheduled for %d ns, before the "+
			"current time %d ns",
			event.Class(), event.Source(), int64(event.At), int64(q.last)))
	}
	if q.peeked {
		q.peeked = false
		q.count--
		q.Push(q.next)
	}
	if q.ring.free == 0 {
		q.ring.grow()
	}
	q.Push(event)
}

// Peek returns the earliest event without removing it. The boolean is false if the queue is empty.
func (q *Queue) Peek() (first Event, ok bool) {
	first, _ = q.PopUntil(-1) // no event has a negative time
	return first, q.peeked
}

// Pop removes and returns the earliest event. The boolean is false if the queue is empty.
func (q *Queue) Pop() (first Event, ok bool) { return q.PopUntil(Never) }

// PopUntil is like Pop, but leaves the event in the queue and returns false if the event is later
// than limit.
func (q *Queue) PopUntil(limit Time) (first Event, ok bool) {
	switch {
	case q.count == 0:
		return Event{Key: Key{At: q.last}}, false
	case q.peeked:
		first, q.peeked = q.next, false
	case q.ring.nonEmpty == 0:
		first = q.heap.pop()
	default:
		if list, s := q.ring.first(q.lastTick); len(q.heap) == 0 || !q.heap[0].Before(s.Key) {
			first = s.Event
			q.ring.drop(list, s)
		} else {
			first = q.heap.pop()
		}
	}
	if first.At > limit {
		q.next, q.peeked = first, true
		return first, false
	}
	q.count--
	q.last, q.lastTick = first.At, q.tickOf(first.At)
	return first, true
}

// Pending returns all pending events in order, in a new slice, without removing them. It sorts the
// events, so it is meant for inspecting a stopped simulation.
func (q *Queue) Pending() []Event {
	events := slices.Concat([]Event(q.heap), q.ring.events())
	if q.peeked {
		events = append(events, q.next)
	}
	slices.SortFunc(events, func(a, b Event) int { return a.Compare(b.Key) })
	return events
}

// ring is a timing wheel. It has a sorted list of events for each of the ringTicks ticks starting
// at the current one. The list for a tick is lists[tick%ringTicks].
type ring struct {
	nonEmpty uint64            // bit i is set if lists[i] is not empty
	lists    [ringTicks]uint32 // first slot of each list; 0 if it is empty
	slots    []slot            // storage for all lists; index 0 is unused
	free     uint32            // head of the free list; 0 if it is empty
}

const ringTicks = 64

// slot is a list element: an event and the index of the next slot, or 0 at the end of the list.
type slot struct {
	Event
	next uint32
}

// maxListScan is the maximum number of list elements that an insertion may skip. Beyond that, the
// heap is cheaper.
const maxListScan = 16

func (r *ring) reset() { *r = ring{slots: append(r.slots[:0], slot{})} }

// findLink returns a pointer to the link at which key must be inserted in the list for tick. It
// returns nil if more than maxListScan events precede key.
func (r *ring) findLink(tick uint64, key Key) *uint32 {
	link := &r.lists[tick%ringTicks]
	for ahead := 0; *link != 0 && r.slots[*link].Before(key); ahead++ {
		if ahead == maxListScan {
			return nil
		}
		link = &r.slots[*link].next
	}
	return link
}

// put inserts event at the given link. The ring must have a free slot.
func (r *ring) put(tick uint64, link *uint32, event Event) {
	number := r.free
	s := &r.slots[number]
	r.free = s.next
	s.Event, s.next = event, *link
	*link = number
	r.nonEmpty |= 1 << (tick % ringTicks)
}

// grow adds a free slot.
func (r *ring) grow() {
	if len(r.slots) == 0 {
		r.reset()
	}
	r.free = uint32(len(r.slots))
	r.slots = append(r.slots, slot{})
}

// first returns the earliest event at or after the current tick, and the index of its list. The
// ring must not be empty.
func (r *ring) first(now uint64) (list uint64, first *slot) {
	ahead := bits.TrailingZeros64(bits.RotateLeft64(r.nonEmpty, -int(now%ringTicks)))
	list = (now + uint64(ahead)) % ringTicks
	return list, &r.slots[r.lists[list]]
}

// drop removes the first slot of a list and frees it.
func (r *ring) drop(list uint64, first *slot) {
	number, next := r.lists[list], first.next
	r.lists[list] = next
	if next == 0 {
		r.nonEmpty &^= 1 << list
	}
	first.next, r.free = r.free, number
}

func (r *ring) events() (all []Event) {
	for _, number := range r.lists {
		for ; number != 0; number = r.slots[number].next {
			all = append(all, r.slots[number].Event)
		}
	}
	return all
}
