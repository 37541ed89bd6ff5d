package world

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// clientEvent is something that happens to a client, or to its request on the way to a server.
// Client 0 is the operator of the cluster, who acts because a fault says so or a server needs it;
// what a server learns by another way than a message counts as its event too.
type clientEvent struct {
	kind    UpcomingKind
	server  raft.ServerID  // the one that is asked or concerned, or that answers
	request server.Request // names the client and its lane; Operation is 0 before it begins

	// What the client learns: from the server's answer, or Unknown from a timeout.
	outcome  record.Outcome
	value    string
	position raft.LogState

	peer  raft.ServerID // the leader that a refusal names; the successor; the server that is down
	fault int           // ChangeAsked: the place in the timeline of the fault that wants it

	unconnected bool // no server speaks: the connection has failed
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
