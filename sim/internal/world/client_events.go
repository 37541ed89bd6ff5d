package world

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// clientEvent is an event of a client, or the arrival of a client's request at a server.
//
// Client 0 is the simulated operator, which requests the changes that faults specify and restarts
// or shuts down servers. Client 0 also stands in as the source of notifications that are not
// messages, such as telling a server that a peer is down.
type clientEvent struct {
	kind    UpcomingKind
	server  raft.ServerID  // the event's receiver, sender, or target
	request server.Request // identifies the client and lane; Operation is 0 before it begins

	// The result for the client: the server's response, or Unknown after a timeout.
	outcome     record.Outcome
	value       string
	position    raft.LogState
	sessionBase raft.Index
	connFailed  bool // the event reports a failed connection, not a server's response
	hasArrived  bool // the response has crossed its link, and waits for a paused client

	peer  raft.ServerID // the leader hint of a rejection, a transfer target, or a crashed peer
	fault int           // for ChangeRequested, the index of the requesting fault in the timeline
	task  *delayedTask  // for taskDue
}

// clientEvents schedules client events and stores them while they are pending. The event queue
// holds only their handles.
type clientEvents struct {
	*environment
	slots[clientEvent]
	ordinals []uint64 // the ordinal of each client's last event; index 0 is the operator
}

func (q *clientEvents) reset(env *environment) {
	q.environment = env
	q.slots.reset()
	q.ordinals = zeroed(q.ordinals, int(env.config.Clients)+1)
}

// schedule schedules a copy of e after a delay.
func (q *clientEvents) schedule(e *clientEvent, after vtime.Duration) {
	number := e.request.Client
	q.ordinals[number]++
	key := vtime.MakeKey(q.recorder.Now().Add(after), vtime.ClassClient, number, q.ordinals[number])
	q.queue.Push(vtime.Event{Key: key, Handle: q.add(e)})
}
