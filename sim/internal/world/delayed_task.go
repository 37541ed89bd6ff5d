package world

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
)

// A delayedTask is work that an optional part of the world, such as the operator of whole servers,
// schedules for itself. The scheduler runs it as an event of client 0, and [World.Upcoming] does
// not describe it.
type delayedTask struct {
	// receiver is the server that the task steps, or None. While that server is busy or paused, the
	// task waits in its inbox.
	receiver raft.ServerID
	// isStale, if not nil, reports whether the task is obsolete when its turn comes. A stale task
	// does not run and gets no event number.
	isStale func() bool
	// numbersEvent leaves the call of recorder.Next to run, which may find nothing to do.
	numbersEvent bool
	run          func()
}

// scheduleTask schedules t after a delay. A task may be scheduled any number of times.
func (q *clientEvents) scheduleTask(t *delayedTask, after vtime.Duration) {
	q.schedule(&clientEvent{kind: taskDue, server: t.receiver, task: t}, after)
}

// runDelayedTask runs t unless it is stale.
func (w *World) runDelayedTask(t *delayedTask) {
	if t.isStale != nil && t.isStale() {
		return
	}
	if !t.numbersEvent {
		w.recorder.Next()
	}
	t.run()
}
