package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// heldMessage identifies a message by what it promises: two equal ones promise the same.
type heldMessage struct {
	message   raft.MessageType
	to        raft.ServerID
	term      raft.Term
	index     raft.Index
	entryTerm raft.Term
}

func heldMessageOf(r *record.Record) heldMessage {
	return heldMessage{r.Message, r.Peer, r.Term, r.Index, r.EntryTerm}
}

// indexOf returns the place of the message among others, or -1.
func indexOf(r *record.Record, among []heldMessage) int {
	for i := range among {
		e := &among[i]
		if e.message == r.Message && e.to == r.Peer &&
			e.term == r.Term && e.index == r.Index && e.entryTerm == r.EntryTerm {
			return i
		}
	}
	return -1
}

// heldMessages are the messages of one server that wait for its disk. A crash loses them.
type heldMessages struct {
	waiting       []heldMessage // of the current incarnation
	lost          []heldMessage // of the previous incarnation, never sent
	candidateTerm raft.Term     // the last term in which the current incarnation was a candidate
}

func (l *heldMessages) reset() {
	l.waiting, l.lost, l.candidateTerm = l.waiting[:0], l.lost[:0], 0
}

// recreate notes that the server has created a message of its previous life again, so that it may
// be sent, and all that promised the same.
func (l *heldMessages) recreate(r *record.Record) {
	for len(l.lost) > 0 && removeFrom(&l.lost, r) {
	}
}

// removeFrom removes the message from those that wait, and reports whether it was there.
func removeFrom(waiting *[]heldMessage, r *record.Record) bool {
	all := *waiting
	i, last := indexOf(r, all), len(all)-1
	if i < 0 {
		return false
	}
	all[i] = all[last] // the order does not matter
	*waiting = all[:last]
	return true
}

// onStopped marks the waiting messages of s as lost, and forgets those of the incarnation before.
func (c *promiseChecker) onStopped(s *server) {
	l := &c.held[s.id]
	l.waiting, l.lost, l.candidateTerm = l.lost[:0], l.waiting, 0
}

func (c *promiseChecker) onBecameCandidate(r *record.Record) {
	c.held[r.Server].candidateTerm = r.Term
}

func (c *promiseChecker) onHeld(r *record.Record, s *server) {
	l := &c.held[s.id]
	l.recreate(r)
	l.waiting = append(l.waiting, heldMessageOf(r))
}

// hasHeld reports whether s has waiting or lost messages. If not, checkHeld has nothing to do.
func (c *promiseChecker) hasHeld(s *server) bool {
	l := &c.held[s.id]
	return len(l.waiting)+len(l.lost) > 0
}

// checkHeld checks that a message that waited for the disk when its server crashed is not sent.
// What it promised may be durable after the restart, but the server no longer knows of the message.
// It reports whether the message has waited in this life.
func (c *promiseChecker) checkHeld(r *record.Record, s *server) (waited bool) {
	l := &c.held[s.id]
	switch {
	case removeFrom(&l.waiting, r):
		return true
	case s.owed.isGivenBy(r):
		l.recreate(r)
	case r.Message == raft.RequestVote && r.Term == l.candidateTerm:
	case indexOf(r, l.lost) >= 0:
		c.fail(Durability,
			"%v sends %v the %v for %v, but the server crashed while that message was waiting "+
				"for a disk sync",
			s.id, r.Peer, r.Message, r.Term)
	}
	return false
}
