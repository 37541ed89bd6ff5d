package wasm

import (
	"fmt"
	"slices"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/guest/wasm/layout"
)

// server is a module as a server, and what it has done as the simulator sees it.
type server struct {
	*instance
	id       raft.ServerID
	founders raft.Membership

	requests uint64 // how many it was given since it started
	reads    uint64
	answers  []guest.Answer  // in the last output
	open     map[uint64]bool // requests without an answer

	shown   guest.View
	saved   raft.HardState
	base    raft.LogState // the entry before the log
	log     []raft.Entry
	changes []change // the configurations in it

	steps []step // that the module has taken, and no output has told yet
	takes bool   // a snapshot after the last output

	writes    uint64   // how many it has made since it started
	pending   []uint64 // the last of them in each output, until the disk has it
	unwritten uint64   // how many of these outputs the disk still lacks

	stalls guest.Stalls // nil if no thread is held
	count  uint32       // where the module counts its statements; 0 until it says so
}

// change is a configuration, with the index of its entry.
type change struct {
	index raft.Index
	raft.Membership
}

// step is what one output can tell: a server has written, then become something, and then sent.
type step struct {
	raft.Output
	state   state // after it
	answers []guest.Answer
	writes  uint64 // the last that the module had made by then; 0 if it has not written
	takes   bool   // a snapshot of the store
}

// state is what a module says that it is.
type state struct {
	role   raft.Role
	term   raft.Term
	leader raft.ServerID
	commit raft.Index
}

// begin starts a server with what its disk holds.
func begin(p *program, start *guest.Start, out *raft.Output) guest.Guest {
	s := &server{
		instance: p.take(p.image.size()), open: map[uint64]bool{},
		id: start.ID, founders: start.Founders, stalls: start.Stalls,
	}
	s.server, s.said, s.unsaid, s.wake, s.idle = s, nil, 0, 0, false
	s.SetClock(start.Now, start.Ahead)
	s.random = start.Random
	disk := &start.Disk
	s.saved, s.base = disk.HardState, disk.Base
	s.shown = guest.View{
		Role: raft.Follower, HardState: disk.HardState,
		Snapshot: disk.Snapshot.LogState, Commit: disk.Snapshot.LogState,
	}
	if disk.Snapshot.Index != 0 {
		s.founders = disk.Snapshot.Membership
	}
	s.keep(disk.Base.Index+1, disk.Entries)
	s.look()
	s.hand("start", (*layout.Start)(start))
	s.tell(out)
	if p.threads {
		return threaded{s}
	}
	return s
}

// hand calls an exported function with a struct, which is put where the module wants it.
func (s *server) hand(function string, what layout.Struct) {
	at := uint32(s.call("room", uint64(layout.Size(what))))
	layout.Write(s.all(), 0, at, what)
	s.call(function, uint64(at))
}

func (s *server) SetClock(now, ahead int64) { s.now, s.instance.ahead = now+1, ahead }

func (s *server) Unwritten(count uint64) { s.unwritten = count }

func (s *server) Wake() int64 { return max(s.wake-1, 0) }

func (s *server) HasMore() bool { return len(s.steps) > 0 }

func (s *server) Answers() []guest.Answer { return s.answers }

// omittedPrefix replaces the beginning of a step's output if that is too long. It is file format:
// the output becomes the text of records, which is hashed.
const omittedPrefix = "(%d bytes left out) "

func (s *server) Printed() string {
	if len(s.said) == 0 {
		return ""
	}
	said := string(s.said)
	if s.unsaid > 0 {
		said = fmt.Sprintf(omittedPrefix, s.unsaid) + said
	}
	s.said, s.unsaid = s.said[:0], 0
	return said
}

func (s *server) Close() { s.giveBack(s.instance) }

func (s *server) View() guest.View { return s.shown }

func (s *server) Entry(index raft.Index) raft.Entry { return s.log[index-s.base.Index-1] }

// threaded is a server with threads of its own. They wait for the disk themselves.
type threaded struct{ *server }

func (threaded) Holds(*raft.Message) bool { return false }

// TakesSnapshot implements [guest.Snapshotter].
func (s threaded) TakesSnapshot() bool { return s.takes }

