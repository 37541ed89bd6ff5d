package server

import (
	"slices"

	"raftkv/kv"
	"raftkv/raft"
	"raftkv/sim/internal/stored"
	"raftkv/sim/record"
)

// Receive gives the server a message from another server.
func (s *Server) Receive(m *raft.Message) {
	s.in.Type, s.in.Message = raft.Receive, m
	s.step()
}

// TimerEvent handles a timer event from the queue, and reports whether the timer has run out. If
// so, the caller must call Fire, or Postpone while the server cannot handle it.
func (s *Server) TimerEvent(timer raft.Timer) bool {
	return s.timers.pop(timer, s.recorder.Now())
}

// Postpone makes a timer that has run out overdue.
func (s *Server) Postpone(timer raft.Timer) { s.timers.overdue |= 1 << timer }

// FireOverdue fires an overdue timer.
func (s *Server) FireOverdue(timer raft.Timer) {
	s.timers.overdue &^= 1 << timer
	s.Fire(timer)
}

// Fire gives the server the timeout of a timer.
func (s *Server) Fire(timer raft.Timer) {
	if timer == WakeTimer {
		s.stepOn()
		return
	}
	r := s.open(record.TimerFired)
	r.Number, r.Term = uint64(timer), s.seen.term
	s.close()
	s.in.Type, s.in.Timer = raft.Timeout, timer
	s.step()
}

// Propose gives the server a client's request.
func (s *Server) Propose(r Request) {
	if s.config.Reads != ReadLog && kv.IsGet(r.Command) {
		if s.config.Reads == ReadStale {
			s.readStale(r)
		} else {
			s.beginRead(r)
		}
		return
	}
	s.in.Type, s.in.Command = raft.Propose, r.Command
	if s.program != nil {
		s.ask(r)
		return
	}
	s.step()
	if s.out.Proposed == (raft.LogState{}) {
		s.agenda.answer = s.refusal(r, s.out.Refusal)
		return
	}
	s.recordProposed(&r, s.out.Proposed)
	s.waiting = append(s.waiting, Proposal{Request: r, Position: s.out.Proposed})
}

func (s *Server) recordProposed(r *Request, at raft.LogState) {
	event := s.openForRequest(r, record.Proposed)
	event.Index, event.EntryTerm = at.Index, at.Term
	event.Digest = record.Digest(r.Command)
	s.close()
}

// refusal is the answer of a server that refuses a request.
func (s *Server) refusal(r Request, why raft.Refusal) Answer {
	return Answer{Request: r, Outcome: record.Rejected, Leader: s.seen.leader, Why: why}
}

// TransferLeadership asks the server to hand over to another, if it leads.
func (s *Server) TransferLeadership(to raft.ServerID) {
	s.in.Type, s.in.Target = raft.TransferLeadership, to
	s.step()
	s.recordAsked(record.Record{Kind: record.TransferAsked, Peer: to})
}

// LearnUnreachable tells the server, which leads, that a message of its found another server down.
func (s *Server) LearnUnreachable(id raft.ServerID) {
	s.emit(record.Record{Kind: record.Unreachable, Peer: id, Term: s.seen.term})
	s.in.Type, s.in.Target = raft.Unreachable, id
	s.step()
}

// recordAsked records what the operator has asked for, and whether the server refuses.
func (s *Server) recordAsked(r record.Record) (accepted bool) {
	r.Term, r.Success = s.seen.term, s.out.Refusal == 0
	if !r.Success {
		r.Number, r.Text = uint64(s.out.Refusal), stored.Refusal(s.out.Refusal)
	}
	s.emit(r)
	return r.Success
}

// ChangeMembership asks the server, if it leads, to lead the cluster to another configuration. It
// reports whether the server does so, or already has.
func (s *Server) ChangeMembership(to raft.Membership) bool {
	s.in.Type, s.in.Membership = raft.ChangeMembership, to
	if s.step(); s.out.Refusal == 0 {
		s.agreed = to
	}
	return s.recordAsked(record.Record{Kind: record.ChangeAsked, Membership: to})
}

// openForRequest opens a record about this copy of a request.
func (s *Server) openForRequest(r *Request, kind record.Kind) *record.Record {
	event := s.open(kind)
	event.Client, event.Operation, event.Count = r.Client, r.Operation, r.Copy
	if r.Attempt > 1 {
		event.Number = uint64(r.Attempt)
	}
	return event
}

