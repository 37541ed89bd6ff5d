package check

import (
	raft "raftkv/raft/api"
	"raftkv/sim/record"
)

// A promiseChecker checks Durability when a message is sent. The receiver relies on a vote or
// acknowledgment even after the sender crashes, so the sender must have persisted the vote or
// entries first. Rejections and a leader's requests promise nothing.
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

// isOrdinaryAcknowledgment is a fast path that handles nearly all acknowledgments. It reports
// whether the log of s matches the leader's through the acknowledged entry and has been on the disk
// of s. If so, neither [logChecker.checkMatch] nor checkAcknowledgment can fail, and it counts both
// checks as exercised.
func (c *promiseChecker) isOrdinaryAcknowledgment(r *record.Record, s *serverView) bool {
	leader := c.newestLeader
	if !leader.leads(r.Term) || leader.logUnknown || leader == s || r.Index == 0 {
		return false
	}

	leaderLog := leader.log.find(r.Index)
	ownLog := s.log.find(r.Index)
	if leaderLog == nil || ownLog == nil || *leaderLog != *ownLog {
		return false
	}

	n := &c.tree.nodes[*ownLog]
	if n.term != r.EntryTerm || !n.disks.Has(s.id) || s.disk.durable.term < r.Term {
		return false
	}
	// Only a pending write can make the disk's log differ from the server's.
	if len(s.disk.pending) > 0 && !c.tree.hasPrefix(s.disk.durable.log, *ownLog) {
		return false
	}

	c.exercised[AppendAgrees]++
	c.exercised[Durability]++
	return true
}

// checkOwnVoteDurable checks that a candidate's vote for itself is durable when it requests votes.
func (c *promiseChecker) checkOwnVoteDurable(r *record.Record, s *serverView) {
	if own := (vote{term: r.Term, candidate: s.id}); !c.isDurable(s, own) {
		c.fail(Durability, "%v requests %s in %v, but it has persisted only %v%s",
			s.id, c.vocab.Votes, r.Term, s.disk.durable.vote, c.pendingVote(s, own))
	}
}

// checkVoteDurable checks that a vote is durable when it is sent.
func (c *promiseChecker) checkVoteDurable(r *record.Record, s *serverView) {
	granted := vote{term: r.Term, candidate: r.Peer}
	if !c.isDurable(s, granted) {
		c.fail(Durability, "%v %s, but it has persisted only %v%s", s.id,
			c.format(c.vocab.Grants, r.Peer, r.Term), s.disk.durable.vote,
			c.pendingVote(s, granted))
	}
}

// isDurable reports whether the disk of s holds the promised term and vote. A later term also keeps
// the promise, because s will never vote again in the promised term.
func (c *promiseChecker) isDurable(s *serverView, promised vote) bool {
	c.exercised[Durability]++
	held := s.disk.durable.vote
	if held.term != promised.term {
		return held.term > promised.term
	}
	return promised.candidate == raft.None || promised.candidate == held.candidate
}

// checkAcknowledgment checks an acknowledgment of entries or of a complete snapshot. The sender
// must have persisted its term and its log through the acknowledged entry. The log may have been
// overwritten since, but only in a later term.
//
// Other Raft implementations need not persist the term if they acknowledge no entry. That is safe
// because the leader holds durable votes from a majority, so no other server can be elected in its
// term or an earlier one.
func (c *promiseChecker) checkAcknowledgment(r *record.Record, s *serverView) {
	if r.Index == 0 && c.anyRaft {
		return
	}
	if !c.isDurable(s, vote{term: r.Term}) {
		c.fail(Durability, "%v accepts entries in %v, but it has persisted only %v%s",
			s.id, r.Term, s.disk.durable.vote, c.pendingVote(s, vote{term: r.Term}))
	}
	switch {
	case r.Index == 0 || c.unknownDisks.Has(s.id) || c.lacksMatchTerm(r):
	case !c.wasOnDisk(s, r.Index, r.EntryTerm):
		c.fail(Durability, "%v acknowledges %v of %v before persisting it%s",
			s.id, r.Index, r.EntryTerm, c.pendingEntry(s, r.Index))
	case s.disk.durable.term == r.Term && c.isReplacedOnDisk(s, r.Index, r.EntryTerm):
		c.fail(Durability, "%v acknowledges %v of %v while in %v, but that entry was overwritten "+
			"on its disk and has not been persisted again", s.id, r.Index, r.EntryTerm, r.Term)
	}
}

// isReplacedOnDisk reports whether the log of s has the entry, but neither the log nor the snapshot
// on its disk does.
func (c *promiseChecker) isReplacedOnDisk(s *serverView, index raft.Index, term raft.Term) bool {
	log := s.log.find(index)
	d := &s.disk.durable
	return log != nil && c.tree.nodes[*log].term == term && !d.snapshotUnknown &&
		!c.tree.hasPrefix(d.log, *log) && !c.tree.hasPrefix(d.snapshot, *log)
}

// wasOnDisk reports whether the disk of s has ever held the entry.
func (c *promiseChecker) wasOnDisk(s *serverView, index raft.Index, term raft.Term) bool {
	if log := s.log.find(index); log != nil && c.tree.nodes[*log].term == term {
		return c.tree.nodes[*log].disks.Has(s.id)
	}
	return c.tree.wasOnDisk(index, term, s.id)
}
