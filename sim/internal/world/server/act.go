package server

import (
	"fmt"
	"slices"

	"raftkv/kv"
	"raftkv/raft"
	"raftkv/sim/internal/stored"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Effect is the meaning of a server's action for the world around it. The comment on each field
// names the kinds of actions that set it; after others it means nothing.
type Effect struct {
	Message *raft.Message  // Sent, Released: the server's own, until it acts again
	Takes   vtime.Duration // SyncBegun
	Sync    uint64         // SyncBegun: its number
	Answer  Answer         // Answered
}

// EffectKind is the world's task after an action.
type EffectKind uint8

// The kinds of effects.
const (
	Nothing   EffectKind = iota + 1 // the action only concerned the server
	Wrote                           // the server wrote to its disk
	SyncBegun                       // a sync that will take the time Takes
	Sent                            // a message to another server
	Held                            // a message that waits until the disk holds what it promises
	Released                        // a held message, now sent
	Answered                        // an answer to a client
	Failed                          // the disk has failed, and the server must stop
)

// Answer is a server's answer to a client's request.
type Answer struct {
	Request  Request
	Outcome  record.Outcome
	Value    string
	Position raft.LogState // the applied entry; zero for a refusal
	Leader   raft.ServerID // the leader that a refusal names, or None
	Why      raft.Refusal  // the reason of a refusal
}

// agenda is a server's remaining work, in the order of [Server.act]: held messages whose promises
// the disk now keeps, a write, a sync, messages, an answer, reads, and entries to apply, each with
// its answer. Snapshots are taken between two entries.
type agenda struct {
	stable   uint64 // the last write that the server knows to be durable
	write    bool
	split    bool // the first part of the output's entries has been written
	messages int  // how many of the output's messages are still to be sent
	answer   Answer
}

func (a *agenda) begin(out *raft.Output) {
	a.write = out.SaveHardState || out.SaveFrom != 0 || out.InstallSnapshot || out.CutThrough != 0
	a.split, a.messages = false, len(out.Messages)
}

// Act carries out the server's next action and returns its kind, or 0 if there is nothing to do.
// [Server.Effect] returns the details.
func (s *Server) Act() EffectKind {
	s.busy = true
	kind := s.act()
	s.busy = false
	return kind
}

// Gather sets whether more has arrived that the server handles before it syncs, if it commits in
// groups.
func (s *Server) Gather(more bool) {
	s.gathers = s.halted || more && s.config.SyncsBlock && s.config.GroupCommit
}

// Gathers reports whether the server puts off its sync.
func (s *Server) Gathers() bool { return s.gathers }

// Effect returns the effect of the last action. It belongs to the server, and is valid until it
// acts again.
func (s *Server) Effect() *Effect { return &s.effect }

func (s *Server) act() EffectKind {
	a := &s.agenda
	switch {
	case s.disk.Failure() != 0:
		return Failed
	case s.owesRelease():
		return s.release()
	case a.write:
		return s.write()
	case s.disk.WantsSync() && !s.gathers:
		return s.sync()
	case a.messages > 0:
		return s.send()
	case a.answer.Outcome != 0:
		return s.answer()
	case len(s.late) > 0:
		s.effect.Answer, s.late = s.late[0], s.late[1:]
		return s.recordAnswer()
	case s.owesRead():
		return s.answerRead()
	case s.snapshot.isDue(s.applied) && s.canTakeSnapshot():
		return s.takeSnapshot()
	case s.snapshot.isUnwritten():
		return s.writeSnapshot()
	case s.owesEntry():
		return s.apply()
	case s.OwesRename():
		return s.renameSnapshotFile()
	case s.hasSnapshot():
		return s.finishSnapshot()
	case s.hasMore():
		s.stepOn()
		return Nothing
	}
	return 0
}

// Owes reports whether the server has anything left to do.
func (s *Server) Owes() bool {
	return s.owesStep() || s.owesRelease() || s.owesRead() || s.disk.WantsSync() && !s.halted ||
		s.snapshot.isDue(s.applied) && s.canTakeSnapshot() || s.snapshot.isUnwritten() ||
		s.OwesRename() || s.hasSnapshot() || s.hasMore() || len(s.late) > 0 ||
		s.disk.Failure() != 0
}

// StallStore sets whether the store stands still: then nothing is applied to it or read from it,
// and all else goes on. A leader's snapshot replaces it even so. It reports whether a stall ends.
func (s *Server) StallStore(stalled bool) (resumes bool) {
	resumes = s.storeStalled && !stalled
	s.storeStalled = stalled
	return resumes
}

// IsStoreStalled reports whether the store stands still.
func (s *Server) IsStoreStalled() bool { return s.storeStalled }

// owesStep reports whether any action that the last step requires is still to be done.
func (s *Server) owesStep() bool {
	a := &s.agenda
	return a.write || a.messages > 0 || a.answer.Outcome != 0 || s.owesEntry()
}

// owesEntry reports whether there is an entry to apply, and the store does not stand still.
func (s *Server) owesEntry() bool { return s.applied < s.through && !s.storeStalled }

func (s *Server) owesRelease() bool {
	return len(s.held) > 0 && s.held[s.released].Write <= s.agenda.stable
}

// release sends a message that was held until now.
func (s *Server) release() EffectKind {
	s.effect.Message = &s.held[s.released].Message
	s.released++
	if s.released == len(s.held) {
		s.held, s.released = s.held[:0], 0
	}
	return Released
}

// write issues the next write of the output. Normally there is one for the whole output. On a
// serial disk, the output of raftkv/raft is split as its contract allows, so that a sync or a crash
// can come between the hard state, the first half of the entries, and the rest. The first half of a
// single entry is the truncation before it. A guest's contract promises it a single write.
func (s *Server) write() EffectKind {
	out, half := &s.out, len(s.out.Entries)/2
	switch {
	case !s.config.Disk.Serial || s.guest != nil || s.dropsStaleLog():
	case out.SaveHardState && (out.SaveFrom != 0 || out.InstallSnapshot):
		part := raft.Output{SaveHardState: true, HardState: out.HardState}
		out.SaveHardState, out.HardState = false, raft.HardState{}
		return s.issue(&part)
	case out.SaveFrom != 0 && !s.agenda.split && (half > 0 || out.SaveFrom <= s.disk.LastIndex()):
		part := raft.Output{SaveFrom: out.SaveFrom, Entries: out.Entries[:half]}
		out.SaveFrom, out.Entries = out.SaveFrom+raft.Index(half), out.Entries[half:]
		s.agenda.split = true
		return s.issue(&part)
	}
	s.agenda.write, s.staleLog = false, false
	return s.issue(out)
}

// issue issues and records one write.
func (s *Server) issue(out *raft.Output) EffectKind {
	number := s.disk.Write(out)
	if number == 0 {
		return Failed
	}
	if s.guest != nil {
		s.commits.written(number, s.shown.Commit.Index)
	}
	if out.SaveHardState || out.SaveFrom != 0 {
		r := s.open(record.Written)
		r.Number, r.Term, r.Peer = number, out.HardState.CurrentTerm, out.HardState.VotedFor
		if s.acceptor == nil {
			r.Index, r.Count = out.SaveFrom, uint32(len(out.Entries))
			r.Success = out.SaveFrom != 0 && s.agenda.write
		}
		s.close()
	}
	cut := out.CutThrough
	if out.InstallSnapshot {
		cut = out.Snapshot.Index
		s.emit(record.Record{
			Kind: record.SnapshotWritten, Number: number, Success: !out.DiscardLog,
			Index: cut, EntryTerm: out.Snapshot.Term,
		})
	}
	if cut != 0 {
		s.emit(record.Record{Kind: record.Compacted, Number: number, Index: cut})
	}
	s.recordDamage()
	return Wrote
}

func (s *Server) sync() EffectKind {
	s.effect.Takes, s.effect.Sync = s.disk.Sync()
	return SyncBegun
}

// send sends a message, or holds it if it promises what the disk does not hold yet.
func (s *Server) send() EffectKind {
	messages := s.out.Messages
	m := &messages[len(messages)-s.agenda.messages]
	s.agenda.messages--
	if s.guest == nil && s.node.Keeps(m.Promise()) || s.guest != nil && !s.guestHolds(m) {
		s.effect.Message = m
		return Sent
	}
	if s.disk.Issued() == s.agenda.stable {
		panic(fmt.Sprintf("server: %v waits to send a %v, and nothing is written", s.id, m.Type))
	}
	s.hold(m, s.disk.Issued())
	return Held
}

// hold keeps a message until the disk holds a write.
func (s *Server) hold(m *raft.Message, write uint64) {
	if s.released > len(s.held)/2 { // room for as many as there were
		s.held = append(s.held[:0], s.held[s.released:]...)
		s.released = 0
	}
	s.held = append(s.held, HeldMessage{})
	last := &s.held[len(s.held)-1]
	last.Message, last.Write = *m, write
	last.Message.Entries = slices.Clone(m.Entries) // they are the log's, which may be rewritten
	r := s.open(record.Held)
	r.SetMessage(m)
	r.Number = write
	s.close()
}

func (s *Server) apply() EffectKind {
	s.applied++
	e := s.Entry(s.applied)
	if s.memory != nil {
		s.rememberApplied(&e)
	}
	var result kv.Result
	if e.Kind == raft.Command {
		result = s.store.Apply(uint64(s.applied), e.Command)
	} else if e.Kind == raft.Configuration {
		s.members = e.Membership()
	}
	r := s.open(record.Applied)
	r.SetEntry(s.applied, &e)
	r.State, r.Term = s.store.Digest(), s.seen.term
	if e.Kind == raft.Command && kv.InSession(e.Command) {
		r.Outcome, r.Value = outcomeOf(result.Status), record.ValueOf(result.Value)
		r.Success = !result.Repeated && !result.Refused()
	}
	s.close()
	if s.program != nil && e.Kind == raft.Command {
		s.noteResult(raft.LogState{Index: s.applied, Term: e.Term}, result)
	}
	if len(s.waiting) > 0 {
		s.answerProposal(raft.LogState{Index: s.applied, Term: e.Term}, result)
	}
	return Nothing
}

// answerProposal plans the answer to the client whose entry was applied, if one waits for it: the
// first who waits. Only guests may give up a position that they had promised, so that others come
// before it.
func (s *Server) answerProposal(applied raft.LogState, result kv.Result) {
	at := 0
	if s.guest != nil {
		at = slices.IndexFunc(s.waiting, func(p Proposal) bool { return p.Position == applied })
	}
	if at < 0 || s.waiting[at].Position != applied {
		return
	}
	s.agenda.answer = answerTo(s.waiting[at].Request, applied, result)
	s.waiting = slices.Delete(s.waiting, at, at+1)
}

// answerTo is the answer to a request whose entry was applied.
func answerTo(r Request, applied raft.LogState, result kv.Result) Answer {
	return Answer{
		Request: r, Outcome: outcomeOf(result.Status), Value: result.Value, Position: applied,
	}
}

// outcomeOf translates the status of a store's result.
func outcomeOf(status kv.Status) record.Outcome {
	switch status {
	case kv.OK:
		return record.OK
	case kv.KeyExists:
		return record.KeyExists
	case kv.KeyMissing:
		return record.KeyMissing
	case kv.NoSession:
		return record.NoSession
	case kv.Superseded:
		return record.Superseded
	}
	panic(fmt.Sprintf("server: a client sent a %v", status))
}

// answer sends an answer to a client.
func (s *Server) answer() EffectKind {
	s.effect.Answer = s.agenda.answer
	s.agenda.answer = Answer{}
	return s.recordAnswer()
}

func (s *Server) recordAnswer() EffectKind {
	answer := &s.effect.Answer
	if answer.Outcome == record.Rejected {
		refused := s.openForRequest(&answer.Request, record.Refused)
		refused.Term, refused.Peer = s.seen.term, answer.Leader
		refused.Text = stored.Refusal(answer.Why)
		s.close()
		return Answered
	}
	r := s.open(record.Answered)
	r.Client, r.Operation = answer.Request.Client, answer.Request.Operation
	r.Outcome, r.Value = answer.Outcome, record.ValueOf(answer.Value)
	r.Index, r.EntryTerm = answer.Position.Index, answer.Position.Term
	r.Digest = record.Digest(answer.Request.Command)
	s.close()
	return Answered
}
