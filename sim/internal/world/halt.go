package world

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// Halted is a run in which time has stopped: no timer runs out, no message arrives and no sync ends
// by itself. Each server has done all that it owed. Nothing here belongs to the world.
type Halted struct {
	Servers []HaltedServer // that can ever run again, by their ids
	// Messages are on their way, each copy; those of one link in the order in which they were sent.
	Messages []raft.Message
	// Blocked has, for each sender, to whom faults in force let nothing through.
	Blocked [raft.MaxServers + 1]raft.ServerSet

	SessionsMax int // the limit of each store
	Founders    raft.Membership
	Committed   []raft.Entry // from index 1 on, as far as any server has ever applied them
	CommittedIn raft.Term    // the term in which the server was that first applied the last one
	// Damaged says that a disk has lost or changed something that it had made durable.
	Damaged bool
	Forced  bool // a server was made the whole cluster

	Led Leaders // the lab knows them, not the world
}

// Leaders has the first leader of each term.
type Leaders map[raft.Term]raft.ServerID

// HaltedServer is a server of such a run.
type HaltedServer struct {
	ID   raft.ServerID
	Down bool // its process has ended, and can start again

	Node *raft.Node // a copy; nil if it runs a guest. If it is down, only to be restarted
	// Of a guest: how it last started, and a copy if it is a [guest.Copier] and runs. Another one
	// comes to the same state by the same inputs, if it draws the same numbers.
	Start  guest.Start
	Copy   guest.Guest
	Inputs []raft.Input
	Draws  []int

	Disk    raft.Durable   // what a crash would leave
	Written raft.Durable   // what the disk is to hold
	Behind  bool           // it has writes that are not durable, or the server does not know yet
	Commit  raft.Index     // as [guest.Start] would have it after a crash
	Held    []raft.Message // that wait for the disk, in order
	Applied raft.Index
	Armed   raft.TimerSet
}

// HaltAfter runs a world that has just been reset through an event, and halts it. It returns nil if
// the run ends before that is done. The world must not be used again: copies of guests may still
// draw from it.
func (w *World) HaltAfter(event uint64) (halted *Halted) {
	var memory server.Memory
	c := &w.cluster
	c.each(c.identities, func(s *server.Server) { s.RememberIn(&memory) })
	w.RunUntil(Stop{Kind: AfterEvent, Event: event})
	w.guard(func() {
		w.halt()
		c.each(c.identities, func(s *server.Server) { s.RememberIn(nil) })
		halted = w.copyHalted(&memory)
		c.each(c.members, (*server.Server).EndProgram)
	})
	return halted
}

// halt stops time. It parks the messages in flight, and all servers execute their outstanding
// output in a single event.
func (w *World) halt() {
	w.recorder.Flush()
	w.phase.halted, w.preferences.active = true, false
	w.faults.cancelDue()
	w.transfers.requested = w.transfers.requested[:0]
	events := slices.Clone(w.queue.Pending())
	for id := range w.hosts.byID {
		events = append(events, w.hosts.inbox(raft.ServerID(id))...)
	}
	w.links.parkAll(events)
	last := w.recorder.Event()
	w.cluster.each(w.cluster.members, func(s *server.Server) {
		s.Halt()
		if s.State() == server.Down || s.State() == server.Running && !s.Owes() {
			return
		}
		if w.recorder.Event() == last {
			w.recorder.Next()
		}
		if s.State() == server.Paused {
			s.Resume()
		}
		w.execute(s)
	})
}

// stepManually halts the world and takes the configured steps. It returns the ending of the run, or
// 0 if it reaches lastEvent or lastInstant first.
func (w *World) stepManually(lastEvent uint64, lastInstant vtime.Time) record.Ending {
	if !w.phase.halted && w.recorder.Event() < lastEvent {
		w.halt()
	}
	// With this gap, no server has heard from a leader recently by any clock that checkers know.
	minElection, _, _ := w.Clocks()
	return w.manual.run(lastEvent, lastInstant, max(w.config.transferTimeout(), minElection))
}

func (w *World) copyHalted(memory *server.Memory) *Halted {
	h := &Halted{
		Blocked: w.links.blocked, Founders: w.config.Founders(), Damaged: memory.Damaged,
		Committed: memory.Committed, CommittedIn: memory.CommittedIn, Forced: memory.Forced,
		SessionsMax: w.config.Server.Store.SessionsMax,
	}
	var kept raft.ServerSet
	w.cluster.each(w.cluster.members&^w.cluster.ruined, func(s *server.Server) {
		life := &memory.Lives[s.ID()]
		c := HaltedServer{
			ID: s.ID(), Down: s.State() == server.Down, Copy: s.CopyOfGuest(),
			Start: life.Start, Inputs: life.Inputs, Draws: life.Draws,
			Written: s.Disk().AfterSync(), Behind: s.IsBehind(), Applied: s.Applied(),
			Armed: s.Armed(),
		}
		var starts bool
		if c.Disk, c.Commit, starts = s.AfterCrash(); c.Down && !starts {
			return
		}
		if node := s.Node(); node != nil {
			c.Node = new(raft.Node)
			c.Node.CopyFrom(node)
		}
		for _, held := range s.Held() {
			c.Held = append(c.Held, server.CopyOf(&held.Message))
		}
		h.Servers, kept = append(h.Servers, c), kept.With(c.ID)
	})
	for _, m := range w.links.parked {
		if kept.Has(m.To) {
			h.Messages = append(h.Messages, m.Message)
		}
	}
	return h
}
