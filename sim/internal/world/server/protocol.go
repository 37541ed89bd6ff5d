package server

import (
	"errors"
	"iter"
	"math"
	"slices"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/stored"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/watchdog"
	"raftkv/sim/internal/world/disk"
	"raftkv/sim/record"
)

// What a server runs: a [raft.Node], unless its configuration names a guest. The node is called
// directly, since all servers pay for what stands between. It is asked one thing at a time: a node
// with a bug may answer one question, and panic at another.

// begin starts the protocol, for the first time or with what the disk has kept.
func (s *Server) begin(durable *raft.Durable) {
	p, isGuest := guest.Named(s.config.Protocol)
	switch {
	case isGuest:
		s.beginGuest(&p, durable)
	case durable == nil:
		s.guest, s.acceptor, s.program = nil, nil, nil
		s.options = s.config.Raft
		s.node.Init(s.id, s.founders, s.options, &s.out)
	default:
		if s.options != s.config.Raft {
			s.options = s.config.Raft
			s.node.Init(s.id, s.founders, s.options, &s.out)
		}
		s.node.Restart(*durable, &s.out)
	}
	s.seen = s.look()
}

func (s *Server) beginGuest(p *guest.Protocol, durable *raft.Durable) {
	start := s.startFrom(durable)
	start.Random, start.Stalls = s.draw, s.stalls
	if s.options = s.config.Raft; s.memory != nil {
		s.rememberStart(&start)
	}
	s.commits.pending = nil // a crash has lost it
	s.clearOutput()
	s.in.Type = 0
	s.guest = p.Start(&start, &s.out)
	if s.acceptor, _ = s.guest.(guest.Acceptor); s.acceptor != nil {
		s.disk.KeepSlots()
	}
	s.program, _ = s.guest.(guest.Program)
	if s.decidesSnapshots() {
		s.snapshot.due = math.MaxUint64
	}
	s.rules = guest.Rules{
		ID: s.id, Founders: s.founders, Servers: s.config.Servers, Accepts: s.acceptor != nil,
		Later: s.program != nil,
	}
	s.lookAtGuest()
	s.beginTicks()
	s.planWake()
}

// startFrom returns what a guest knows when it starts: nil for the first time.
func (s *Server) startFrom(durable *raft.Durable) guest.Start {
	_, longest := s.config.ElectionTimeout.Bounds()
	start := guest.Start{
		ID: s.id, Founders: s.founders, Options: s.config.Raft,
		MinElection: int64(s.config.MinElection), MaxElection: int64(longest),
		Heartbeat: int64(s.config.Heartbeat), SnapshotEvery: s.config.SnapshotEvery,
		Retransmit: int64(s.config.Retransmit),
	}
	start.Now, start.Ahead = s.timers.clocks(s.recorder.Now())
	if s.config.Heartbeat > 0 {
		start.Heartbeats = int(s.config.MinElection / s.config.Heartbeat)
	}
	if durable == nil {
		return start
	}
	start.Again, start.Disk, start.Commit = true, *durable, s.commits.durable
	if kept := &start.Disk; disk.IsStale(kept) {
		// The snapshot was written before its entries.
		kept.Base, kept.Entries = kept.Snapshot.LogState, nil
	}
	return start
}

// beginTicks starts the clock of a guest that counts ticks: a heartbeat timer that it arms as it
// starts. The first tick comes early, since the clocks of servers are not in step.
func (s *Server) beginTicks() {
	length := s.timers.lengths[raft.HeartbeatTimer]
	if length == 0 || !s.out.Arm.Has(raft.HeartbeatTimer) {
		return
	}
	s.out.Arm &^= 1 << raft.HeartbeatTimer
	first := vtime.Duration(1 + s.draw(int(length)))
	s.timers.armAt(raft.HeartbeatTimer, s.recorder.Now().Add(first))
}

// draw returns the next number that the guest leaves to chance, from 0 to n-1.
func (s *Server) draw(n int) int {
	if s.halted {
		return 0
	}
	s.drawn++
	return int(random.Below(s.timers.stream.Draw(s.drawn, random.Protocol), uint64(max(n, 0))))
}

// errLogLost says why a server that cannot repair its log does not start.
var errLogLost = errors.New(stored.LogUnrepairable)

// canRepair reports whether the protocol makes up for a part of the log that the disk has lost.
func (s *Server) canRepair() bool {
	p, isGuest := guest.Named(s.config.Protocol)
	return !isGuest || p.Repairs
}

// HearsOfCrashes reports whether the protocol makes use of what LearnUnreachable tells it.
func (s *Server) HearsOfCrashes() bool {
	p, isGuest := guest.Named(s.config.Protocol)
	return !isGuest || p.Reachability
}

