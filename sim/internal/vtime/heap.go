package vtime

import "math/bits"

// heap is a 4-ary min-heap of events. The children of the event at index i are at arity*i+1 through
// arity*i+arity. Invariant:
//
//	for each i > 0, !h[i].Before(h[(i-1)/arity].Key)
type heap []Event

// arity is the number of children of a heap node. A higher arity needs more comparisons but makes
// the heap shallower. Four children fit in two cache lines, and with 500 pending events a pop
// descends five levels instead of nine.
const arity = 4

func (h *heap) push(event Event) {
	*h = append(*h, event)
	h.siftUp(len(*h)-1, event)
}

// pop removes and returns the earliest event. The heap must not be empty.
func (h *heap) pop() Event {
	first := (*h)[0]
	last := len(*h) - 1
	moved := (*h)[last]
	*h = (*h)[:last]
	if last > 0 {
		h.siftDown(moved)
	}
	return first
}

// siftUp inserts event on the path from the vacant index i to the root.
func (h *heap) siftUp(i int, event Event) {
	events := *h
	for i > 0 {
		parent := (i - 1) / arity
		if !event.Before(events[parent].Key) {
			break
		}
		events[i] = events[parent]
		i = parent
	}
	events[i] = event
}

// siftDown inserts event on a path down from the root, which is vacant.
func (h *heap) siftDown(event Event) {
	events := *h
	i := 0
	for {
		child := arity*i + 1
		if child >= len(events) {
			break
		}
		if child+arity <= len(events) {
			child += firstOfFull((*[arity]Event)(events[child:]))
		} else {
			child = firstOfLast(events, child)
		}
		if !events[child].Before(event.Key) {
			break
		}
		events[i] = events[child]
		i = child
	}
	events[i] = event
}

// firstOfLast returns the index of the earliest event in events[child:], the final, incomplete
// group of siblings.
func firstOfLast(events []Event, child int) int {
	first := child
	for sibling := child + 1; sibling < len(events); sibling++ {
		if events[sibling].Before(events[first].Key) {
			first = sibling
		}
	}
	return first
}

// firstOfFull returns the index of the earliest of four siblings. It uses a branchless tournament,
// because the result is unpredictable and branch mispredictions would cost a quarter of the time of
// a pop.
func firstOfFull(siblings *[arity]Event) int {
	left := earlier(&siblings[1], &siblings[0])
	right := 2 + earlier(&siblings[3], &siblings[2])
	if earlier(&siblings[right], &siblings[left]) == 1 {
		return right
	}
	return left
}

// earlier returns 1 if a.Before(b.Key), and 0 otherwise. It computes the result as the borrow of a
// 128-bit subtraction. Treating the times as unsigned is safe because they are never negative.
func earlier(a, b *Event) int {
	_, borrow := bits.Sub64(a.order, b.order, 0)
	_, borrow = bits.Sub64(uint64(a.At), uint64(b.At), borrow)
	return int(borrow)
}
