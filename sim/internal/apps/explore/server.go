package explore

import (
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/watchdog"
)

// server is a server with its disk and its state machine. Once it is in [steps] it never changes.
type server struct {
	core
	shown
	disk    disk           // what a crash leaves
	written disk           // what the disk is to hold, which is more if it is slow
	behind  bool           // the disk has something to write
	earlier []disk         // what it holds before that, if it writes the first part alone
	held    []raft.Message // that promise what is written, and wait for the disk
	applied []raft.Entry   // by the state machine
	past    []raft.Entry   // that were committed until the moment, the same for all servers

	reads    []raft.Index // that wait for an answer: how much was committed before each
	answered uint64       // the last read before them
}

// shown is the state that a protocol shows of itself.
type shown struct {
	guest.View
	log []raft.Entry // from View.First to View.Last

	// Of an acceptor: what it has accepted in slots that it does not know to be chosen, and what
	// its disk says that it has accepted.
	isAcceptor   bool
	open, onDisk []guest.Acceptance
}

// act is an event on a server other than the arrival of a message.
type act uint8

const (
	timeout      act = iota + 1 // it has not heard from a leader for long enough
	silence                     // it has not for a while: see [raft.MinElectionTimer]
	propose                     // a client asks the leader to replicate a command
	heartbeat                   // the leader's heartbeat timer
	crash                       // it loses what is not on its disk, and starts again
	persist                     // its disk has written everything
	persistFirst                // its disk has written what came first, and not what came later
	snapshot                    // it takes a snapshot of the state machine
	read                        // a client asks the leader to read without an entry
	transfer                    // the leader is asked to hand over (thesis §3.10)
	abort                       // it has tried that for long enough: see [raft.TransferTimer]
	change                      // the leader is asked for other voters (thesis §4)
	acts                        // how many there are, and one
)

// life lets things happen to a server, and notes what comes of it.
type life struct {
	*server
	scope  *Scope
	out    raft.Output
	was    shown     // before the last step
	before raft.Node // the same, if it is no guest
	later  bool      // what it writes comes after what its disk has still to write
	sent   []raft.Message
	broken *Broken     // the first rule that a step has broken
	goOn   func() bool // see [Options]
}

// guarded has a server's code do something. If that does not return, a rule is broken.
func (l *life) guarded(id raft.ServerID, do func()) {
	call := func(c *watchdog.Call) {
		returned := false
		defer func() {
			if !returned {
				l.breaks(NoPanic, "%s", watchdog.Said(recover(), id))
				c.Survive()
			}
		}()
		do()
		returned = true
	}
	if l.scope.Protocol == "" {
		call(nil)
	} else {
		watchdog.Do("a step of "+l.scope.Protocol, l.goOn, call)
	}
}

// look notes the state that the protocol shows.
func (l *life) look() {
	onDisk := l.onDisk
	l.shown = shown{View: l.core.View(), onDisk: onDisk}
	for i := l.First; i <= l.Last.Index; i++ {
		l.log = append(l.log, l.core.Entry(i))
	}
	if a := l.acceptor(); a != nil {
		l.isAcceptor, l.open = true, slices.Clone(a.Open())
	}
}

// lookAtDisk notes the values that the disk of an acceptor has accepted. Only another acceptor that
// starts from the disk can read them.
func (l *life) lookAtDisk() {
	if l.isAcceptor {
		var out raft.Output
		reader := life{server: &server{core: l.core.restart(&l.disk, &out)}}
		l.onDisk = slices.Clone(reader.acceptor().Accepted())
	}
}

func (s *server) acceptor() guest.Acceptor {
	if v, isGuest := s.core.(*visitor); isGuest {
		a, _ := v.Guest.(guest.Acceptor)
		return a
	}
	return nil
}

