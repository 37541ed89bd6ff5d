package vtime

import "math/bits"

// heap is a simple queue, which is fast while it is short. The children of the event at i are those
// at arity*i+1 to arity*i+arity:
//
//	for each i > 0, !h[i].Before(h[(i-1)/arity].Key)
type heap []Event

// arity trades comparisons for depth: four children lie in two cache lines, and a pop of 500
// pending events descends five levels instead of nine.
const arity = 4

func (h *heap) push(event Event) {
	*h = append(*h, event)
	h.siftUp(len(*h)-1, event)
}

// pop takes out the first event, of which there must be one.
func (h *heap) pop() Event {
	first, last := (*h)[0], len(*h)-1
	moved := (*h)[last]
	*h = (*h)[:last]
	if last > 0 {
		h.siftDown(moved)
	}
	return first
}

// siftUp finds the place of event on the path from the free slot at i to the root.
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

// siftDown finds the place of event on the way down from the root, whose slot is free.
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

// firstOfLast gives the position of the first event among the last siblings, which start at child.
func firstOfLast(events []Event, child int) int {
	first := child
	for sibling := child + 1; sibling < len(events); sibling++ {
		if events[sibling].Before(events[first].Key) {
			first = sibling
		}
	}
	return first
}

// firstOfFull is a knockout without branches: which sibling is first is anyone's guess, and the
// processor's guesses, when wrong, cost a quarter of a pop.
func firstOfFull(siblings *[arity]Event) int {
	left := earlier(&siblings[1], &siblings[0])
	right := 2 + earlier(&siblings[3], &siblings[2])
	if earlier(&siblings[right], &siblings[left]) == 1 {
		return right
	}
	return left
}

// earlier is a.Before(b.Key) as 1 or 0: the borrow of a 128-bit subtraction. Taking the time as
// unsigned is right because no event lies before 0.
func earlier(a, b *Event) int {
	_, borrow := bits.Sub64(a.order, b.order, 0)
	_, borrow = bits.Sub64(uint64(a.At), uint64(b.At), borrow)
	return int(borrow)
}
