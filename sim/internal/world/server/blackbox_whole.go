package server

import (
	"raftkv/kv"
	raft "raftkv/raft/api"
	"raftkv/sim/guest"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/stored"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/disk"
	"raftkv/sim/record"
)

// This file extends the driver of black boxes with the capabilities of a whole server. Each is an
// optional interface of the black box.

// A Process is the black box of a whole server.
type Process interface {
	guest.BlackBox
	Responder
	ConnectionOwner
	FileOwner
	Terminator
	Upgrader
}

// A Responder is a black box that answers requests itself, so the server's store stays empty. Its
// method Submit is not called.
type Responder interface {
	// Request sends a client's request to the server. The black box calls [MachineHost.Respond] at
	// most once, and abandons the request after the timeout.
	Request(number uint64, o *record.Operation, timeout vtime.Duration)
}

// A ConnectionOwner is a black box whose messages belong to connections.
type ConnectionOwner interface {
	// Refused reports that a message has reached a machine whose process is not running.
	Refused(data string)
	// Reset sends the messages with which the machine ends the connections of the process. It is
	// called after Close.
	Reset()
}

// A FileOwner is a black box that keeps its own files, so the server's disk only times its syncs.
// Its methods may be called after Close.
type FileOwner interface {
	// LosePower discards changes that are not durable. It returns descriptions of them.
	LosePower(c *disk.Config, draw func(n int) int) (lost []string)
	// SetCondition makes calls fail while the disk is full or failing.
	SetCondition(c disk.Condition)
	// FailNextSync makes one sync fail.
	FailNextSync()
	// Corrupt damages a file, as the verb Rot or LoseWrite requires.
	Corrupt(do record.Verb)
	// Files describes the files.
	Files() []disk.FileInfo
}

// A Terminator is a black box that can shut itself down.
type Terminator interface {
	// Terminate asks the black box to shut down.
	Terminate()
}

// An Upgrader is a black box whose machine can run another version.
type Upgrader interface {
	// Upgrade makes all later processes run the second version. It may be called after Close.
	Upgrade()
}

// lastBox returns the last black box of s, which may have been closed, and reports whether there is
// one that implements T.
func lastBox[T any](s *Server) (b *box, impl T, ok bool) {
	if b, ok = s.driver.(*box); ok {
		impl, ok = b.booted.(T)
	}
	return b, impl, ok
}

// A Response is the result of a request to a [Responder].
type Response struct {
	Request  uint64 // the number that was passed to [Responder.Request]
	Outcome  record.Outcome
	Value    string
	Detail   string // the reason for a failure
	Unsent   bool   // the request has not reached the server, as when it refuses the connection
	TimedOut bool   // the server has not responded before the timeout
}

// A MachineHost is the [guest.Host] of a whole server. It stays the same throughout a run.
type MachineHost interface {
	guest.Host
	// Shared returns a variable that all machines of a run share, and the number of those machines.
	Shared() (variable *any, machines int)
	// Wrote records a system call that has changed a file or a name.
	Wrote(call, path string, size int)
	// Damaged records that a file is corrupt, or that a call has failed because of the disk.
	Damaged(how string)
	// Respond responds to a request.
	Respond(r Response)
	// Note records a line about the server that is not the output of its process.
	Note(text string)
	// NoteCoverage records that the program reaches or misses a coverage point that it defines.
	NoteCoverage(kind stored.Note, name string)
	// Exit reports that the process has ended by itself.
	Exit(status int)
}

// Shared implements [MachineHost].
func (b *box) Shared() (*any, int) { return &b.submissions.shared, b.config.Servers }

// Wrote implements [MachineHost].
func (b *box) Wrote(call, path string, size int) {
	b.enqueue(action{kind: fileCallAction, record: record.Record{
		Kind: record.Written, Key: ShortName(path[max(0, len(path)-nameMax):]), Count: uint32(size),
		Text: call,
	}})
}

// Damaged implements [MachineHost]. The record is not queued, because a crash must not discard it.
func (b *box) Damaged(how string) {
	b.fileDamage = filesDamaged
	b.emit(record.Record{Kind: record.Damaged, Text: how})
}

// Respond implements [MachineHost].
func (b *box) Respond(r Response) { b.enqueue(action{kind: respondAction, response: &r}) }

// Note implements [MachineHost].
func (b *box) Note(text string) {
	b.enqueue(action{kind: recordAction, record: record.Record{
		Kind: record.Printed, Text: text, Success: true,
	}})
}

// NoteCoverage implements [MachineHost].
func (b *box) NoteCoverage(kind stored.Note, name string) {
	name = text.Line(text.Truncate(name, nameMax))
	b.enqueue(action{kind: recordAction, record: record.Record{
		Kind: record.Printed, Key: name, Text: kind.With(name), Success: true,
	}})
}

// Exit implements [MachineHost].
func (b *box) Exit(status int) {
	b.enqueue(action{kind: exitAction, data: stored.ExitStatus(status)})
}

