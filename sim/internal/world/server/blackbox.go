package server

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/world/disk"
	"raftkv/sim/record"
)

// A box runs one incarnation of a [guest.BlackBox]. It passes events to the black box and queues
// the calls that the black box makes (blackbox_host.go). [Server.Act] then executes them one at a
// time (blackbox_act.go).
//
// A box also implements [guest.Guest], as a server with an empty log, so that the accessors of
// [Server] need no special case.
type box struct {
	*Server
	impl   guest.BlackBox
	losses bool // the black box wants to learn of lost messages

	queue  []action // actions that are not yet executed start at queue[next]
	next   int
	queued int // bytes of data in queue

	// The state as of the last call, which is ahead of the state as of the last action.
	last raft.Index // last applied index
	role raft.Role
	term raft.Term

	alarms  []alarm        // the timers that are set, in order of setting
	lost    []raft.Message // lost messages that the black box has not been told about
	syncs   []uint64       // for each unfinished BeginSync, the write that it waits for
	barrier uint64         // the write that a blocking Sync waits for, or 0

	instantSyncs int // BeginSync calls that needed no disk since the server was last idle

	message raft.Message // the message of the last action
	booting bool         // the black box is starting
}

// boxState is the state of a black box's server that survives a crash.
type boxState struct {
	files disk.Files
	boots uint64 // the number of incarnations so far
}

type alarm struct {
	timer uint64
	at    int64 // on the server's monotonic clock
}

// SetSubmissions sets the list of submissions that the servers of a run share. It must be called
// before a black box starts.
func (s *Server) SetSubmissions(l *Submissions) { s.submissions = l }

// IsBlackBox reports whether the server runs a [guest.BlackBox].
func (s *Server) IsBlackBox() bool { return s.box != nil }

// startBox starts a black box, for the first time or after a crash.
func (s *Server) startBox(p *guest.Protocol) {
	s.boxState.boots++
	b := &box{Server: s, losses: p.Losses, role: raft.Follower, booting: true}
	s.box, s.guest = b, b
	s.guestView = guest.View{Role: raft.Follower, First: 1, Membership: s.founders}
	s.recorded = protocolState{role: raft.Follower}
	s.clearOutput()
	start := s.guestStart(nil)
	start.Again, start.Random, start.Stalls = s.boxState.boots > 1, s.draw, s.stalls
	b.call(func() { b.impl = p.Boot(&start, b) })
	b.booting = false
}

// restartBox restarts a black box after a crash.
func (s *Server) restartBox() {
	s.state = Running
	_, size := s.boxState.files.Size()
	s.emit(record.Record{Kind: record.Restarted, Count: uint32(size)})
	p, _ := guest.Named(s.config.Protocol)
	s.startBox(&p)
}

// close terminates the black box.
func (b *box) close() {
	if b.impl != nil {
		b.impl.Close()
	}
	b.impl, b.queue, b.next = nil, nil, 0
	b.lost, b.syncs, b.barrier = nil, nil, 0
}

// call runs f, which calls the black box. If the black box panics with an error, as a module does,
// the panic becomes its last action, so that the trace shows what it did before.
func (b *box) call(f func()) {
	defer func() {
		switch value := recover().(type) {
		case nil:
		case interface{ RuntimeError() }: // keep the stack, which shows where a Go guest failed
			panic(value)
		case error:
			b.queue = append(b.queue, action{kind: panicAction, err: value})
		default:
			panic(value)
		}
	}()
	f()
	b.watchdogCall.Step()
	b.armWake()
}

// step passes the server's current input to the black box.
func (b *box) step() {
	b.busy = true
	switch b.in.Type {
	case raft.Receive:
		_, data := record.SplitOpaque(b.in.Message)
		b.call(func() { b.impl.Deliver(b.in.Message.From, data) })
	case 0:
		b.call(b.wake)
	}
	b.busy = false
}

// wake reports the oldest lost message or, if there is none, fires the earliest expired timer.
func (b *box) wake() {
	if len(b.lost) > 0 {
		m := b.lost[0]
		b.lost = b.lost[1:]
		_, data := record.SplitOpaque(&m)
		b.impl.Lost(m.To, data)
		return
	}
	now, _ := b.Now()
	if i := b.firstAlarm(); i >= 0 && b.alarms[i].at <= now {
		timer := b.alarms[i].timer
		b.alarms = slices.Delete(b.alarms, i, i+1)
		b.impl.Alarm(timer)
	}
}

// firstAlarm returns the position in b.alarms of the timer that expires first, or -1.
func (b *box) firstAlarm() int {
	first := -1
	for i := range b.alarms {
		if first < 0 || b.alarms[i].at < b.alarms[first].at {
			first = i
		}
	}
	return first
}

// armWake arms the [WakeTimer] for the next call of wake.
func (b *box) armWake() {
	at := int64(0) // never
	if len(b.lost) > 0 {
		at = 1
	} else if i := b.firstAlarm(); i >= 0 {
		at = max(b.alarms[i].at, 1)
	}
	b.timers.wakeAt(at, b.recorder.Now())
}

// submit passes a client's request to the black box. The zero Request is a probe.
func (b *box) submit(r Request) {
	number, text := b.submissions.add(r, b.id, b.boxState.boots)
	b.emit(record.Record{
		Kind: record.Submitted, Client: r.Client, Operation: r.Operation, Number: number,
		Digest: record.Digest(r.Command),
	})
	b.busy = true
	b.call(func() { b.impl.Submit(number, text) })
	b.busy = false
}

// Probe submits a command that has no effect on the store to a black box. A healed cluster shows
// that it is live by applying a probe. Raft does not require a new leader to commit anything on its
// own, so without a new command the cluster might never apply the old ones.
func (s *Server) Probe() { s.box.submit(Request{}) }

// NotifyLost tells a black box that the network has dropped its message m, provided that it asked
// for such notifications and has not crashed since it sent m.
func (s *Server) NotifyLost(m *raft.Message) {
	if b := s.box; b.losses && s.state != Down && m.Round == s.boxState.boots {
		b.lost = append(b.lost, *m)
		b.armWake()
	}
}

// Describe records a black box's description of what it is waiting for.
func (s *Server) Describe() {
	b := s.box
	if slices.ContainsFunc(b.queue[b.next:], func(a action) bool { return a.kind == panicAction }) {
		return // the black box has failed, and must not be called again
	}
	b.queue, b.next = nil, 0
	b.busy = true
	b.call(b.impl.Describe)
	b.busy = false
	for i := range b.queue {
		if a := &b.queue[i]; a.kind == recordAction && a.record.Kind == record.Printed {
			b.emit(a.record)
		}
	}
	b.queue = nil
}

// Step implements [guest.Guest]. The server calls step instead.
func (b *box) Step(*raft.Input, *raft.Output) { panic("server: a black box has no step function") }

// View implements [guest.Guest].
func (b *box) View() guest.View { return b.guestView }

// Entry implements [guest.Guest]. The log of a black box is not visible.
func (b *box) Entry(raft.Index) raft.Entry { return raft.Entry{} }
