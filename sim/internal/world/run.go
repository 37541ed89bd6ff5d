package world

import (
	"cmp"
	"fmt"
	"math"

	"raftkv/raft"
	"raftkv/sim/internal/stored"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/watchdog"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// Run runs the world to its end. The last record has the reason why it ended. If a server panics,
// or ends its goroutine, the run ends too, and leaves a torn world that is good only for
// inspection. Any other panic is a bug of the simulator, and is passed on.
func (w *World) Run() record.Ending { return w.RunUntil(Stop{}) }

// RunUntil is like Run, but returns 0 if the run has not ended at the stop, which leaves no record.
// Another call goes on from there, and the run is the same as without the stop. A run that has
// ended stays as it is. If a guest does not return, RunUntil panics with [watchdog.Stuck], and
// nothing may touch the world any more.
func (w *World) RunUntil(stop Stop) record.Ending {
	return w.runs(func() { w.goOn(stop) })
}

// runs lets the servers' code run, unless the run has ended, and returns how the run has ended.
func (w *World) runs(do func()) record.Ending {
	protocol := w.config.Server.Protocol
	switch {
	case w.ending != 0:
	case protocol == "":
		do()
	default:
		watchdog.Do("a step of "+protocol, nil, func(c *watchdog.Call) {
			w.guarded = c
			w.each(w.everybody(), func(s *server.Server) { s.GuardedBy(c) })
			do()
		})
		if w.ending != 0 {
			w.each(w.everybody(), (*server.Server).EndProgram)
		}
	}
	return w.ending
}

func (w *World) goOn(stop Stop) {
	defer w.pause()
	if w.recorder.Event() == 0 {
		w.start()
	}
	lastEvent, lastInstant := stop.last()
	after := cmp.Or(w.config.ByHand.After, math.MaxUint64)
	if !w.hand.halted {
		w.ending = w.loop(min(lastEvent, after), lastInstant)
	}
	if w.ending == 0 && w.recorder.Event() >= after {
		w.ending = w.goOnByHand(lastEvent, lastInstant)
	}
}

// pause ends what goOn has begun, also if a server's code does not return.
func (w *World) pause() {
	defer w.recorder.Flush()
	if id := w.busy(); id != raft.None {
		what := fmt.Sprintf(stored.GoroutineEnded, id)
		if recovered := recover(); recovered != nil {
			what = watchdog.Said(recovered, id)
		}
		w.recorder.Emit(record.Record{Kind: record.Panicked, Server: id, Text: what})
		w.recorder.Flush() // a reader can still see where
		w.ending = record.Broken
		w.guarded.Survive()
	}
	if w.ending != 0 {
		w.recorder.Emit(record.Record{
			Kind: record.Finished, Ending: w.ending, Count: uint32(w.requestsLeft),
			Text: w.ending.String(),
		})
	}
}

// busy returns the server whose own code is being executed, or None.
func (w *World) busy() raft.ServerID {
	for id := w.members.Next(raft.None); id != raft.None; id = w.members.Next(id) {
		if w.servers[id].Busy() {
			return id
		}
	}
	return raft.None
}

// start is the first event: every server starts, and the first leader, if the configuration names
// one, starts an election.
func (w *World) start() {
	w.recorder.Next()
	for id := w.members.Next(raft.None); id != raft.None; id = w.members.Next(id) {
		w.nextID = id + 1 // if it panics, the others have never started
		w.startServer(id, w.config.Founders())
		w.updateClock(id)
		w.updateProcessor(id)
		w.groups.Start(id, 0)
	}
	if first := w.config.FirstLeader; first != raft.None {
		w.servers[first].StandForElection()
	}
	w.startClients()
}

func (w *World) startServer(id raft.ServerID, membership raft.Membership) {
	w.servers[id].Start(id, membership, &w.hosts[id].config, w.seed, &w.queue, &w.recorder)
}

// loop returns how the run ends, or 0 if the stop comes first.
func (w *World) loop(lastEvent uint64, lastInstant vtime.Time) record.Ending {
	eventsMax := min(w.config.MaxEvents, lastEvent)
	for {
		if !w.second.began {
			w.handleEvents(min(w.phaseEnd(), lastInstant, w.nemesis.Next()-1), eventsMax)
		}
		if w.pending() > w.pendingMax {
			return record.Flooded
		}
		if w.isUrgent() && w.trimBacklog() {
			if w.recorder.Event() >= lastEvent {
				return 0
			}
			w.doUrgent()
			continue
		}
		if ending := w.goalReached(); ending != 0 {
			return ending
		}
		next, ok := w.queue.Peek()
		if ok && w.second.began {
			w.extendPhase(next.At)
		}
		until := min(w.phaseEnd(), lastInstant)
		if w.nemesis.Next() <= until && w.recorder.Event() < eventsMax && w.drawsBefore(next, ok) {
			w.drawFaults()
			continue
		}
		if !ok || next.At > until || w.recorder.Event() >= eventsMax {
			ending := w.endOrStop(lastEvent, lastInstant)
			if ending != record.TimeUp || w.config.Settle == 0 {
				return ending
			}
			w.heal()
			continue
		}
		w.queue.Pop()
		w.handle(next)
	}
}

// handleEvents handles events of the queue through an instant, as long as the loop has nothing else
// to do in between. It is the fast path of the loop.
func (w *World) handleEvents(until vtime.Time, eventsMax uint64) {
	for w.pending() <= w.pendingMax && !w.isUrgent() && w.requestsLeft > 0 &&
		w.recorder.Event() < eventsMax {
		if next, ok := w.queue.Peek(); !ok || next.At > until {
			return
		}
		next, _ := w.queue.Pop()
		w.handle(next)
	}
}

// isUrgent reports whether faults strike or servers may have to catch up before the next event.
func (w *World) isUrgent() bool { return len(w.faults.strikes)+len(w.backlog) > 0 }

// pending returns how much is under way that the limit on events does not bound: one event can send
// messages to all servers, and waiting takes no events at all. Faults that have yet to begin do not
// count: they may all be in the queue from the start, or be drawn one by one, and the run must be
// the same.
func (w *World) pending() int {
	return w.queue.Len() - w.faults.toBegin + w.waiting + w.network.Carried()/entriesPerEvent
}

// entriesPerEvent is how many log entries take as much memory as an event with an empty message: 32
// bytes each, against about 200.
const entriesPerEvent = 8

// phaseEnd returns when the present phase of the run ends at the latest.
func (w *World) phaseEnd() vtime.Time {
	if w.second.began {
		return w.second.until
	}
	return vtime.Time(w.config.Duration)
}

// endOrStop returns how the run ends, or 0 if this is the stop. An ending that comes right after
// the last event before the stop wins: the stop comes after everything that happens then.
func (w *World) endOrStop(lastEvent uint64, lastInstant vtime.Time) record.Ending {
	next, ok := w.queue.Peek()
	timeUp := !ok || next.At > w.phaseEnd()
	if !timeUp && w.recorder.Event() >= w.config.MaxEvents {
		return record.Exhausted
	}
	if w.recorder.Event() >= lastEvent {
		return 0
	}
	if !timeUp || w.phaseEnd() > lastInstant {
		w.recorder.Advance(max(w.recorder.Now(), lastInstant))
		return 0
	}
	w.recorder.Advance(w.phaseEnd())
	w.recorder.Next()
	if w.second.began {
		return record.Stuck
	}
	return record.TimeUp
}

// goalReached returns how the run ends if its phase has reached its goal, else 0.
func (w *World) goalReached() record.Ending {
	switch {
	case w.second.began && w.mended():
		return record.Mended
	case !w.second.began && w.requestsLeft == 0 && w.settled():
		return record.Settled
	}
	return 0
}

// settled reports whether nothing is left to do once all requests are done: no fault has yet to
// begin or to end, and every running server has applied all that is committed. A world without
// requests only ends this way if it is to last until there is a leader.
func (w *World) settled() bool {
	if w.config.Requests() == 0 && !w.config.UntilLeader || !w.faults.allOver() ||
		len(w.changes)+w.departures > 0 || w.isChanging() {
		return false
	}
	if w.config.UntilLeader && !w.isLed() {
		return false
	}
	return w.groups.Leaderless() == 0 && w.haveApplied(w.configured())
}

// haveApplied reports whether all running servers among these have applied all that is committed.
func (w *World) haveApplied(servers raft.ServerSet) bool {
	for id := servers.Next(raft.None); id != raft.None; id = servers.Next(id) {
		s := &w.servers[id]
		if s.State() == server.Running && s.Applied() != w.committed {
			return false
		}
	}
	return true
}