// respond executes a respondAction.
func (b *box) respond(r *Response) EffectKind {
	request, detail := b.submissions.at(r.Request).request, r.Detail
	b.effect.Answer = Answer{
		Request: request, Outcome: r.Outcome, Value: r.Value, Unsent: r.Unsent,
		TimedOut: r.TimedOut,
	}
	if r.Unsent {
		detail = stored.NotServing + detail
	} else if r.TimedOut {
		detail = stored.TimedOut + detail
	}
	b.emit(record.Record{
		Kind: record.Answered, Client: request.Client, Operation: request.Operation,
		Number: r.Request, Outcome: r.Outcome, Value: record.ValueOf(r.Value), Text: detail,
	})
	return Answered
}

// passRequest passes a client's request, or a probe, to a black box that answers it.
func (b *box) passRequest(to Responder, r Request) {
	number, _ := b.submissions.add(r, b.id, b.boots)
	c, _ := kv.Decode(r.Command)
	o := record.Operation{Action: record.Write, Key: c.Key, Value: c.Value}
	if c.Op == kv.Get {
		o.Action = record.Get
	} else if c.Op == kv.Delete {
		o.Action = record.Clear
	}
	b.emit(record.Record{
		Kind: record.Submitted, Client: r.Client, Operation: r.Operation, Number: number,
		Action: o.Action, Key: o.Key, Value: record.ValueOf(o.Value),
	})
	b.busy = true
	b.call(func() { to.Request(number, &o, b.submissions.Timeout) })
	b.busy = false
}

// NotifyRefused tells a [ConnectionOwner] that its message m has reached a machine whose process is
// not running, unless the server has crashed since it sent m. It does nothing for other servers.
func (s *Server) NotifyRefused(m *raft.Message) {
	if b, owner, ok := lastBox[ConnectionOwner](s); ok && s.state != Down && m.Round == s.boots {
		_, data := record.SplitOpaque(m)
		owner.Refused(data)
		b.armWake()
	}
}

// CanExit reports whether the server is a [Terminator], which can end by itself.
func (s *Server) CanExit() bool {
	_, _, ok := lastBox[Terminator](s)
	return ok
}

// Terminate sends SIGTERM to a [Terminator] that is not down.
func (s *Server) Terminate() {
	b, terminator, _ := lastBox[Terminator](s)
	s.emit(record.Record{Kind: record.Printed, Text: string(stored.Terminated), Success: true})
	terminator.Terminate()
	b.armWake()
}

// Upgrade makes an [Upgrader] run its second version from its next start.
func (s *Server) Upgrade() {
	if _, upgrader, ok := lastBox[Upgrader](s); ok {
		upgrader.Upgrade()
	}
}

// ResetConnections returns the messages that the machine of a [ConnectionOwner] sends after a
// crash. It returns nil for other servers.
func (s *Server) ResetConnections() (resets []raft.Message) {
	b, owner, ok := lastBox[ConnectionOwner](s)
	if !ok {
		return nil
	}
	owner.Reset()
	for _, a := range b.queue {
		resets = append(resets, raft.Message{From: s.id, To: a.to, Data: a.data, Round: s.boots})
	}
	b.queue = nil
	return resets
}

// LosePower discards the unsynced changes of a [FileOwner] that is down, and records what is lost.
// It does nothing for other servers, which lose them in every crash.
func (s *Server) LosePower() {
	b, owner, ok := lastBox[FileOwner](s)
	if !ok || b.isOff {
		return
	}
	b.isOff = true
	stream, draws := s.timers.stream.For(s.boots), uint64(0)
	lines := owner.LosePower(&s.config.Disk, func(n int) int {
		draws++
		return int(random.Below(stream.Again(draws).Draw(random.CrashFate), uint64(n)))
	})
	for _, line := range lines {
		s.emit(record.Record{Kind: record.Printed, Text: line, Success: true})
	}
}

// A fileDamage says how far the faults of a disk have affected a [FileOwner]. It never decreases,
// because the simulator cannot see whether a server has repaired its files.
type fileDamage uint8

const (
	filesAtRisk  fileDamage = iota + 1 // a fault was injected, but has had no effect yet
	filesDamaged                       // a file is corrupt, or a call has failed
)

// HasFilesAtRisk reports whether a fault was injected into the disk of a [FileOwner].
func (s *Server) HasFilesAtRisk() bool { return s.fileDamage >= filesAtRisk }

// HasDamagedFiles reports whether such a fault has also had an effect.
func (s *Server) HasDamagedFiles() bool { return s.fileDamage == filesDamaged }

// RiskFiles notes that a fault is injected into the disk of a [FileOwner], which it returns.
func (s *Server) RiskFiles() FileOwner {
	_, owner, _ := lastBox[FileOwner](s)
	s.fileDamage = max(s.fileDamage, filesAtRisk)
	return owner
}

// SetDiskCondition applies the active faults to the disk. A [FileOwner] gets the errors itself.
func (s *Server) SetDiskCondition(c disk.Condition) {
	if _, owner, ok := lastBox[FileOwner](s); ok {
		owner.SetCondition(c)
		c.Full, c.Failing = false, false
	}
	s.disk.SetCondition(c)
}