// Step has the module take a step, or tells more of its last one.
func (s *server) Step(in *raft.Input, out *raft.Output) {
	if len(s.steps) == 0 {
		s.happen(in)
	}
	s.tell(out)
	if s.threads && in.Type == raft.Receive {
		s.hear(in.Message, out)
	}
}

// hear starts the timer by which the checks know that the server has heard from its leader.
func (s *server) hear(m *raft.Message, out *raft.Output) {
	if m.Type == raft.AppendEntries && m.Term == s.shown.CurrentTerm && m.From == s.shown.Leader {
		out.Arm |= 1 << raft.MinElectionTimer
	}
}

// firstRead is where the numbers begin by which a module knows reads, so that none is a proposal's.
const firstRead = 1 << 32

// happen tells the module what has happened.
func (s *server) happen(in *raft.Input) {
	s.recount()
	switch in.Type {
	case raft.Receive:
		s.hand("receive", (*layout.Message)(in.Message))
	case raft.Timeout:
		s.call("timeout", uint64(in.Timer))
	case raft.Propose:
		s.requests++
		s.open[s.requests] = true
		command := in.Command
		at := s.call("room", uint64(len(command)))
		copy(s.part(at, uint64(len(command))), command)
		s.call("propose", s.requests, at, uint64(len(command)))
	case raft.Persisted:
		p := &in.Persistence
		if s.threads {
			s.complete()
		} else if s.exports("persisted") {
			s.call("persisted", uint64(p.Index), uint64(p.Term), uint64(p.CurrentTerm),
				uint64(p.VotedFor))
		}
	case raft.Read:
		if s.shown.Role != raft.Leader {
			s.next().Refusal = raft.NotLeader
			return
		}
		s.reads++
		s.next().Reading = s.reads
		s.call("read_index", firstRead+s.reads)
	case raft.TransferLeadership:
		if s.exports("transfer_leader") { // server priorities request transfers of any module
			s.call("transfer_leader", uint64(in.Target))
		}
	case raft.ChangeMembership:
		s.call("change_membership", uint64(in.Membership.Voters), uint64(in.Membership.Learners))
	case raft.SnapshotTaken:
		if in.Snapshot.Index > s.shown.Snapshot.Index {
			s.shown.Snapshot = in.Snapshot.LogState
		} else if !s.threads { // else one waits for it
			return // one from the leader came while the disk was busy with this one
		}
		s.hand("snapshot_taken", (*layout.Snapshot)(&in.Snapshot))
	case 0:
		s.call("wake")
	}
}

// complete tells threads that wait for the disk which writes it has.
func (s *server) complete() {
	if n := len(s.pending) - int(s.unwritten); n > 0 {
		done := s.pending[n-1]
		s.pending = slices.Delete(s.pending, 0, n)
		s.call("written", done)
	}
}

// next returns the step that the module is taking.
func (s *server) next() *step {
	if len(s.steps) == 0 {
		return s.another()
	}
	return &s.steps[len(s.steps)-1]
}

// another returns a further step. Each write and each state of a server with threads needs one,
// since one output can tell neither two of them nor their order.
func (s *server) another() *step {
	now := state{s.shown.Role, s.shown.CurrentTerm, s.shown.Leader, s.shown.Commit.Index}
	if n := len(s.steps); n > 0 {
		now = s.steps[n-1].state
	}
	s.steps = append(s.steps, step{state: now})
	return &s.steps[len(s.steps)-1]
}

// nextAlone returns the step in which the module writes or becomes something else.
func (s *server) nextAlone() *step {
	if s.threads {
		return s.another()
	}
	return s.next()
}

