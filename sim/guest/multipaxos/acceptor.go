package multipaxos

import (
	raft "raftkv/raft/api"
	guest "raftkv/sim/guest/api"
)

// acceptor holds the state that must survive a crash: the promise and the accepted values. A
// message that depends on this state is not sent until the state is durable.
type acceptor struct {
	promised Ballot // the acceptor rejects lower ballots

	// pvalues holds the accepted value of each slot after base. The slots through base are covered
	// by the snapshot.
	base    Slot
	pvalues []pvalue

	snapshot raft.Snapshot // the latest snapshot; it covers at least the slots through base

	// lacks records the last slot whose accepted value may have been lost to disk corruption. The
	// server cannot report its accepted values until it knows that this slot and all earlier ones
	// are chosen.
	lacks       raft.Loss
	lacksOnDisk raft.Loss // the value of lacks on disk

	// Changes made by the current step.
	saved         raft.HardState     // the hard state before the step
	newlyAccepted []guest.Acceptance // the values accepted in the step
	saveFrom      Slot               // the first slot to write to disk, or 0
}

// A pvalue is the value that an acceptor accepted in a slot, with the highest ballot in which it
// did so. A ballot of 0 means that the slot is empty.
type pvalue struct {
	ballot Ballot
	value  Value
}

// end returns the last slot in pvalues.
func (a *acceptor) end() Slot { return a.base + Slot(len(a.pvalues)) }

// at returns the pvalue of a slot, which must be after base.
func (a *acceptor) at(slot Slot) pvalue {
	if slot > a.end() {
		return pvalue{}
	}
	return a.pvalues[slot-a.base-1]
}

// accept accepts a value in a slot after base. Earlier slots may remain empty.
func (a *acceptor) accept(slot Slot, ballot Ballot, value Value) {
	if from := min(slot, a.end()+1); a.saveFrom == 0 || from < a.saveFrom {
		a.saveFrom = from
	}
	for a.end() < slot {
		a.pvalues = append(a.pvalues, pvalue{})
	}
	a.pvalues[slot-a.base-1] = pvalue{ballot, value}
	a.newlyAccepted = append(a.newlyAccepted,
		guest.Acceptance{Slot: slot, Ballot: ballot, Value: value})
}

// appendBallotMarker appends an empty slot that carries the leader's ballot. The leader knows that
// its accepted values are durable when the last entry on disk has its ballot. Normally its own
// no-op serves that purpose; the marker is for a leader that cannot propose one.
func (s *node) appendBallotMarker() {
	s.saveFrom = min(s.saveFrom, s.end()+1)
	s.pvalues = append(s.pvalues, pvalue{value: Value{Term: s.ballot}})
}

// promise makes the server reject all ballots lower than b. A leader or candidate steps down.
func (s *node) promise(b Ballot, out *raft.Output) {
	s.promised = b
	s.knownLeader = raft.None
	s.hearsLeader = false
	s.announcing = false
	s.stepDown(out)
}

// onPrepare handles a phase 1a message. The server promises the ballot and responds with its
// accepted values for all of the proposer's open slots.
//
// If the server cannot report those values, it must not respond with a promise, because the
// proposer would treat the slots as empty. It still records the ballot, so that its own next ballot
// is higher.
//
// If a snapshot covers the slots, the server sends the snapshot, and the proposer continues after
// it. Waiting for a leader to send the snapshot could deadlock: the proposer may be the only
// remaining voter without knowing it yet.
func (s *node) onPrepare(m *message, out *raft.Output) {
	switch {
	case m.ballot < s.promised:
		s.send(&message{kind: promise, to: m.from, rejected: true, slot: m.slot}, out)
		return
	case s.options.CheckQuorum && s.hasActiveLeader(m.from) && !m.transfer:
		return
	case m.ballot > s.promised:
		s.promise(m.ballot, out)
	}
	if !s.knowsAccepted(m.slot) {
		if m.slot <= s.snapshot.Index {
			s.sendSnapshot(m.from, out)
		}
		return
	}
	waitForLeader(out)
	response := message{kind: promise, to: m.from, slot: m.slot}
	if m.slot <= s.end() {
		response.pvalues = s.pvalues[m.slot-s.base-1:]
	}
	s.send(&response, out)
}

// knowsAccepted reports whether the server knows its accepted values from slot onward. It does not
// if the slot was compacted or lost to disk corruption.
func (a *acceptor) knowsAccepted(slot Slot) bool { return slot > a.base && slot > a.lacks.Index }

// onAccept handles a phase 2a message. The server accepts the values unless it has promised a
// higher ballot.
func (s *node) onAccept(m *message, out *raft.Output) {
	if m.ballot < s.promised {
		s.send(&message{kind: accepted, to: m.from, rejected: true, slot: m.slot}, out)
		return
	}

	for i, value := range m.values {
		// There is no need to accept a value in a slot that is known to be chosen.
		if slot := m.slot + Slot(i); slot > s.chosen && s.at(slot).ballot != m.ballot {
			s.accept(slot, m.ballot, value)
		}
	}

	s.learn(m, out)
	if s.isRemovalNotice(m) {
		s.hearsLeader = false
	} else {
		s.follow(m.from, out)
	}

	if len(m.values) > 0 || m.round != 0 || s.chosen < m.chosen {
		response := message{
			kind: accepted, to: m.from, slot: m.slot, count: Slot(len(m.values)),
			chosen: s.chosen, round: m.round,
		}
		if s.chosen < m.chosen {
			response.missing = s.chosen + 1
		}
		s.send(&response, out)
	}
}
