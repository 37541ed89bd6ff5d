package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// A promiseChecker checks Durability when a message is sent. The receiver relies on the message
// even after the sender crashes, so the sender's disk must hold, or have held, what the message
// promises. A rejection or a leader's request promises nothing.
type promiseChecker struct {
	family
	held [raft.MaxServers + 1]heldMessages
}

func (c *promiseChecker) reset(f family) {
	c.family = f
	for id := range c.held {
		c.held[id].reset()
	}
}

// isOrdinaryAcknowledgement is the fast path for nearly all acknowledgments. If s and the leader of
// the term have the same log through the entry, and the disk of s has held it, then neither
// [logChecker.checkMatch] nor checkAcknowledgement can fail. It counts both as exercised.
func (c *promiseChecker) isOrdinaryAcknowledgement(r *record.Record, s *server) bool {
	leader := c.newestLeader
	if !leader.leads(r.Term) || leader.logUnknown || leader == s || r.Index == 0 {
		return false
	}
	its, own := leader.log.find(r.Index), s.log.find(r.Index)
	if its == nil || own == nil || *its != *own {
		return false
	}
	n := &c.tree.nodes[*own]
	if n.term != r.EntryTerm || !n.disks.Has(s.id) || s.disk.durable.term < r.Term {
		return false
	}
	// Only a pending write can make the disk's log differ from the server's.
	if len(s.disk.pending) > 0 && !c.tree.begins(s.disk.durable.log, *own) {
		return false
	}
	c.exercised[AppendAgrees]++
	c.exercised[Durability]++
	return true
}

// checkOwnVoteDurable checks that a candidate's vote for itself is durable when it requests votes.
func (c *promiseChecker) checkOwnVoteDurable(r *record.Record, s *server) {
	if !c.isDurable(s, vote{term: r.Term, candidate: s.id}) {
		c.fail(Durability, "%v requests %s in %v, but it has persisted only %v", s.id, c.own.Votes,
			r.Term, s.disk.durable.vote)
	}
}

// checkVoteDurable checks that a vote is on disk when it leaves.
func (c *promiseChecker) checkVoteDurable(r *record.Record, s *server) {
	granted := vote{term: r.Term, candidate: r.Peer}
	if !c.isDurable(s, granted) {
		c.fail(Durability, "%v %s, but it has persisted only %v", s.id,
			c.say(c.own.Grants, r.Peer, r.Term), s.disk.durable.vote)
	}
}

// isDurable reports whether the disk of s holds what was promised. A later term does not break the
// promise: s will never vote again in the term of the promise.
func (c *promiseChecker) isDurable(s *server, promised vote) bool {
	c.exercised[Durability]++
	held := s.disk.durable.vote
	if held.term != promised.term {
		return held.term > promised.term
	}
	return promised.candidate == raft.None || promised.candidate == held.candidate
}

// checkAcknowledgement checks that a server that accepts entries or a whole snapshot has its term
// on disk, and the log through the entry that it acknowledges. The log may have been rewritten
// since, but only for a later term.
//
// Another Raft may forget the term if it acknowledges no entry, and has only heard from the leader.
// That has the votes of a majority, on disk, so no other can lead its term or an earlier one.
func (c *promiseChecker) checkAcknowledgement(r *record.Record, s *server) {
	if r.Index == 0 && c.anyRaft {
		return
	}
	if !c.isDurable(s, vote{term: r.Term}) {
		c.fail(Durability, "%v accepts entries in %v, but it has persisted only %v",
			s.id, r.Term, s.disk.durable.vote)
	}
	switch {
	case r.Index == 0 || c.unknownDisks.Has(s.id):
	case !c.wasOnDisk(s, r.Index, r.EntryTerm):
		c.fail(Durability, "%v acknowledges %v of %v before persisting it",
			s.id, r.Index, r.EntryTerm)
	case s.disk.durable.term == r.Term && c.isReplacedOnDisk(s, r.Index, r.EntryTerm):
		c.fail(Durability, "%v acknowledges %v of %v while in %v, but that entry was overwritten "+
			"on its disk and has not been persisted again", s.id, r.Index, r.EntryTerm, r.Term)
	}
}

// isReplacedOnDisk reports whether the log of s has the entry, but neither the log nor the snapshot
// on its disk does.
func (c *promiseChecker) isReplacedOnDisk(s *server, index raft.Index, term raft.Term) bool {
	log, d := s.log.find(index), &s.disk.durable
	return log != nil && c.tree.nodes[*log].term == term && !d.snapshotUnknown &&
		!c.tree.begins(d.log, *log) && !c.tree.begins(d.snapshot, *log)
}

// wasOnDisk reports whether the disk of s has ever held the entry.
func (c *promiseChecker) wasOnDisk(s *server, index raft.Index, term raft.Term) bool {
	if log := s.log.find(index); log != nil && c.tree.nodes[*log].term == term {
		return c.tree.nodes[*log].disks.Has(s.id)
	}
	return c.tree.wasOnDisk(index, term, s.id)
}