// commits are the commit indexes that a guest has written down with its writes.
type commits struct {
	durable raft.Index
	pending []commitWrite
}

type commitWrite struct {
	write uint64
	index raft.Index
}

func (c *commits) written(write uint64, index raft.Index) {
	c.pending = append(c.pending, commitWrite{write, index})
}

func (c *commits) persisted(stable uint64) {
	for len(c.pending) > 0 && c.pending[0].write <= stable {
		c.durable, c.pending = c.pending[0].index, c.pending[1:]
	}
}

func (s *Server) clearOutput() { s.out = raft.Output{Messages: s.out.Messages[:0]} }

// GuardedBy names the call in which the server's guest is called from now on.
func (s *Server) GuardedBy(c *watchdog.Call) { s.guarded = c }

// stepGuest gives the guest an input, and reports whether what is recorded of it has changed.
func (s *Server) stepGuest() (changed bool) {
	s.clearOutput()
	if s.program != nil {
		s.program.SetClock(s.timers.clocks(s.recorder.Now()))
	}
	if s.memory != nil {
		s.rememberInput()
	}
	s.guest.Step(&s.in, &s.out)
	s.lookAtGuest()
	s.planWake()
	return s.seen != s.look()
}

// lookAtGuest notes what the guest shows after a step, which must keep to the rules for all guests.
func (s *Server) lookAtGuest() {
	s.shown = s.guest.View()
	s.guarded.Step()
	s.recordPrinted()
	if why := s.rules.Broken(&s.in, &s.out, &s.shown); why != "" {
		panic(why)
	}
}

// lastOnDisk returns the last entry that the disk has given back, or the last slot.
func (s *Server) lastOnDisk() raft.Index {
	last := s.seen.last
	if s.acceptor != nil {
		for _, a := range s.acceptor.Accepted() {
			last = max(last, a.Slot)
		}
	}
	return last
}

// recordAccepted records what an acceptor has accepted in its last step, or before it started.
func (s *Server) recordAccepted() {
	for _, a := range s.acceptor.Accepted() {
		r := s.open(record.Accepted)
		r.SetEntry(a.Slot, &a.Value)
		r.Term = a.Ballot
		s.close()
	}
}

// recordLearned records what an acceptor has accepted, and then what it has learned to be chosen,
// which is its log. A client whose value was not chosen in its slot gets no answer.
func (s *Server) recordLearned(before, after *view) {
	s.recordAccepted()
	for i := before.last + 1; i <= after.last; i++ {
		e := s.guest.Entry(i)
		r := s.open(record.Appended)
		r.SetEntry(i, &e)
		r.Term = after.term
		s.close()
		s.dismiss(func(p *Proposal) bool {
			return p.Position.Index == i && p.Position.Term != e.Term
		})
	}
}

// look returns what is recorded of the protocol's state.
func (s *Server) look() view {
	if v := &s.shown; s.guest != nil {
		return view{v.Role, v.Leader, v.CurrentTerm, v.Last.Index, v.Commit.Index}
	}
	n := &s.node
	return view{n.Role(), n.Leader(), n.Term(), n.LastIndex(), n.CommitIndex()}
}

// Entry returns an entry of the server's log.
func (s *Server) Entry(i raft.Index) raft.Entry {
	if s.guest != nil {
		return s.guest.Entry(i)
	}
	return s.node.Entry(i)
}

// KeepsSlots reports whether the server's disk holds what it has accepted in each slot, and no log.
func (s *Server) KeepsSlots() bool { return s.acceptor != nil }

// Open returns what an acceptor has accepted in the slots that it does not know to be chosen.
func (s *Server) Open() []guest.Acceptance {
	if s.acceptor == nil {
		return nil
	}
	return s.acceptor.Open()
}

// Slots is the content of an acceptor's disk.
type Slots struct {
	Base     raft.LogState // a snapshot stands for the slots through it
	Accepted []guest.Acceptance
	Chosen   raft.Index // the last slot that the server knows to be chosen when it restarts
}

// SlotsOnDisk returns what the disk of an acceptor holds. Only the protocol can read that, so
// another acceptor starts from it, and does nothing.
func (s *Server) SlotsOnDisk() Slots {
	p, _ := guest.Named(s.config.Protocol)
	durable := s.disk.Durable()
	start := s.startFrom(&durable)
	start.Random = func(int) int { return 0 }
	slots := Slots{Base: start.Disk.Base, Chosen: start.Disk.Snapshot.Index}
	if start.Disk.Lacks == (raft.Loss{}) {
		slots.Chosen = max(slots.Chosen, start.Commit)
	}
	if a, ok := p.Start(&start, new(raft.Output)).(guest.Acceptor); ok {
		slots.Accepted = slices.Clone(a.Accepted())
	}
	return slots
}

