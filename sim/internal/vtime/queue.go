package vtime

import (
	"fmt"
	"math/bits"
	"slices"
)

// This file implements the event queue, from which the scheduler in package world pops events in
// order of virtual time. key.go defines that order.

// Event is something that will happen. Handle is the number of the slot in which its owner keeps
// the details; slots are reused, so the order must not depend on handles.
type Event struct {
	Key
	Handle uint32
}

// Queue is the event queue: a priority queue of pending events, ordered by key. The zero Queue is
// empty and ready to use.
//
// No two pending events have the same [Key], except events of one [Timer] for one instant, which
// are equal throughout. So the order in which events come out depends only on the set pushed, not
// on how the queue keeps them.
//
// Most events are messages, and come soon. They are kept by their tick in a ring of lists, each in
// order. Events that are later than the ring reaches, or would be far back in a list, are in a
// heap. So Push and Pop take constant time for events in the ring, and O(log n) for those in the
// heap. They allocate only to grow beyond the greatest length so far.
//
// A queue has no limit. The world must see to it that no more than [PendingMax] is pending: it can
// end the run, and knows what else is on its way.
type Queue struct {
	ring  ring  // events within its ticks, which begin with the tick of the last event popped
	late  heap  // all others
	kept  int   // how many these are
	next  Event // the first, which has left them when somebody looked at it
	taken bool  // whether it has
	last  Time  // of the event popped last; nothing pending is earlier
	wider uint8 // a tick is so many times twice as long as the shortest
}

// tickBits makes the shortest tick a quarter of a millisecond: messages within one are few, and the
// ring spans the usual way of a message. widest makes the longest tick two milliseconds.
const (
	tickBits = 18
	widest   = 3
)

func (q *Queue) tickOf(at Time) uint64 { return uint64(at) >> ((tickBits + q.wider) % 64) }

// Expect sets how long most events will be ahead, so that the ring reaches as far. It decides only
// how fast the queue is. The queue must be empty.
func (q *Queue) Expect(ahead Duration) {
	for q.wider = 0; q.wider < widest && q.tickOf(Time(ahead)) >= ringTicks; {
		q.wider++
	}
}

// PendingMax is how much may be pending in one world: events in its queue, messages that wait
// elsewhere, and the contents of messages by their size. It keeps a world below 1 GB, whatever its
// servers send each other. A usual run has some hundred pending, a hostile one some thousand.
const PendingMax = 1_000_000

// keptMax is how many events a queue keeps room for when it is emptied: after a rare flood, the
// memory is released.
const keptMax = 1 << 16

// Len is the number of events pending.
func (q *Queue) Len() int {
	if q.taken {
		return q.kept + 1
	}
	return q.kept
}

// Reset empties q, as for a new run, and keeps its memory, unless that is huge. Timers armed in it
// need a Reset too.
func (q *Queue) Reset() {
	if cap(q.late)+cap(q.ring.slots) > keptMax {
		*q = Queue{}
	}
	q.late = q.late[:0]
	q.ring.reset()
	q.taken, q.kept, q.last = false, 0, 0
}

// Push adds an event. It panics if the event lies before the one popped last, or before 0: time
// would run backwards. An event of the same instant is welcome, whatever its class.
func (q *Queue) Push(event Event) {
	if event.At < q.last || q.taken || q.ring.free == 0 {
		q.prepare(event)
	}
	q.kept++
	if tick := q.tickOf(event.At); tick-q.tickOf(q.last) < ringTicks {
		if place := q.ring.place(tick, event.Key); place != nil {
			q.ring.put(tick, place, event)
			return
		}
	}
	q.late.push(event)
}

// prepare does the rare parts of Push: it refuses an event, or puts back the first one after a
// Peek, since the new one may come before it, or makes room.
func (q *Queue) prepare(event Event) {
	if event.At < q.last {
		panic(fmt.Sprintf("vtime: event of class %d, source %d scheduled for %d ns, before the "+
			"current time %d ns",
			event.Class(), event.Source(), int64(event.At), int64(q.last)))
	}
	if q.taken {
		q.taken = false
		q.Push(q.next)
	}
	if q.ring.free == 0 {
		q.ring.grow()
	}
}

