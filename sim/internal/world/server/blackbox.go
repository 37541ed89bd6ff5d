package server

import (
	"slices"

	raft "raftkv/raft/api"
	guest "raftkv/sim/guest/api"
	"raftkv/sim/internal/world/disk/journal"
	"raftkv/sim/record"
)

// A box is the driver of a [guest.BlackBox]. It passes events to the black box and queues the calls
// that the black box makes (blackbox_host.go). [Server.Act] then executes them one at a time
// (blackbox_act.go).
type box struct {
	*Server
	protocol *guest.Protocol
	host     guest.Host // the box itself, or a driver that extends it

	// The remaining fields belong to one incarnation.
	impl     guest.BlackBox
	lastView guest.View // as of the last action; the log appears empty

	queue  []action // actions that are not yet executed start at queue[next]
	next   int
	queued int // bytes of data in queue

	// The state as of the last call, which is ahead of the state as of the last action.
	last raft.Index // last applied index
	role raft.Role
	term raft.Term

	alarms []alarm        // the timers that are set, in order of setting
	lost   []raft.Message // lost messages that the black box has not been told about
	syncs  []uint64       // for each unfinished BeginSync, the write that it waits for

	instantSyncs int // BeginSync calls that needed no disk since the server was last idle

	message raft.Message // the message of the last action
	booting bool         // the black box is starting
}

type alarm struct {
	timer uint64
	at    int64 // on the server's monotonic clock
}

// SetSubmissions sets the list of submissions that the servers of a run share. It must be called
// before a black box starts.
func (s *Server) SetSubmissions(l *Submissions) { s.submissions = l }

// IsBlackBox reports whether the server runs a [guest.BlackBox].
func (s *Server) IsBlackBox() bool { return s.blackBox != nil }

func (b *box) boot(recovered *journal.Recovery) {
	if recovered != nil {
		size := 0
		for _, f := range b.Files() {
			size += f.Size
		}
		b.emit(record.Record{Kind: record.Restarted, Count: uint32(size)})
	}
	*b = box{
		Server: b.Server, protocol: b.protocol, host: b.host, role: raft.Follower, booting: true,
	}
	b.lastView = guest.View{Role: raft.Follower, First: 1, Membership: b.founders}
	b.recorded = protocolState{role: raft.Follower}
	b.clearOutput()
	start := b.guestStart()
	start.Again = recovered != nil
	b.call(func() { b.impl = b.protocol.Boot(&start, b.host) })
	b.booting = false
}

// finishBoot does nothing, because the calls that the black box made at boot are already queued.
func (*box) finishBoot(*journal.Recovery) {}

func (b *box) close() {
	if b.impl != nil {
		b.impl.Close()
	}
	b.impl = nil
	b.queue = nil
	b.next = 0
	b.lost = nil
	b.syncs = nil
	b.barrier = 0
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

func (b *box) handleInput() {
	switch b.in.Type {
	case raft.Receive:
		_, data := record.SplitOpaque(b.in.Message)
		b.call(func() { b.impl.Deliver(b.in.Message.From, data) })
	case 0:
		b.call(b.wake)
	}
}

// handleSync does nothing, because a completed sync is one of the black box's actions.
func (*box) handleSync() {}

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

// handleRequest passes a client's request to the black box. The zero Request is a probe.
func (b *box) handleRequest(r Request) {
	number, text := b.submissions.addText(r, b.id, b.boots)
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
func (s *Server) Probe() { s.blackBox.handleRequest(Request{}) }

// NotifyLost tells a black box that the network has dropped its message m, provided that it asked
// for such notifications and has not crashed since it sent m.
func (s *Server) NotifyLost(m *raft.Message) {
	if b := s.blackBox; b.protocol.Losses && s.state != Down && m.Round == s.boots {
		b.lost = append(b.lost, *m)
		b.armWake()
	}
}

// Describe records a black box's description of what it is waiting for.
func (s *Server) Describe() {
	b := s.blackBox
	if slices.ContainsFunc(b.queue[b.next:], func(a action) bool { return a.kind == panicAction }) {
		return // the black box has failed, and must not be called again
	}
	b.queue = nil
	b.next = 0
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

func (b *box) view() *guest.View { return &b.lastView }

// A black box shows neither its log nor its membership, and orders its own messages and syncs.

func (*box) entry(raft.Index) raft.Entry          { return raft.Entry{} }
func (*box) logLoss() raft.Loss                   { return raft.Loss{} }
func (*box) holds(*raft.Message) bool             { return false }
func (b *box) appliedMembership() raft.Membership { return b.founders }
func (*box) futureMemberships() []raft.Membership { return nil }