// canHappen reports whether something can happen to a server now.
func (s *server) canHappen(a act) bool {
	if s.isBlocked() {
		return a == persist || a == persistFirst || a == crash
	}
	switch a {
	case silence:
		return s.Role != raft.Leader && s.hasLiveLeader()
	case propose, heartbeat, read, transfer, change:
		return s.Role == raft.Leader
	case abort:
		own, isOwn := s.core.(*node)
		return isOwn && own.Transferee() != raft.None
	case snapshot:
		return raft.Index(len(s.applied)) > s.Snapshot.Index
	case persist:
		return s.behind
	case persistFirst:
		return len(s.earlier) > 0
	}
	return true
}

// isBlocked reports whether the server waits for its disk, and does nothing else.
func (s *server) isBlocked() bool {
	v, isGuest := s.core.(*visitor)
	return s.behind && isGuest && v.protocol.Blocks
}

// happen lets something happen to a copy of a server. A message comes in m, otherwise it is nil.
// The number is as in [steps.input].
func (l *life) happen(to *server, a act, m *raft.Message, number int) {
	l.server = &server{shown: to.shown, disk: to.disk, written: to.written, behind: to.behind,
		earlier: to.earlier, held: to.held, applied: to.applied, reads: to.reads,
		answered: to.answered, past: to.past}
	l.sent, l.broken, l.later = l.sent[:0], nil, to.behind
	l.core = to.core
	l.guarded(to.ID(), func() { l.act(to, a, m, number) })
}

// act has happen do what it lets happen.
func (l *life) act(to *server, a act, m *raft.Message, number int) {
	if a != crash {
		l.core = to.again()
	}
	switch a {
	case timeout:
		if l.hasLiveLeader() && l.Role != raft.Leader {
			l.step(raft.Input{Type: raft.Timeout, Timer: raft.MinElectionTimer}) // it is shorter
		}
		l.step(raft.Input{Type: raft.Timeout, Timer: raft.ElectionTimer})
	case silence:
		l.step(raft.Input{Type: raft.Timeout, Timer: raft.MinElectionTimer})
	case propose:
		l.step(raft.Input{Type: raft.Propose, Command: command(number)})
	case heartbeat:
		l.step(raft.Input{Type: raft.Timeout, Timer: raft.HeartbeatTimer})
	case crash:
		l.restart()
	case persist:
		l.sync()
	case persistFirst:
		l.syncFirst()
	case snapshot:
		l.takeSnapshot()
	case read:
		l.reads = append(slices.Clip(l.reads), raft.Index(number))
		l.step(raft.Input{Type: raft.Read})
	case transfer:
		l.step(raft.Input{Type: raft.TransferLeadership, Target: l.scope.idAt(number)})
	case abort:
		l.step(raft.Input{Type: raft.Timeout, Timer: raft.TransferTimer})
	case change:
		wanted := l.wants(l.scope.Changes[number])
		l.step(raft.Input{Type: raft.ChangeMembership, Membership: wanted})
	default:
		l.step(raft.Input{Type: raft.Receive, Message: m})
		l.checkVerified(m)
	}
	for !l.scope.SlowDisks && l.behind {
		l.sync()
	}
}

// command returns the command of a request. No two requests have the same, and it makes no
// difference which client asks.
func command(number int) string { return "x" + strconv.Itoa(number) }

func isCommand(text string) bool { return strings.HasPrefix(text, "x") }

// wants returns the configuration that a change asks of the leader: who learns goes on to.
func (s *server) wants(voters raft.ServerSet) raft.Membership {
	return raft.Membership{Voters: voters, Learners: s.Membership.Learners &^ voters}
}

// step gives the protocol an input, and carries out its output.
func (l *life) step(in raft.Input) {
	l.was = l.shown
	if own, isOwn := l.core.(*node); isOwn {
		l.before.CopyFrom(&own.Node)
	}
	l.core.Step(&in, &l.out)
	l.look()
	l.checkStep()
	l.write()
	for _, m := range l.out.Messages {
		m.Entries = slices.Clone(m.Entries)
		if l.holds(&m, l.behind) {
			l.held, l.behind = append(slices.Clip(l.held), m), true
		} else {
			l.send(m)
		}
	}
	l.answer()
	if l.out.InstallSnapshot {
		l.applied = l.entriesOf(&l.out.Snapshot)
	}
	l.apply()
	l.checkMembership()
}

