package world

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/groups"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// handle dispatches an event of the queue. Some are stale by now (a timer that was armed again, a
// sync from before a crash, the timeout of an answered request): they leave no record and do not
// count as events of the run.
func (w *World) handle(event vtime.Event) {
	w.recorder.Advance(event.At)
	if event.Class() == vtime.ClassMessage { // most are
		m := w.network.Message(event.Handle)
		if s := &w.servers[m.To]; w.linksClear && w.isFree(s) {
			w.deliver(s, m, event)
		} else {
			w.onMessage(s, m, event)
		}
		return
	}
	switch event.Class() {
	case vtime.ClassFault:
		w.onFault(event)
	case vtime.ClassTimer:
		w.onTimer(event)
	case vtime.ClassDisk:
		w.onDisk(event)
	case vtime.ClassClient:
		w.onClientEvent(event)
	}
}

func (w *World) onTimer(event vtime.Event) {
	if event.Source() == groups.Source {
		w.onGroups(event)
		return
	}
	id, timer := server.SourceTimer(event.Source())
	if timer == stepTimer {
		w.onStepTimer(id, event.Ordinal())
		return
	}
	switch s := &w.servers[id]; {
	case !s.TimerEvent(timer):
	case w.isFree(s):
		w.recorder.Next()
		s.Fire(timer)
		w.carryOut(s)
	default:
		s.Postpone(timer)
		w.catchUp(id)
	}
}

func (w *World) onDisk(event vtime.Event) {
	s := &w.servers[event.Source()]
	s.SyncDone(event.Ordinal())
	switch {
	case !s.HasNews():
	case w.isFree(s) && !s.SyncsBlock():
		w.learnPersisted(s)
	default:
		w.catchUp(s.ID())
	}
}

func (w *World) learnPersisted(s *server.Server) {
	w.recorder.Next()
	s.LearnPersisted()
	w.carryOut(s)
}

// carryOut makes the server carry out what it owes after a step, one action at a time, until a
// fault strikes in between or the server has to wait for its disk.
func (w *World) carryOut(s *server.Server) {
	if w.config.Server.GroupCommit {
		w.gather(s)
	}
	for _, request := range s.Dismissed() {
		w.dismiss(s.ID(), request)
	}
	for len(w.faults.strikes) == 0 {
		done := s.Act()
		if done == 0 {
			break
		}
		if done == server.Sent {
			w.send(s.Effect().Message)
		} else if done != server.Nothing && !w.applyEffect(s, done) {
			break
		}
	}
	if len(w.faults.strikes) > 0 || s.IsBlocked() {
		w.interrupt(s)
	}
	w.committed = max(w.committed, s.CommitIndex())
	if w.leaderless > 0 {
		w.wakeLeaderless()
	}
	if len(w.handovers) > 0 {
		w.endHandovers()
	}
	if s.Overdue() != 0 {
		w.catchUp(s.ID())
	}
}

// gather makes a server that commits in groups put off its sync while more waits for it. With a
// slow processor it does not: more might arrive for ever.
func (w *World) gather(s *server.Server) {
	s.Gather(len(w.hosts[s.ID()].arrived()) > 0 && w.faults.Last(record.SlowCPU, s.ID()) == nil)
}

// interrupt makes the server carry out the rest later, if there is any.
func (w *World) interrupt(s *server.Server) {
	if s.Owes() {
		w.hosts[s.ID()].interrupted = true
		w.catchUp(s.ID())
	}
}

// applyEffect does what a server's action means for the world, and reports whether the server can
// go on.
func (w *World) applyEffect(s *server.Server, done server.EffectKind) (goesOn bool) {
	switch done {
	case server.Held:
		w.waiting++
	case server.Released:
		w.waiting--
		w.send(s.Effect().Message)
	case server.SyncBegun:
		w.scheduleSync(s.ID(), s.Effect().Sync, s.Effect().Takes)
		return !s.IsBlocked()
	case server.Answered:
		w.sendAnswer(s.ID(), &s.Effect().Answer)
	case server.Wrote:
		w.strayByChance(s.ID())
	case server.Failed:
		w.stopServer(s.ID())
		return false
	}
	return true
}

func (w *World) scheduleSync(id raft.ServerID, sync uint64, takes vtime.Duration) {
	at := w.recorder.Now().Add(takes)
	if w.sharesMachine(id) {
		at = w.groups.Sync(id, w.recorder.Now(), takes)
	}
	w.queue.Push(vtime.Event{Key: vtime.MakeKey(at, vtime.ClassDisk, uint32(id), sync)})
}
