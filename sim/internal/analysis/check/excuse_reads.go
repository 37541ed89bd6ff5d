package check

import (
	"slices"

	raft "raftkv/raft/api"
)

// This file excuses the reads of a deposed leader if silent disk damage explains them. A read is
// safe because every majority includes a server that knows of the later term (thesis §6.4). That no
// longer holds once a disk has lost the term.

// A falseSupport records that a server supported a leader after its disk had lost a higher term.
type falseSupport struct {
	server   raft.ServerID
	term     raft.Term // the leader's term
	lostTerm raft.Term
}

// noteLostTerm records the term that silent damage has erased, if s restarts with a lower one.
func (s *serverView) noteLostTerm(recovered raft.Term) {
	synced := s.disk.durable.term
	for i := range s.disk.pending {
		if w := &s.disk.pending[i]; w.number <= s.disk.lostThrough {
			synced = w.term
		}
	}
	if s.damage.isSilent && recovered < synced {
		s.damage.lostTerm = max(s.damage.lostTerm, synced)
	}
}

// noteSupport records a [falseSupport] if s has lost a higher term than that of leader. It is
// called when s counts toward the majority of leader, which may be s itself.
func (c *readChecker) noteSupport(s, leader *serverView) {
	f, term := &c.falseSupport[leader.id], leader.leadsTerm
	if s.damage.lostTerm > term && (f.term != term || f.lostTerm < s.damage.lostTerm) {
		*f = falseSupport{server: s.id, term: term, lostTerm: s.damage.lostTerm}
	}
}

// lostTermExcuse returns the reason why server id may serve req on the word of a deposed leader, or
// "" if there is none. A majority must have confirmed that leader, and one of its supporters must
// have lost the term of a later election.
func (c *readChecker) lostTermExcuse(id raft.ServerID, req *request) string {
	if c.silentDamage == "" {
		return ""
	}
	if c.isConfirmedAtFollower(id, req) {
		id = c.confirmations[id].leader
	} else if !req.lateAcceptors.Has(id) {
		return ""
	}
	leader, f := &c.servers[id], c.falseSupport[id]
	term, since := leader.ledTerm, req.firstAcceptedAt
	if req.acceptor == id {
		term, since = req.acceptedIn, req.acceptedAt
	}
	hidesElection := func(e election) bool { return f.term < e.term && e.term <= f.lostTerm }
	if _, ok := c.wasLeaderAt(leader, since); !ok || term != f.term ||
		!slices.ContainsFunc(c.elections, hidesElection) {
		return ""
	}
	return c.format("silent disk damage made %v forget %v, and it then supported %v in %v",
		f.server, f.lostTerm, id, f.term)
}
