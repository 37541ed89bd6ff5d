package world

import (
	"cmp"
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// Upcoming is something that is going to happen, unless something else prevents it. A field means
// the same in every kind that has it, and nothing in the others.
type Upcoming struct {
	At    vtime.Time // when it happens; if it waits, when it arrived
	Kind  UpcomingKind
	Lost  bool // a message is lost, and is to be sent again then
	Waits bool // it has arrived, and waits for a busy server or at a clogged link

	Message *raft.Message // belongs to the world, and is valid until the next event
	Number  uint64        // of a message on its link; of a fault, from 1

	Server  raft.ServerID // the one that is asked; of a sync, the one whose disk it is
	Client  uint32
	Request server.Request
	Outcome record.Outcome // of an answer
	Value   string         // the value that a get has read

	Successor raft.ServerID // TransferAsked
}

// UpcomingKind is a kind of thing that is going to happen.
type UpcomingKind uint8

// The kinds, each with the fields that it has. Timers are not among them: see [server.Server.Due].
const (
	MessageArrives UpcomingKind = iota + 1 // Message, Number, Waits
	RequestArrives                         // Server, Client, Request, Waits
	AnswerArrives                          // Server, Client, Request, Outcome, Value
	TimeIsUp                               // Client, Request: the client does not wait any longer
	WakesUp                                // Client: it begins its next request, or asks again
	RequestComes                           // Client, in an open loop
	SyncEnds                               // Server
	FaultBegins                            // Number
	FaultEnds                              // Number
	TransferAsked                          // Server, Successor: the leader is asked to hand over
	ChangeAsked                            // Number: the leader is asked for what that fault wants
	SwitchedOff                            // Server: it has left the cluster, and runs until then
	StartsAgain                            // Server: it has stopped because its disk failed

	hearsOfCrash // no event that anybody waits for: Upcoming leaves it out
	givesUp      // the client stops asking. Upcoming reports it as TimeIsUp
)

// Upcoming returns what is going to happen, in order, after what has arrived and waits. Events that
// are stale by now are left out.
func (w *World) Upcoming() []Upcoming {
	var all []Upcoming
	if w.phase.halted { // nothing happens by itself, and messages wait for a step
		for i := range w.links.parked {
			if m := &w.links.parked[i]; !m.arrived {
				all = append(all, Upcoming{
					At: w.Now(), Kind: MessageArrives, Waits: true,
					Message: &m.Message, Number: m.ordinal / maxCopies,
				})
			}
		}
		return all
	}
	addWaiting := func(events []vtime.Event) {
		for _, event := range events {
			what, _ := w.upcoming(event)
			what.Waits = true
			all = append(all, what)
		}
	}
	addWaiting(w.links.clogged)
	members := w.cluster.members
	for id := members.Next(raft.None); id != raft.None; id = members.Next(id) {
		addWaiting(w.hosts.inbox(id))
	}
	slices.SortStableFunc(all, func(a, b Upcoming) int { return cmp.Compare(a.At, b.At) })
	for _, event := range w.queue.Pending() {
		if what, ok := w.upcoming(event); ok {
			all = append(all, what)
		}
	}
	return all
}

// upcoming describes an event of the queue, and reports whether it still matters.
func (w *World) upcoming(event vtime.Event) (what Upcoming, matters bool) {
	what.At = event.At
	switch event.Class() {
	case vtime.ClassFault:
		if w.phase.healed {
			return what, false
		}
		i := int(event.Ordinal() / 2)
		what.Kind, what.Number = FaultBegins, uint64(i+1)
		if event.Ordinal()%2 != 0 {
			what.Kind = FaultEnds
			return what, w.faults.InForce(i)
		}
		return what, true
	case vtime.ClassDisk:
		what.Kind, what.Server = SyncEnds, raft.ServerID(event.Source())
		disk := w.cluster.servers[what.Server].Disk()
		return what, disk.Syncing() == event.Ordinal() || disk.SyncingFile() == event.Ordinal()
	case vtime.ClassMessage:
		what.Kind, what.Number = MessageArrives, event.Ordinal()/maxCopies
		what.Message = w.links.network.Message(event.Handle)
		what.Lost = w.links.network.IsLost(event.Handle)
		return what, true
	case vtime.ClassClient:
		return w.upcomingOfClient(what, w.clientEvents.at(event.Handle))
	}
	return what, false
}

func (w *World) upcomingOfClient(what Upcoming, e *clientEvent) (_ Upcoming, matters bool) {
	what.Kind, what.Server, what.Outcome, what.Value = e.kind, e.server, e.outcome, e.value
	what.Client, what.Request, what.Successor = e.request.Client, e.request, e.peer
	switch e.kind {
	case givesUp:
		what.Kind = TimeIsUp
	case ChangeAsked:
		what.Number = uint64(e.fault + 1)
		return what, w.faults.InForce(e.fault)
	case StartsAgain:
		return what, w.processes.willRestart(e.server, what.At)
	case hearsOfCrash:
		return what, false
	}
	return what, !w.isStale(e)
}