// firstIndex returns the index of the first entry that the log can have.
func (s *Server) firstIndex() raft.Index {
	if s.guest != nil {
		return s.shown.First
	}
	return s.node.FirstIndex()
}

// lastEntry names the last entry of the log.
func (s *Server) lastEntry() raft.LogState {
	if s.guest != nil {
		return s.shown.Last
	}
	return raft.LogState{Index: s.node.LastIndex(), Term: s.node.LastTerm()}
}

// newestSnapshot returns through which entry the protocol's newest snapshot goes.
func (s *Server) newestSnapshot() raft.Index {
	if s.guest != nil {
		return s.shown.Snapshot.Index
	}
	return s.node.Snapshot().Index
}

// guestHolds reports whether a message of the guest's last step must wait for the disk.
func (s *Server) guestHolds(m *raft.Message) bool {
	if s.halted && s.AwaitsDisk() {
		return true
	}
	if g, ok := s.guest.(guest.Holder); ok {
		return g.Holds(m)
	}
	return m.Promise() != raft.Promise{} && s.IsBehind()
}

// View returns what the server's protocol shows of itself.
func (s *Server) View() guest.View {
	if s.guest != nil {
		return s.shown
	}
	return guest.ViewOf(&s.node)
}

// Role returns what the server is in its current term.
func (s *Server) Role() raft.Role { return s.seen.role }

// Term returns the server's current term.
func (s *Server) Term() raft.Term { return s.seen.term }

// CommitIndex returns the highest index that the server knows to be committed.
func (s *Server) CommitIndex() raft.Index { return s.seen.commit }

// LastIndex returns the index of the last entry in the server's log.
func (s *Server) LastIndex() raft.Index { return s.seen.last }

// HasCommitted reports whether the last committed entry is of the server's current term.
func (s *Server) HasCommitted() bool {
	if s.guest != nil {
		return s.shown.Commit.Term == s.shown.CurrentTerm
	}
	return s.node.CommitTerm() == s.node.Term()
}

// Membership returns the configuration that the server uses.
func (s *Server) Membership() raft.Membership {
	if s.guest != nil {
		return s.shown.Membership
	}
	return s.node.Membership()
}

// appliedMembership returns the configuration after the last applied entry; zero if it is not
// known, as when the server has joined.
func (s *Server) appliedMembership() raft.Membership {
	if s.guest != nil {
		return s.members
	}
	return s.node.MembershipAt(s.applied)
}

// Memberships yields the configuration that the server uses, and those that its log has for later:
// a guest may use them only when it has applied them, and propose one later than it agrees to it. A
// server that is down starts with what its disk holds: an acceptor may have forgotten all that it
// had learned since its snapshot.
func (s *Server) Memberships() iter.Seq[raft.Membership] {
	return func(yield func(raft.Membership) bool) {
		if !yield(s.Membership()) {
			return
		}
		if s.guest == nil {
			if s.state == Down {
				yield(s.durableMembership())
			}
			return
		}
		for i := max(s.applied, s.shown.First-1) + 1; i <= s.shown.Last.Index; i++ {
			if e := s.guest.Entry(i); e.Kind == raft.Configuration && !yield(e.Membership()) {
				return
			}
		}
		if s.shown.Role == raft.Leader && s.agreed != (raft.Membership{}) && !yield(s.agreed) {
			return
		}
		if s.acceptor == nil || s.state == Down && !yield(s.oldest()) {
			return
		}
		for _, a := range s.acceptor.Open() {
			if a.Value.Kind == raft.Configuration && !yield(a.Value.Membership()) {
				return
			}
		}
	}
}

// durableMembership returns the newest configuration on disk.
func (s *Server) durableMembership() raft.Membership {
	durable := s.disk.Durable()
	if disk.IsStale(&durable) {
		return s.oldest()
	}
	for _, e := range slices.Backward(durable.Entries) {
		if e.Kind == raft.Configuration {
			return e.Membership()
		}
	}
	return s.oldest()
}

// oldest returns the configuration of the snapshot on disk.
func (s *Server) oldest() raft.Membership {
	if snapshot := s.disk.Durable().Snapshot; snapshot.Index != 0 {
		return snapshot.Membership
	}
	return s.founders
}

// IsChanging reports whether a change of the configuration is under way.
func (s *Server) IsChanging() bool {
	if s.guest != nil {
		return s.shown.Changing
	}
	return s.node.IsChanging()
}

// Lacks returns what the server's disk has lost of its log, and the server has not recovered.
func (s *Server) Lacks() raft.Loss {
	if s.guest != nil {
		return s.shown.Lacks
	}
	return s.node.Hard().Lacks
}
