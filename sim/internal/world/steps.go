package world

import (
	"fmt"
	"strconv"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// ByHand is how a run goes on after an event: the world halts, carries out the steps, and ends. The
// zero ByHand is for a run that never halts.
type ByHand struct {
	After uint64 // the event
	Syncs bool   // only steps sync; otherwise the server of each step syncs right after it
	// MayEnd says that a step which cannot happen ends the run, and is no failure.
	MayEnd bool
	Steps  []Step
}

// Step is something that happens to a server of a halted world.
type Step struct {
	Do   StepKind
	Node raft.ServerID

	// Deliver: the Nth message of that type from that server, from 1; 0 is the first too. Those in
	// [Halted].Messages count first, then those that were sent since.
	From raft.ServerID
	Type raft.MessageType
	Nth  uint64

	Timer            raft.Timer     // Timeout; 0 is the election timer
	To               raft.ServerID  // Transfer
	Voters, Learners raft.ServerSet // Change
}

// StepKind is what a step does, by its name in scenarios.
type StepKind string

// The kinds of steps. scenarios/by-hand.md says what each does.
const (
	Deliver   StepKind = "deliver"
	Timeout   StepKind = "timeout"
	Crash     StepKind = "crash"
	Restart   StepKind = "restart"
	Sync      StepKind = "sync"
	SyncFirst StepKind = "sync_first"
	Put       StepKind = "put"
	Get       StepKind = "get"
	Snapshot  StepKind = "snapshot"
	Transfer  StepKind = "transfer"
	Change    StepKind = "change"
)

// stepKey is the key that steps write and read. It is file format and must not change.
const stepKey = "by-hand"

// goOnByHand halts the world and carries out the steps. It returns how the run ends, or 0 if the
// stop comes first.
func (w *World) goOnByHand(lastEvent uint64, lastInstant vtime.Time) record.Ending {
	h, plan := &w.hand, &w.config.ByHand
	// No server can have heard from a leader lately, by any clock that the judges know.
	minElection, _, _ := w.Clocks()
	gap := max(w.handoverMax(), minElection)
	for w.recorder.Event() < lastEvent {
		switch at := w.recorder.At().Add(gap); {
		case !h.halted:
			w.halt()
		case w.recorder.Event() >= w.config.MaxEvents:
			return record.Exhausted
		case h.last != nil && !plan.Syncs && h.last.IsBehind():
			w.recorder.Next()
			w.syncAll(h.last)
		case at > lastInstant:
			w.recorder.Advance(max(w.recorder.Now(), lastInstant))
			return 0
		default:
			w.recorder.Advance(at)
			if h.done < len(plan.Steps) {
				h.obstacle = w.obstacleTo(&plan.Steps[h.done])
			}
			if h.done == len(plan.Steps) || h.obstacle != "" {
				w.recorder.Next()
				return record.TimeUp
			}
			w.take(&plan.Steps[h.done])
			h.done++
		}
	}
	return 0
}

// Unmet says which step of a run that has ended did not happen, and why; "" if all did.
func (w *World) Unmet() string {
	h, plan := &w.hand, &w.config.ByHand
	switch {
	case h.obstacle != "" && !plan.MayEnd:
		step := &plan.Steps[h.done]
		return fmt.Sprintf("step %d (%s at %v) to happen: %s", h.done+1, step.Do, step.Node,
			h.obstacle)
	case plan.After != 0 && !h.halted:
		return fmt.Sprintf("the run to go on by hand after event %d: it ends with event %d",
			plan.After, w.recorder.Event())
	}
	return ""
}

// RequestsByHand returns how many requests steps have made.
func (w *World) RequestsByHand() int { return int(w.hand.requests) }

// take carries out a step that can happen, as one event.
func (w *World) take(step *Step) {
	s, h := &w.servers[step.Node], &w.hosts[step.Node]
	issued, wasBehind := s.Disk().Issued(), s.IsBehind()
	if w.hand.last = s; step.Do != Deliver { // a delivery begins its event itself
		w.recorder.Next()
	}
	switch step.Do {
	case Deliver:
		w.deliverParked(s, w.hand.find(step))
	case Timeout:
		w.expire(s, max(step.Timer, raft.ElectionTimer))
	case Crash:
		w.crash(step.Node)
		h.earlier = nil
	case Restart:
		w.restart(step.Node)
	case Sync:
		w.syncAll(s)
	case SyncFirst:
		w.syncFirst(s)
	case Put, Get:
		w.askByHand(s, step.Do)
	case Snapshot:
		s.Snapshot()
		w.carryOut(s)
		w.syncAll(s) // a disk keeps the order of its writes: all earlier ones become durable too
		wasBehind = false
	case Transfer:
		s.TransferLeadership(step.To)
	case Change:
		s.ChangeMembership(raft.Membership{Voters: step.Voters, Learners: step.Learners})
	}
	if s.State() != server.Down {
		w.carryOut(s)
	}
	if wasBehind && s.Disk().Issued() > issued {
		h.earlier = append(h.earlier, issued)
	}
}

// obstacleTo returns why a step cannot happen now; "" if it can.
func (w *World) obstacleTo(step *Step) string {
	named := (step.Voters | step.Learners).With(step.To).Without(raft.None)
	if !w.members.Has(step.Node) || w.ruined.Has(step.Node) {
		return "the server has not joined, or is gone for good"
	}
	s, syncs := &w.servers[step.Node], step.Do == Sync || step.Do == SyncFirst
	p, isGuest := guest.Named(w.config.Server.Protocol)
	switch down := s.State() == server.Down; {
	case down && step.Do != Restart:
		return "the server is down"
	case !down && step.Do == Restart:
		return "the server is not down"
	case !syncs && step.Do != Crash && s.AwaitsDisk():
		return "the server does nothing until its disk has synced"
	case named&^w.everybody() != 0:
		return "there is no " + (named &^ w.everybody()).String()
	case isGuest && (step.Do == Snapshot && !p.CanFollow("snapshot_every") ||
		step.Do == Transfer && !p.CanFollow(record.TransferLeader.String()) ||
		step.Do == Change && !p.CanFollow(record.AddNode.String())):
		return p.Name + " has no such thing"
	case step.Do == Snapshot && !s.CanSnapshot():
		return "the server has applied nothing that a new snapshot could hold"
	case step.Do == Deliver && w.hand.find(step) == nil:
		return fmt.Sprintf("there is no %v number %d from %v", step.Type, max(step.Nth, 1),
			step.From)
	}
	return ""
}

// find returns the message that a step delivers, or nil.
func (h *hand) find(step *Step) *parked {
	count := uint64(0)
	for i := range h.messages {
		if m := &h.messages[i]; m.From == step.From && m.To == step.Node && m.Type == step.Type {
			if count++; count >= step.Nth {
				return m
			}
		}
	}
	return nil
}

func (w *World) deliverParked(s *server.Server, m *parked) {
	m.arrived = true
	source, handle := network.LinkSource(m.From, m.To), w.network.Keep(&m.Message, 1)
	key := vtime.MakeKey(w.recorder.Now(), vtime.ClassMessage, source, m.ordinal)
	w.deliver(s, w.network.Message(handle), vtime.Event{Key: key, Handle: handle})
}

// expire gives a server a timeout. No election timeout is shorter than the minimum, so that timer
// runs out first.
func (w *World) expire(s *server.Server, timer raft.Timer) {
	waits := s.IsArmed(raft.MinElectionTimer)
	if node := s.Node(); node != nil {
		waits = node.HasLiveLeader()
	}
	if timer == raft.ElectionTimer && waits && s.Role() != raft.Leader {
		w.expire(s, raft.MinElectionTimer)
	}
	s.Expire(timer)
	w.carryOut(s)
}

func (w *World) syncAll(s *server.Server) {
	w.hosts[s.ID()].earlier = nil
	w.syncThrough(s, s.Disk().Issued())
}

func (w *World) syncThrough(s *server.Server, write uint64) {
	s.Disk().SyncThrough(write)
	s.LearnPersisted()
	w.carryOut(s)
}

// syncFirst makes durable what the oldest step wrote that is not. Then the messages leave whose
// promises the disk keeps, whichever step made them.
func (w *World) syncFirst(s *server.Server) {
	h := &w.hosts[s.ID()]
	if len(h.earlier) == 0 {
		w.syncAll(s)
		return
	}
	held := s.TakeHeld()
	w.syncThrough(s, h.earlier[0])
	h.earlier = h.earlier[1:]
	for i := range held {
		if m := &held[i].Message; !s.HoldAgain(m) {
			w.send(m)
		}
	}
}

// askByHand makes a request of one more client than the configuration has. Each put overwrites the
// same key with a new value, so that a get shows which came last.
func (w *World) askByHand(s *server.Server, do StepKind) {
	w.hand.requests++
	o := record.Operation{Action: record.Get, Key: stepKey}
	if do == Put {
		o.Action, o.Value = record.Write, "x"+strconv.Itoa(int(w.hand.requests))
	} else if s.IsArmed(raft.LeaseTimer) {
		w.expire(s, raft.LeaseTimer) // no lease lasts from one step to the next
	}
	r := server.Request{
		Client: w.config.Clients + 1, Operation: w.hand.requests, Command: client.CommandOf(&o),
	}
	w.recorder.Emit(record.Record{
		Kind: record.Invoked, Client: r.Client, Operation: r.Operation, Server: s.ID(),
		Action: o.Action, Key: o.Key, Value: record.ValueOf(o.Value),
		Digest: record.Digest(r.Command),
	})
	s.Propose(r)
}

// answerByHand gives that client its answer at once. The other clients hear nothing any more.
func (w *World) answerByHand(from raft.ServerID, a *server.Answer) {
	if r := &a.Request; r.Client > w.config.Clients {
		w.recorder.Emit(record.Record{
			Kind: record.Returned, Client: r.Client, Operation: r.Operation, Server: from,
			Outcome: a.Outcome, Value: record.ValueOf(a.Value), Digest: record.Digest(r.Command),
			Index: a.Position.Index, EntryTerm: a.Position.Term,
		})
	}
}
