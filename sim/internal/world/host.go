package world

import (
	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/stored"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/disk"
	"raftkv/sim/internal/world/server"
)

// host is the machine of a server: how the server is configured, and what waits for it while it
// cannot handle it, because it is paused, its processor is slow, or it is blocked until its disk
// has synced.
type host struct {
	config server.Config
	drift  int64 // how much faster than time its clock runs without faults, in parts per billion

	inbox     []vtime.Event // what has arrived, in order
	handled   int           // how many events of the inbox have been handled
	inBacklog bool          // the server is in the world's backlog

	interrupted bool // the server has not carried out everything that its last step owes

	stepTime random.Distribution // how long a slow processor takes for a step, in ns
	underway task                // the step that a slow processor is working on
	turn     vtime.Time          // when the last step ended that took time
	steps    uint64              // steps that took time: the ordinal of the last one's event

	// unreachable are the servers that this one has been told are down, since it started.
	unreachable raft.ServerSet

	backup  *disk.Disk // a copy of its disk that will be put back; nil for none
	chances uint64     // how often chance could have damaged its disk

	threads threads

	// earlier is for a halted world: of the steps whose writes are not durable, the last write of
	// each but the newest.
	earlier []uint64
}

// task is one of the things that wait for a server. The zero task is none.
type task struct {
	class vtime.Class // ClassTimer; ClassDisk: news of its disk; ClassMessage: the inbox
	timer raft.Timer  // ClassTimer: the overdue one
}

func (h *host) reset() {
	h.emptyInbox()
	*h = host{inbox: h.inbox}
}

func (h *host) emptyInbox() { h.inbox, h.handled = emptied(h.inbox, inboxKept), 0 }

// inboxKept is for how many events an empty inbox keeps room. There is one for each server.
const inboxKept = 1 << 12

// arrived returns what waits in the inbox.
func (h *host) arrived() []vtime.Event { return h.inbox[h.handled:] }

// take removes the first event from the inbox.
func (h *host) take() vtime.Event {
	event := h.inbox[h.handled]
	h.handled++
	if h.handled == len(h.inbox) {
		h.emptyInbox()
	}
	return event
}

// isFree reports whether the server can handle at once what happens now.
func (w *World) isFree(s *server.Server) bool {
	return s.State() == server.Running && !(w.slow | w.working).Has(s.ID()) && !s.IsBlocked()
}

// putInInbox keeps an event until the server gets to it.
func (w *World) putInInbox(id raft.ServerID, event vtime.Event) {
	w.hosts[id].inbox = append(w.hosts[id].inbox, event)
	w.waiting++
	w.catchUp(id)
}

// catchUp makes the server handle what waits for it before the next event of the queue.
func (w *World) catchUp(id raft.ServerID) {
	if h := &w.hosts[id]; !h.inBacklog {
		h.inBacklog = true
		w.backlog = append(w.backlog, id)
	}
}

// trimBacklog removes servers from the front of the backlog that have nothing to handle now. It
// reports whether anything is to happen before the next event of the queue.
func (w *World) trimBacklog() (urgent bool) {
	for len(w.faults.strikes) == 0 && len(w.backlog) > 0 && !w.hasTask(w.backlog[0]) {
		w.hosts[w.backlog[0]].inBacklog = false
		w.backlog = append(w.backlog[:0], w.backlog[1:]...)
		w.wakeLeaderless()
	}
	return w.isUrgent()
}

// hasTask reports whether the server has something to handle now. What has arrived at a crashed
// server is handled too: it is lost.
func (w *World) hasTask(id raft.ServerID) bool {
	s, h := &w.servers[id], &w.hosts[id]
	if s.State() == server.Down {
		return len(h.arrived()) > 0
	}
	return s.State() == server.Running && !w.working.Has(id) && !s.IsBlocked() &&
		(h.interrupted || w.nextTask(id) != task{})
}

// nextTask returns what the server does next. Overdue timers come before news of the disk, unless
// syncs block the server: then it notices that the sync is over before it can look at its timers.
func (w *World) nextTask(id raft.ServerID) task {
	s, h := &w.servers[id], &w.hosts[id]
	switch overdue := s.FirstOverdue(); {
	case h.underway != task{}:
		return h.underway
	case s.HasNews() && (overdue == 0 || s.SyncsBlock()):
		return task{class: vtime.ClassDisk}
	case overdue != 0:
		return task{class: vtime.ClassTimer, timer: overdue}
	case len(h.arrived()) > 0:
		return task{class: vtime.ClassMessage}
	}
	return task{}
}