// SyncDone tells the disk that the sync of that number is done. A paused server's disk keeps
// working. A sync that began before a crash has no effect.
func (s *Server) SyncDone(number uint64) {
	s.busy = true
	s.disk.Completed(number)
	s.busy = false
}

// SyncsBlock reports whether the server does nothing else while a sync is under way.
func (s *Server) SyncsBlock() bool { return s.config.SyncsBlock }

// IsBlocked reports whether the server does nothing now, until a sync is done or has failed.
func (s *Server) IsBlocked() bool {
	return s.config.SyncsBlock && s.disk.Syncing() != 0 && s.disk.Failure() == 0
}

// HasNews reports whether the server runs and does not know yet that writes have become durable, or
// that its disk has failed.
func (s *Server) HasNews() bool {
	return s.state == Running && (s.disk.Stable() > s.agenda.stable || s.disk.Failure() != 0)
}

// LearnPersisted tells the server what its disk now holds. If the disk has failed, the server has
// only to stop.
func (s *Server) LearnPersisted() {
	if s.disk.Failure() != 0 {
		return
	}
	s.recordDamage()
	s.busy = true
	stable := s.disk.Stable()
	s.commits.persisted(stable)
	s.in.Type, s.in.Persistence = raft.Persisted, s.disk.Persistence()
	s.busy = false
	p := &s.in.Persistence
	r := s.open(record.Persisted)
	r.Number, r.Term, r.Peer = stable, p.CurrentTerm, p.VotedFor
	r.Index, r.EntryTerm = p.Index, p.LogState.Term
	s.close()
	lost := s.Lacks()
	if s.program != nil {
		s.program.Unwritten(s.unwritten(stable))
	}
	s.step()
	s.recordRegained(lost)
	s.agenda.stable = stable
}

// step lets the protocol take one step, records what changed, and plans the actions that the step
// requires.
func (s *Server) step() {
	s.busy = true
	if s.owesStep() {
		panic("server: a step before all was carried out that the last one owed")
	}
	out, led := &s.out, s.seen.role == raft.Leader
	changed := false
	switch {
	case s.guest != nil:
		changed = s.stepGuest()
	case s.observed != nil:
		s.stepObserved()
	default:
		s.node.Step(&s.in, out)
	}
	if changed || out.SaveFrom != 0 || s.guest == nil && !s.seen.matches(&s.node) {
		s.recordChanges()
	}
	if !led && s.seen.role == raft.Follower {
		s.timers.drawAsFollower(out)
	}
	if out.Arm|out.Draw|out.Begin != 0 {
		s.timers.follow(out, s.seen.role, s.recorder.Now())
	}
	s.through = max(s.through, out.ApplyThrough)
	if len(s.reads) > 0 {
		s.confirmReads()
	}
	s.agenda.begin(out)
	s.busy = false
	if s.program != nil {
		s.heed()
	}
}

// stepObserved lets the node take a step, and reports whether that was right.
func (s *Server) stepObserved() {
	s.observed.Before(&s.node, &s.in)
	s.node.Step(&s.in, &s.out)
	err := s.observed.After(&s.node, &s.out)
	s.busy = false
	s.observed.tell(err)
	s.busy = true
}

// inspection checks a node at each step, and reports the mistakes that it finds.
type inspection struct {
	raft.Inspector
	tell func(error)
}

// InspectBy has each step of the server's node inspected from now on, also after a new start, and
// tells the result, which is nil if all is right. If tell is nil, nobody looks.
func (s *Server) InspectBy(tell func(error)) {
	switch {
	case tell == nil:
		s.observed = nil
	case s.observed == nil:
		s.observed = &inspection{tell: tell}
	default:
		s.observed.tell = tell
	}
}

// view is the part of a protocol's state whose changes are recorded.
type view struct {
	role   raft.Role
	leader raft.ServerID
	term   raft.Term
	last   raft.Index
	commit raft.Index
}

// matches reports whether the node is still in that state.
func (v *view) matches(n *raft.Node) bool {
	return v.commit == n.CommitIndex() && v.last == n.LastIndex() && v.term == n.Term() &&
		v.role == n.Role() && v.leader == n.Leader()
}

