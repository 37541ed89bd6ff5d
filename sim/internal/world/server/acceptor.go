package server

import (
	"slices"

	raft "raftkv/raft/api"
	guest "raftkv/sim/guest/api"
	"raftkv/sim/internal/world/disk/journal"
	"raftkv/sim/record"
)

// acceptorDriver runs a guest that is a [guest.Acceptor]. Its writes do not describe its log, so it
// records the accepted and the chosen values instead.
type acceptorDriver struct {
	*guestDriver
	acceptor guest.Acceptor
}

func newAcceptorDriver(g *guestDriver, a guest.Acceptor) *acceptorDriver {
	g.disk.KeepSlots()
	g.rules.Accepts = true
	g.traits.mayOmitNoOp = false
	return &acceptorDriver{g, a}
}

// asAcceptor returns the server's acceptorDriver, or nil if there is none.
func (s *Server) asAcceptor() *acceptorDriver {
	d, _ := unwrapProgram(s.driver).(*acceptorDriver)
	return d
}

func (d *acceptorDriver) finishBoot(recovered *journal.Recovery) {
	if recovered == nil {
		d.recorded = protocolState{role: raft.Follower}
		d.recordStep()
	} else {
		d.recordRecovery(recovered)
	}
	d.queueStartActions()
}

// recordRecovery records a restart and the chosen and accepted values that were on the disk.
func (d *acceptorDriver) recordRecovery(recovered *journal.Recovery) {
	after := d.recorded
	highest := after.last
	for _, a := range d.acceptor.Accepted() {
		highest = max(highest, a.Slot)
	}
	d.recordRestarted(recovered, highest)
	d.recordRecovered(d.lastView.First, after.last, d.entry)
	d.recordAccepted()
	d.recordRegained(recovered.Lacks)
	before := d.stateBeforeRestart(&recovered.Durable, after.last)
	d.recordRole(&before, &after)
	d.recordCommitted(&before, &after)
}

func (d *acceptorDriver) handleInput() {
	if d.stepGuest() {
		d.recordStep()
	}
}

// recordStep is [Server.recordChanges] for an acceptor.
func (d *acceptorDriver) recordStep() {
	previous := d.recorded
	d.recorded = d.currentState()
	before := &previous
	after := &d.recorded
	switch {
	case d.out.InstallSnapshot:
		d.recordRole(before, after)
		d.install(after.leader)
	case commitsOwnRemoval(before, after):
		d.recordLearned(before, after)
		d.recordRole(before, after)
	default:
		d.recordRole(before, after)
		d.recordLearned(before, after)
	}
}

// recordAccepted records the values that an acceptor accepted in its last step or, right after a
// restart, recovered from its disk.
func (d *acceptorDriver) recordAccepted() {
	for _, a := range d.acceptor.Accepted() {
		r := d.openRecord(record.Accepted)
		r.SetEntry(a.Slot, &a.Value)
		r.Term = a.Ballot
		d.closeRecord()
	}
}

// recordLearned records the values that a [guest.Acceptor] has accepted, and then those that it has
// learned are chosen. The chosen values form its log. If a client's proposal loses its slot to a
// different value, the proposal is abandoned and the client gets no response.
func (d *acceptorDriver) recordLearned(before, after *protocolState) {
	d.recordAccepted()
	for i := before.last + 1; i <= after.last; i++ {
		e := d.entry(i)
		r := d.openRecord(record.Appended)
		r.SetEntry(i, &e)
		r.Term = after.term
		d.closeRecord()
		d.abandon(func(p *Proposal) bool {
			return p.Position.Index == i && p.Position.Term != e.Term
		})
	}
	d.recordCommitted(before, after)
}

// futureMemberships adds the memberships that are merely accepted. For a server that is down it
// also adds the snapshot's, because an acceptor can forget everything that it has learned since.
func (d *acceptorDriver) futureMemberships() []raft.Membership {
	all := d.guestDriver.futureMemberships()
	if d.state == Down {
		all = append(all, d.baseMembership())
	}
	for _, a := range d.acceptor.Open() {
		if a.Value.Kind == raft.Configuration {
			all = append(all, a.Value.Membership())
		}
	}
	return all
}

// KeepsSlots reports whether the server runs a [guest.Acceptor], whose disk stores the accepted
// value of each slot instead of a log.
func (s *Server) KeepsSlots() bool { return s.asAcceptor() != nil }

// OpenSlots returns the values that an acceptor has accepted but does not yet know to be chosen. It
// returns nil if the server is not an acceptor.
func (s *Server) OpenSlots() []guest.Acceptance {
	if d := s.asAcceptor(); d != nil {
		return d.acceptor.Open()
	}
	return nil
}

// Slots is the content of an acceptor's disk.
type Slots struct {
	Base     raft.LogState // last slot that the snapshot replaces
	Accepted []guest.Acceptance
	Chosen   raft.Index // last slot that the server would know to be chosen after a restart
}

// SlotsOnDisk returns the contents of an acceptor's disk. Only the protocol can decode them, so
// SlotsOnDisk starts a temporary acceptor from the disk and queries it without stepping it.
func (s *Server) SlotsOnDisk() Slots {
	d := s.asAcceptor()
	durable := s.disk.Durable()
	start := d.restartFrom(&durable)
	start.Random = func(int) int { return 0 }
	start.Stalls = nil
	slots := Slots{Base: start.Disk.Base, Chosen: start.Disk.Snapshot.Index}
	if start.Disk.Lacks == (raft.Loss{}) {
		slots.Chosen = max(slots.Chosen, start.Commit)
	}
	if a, ok := d.start(&start, new(raft.Output)).(guest.Acceptor); ok {
		slots.Accepted = slices.Clone(a.Accepted())
	}
	return slots
}