// doUrgent does one of the things that come before the next event of the queue: first faults
// strike, then servers go on with what those have interrupted, or handle the next task.
func (w *World) doUrgent() {
	if len(w.faults.strikes) > 0 {
		i := w.faults.strikes[0]
		w.faults.strikes = append(w.faults.strikes[:0], w.faults.strikes[1:]...)
		w.strike(i)
		return
	}
	id := w.backlog[0]
	s, h := &w.servers[id], &w.hosts[id]
	switch {
	case s.State() == server.Down:
		w.handleInbox(s)
	case h.interrupted:
		h.interrupted = false
		w.recorder.Next()
		w.carryOut(s)
	case s.Overdue().Has(raft.LeaseTimer):
		// A server that reads under a lease looks at its clock first, whatever it was doing when
		// it was paused, blocked or slow: no step may take a lease for valid that has run out.
		w.do(s, task{class: vtime.ClassTimer, timer: raft.LeaseTimer})
	case h.underway == task{} && w.slow.Has(id):
		w.beginStep(id)
	default:
		next := w.nextTask(id)
		h.underway = task{}
		w.do(s, next)
	}
}

func (w *World) do(s *server.Server, next task) {
	switch next.class {
	case vtime.ClassTimer:
		w.recorder.Next()
		s.FireOverdue(next.timer)
		w.carryOut(s)
	case vtime.ClassDisk:
		w.learnPersisted(s)
	default:
		w.handleInbox(s)
		if s.Gathers() && len(w.hosts[s.ID()].arrived()) == 0 {
			w.carryOut(s) // the last was stale, and led to no step
		}
	}
}

// handleInbox makes a server handle the first event of its inbox. A message is lost if the server
// is down.
func (w *World) handleInbox(s *server.Server) {
	event := w.hosts[s.ID()].take()
	w.waiting--
	switch down := s.State() == server.Down; {
	case event.Class() != vtime.ClassMessage:
		w.doClientEvent(event)
	case down:
		w.refuse(event)
	case w.givesUp(s.ID(), event):
		w.loseMessage(event, stored.LostInInbox, 0)
	default:
		w.deliver(s, w.network.Message(event.Handle), event)
	}
}

// givesUp reports whether a message has waited for a server for too long.
func (w *World) givesUp(id raft.ServerID, event vtime.Event) bool {
	limit, now := w.config.Network.GiveUp, w.recorder.Now()
	return limit != 0 &&
		(now.Sub(event.At) > limit || w.sharesMachine(id) && w.groups.Sheds(id, now))
}

// beginStep makes a slow processor begin with the next task. The step itself, with all that follows
// from it, happens when its time is over.
func (w *World) beginStep(id raft.ServerID) {
	h := &w.hosts[id]
	h.underway = w.nextTask(id)
	w.working = w.working.With(id)
	h.steps++
	stream := random.NewStream(w.seed, random.Server(uint8(id)))
	takes := vtime.Duration(h.stepTime.Draw(stream.Draw(h.steps, random.StepTime)))
	takes += w.awaitTurn(id)
	w.scheduleStep(id, takes)
}

// scheduleStep schedules the end of the step that the server's processor is working on.
func (w *World) scheduleStep(id raft.ServerID, after vtime.Duration) {
	source := server.TimerSource(id, stepTimer)
	key := vtime.MakeKey(w.recorder.Now().Add(after), vtime.ClassTimer, source, w.hosts[id].steps)
	w.queue.Push(vtime.Event{Key: key})
}

// stepTimer is the timer that runs while a step takes time.
const stepTimer raft.Timer = 0

// onStepTimer ends a step, unless the server has crashed since it began.
func (w *World) onStepTimer(id raft.ServerID, step uint64) {
	if w.working.Has(id) && w.hosts[id].steps == step {
		w.working = w.working.Without(id)
		w.hosts[id].turn = w.recorder.Now()
		w.catchUp(id)
	}
}

// abandonWork forgets what a server was doing when it crashed. Its inbox stays as it is.
func (w *World) abandonWork(id raft.ServerID) {
	w.working = w.working.Without(id)
	w.hosts[id].interrupted, w.hosts[id].underway = false, task{}
}