// recordChanges records what changed, causes first: a change of role comes before the changes of
// the log that it causes. The exception is a leader that steps down because it has committed its
// own removal (thesis §4.2.2).
func (s *Server) recordChanges() {
	seen := s.seen
	s.seen = s.look()
	before, after := &seen, &s.seen
	resigns := before.role == raft.Leader && after.role != raft.Leader &&
		after.term == before.term && after.commit != before.commit
	switch {
	case s.out.InstallSnapshot && !s.dropsStaleLog():
		s.recordRole(before, after)
		s.install(after.leader)
	case resigns:
		s.recordLog(before, after)
		s.recordRole(before, after)
	case before.role != raft.Leader && after.role == raft.Leader && s.takenOver(after.term) > 0:
		s.recordLead(before, after)
	default:
		s.recordRole(before, after)
		s.recordLog(before, after)
	}
}

// takenOver returns how many entries of earlier terms a new leader appends. In some protocols its
// voters have told it of them.
func (s *Server) takenOver(term raft.Term) (count int) {
	if s.acceptor != nil {
		return 0
	}
	for count < len(s.out.Entries) && s.out.Entries[count].Term < term {
		count++
	}
	return count
}

// recordLead records that the server leads, and before that what it has taken over.
func (s *Server) recordLead(before, after *view) {
	own := s.takenOver(after.term)
	s.recordTruncated(before, after)
	s.recordAppended(0, own)
	s.recordRole(before, after)
	s.recordAppended(own, len(s.out.Entries))
	s.recordCommitted(before, after)
}

func (s *Server) recordRole(before, after *view) {
	newTerm := after.term != before.term
	kind, leader := record.Kind(0), raft.None
	switch {
	case newTerm && after.role == raft.Candidate:
		kind = record.BecameCandidate
	case after.role == raft.PreCandidate && (newTerm || before.role != raft.PreCandidate):
		kind = record.BecamePreCandidate
	case after.role == raft.Leader && before.role != raft.Leader:
		kind = record.BecameLeader
	case newTerm || after.role != before.role:
		kind, leader = record.BecameFollower, after.leader
	case after.leader != before.leader:
		kind, leader = record.LearnedLeader, after.leader
	default:
		return
	}
	s.emit(record.Record{Kind: kind, Term: after.term, Peer: leader})
}

func (s *Server) recordLog(before, after *view) {
	if s.acceptor == nil {
		s.recordTruncated(before, after)
		s.recordAppended(0, len(s.out.Entries))
	} else {
		s.recordLearned(before, after)
	}
	s.recordCommitted(before, after)
}

func (s *Server) recordCommitted(before, after *view) {
	if after.commit != before.commit {
		r := s.open(record.Committed)
		r.Index, r.Term = after.commit, after.term
		s.close()
	}
}

func (s *Server) recordTruncated(before, after *view) {
	if from := s.out.SaveFrom; from != 0 && from <= before.last {
		s.forgetProposals(from)
		s.emit(record.Record{Kind: record.Truncated, Index: from - 1, Term: after.term})
	}
}

// recordAppended records the entries of the last output from position i up to j, without j.
func (s *Server) recordAppended(i, j int) {
	for ; i < j; i++ {
		r := s.open(record.Appended)
		r.SetEntry(s.out.SaveFrom+raft.Index(i), &s.out.Entries[i])
		r.Term = s.seen.term
		s.close()
	}
}

// forgetProposals forgets the requests whose entries, from that index on, are gone.
func (s *Server) forgetProposals(from raft.Index) {
	s.dismiss(func(p *Proposal) bool { return p.Position.Index >= from })
}

// dismiss forgets requests to which the server will never know the answer. Another leader may still
// have their entries, so nobody can say that they failed.
func (s *Server) dismiss(gone func(*Proposal) bool) {
	s.waiting = slices.DeleteFunc(s.waiting, func(p Proposal) bool {
		dismissed := gone(&p)
		if dismissed {
			s.dismissed = append(s.dismissed, p.Request)
		}
		return dismissed
	})
}

// Dismissed returns the requests that the server has given up since the last call. The slice is
// valid until the next step.
func (s *Server) Dismissed() []Request {
	dismissed := s.dismissed
	s.dismissed = dismissed[:0]
	return dismissed
}