// tell puts the module's next step into an output.
func (s *server) tell(out *raft.Output) {
	s.answers, s.takes = nil, false
	if len(s.steps) == 0 {
		return
	}
	next := &s.steps[0]
	*out, s.answers, s.takes = next.Output, next.answers, next.takes
	if out.InstallSnapshot {
		s.install(&out.Snapshot, out.DiscardLog)
	}
	if out.SaveFrom != 0 {
		s.keep(out.SaveFrom, out.Entries)
	}
	if out.CutThrough != 0 {
		s.cut(out.CutThrough)
	}
	if out.SaveHardState {
		s.saved = out.HardState
	}
	if s.threads && next.writes != 0 {
		s.pending = append(s.pending, next.writes)
	}
	now, led := next.state, s.shown.Role == raft.Leader
	s.shown.Role, s.shown.Leader, s.shown.HardState = now.role, now.leader, s.saved
	if !s.threads && out.SaveHardState && now.term < s.saved.CurrentTerm {
		message := fmt.Sprintf("it saves term %d, but is in term %d by sim_state: call that "+
			"before each function returns", s.saved.CurrentTerm, now.term)
		panic(moduleBug{stateNotReported, message})
	}
	if now.term != s.saved.CurrentTerm {
		s.shown.HardState = raft.HardState{CurrentTerm: now.term}
	}
	if now.commit > s.shown.Commit.Index {
		out.ApplyThrough, s.shown.Commit.Index = now.commit, now.commit
	}
	out.DropReads = led && now.role != raft.Leader
	s.steps = slices.Delete(s.steps, 0, 1)
	s.look()
	for _, a := range s.answers {
		if !s.threads && a.Proposed.Index > s.end() {
			panic(moduleBug{logNotSaved, fmt.Sprintf(
				"it accepts a request as entry %d, and its log ends with entry %d",
				a.Proposed.Index, s.end())})
		}
	}
}

// look brings what the server shows up to date with its log.
func (s *server) look() {
	v, end := &s.shown, s.end()
	if v.Commit.Index > end {
		panic(fmt.Sprintf("its commit index is %d, and its log ends with entry %d",
			v.Commit.Index, end))
	}
	v.First, v.Last, v.Commit = s.base.Index+1, s.at(end), s.at(v.Commit.Index)
	v.Membership, v.Changing = s.founders, false
	if n := len(s.changes); n > 0 {
		v.Membership = s.changes[n-1].Membership
		v.Changing = s.changes[n-1].index > v.Commit.Index || v.Membership.IsJoint()
	}
}

func (s *server) end() raft.Index { return s.base.Index + raft.Index(len(s.log)) }

// at names an entry of the log, or the one before it.
func (s *server) at(index raft.Index) raft.LogState {
	if index <= s.base.Index {
		return s.base
	}
	return raft.LogState{Index: index, Term: s.Entry(index).Term}
}

// keep puts entries in place of all that the log has from an index on.
func (s *server) keep(from raft.Index, entries []raft.Entry) {
	first := s.base.Index + 1
	if from < first || from > s.end()+1 {
		panic(fmt.Sprintf("it saves entries from %d on, and its log has entries %d to %d", from,
			first, s.end()))
	}
	s.log = append(s.log[:from-first:from-first], entries...)
	s.changes = slices.DeleteFunc(s.changes, func(c change) bool { return c.index >= from })
	for i := range entries {
		if e := &entries[i]; e.Kind == raft.Configuration {
			s.changes = append(s.changes, change{from + raft.Index(i), e.Membership()})
		}
	}
}

// cut drops the entries through an index.
func (s *server) cut(through raft.Index) {
	if through > s.shown.Snapshot.Index {
		panic(fmt.Sprintf("it drops entries through %d, and its snapshot ends with entry %d",
			through, s.shown.Snapshot.Index))
	}
	if through > s.base.Index {
		cut := s.at(through)
		s.log, s.base = slices.Clone(s.log[through-s.base.Index:]), cut
	}
}

// install replaces the log through a snapshot's last entry, or all of it.
func (s *server) install(snapshot *raft.Snapshot, discardLog bool) {
	switch {
	case discardLog || snapshot.Index > s.end():
		s.log = nil
	case snapshot.Index < s.base.Index:
		panic(fmt.Sprintf("it installs a snapshot through entry %d and keeps its log, which "+
			"begins with entry %d", snapshot.Index, s.base.Index+1))
	default:
		s.log = slices.Clone(s.log[snapshot.Index-s.base.Index:])
	}
	s.base, s.founders = snapshot.LogState, snapshot.Membership
	s.shown.Snapshot, s.shown.Commit = snapshot.LogState, snapshot.LogState
	s.changes = slices.DeleteFunc(s.changes, func(c change) bool {
		return discardLog || c.index <= snapshot.Index
	})
}
