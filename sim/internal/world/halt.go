package world

import (
	"cmp"
	"slices"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
)

// Halted is a run in which time has stopped: no timer runs out, no message arrives and no sync ends
// by itself. Each server has done all that it owed. Nothing here belongs to the world.
type Halted struct {
	Servers []HaltedServer // that can ever run again, by their ids
	// Messages are on their way, each copy; those of one link in the order in which they were sent.
	Messages []raft.Message
	// Blocked has, for each sender, to whom faults in force let nothing through.
	Blocked [raft.MaxServers + 1]raft.ServerSet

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
}

// hand is the state of a world that has halted. The queue is still filled, and never read.
type hand struct {
	halted   bool
	messages []parked // those of one link in the order of sending

	done     int            // steps
	last     *server.Server // of the last step; nil before the first
	requests uint32         // that steps have made
	obstacle string         // why the next step cannot happen; "" if nothing is known
}

// parked is a message that arrives only when a step names it.
type parked struct {
	raft.Message
	ordinal uint64 // of the event of its arrival
	arrived bool   // at least once
}

func (h *hand) keep(m *raft.Message, ordinal uint64) {
	h.messages = append(h.messages, parked{Message: server.CopyOf(m), ordinal: ordinal})
}

// HaltAfter runs a world that has just been reset through an event, and halts it. It returns nil if
// the run ends before that is done. The world must not be used again: copies of guests may still
// draw from it.
func (w *World) HaltAfter(event uint64) (halted *Halted) {
	var memory server.Memory
	w.each(w.everybody(), func(s *server.Server) { s.RememberIn(&memory) })
	w.RunUntil(Stop{Kind: AfterEvent, Event: event})
	w.runs(func() {
		defer w.pause()
		w.halt()
		w.each(w.everybody(), func(s *server.Server) { s.RememberIn(nil) })
		halted = w.copyHalted(&memory)
		w.each(w.members, (*server.Server).EndProgram)
	})
	return halted
}

// halt stops time. Each server that owes something carries it out, all in one event.
func (w *World) halt() {
	w.recorder.Flush()
	w.hand.halted, w.preferences.some = true, false
	w.faults.strikes, w.handovers = w.faults.strikes[:0], w.handovers[:0]
	events := slices.Concat(w.queue.Pending(), w.clogged)
	for id := range w.hosts {
		events = append(events, w.hosts[id].arrived()...)
	}
	events = slices.DeleteFunc(events, func(e vtime.Event) bool {
		return e.Class() != vtime.ClassMessage
	})
	slices.SortFunc(events, func(a, b vtime.Event) int {
		return cmp.Or(cmp.Compare(a.Source(), b.Source()), cmp.Compare(a.Ordinal(), b.Ordinal()))
	})
	for _, event := range events {
		w.hand.keep(w.network.Message(event.Handle), event.Ordinal())
	}
	last := w.recorder.Event()
	w.each(w.members, func(s *server.Server) {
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
		w.carryOut(s)
	})
}

func (w *World) copyHalted(memory *server.Memory) *Halted {
	h := &Halted{
		Blocked: w.blocked, Founders: w.config.Founders(), Damaged: memory.Damaged,
		Committed: memory.Committed, CommittedIn: memory.CommittedIn, Forced: memory.Forced,
	}
	var kept raft.ServerSet
	w.each(w.members&^w.ruined, func(s *server.Server) {
		life := &memory.Lives[s.ID()]
		c := HaltedServer{
			ID: s.ID(), Down: s.State() == server.Down, Copy: s.CopyOfGuest(),
			Start: life.Start, Inputs: life.Inputs, Draws: life.Draws,
			Written: s.Disk().AfterSync(), Behind: s.IsBehind(), Applied: s.Applied(),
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
	for _, m := range w.hand.messages {
		if kept.Has(m.To) {
			h.Messages = append(h.Messages, m.Message)
		}
	}
	return h
}