// Peek gives the first event and leaves it in the queue; false if there is none.
func (q *Queue) Peek() (first Event, any bool) {
	if !q.taken {
		q.taken = q.take()
	}
	return q.next, q.taken
}

// Pop takes the first event out; false if there is none.
func (q *Queue) Pop() (first Event, any bool) {
	any = q.taken || q.take()
	q.taken = false
	q.last = q.next.At
	return q.next, any
}

// take removes the first event, if there is one, from where it is kept. Otherwise next becomes an
// empty event for the present, so that Pop needs no special case.
func (q *Queue) take() (any bool) {
	if q.kept == 0 {
		q.next = Event{Key: Key{At: q.last}}
		return false
	}
	q.kept--
	if q.ring.some != 0 {
		list, first := q.ring.first(q.tickOf(q.last))
		if len(q.late) == 0 || !q.late[0].Before(first.Key) {
			q.next = first.Event
			q.ring.drop(list, first)
			return true
		}
	}
	q.next = q.late.pop()
	return true
}

// Pending gives all events in the order in which they come, in a new slice, and leaves them in the
// queue. It sorts them, and is meant for looking at a world that has stopped.
func (q *Queue) Pending() []Event {
	events := slices.Concat([]Event(q.late), q.ring.events())
	if q.taken {
		events = append(events, q.next)
	}
	slices.SortFunc(events, func(a, b Event) int { return a.Compare(b.Key) })
	return events
}

// ring has a list of events, in their order, for each of the ticks from the present one on. That of
// a tick is at the tick modulo ringTicks.
type ring struct {
	some  uint64            // a bit for each list that has events
	lists [ringTicks]uint32 // the first slot of each; 0 for none
	slots []slot            // of all lists; the first is unused
	free  uint32            // the first of those that no list needs; 0 for none
}

const ringTicks = 64

// slot is an event in a list, and the number of the next slot of that; 0 if it is the last.
type slot struct {
	Event
	next uint32
}

// crowd is how many events a list may have before another one. Where there are more, a heap costs
// less.
const crowd = 16

func (r *ring) reset() { *r = ring{slots: append(r.slots[:0], slot{})} }

// place finds the place of an event in the list of its tick: where the number of the next slot
// stands. It is nil where there is a crowd before it.
func (r *ring) place(tick uint64, key Key) *uint32 {
	place := &r.lists[tick%ringTicks]
	for ahead := 0; *place != 0 && r.slots[*place].Before(key); ahead++ {
		if ahead == crowd {
			return nil
		}
		place = &r.slots[*place].next
	}
	return place
}

// put puts an event in its place, in a slot that is free.
func (r *ring) put(tick uint64, place *uint32, event Event) {
	number := r.free
	s := &r.slots[number]
	r.free = s.next
	s.Event, s.next = event, *place
	*place = number
	r.some |= 1 << (tick % ringTicks)
}

// grow makes one more slot, which is free.
func (r *ring) grow() {
	if len(r.slots) == 0 {
		r.reset()
	}
	r.free = uint32(len(r.slots))
	r.slots = append(r.slots, slot{})
}

// first returns the first event from the present tick on, of which there must be one, and its list.
func (r *ring) first(now uint64) (list uint64, first *slot) {
	ahead := bits.TrailingZeros64(bits.RotateLeft64(r.some, -int(now%ringTicks)))
	list = (now + uint64(ahead)) % ringTicks
	return list, &r.slots[r.lists[list]]
}

// drop frees the first slot of a list.
func (r *ring) drop(list uint64, first *slot) {
	number, next := r.lists[list], first.next
	r.lists[list] = next
	if next == 0 {
		r.some &^= 1 << list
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