func (l *life) apply() {
	for i := raft.Index(len(l.applied)) + 1; i <= l.out.ApplyThrough; i++ {
		l.applied = append(slices.Clip(l.applied), l.entry(i))
	}
}

// answer answers reads, and drops the reads of a leader that steps down.
func (l *life) answer() {
	if l.out.Reading != 0 { // at a moment it may have taken some already
		l.answered = l.out.Reading - uint64(len(l.reads))
	}
	if l.out.DropReads {
		l.answered, l.reads = l.answered+uint64(len(l.reads)), nil
	}
	for l.answered < l.out.ReadThrough && len(l.reads) > 0 {
		if committed := l.reads[0]; l.out.ReadIndex < committed {
			l.breaks(ReadCurrent, "%v answers a read by entry %d, and %d were committed before it",
				l.ID(), l.out.ReadIndex, committed)
		}
		l.answered, l.reads = l.answered+1, l.reads[1:]
	}
}

func (l *life) send(m raft.Message) {
	l.checkPromise(&m)
	l.sent = append(l.sent, m)
}

// sync completes all that is written, and lets the messages leave that have waited for it.
func (l *life) sync() {
	l.disk, l.behind, l.earlier = l.written, false, nil
	l.lookAtDisk()
	held := l.held
	l.held = nil
	for _, m := range held {
		l.send(m)
	}
	l.learnPersisted()
}

// syncFirst completes what was written first. Messages that have waited for no more may leave.
func (l *life) syncFirst() {
	l.disk, l.earlier = l.earlier[0], l.earlier[1:]
	l.lookAtDisk()
	held := l.held
	l.held = nil
	l.learnPersisted()
	for _, m := range held {
		if l.holds(&m, true) {
			l.held = append(slices.Clip(l.held), m)
		} else {
			l.send(m)
		}
	}
}

func (l *life) learnPersisted() { l.step(l.disk.Persisted()) }

// restart is a crash and the start after it.
func (l *life) restart() {
	l.written, l.behind, l.earlier, l.held = l.disk, false, nil, nil
	l.reads, l.answered = nil, 0
	l.applied = l.entriesOf(&l.disk.Snapshot)
	l.core = l.core.restart(&l.disk, &l.out)
	l.look()
	l.checkRestart()
	l.apply()
}

// entry returns an entry of the log, even if a snapshot has replaced it.
func (s *server) entry(i raft.Index) raft.Entry {
	switch {
	case i >= s.First && i <= s.Last.Index:
		return s.log[i-s.First]
	case i <= raft.Index(len(s.applied)):
		return s.applied[i-1]
	}
	return raft.Entry{}
}

// appendState appends all that decides what the server does, now and after a crash, as bytes; or
// the whole of what it holds.
func (s *server) appendState(b []byte, whole bool) []byte {
	if whole {
		b = s.core.appendMemory(b)
	} else {
		b = s.core.appendState(b)
	}
	b = s.disk.appendState(b)
	b = s.written.appendState(b)
	for i := range s.earlier {
		b = s.earlier[i].appendState(b)
	}
	for i := range s.held {
		b = s.held[i].AppendState(b)
	}
	b = appendEntries(b, s.applied)
	for _, committed := range s.reads {
		b = binary.AppendUvarint(b, uint64(committed))
	}
	if s.behind {
		b = append(b, 1)
	}
	for _, count := range [...]int{len(s.earlier), len(s.applied), len(s.held), len(s.reads)} {
		b = binary.AppendUvarint(b, uint64(count))
	}
	return b
}
