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
	disk    disk   // what a crash leaves
	written disk   // what the disk is to hold, which is more if it is slow
	behind  bool   // the disk has something to write
	earlier []disk // what it holds before that, if it writes the first part alone
	held    []heldMessage
	applied []raft.Entry  // by the state machine
	armed   raft.TimerSet // limited to [Scope.timers]

	// snapshotAt lists the points at which the server may have begun its next snapshot. It is
	// empty if the scope has no snapshots.
	snapshotAt []snapshotPoint

	reads    []raft.Index // that wait for an answer: how much was committed before each
	answered uint64       // the last read before them

	// All servers share these.
	past      []raft.Entry // the entries that are committed in the start state
	snapshots snapshotTable
}

// A heldMessage waits until the disk holds what it promises.
type heldMessage struct {
	raft.Message
	writes int // the number of pending writes that must complete first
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

// life lets things happen to a server, and notes what comes of it.
type life struct {
	*server
	scope  *Scope
	out    raft.Output
	was    shown      // before the last step
	before raft.Node  // the same, if it is no guest
	later  bool       // what it writes comes after what its disk has still to write
	read   raft.Index // how many entries were committed before the current read request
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

// isBlocked reports whether the server waits for its disk, and does nothing else.
func (s *server) isBlocked() bool {
	v, isGuest := s.core.(*visitor)
	return s.behind && isGuest && v.protocol.Blocks
}

// happen lets something happen to a copy of a server. A message comes in m, otherwise it is nil.
// The number is as in [steps.input].
func (l *life) happen(to *server, a act, m *raft.Message, number int) {
	copied := *to
	l.server = &copied
	l.sent, l.broken, l.later = l.sent[:0], nil, to.behind
	l.guarded(to.ID(), func() { l.act(a, m, number) })
	l.forgetIrrelevant()
}

// forgetIrrelevant clears the parts of the server's state that no event of the scope depends on.
func (l *life) forgetIrrelevant() {
	l.armed &= l.scope.timers()
	if l.scope.Snapshots == 0 {
		l.snapshotAt = nil
	}
}

// act performs an event for happen.
func (l *life) act(a act, m *raft.Message, number int) {
	if a != crash {
		l.core = l.again()
	}
	switch a {
	case timeout:
		if l.awaitsMinElection() {
			l.expire(raft.MinElectionTimer)
		}
		l.expire(raft.ElectionTimer)
	case earlyTimeout, heartbeat, silence, abort, leaseExpiry:
		l.expire(actInfo[a].timer)
	case propose:
		l.step(raft.Input{Type: raft.Propose, Command: command(number)})
	case crash:
		l.restart()
	case persist:
		l.sync()
	case persistFirst:
		l.syncFirst(number + 1)
	case snapshot:
		l.takeSnapshot(l.snapshotAt[number].index)
	case read:
		l.read = raft.Index(number)
		l.step(raft.Input{Type: raft.Read})
	case transfer, unreachable:
		l.step(raft.Input{Type: actInfo[a].input, Target: l.scope.idAt(number)})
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

func (l *life) expire(timer raft.Timer) {
	l.armed &^= 1 << timer
	l.step(raft.Input{Type: raft.Timeout, Timer: timer})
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
	l.armed |= l.out.Arm
	for _, m := range l.out.Messages {
		m.Entries = slices.Clone(m.Entries)
		if l.holds(&m, l.behind) {
			l.held = append(slices.Clip(l.held), heldMessage{m, len(l.earlier) + 1})
			l.behind = true
		} else {
			l.send(m)
		}
	}
	l.answer()
	if l.out.InstallSnapshot {
		l.restore(&l.out.Snapshot)
	}
	l.apply()
	l.checkMembership()
	if hasMore(l.core) {
		l.step(raft.Input{})
	}
}

func (l *life) apply() {
	for i := raft.Index(len(l.applied)) + 1; i <= l.out.ApplyThrough; i++ {
		l.applied = append(slices.Clip(l.applied), l.entry(i))
		l.snapshotAt = append(slices.Clip(l.snapshotAt), l.pointAt(i))
	}
}

// answer answers reads, and drops the reads of a leader that steps down.
func (l *life) answer() {
	if l.out.Reading != 0 { // it may have accepted other reads before the start state
		l.reads = append(slices.Clip(l.reads), l.read)
		l.answered = l.out.Reading - uint64(len(l.reads))
	}
	if l.out.DropReads {
		l.answered, l.reads = l.answered+uint64(len(l.reads)), nil
	}
	for l.answered < l.out.ReadThrough && len(l.reads) > 0 {
		if committed := l.reads[0]; l.out.ReadIndex < committed {
			l.breaks(ReadCurrent, "%v serves a read at index %d, but entry %d was committed "+
				"before the read began", l.ID(), l.out.ReadIndex, committed)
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
	l.unblockSnapshots(len(l.earlier) + 1)
	l.disk, l.behind, l.earlier = l.written, false, nil
	l.lookAtDisk()
	held := l.held
	l.held = nil
	for _, m := range held {
		l.send(m.Message)
	}
	l.learnPersisted()
}

// syncFirst completes the oldest count writes. It sends the messages that waited only for those,
// and any others whose promises the disk now keeps.
func (l *life) syncFirst(count int) {
	l.unblockSnapshots(count)
	l.disk, l.earlier = l.earlier[count-1], l.earlier[count:]
	l.lookAtDisk()
	held := l.held
	l.held = nil
	l.learnPersisted()
	for _, m := range held {
		if m.writes -= count; m.writes > 0 && l.holds(&m.Message, true) {
			l.held = append(slices.Clip(l.held), m)
		} else {
			l.send(m.Message)
		}
	}
}

func (l *life) learnPersisted() { l.step(l.disk.Persisted()) }

// restart is a crash and the start after it.
func (l *life) restart() {
	l.behind, l.earlier, l.held, l.reads, l.answered = false, nil, nil, nil, 0
	l.restore(&l.disk.Snapshot)
	l.core = l.core.restart(&l.disk, &l.out)
	l.armed = l.out.Arm
	l.look()
	l.checkRestart()
	if _, isGuest := l.core.(*visitor); isGuest {
		l.disk.Recover() // raftkv/raft must request this write itself
	}
	l.written = l.disk
	l.apply()
	l.resetSnapshotAt()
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
		b = binary.AppendUvarint(s.held[i].AppendState(b), uint64(s.held[i].writes))
	}
	b = appendEntries(b, s.applied)
	for _, committed := range s.reads {
		b = binary.AppendUvarint(b, uint64(committed))
	}
	for _, p := range s.snapshotAt {
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(p.index)), uint64(p.writes))
	}
	if s.behind {
		b = append(b, 1)
	}
	for _, count := range [...]int{
		len(s.earlier), len(s.applied), len(s.held), len(s.reads), len(s.snapshotAt), int(s.armed),
	} {
		b = binary.AppendUvarint(b, uint64(count))
	}
	return b
}
