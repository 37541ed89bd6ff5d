// Package server is one process: a consensus protocol, a key-value store and a disk.
//
// A server is driven from outside. Something happens to it (a message arrives, a timer fires, a
// sync is done), its protocol decides what must be done, and [Server.Act] does that, one action at
// a time, each with its record. So the caller can make the server crash between any two actions.
//
// Start reading at [Server]. step.go has the events at a server, protocol.go what it runs, act.go
// what it does, crash.go how it ends and starts again, snapshot.go how a snapshot replaces the log,
// halt.go what it does when time has stopped, and inspect.go what others can read.
package server

import (
	"raftkv/kv"
	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/watchdog"
	"raftkv/sim/internal/world/disk"
	"raftkv/sim/record"
)

// Server is one process and its disk. It must be initialised with Start.
type Server struct {
	process
	node raft.Node // apart from the rest: it is large, and makes itself new

	timerWatcher TimerWatcher // nil for none
}

type process struct {
	id       raft.ServerID
	founders raft.Membership // the cluster's first configuration; zero if the server joins later
	config   *Config
	recorder *record.Recorder

	state  State
	disk   disk.Disk
	timers timers

	options      raft.Options // of the node, since it last started
	storeStalled bool         // nothing is applied to the store or read from it

	halted bool    // see [Server.Halt]
	memory *Memory // nil in ordinary runs

	drawn uint64 // how many numbers the guest has drawn, in all its lives

	// What a crash loses, like the node. Both it and its output are overwritten by a restart.
	guest     guest.Guest    // in place of the node, unless it is nil
	acceptor  guest.Acceptor // the guest, if it is one
	program   guest.Program  // the guest, if it is one
	asked     []Request      // of the program, since its start
	late      []Answer       // to some of them, which the program has just decided
	results   []applied      // of the last entries
	shown     guest.View     // of the guest, after its last step
	rules     guest.Rules    // for the guest
	guarded   *watchdog.Call // in which the guest is called
	stalls    guest.Stalls   // of its threads; nil for none
	commits   commits        // of the guest, on the disk
	in        raft.Input     // reused memory: only the fields of its type are valid
	out       raft.Output
	seen      view        // of the protocol's state, as last recorded
	busy      bool        // its own code is being executed, so a panic is its fault
	observed  *inspection // of the node; nil for none
	store     kv.Store
	applied   raft.Index      // lastApplied of Figure 2
	members   raft.Membership // of a guest: the configuration after that entry; zero if unknown
	agreed    raft.Membership // the last that it has agreed to lead the cluster to
	through   raft.Index      // the commit index, through which entries are to be applied
	agenda    agenda
	gathers   bool          // the next sync waits until more is written
	effect    Effect        // of the last action
	held      []HeldMessage // messages that wait for the disk, in the order of their writes
	released  int           // how many of them have been sent
	waiting   []Proposal    // in the order of the log
	dismissed []Request     // since the last call of Dismissed
	reads     []Reading     // requests answered from the store, in order of arrival
	snapshot  snapshot      // the one that is being taken
	staleLog  bool          // it restarted with a log that lacks its snapshot's last entry
}

// State is whether a server runs.
type State uint8

// The states of a server.
const (
	Running State = iota + 1
	Paused        // it does nothing, and what arrives waits
	Down          // it has crashed
)

// Request is a client's request to a server.
type Request struct {
	Client    uint32
	Operation uint32
	Command   string

	// Attempt and Lane are for the client, and come back with the answer: which of its attempts
	// this is, from 1, and which lane waits for it.
	Attempt uint32
	Lane    uint32

	Copy uint32 // which copy the network has delivered; 0 is the original
}

// Proposal is a request for which the leader has appended an entry, until the entry is applied or
// replaced by another.
type Proposal struct {
	Request  Request
	Position raft.LogState
}

// HeldMessage is a message that must not be sent before the disk holds what it promises.
type HeldMessage struct {
	Message raft.Message
	Write   uint64 // the last write when the message was created
}

// Start makes s a server that starts for the first time, in the run of seed. Only memory is kept
// from earlier runs. Everything is reset, also what a crash should have lost: if a server survives
// its crash by mistake, the next run must not be affected.
func (s *Server) Start(
	id raft.ServerID, members raft.Membership, config *Config, seed uint64,
	queue *vtime.Queue, recorder *record.Recorder,
) {
	waits := seed
	if config.SameWaits {
		waits = 0
	}
	s.EndProgram()
	s.process = process{
		id: id, founders: members, members: members, config: config, recorder: recorder,
		state: Running,
		disk:  s.disk, out: s.out, store: s.store, observed: s.observed,
		guarded: s.guarded, stalls: s.stalls, memory: s.memory,
		held: emptied(s.held), waiting: s.waiting[:0], reads: s.reads[:0],
		dismissed: s.dismissed[:0],
		snapshot:  snapshot{buffer: s.snapshot.buffer},
	}
	s.disk.Reset(&config.Disk, random.NewStream(config.Disk.SeedOr(seed), random.Server(uint8(id))))
	s.timers.reset(id, config, random.NewStream(waits, random.Server(uint8(id))), queue)
	s.timers.watcher = s.timerWatcher
	s.store.Reset(config.Store)
	s.planSnapshot(0)
	started := record.Record{Kind: record.Started}
	started.Membership.Learners = members.Learners & raft.SetOf(id)
	s.emit(started)
	s.busy = true
	s.begin(nil)
	s.timers.follow(&s.out, s.seen.role, recorder.Now())
	s.busy = false
}

// SetDrift makes the server's clock run faster than time from now on, by parts per billion, or
// slower if the drift is negative.
func (s *Server) SetDrift(drift int64) {
	s.timers.setDrift(drift, s.recorder.Now())
	s.planWake()
}

// JumpClock moves the server's clock forward, or backward if the span is negative. Its timers fire
// that much earlier or later.
func (s *Server) JumpClock(by vtime.Duration) { s.timers.jump(by, s.recorder.Now()) }

// PutClockRight undoes the effect of backward jumps: no timer fires later than it could without
// any.
func (s *Server) PutClockRight() { s.timers.putRight(s.recorder.Now()) }

// StandForElection makes the server's election timeout run out now.
func (s *Server) StandForElection() { s.timers.expireElection(s.recorder.Now()) }

// Reseed draws the remaining election timeouts from another seed.
func (s *Server) Reseed(seed uint64) {
	s.timers.stream = random.NewStream(seed, random.Server(uint8(s.id)))
}

// emit records something that happens at the server.
func (s *Server) emit(r record.Record) {
	r.Server = s.id
	s.recorder.Emit(r)
}

// open and close do the same as emit, without copying the record.
func (s *Server) open(kind record.Kind) *record.Record {
	r := s.recorder.Open(kind)
	r.Server = s.id
	return r
}

func (s *Server) close() { s.recorder.Close() }
