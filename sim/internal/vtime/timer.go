package vtime

import "fmt"

// Timer is a deadline that is cheap to move. The zero Timer is disarmed and ready to use.
// Overwriting a Timer with the zero value makes its queued events stale.
//
// A Raft server postpones its election deadline on nearly every message. In that case a Timer only
// stores the new deadline and leaves its event in the queue. When the event is popped too early,
// the timer pushes it again for the deadline. Moving the deadline earlier pushes a new event
// immediately. The old event becomes stale and is ignored when it is popped.
//
// While the timer is armed for an instant other than [Never], the invariant
//
//	pending && scheduled <= deadline
//
// guarantees that one of its events is popped in time. The timer fires only if it is armed and due,
// and firing disarms it. It therefore fires at most once per call to Arm, at the deadline, even if
// several stale events share that instant. Such events are identical (same source and handle,
// ClassTimer, ordinal 0), so it does not matter which of them fires the timer.
type Timer struct {
	deadline  Time
	scheduled Time // if pending, the time of the earliest event known to be queued
	armed     bool
	pending   bool
}

// Armed reports whether the timer is armed.
func (t *Timer) Armed() bool { return t.armed }

// Deadline returns the time at which the timer fires, or [Never] if it is not armed.
func (t *Timer) Deadline() Time {
	if !t.armed {
		return Never
	}
	return t.deadline
}

// Arm sets the timer to fire at deadline, replacing any previous deadline. It panics if deadline is
// before the queue's current time. A deadline of [Never] arms the timer without pushing an event.
// The timer's events carry source and handle, which must be the same in every call. No two timers
// may share a source.
func (t *Timer) Arm(q *Queue, source uint32, handle uint32, deadline Time) {
	t.armed, t.deadline = true, deadline // two statements would prevent inlining

	// Schedule an event if the queued one is too late or may have been popped already. There is no
	// need to test t.pending, because t.scheduled <= q.last once the event has been popped.
	if t.scheduled > deadline || t.scheduled <= q.last {
		t.schedule(q, source, handle)
	}
}

// Disarm prevents the timer from firing. Its events stay in the queue and must still be passed to
// [Timer.Pop].
func (t *Timer) Disarm() { t.armed = false }

// Pop handles one of the timer's events, which was just popped from q. It reports
// whether the timer fires, and if so disarms it. The caller must pass every event of the timer to
// Pop, even while the server is down or paused. Otherwise the timer would wait for an event that is
// no longer queued, and never fire again.
func (t *Timer) Pop(q *Queue, source uint32, handle uint32, now Time) (fired bool) {
	if t.pending && t.scheduled == now {
		t.pending = false
	}
	if !t.armed {
		return false
	}
	if t.deadline > now {
		t.schedule(q, source, handle)
		return false
	}
	t.armed = false
	return true
}

// schedule ensures that an event is queued for no later than the deadline.
func (t *Timer) schedule(q *Queue, source uint32, handle uint32) {
	if t.pending && t.scheduled < q.last {
		panic(fmt.Sprintf("vtime: the event of timer %d at %d ns was never passed to Timer.Pop",
			source, int64(t.scheduled)))
	}
	if t.deadline == Never || (t.pending && t.scheduled <= t.deadline) {
		return
	}
	t.pending = true
	t.scheduled = t.deadline
	q.Push(Event{Key: MakeKey(t.deadline, ClassTimer, source, 0), Handle: handle})
}
