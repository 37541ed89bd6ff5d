package check

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A stickinessChecker checks that a server that hears from a leader does not help to depose it
// (VoteLoyal).
type stickinessChecker struct {
	family
	transfer          *transferChecker
	preVoters, voters raft.ServerSet // see [Checker.ExpectStickiness]
	contacts          [raft.MaxServers + 1]leaderContact
}

// A leaderContact is a server's last contact with a leader.
type leaderContact struct {
	// hearsLeader is set until the minimum election timeout has passed on the server's own clock.
	hearsLeader bool
	// leader is the last leader that the server responded to, in leaderTerm, and answeredAt is when
	// that leader's request arrived. These fields survive a crash.
	leader     raft.ServerID
	leaderTerm raft.Term
	answeredAt vtime.Time

	askedIn raft.Term // the server's term when it last received a vote or pre-vote request
	ledThen bool      // whether it was leader in that term
}

func (c *stickinessChecker) reset(f family, transfer *transferChecker) {
	*c = stickinessChecker{family: f, transfer: transfer}
}

func (c *stickinessChecker) endIncarnation(s *server) { c.contacts[s.id].hearsLeader = false }

// onVoteRequest notes that s receives a vote or pre-vote request.
func (c *stickinessChecker) onVoteRequest(s *server) {
	l := &c.contacts[s.id]
	l.askedIn, l.ledThen = s.term, s.leads(s.term)
}

// onResponse notes that s responds to entries or a snapshot chunk from the leader of its term.
func (c *stickinessChecker) onResponse(r *record.Record, s *server) {
	l := &c.contacts[s.id]
	l.hearsLeader, l.leader, l.leaderTerm, l.answeredAt = true, r.Peer, r.Term, s.heard.requestAt
}

// onMinElectionTimer checks that s does not forget a leader that it has responded to recently.
func (c *stickinessChecker) onMinElectionTimer(s *server) {
	l := &c.contacts[s.id]
	if l.hearsLeader && c.keepsToLeader(s) {
		c.fail(VoteLoyal, "%v forgets too early that %v is the leader of %v; it last responded "+
			"to that leader at %v", s.id, l.leader, l.leaderTerm, l.answeredAt)
	}
	l.hearsLeader = false
}

func (c *stickinessChecker) onElectionTimer(s *server) {
	if c.anyRaft && !c.leases {
		c.contacts[s.id].hearsLeader = false // s has given up on its leader
	}
}

// mustRefuseVote is mustRefuse for a vote, as opposed to a pre-vote.
func (c *stickinessChecker) mustRefuseVote(s *server, candidate raft.ServerID) bool {
	return c.mustRefuse(s, candidate, c.voters)
}

// mustRefuse reports whether a server that is asked to help a candidate must not, as it leads, or
// hears from another leader. To vote for the leader itself deposes nobody.
//
// A server that has left the leader's term for another reason deposes it in any case, and may have
// forgotten it. That matters only to leases.
func (c *stickinessChecker) mustRefuse(
	s *server, candidate raft.ServerID, sticky raft.ServerSet,
) bool {
	l := &c.contacts[s.id]
	if l.ledThen && !c.anyRaft {
		return sticky.Has(s.id)
	}
	if !sticky.Has(s.id) || l.leader == candidate || !l.hearsLeader && !c.keepsToLeader(s) {
		return false
	}
	if c.usesSlots && !c.tree.membership(s.tip()).Electors().Has(l.leader) {
		return false // that leader has left, and only reports values that were chosen before
	}
	return !c.anyRaft || c.leases || l.askedIn == l.leaderTerm
}

// keepsToLeader reports whether a server must not forget its leader yet (thesis §6.4.1).
// Neither its own timer nor a crash changes that.
func (c *stickinessChecker) keepsToLeader(s *server) bool {
	l := &c.contacts[s.id]
	return !c.anyRaft && c.timed.Has(s.id) &&
		l.leader != raft.None && c.at < l.answeredAt.Add(c.clocks.MinElection)
}

// checkPreVote checks that a server that hears from a leader grants no pre-vote (thesis §9.6).
func (c *stickinessChecker) checkPreVote(r *record.Record, s *server) {
	c.exercised[VoteLoyal]++
	if c.anyRaft && r.Term <= c.contacts[s.id].leaderTerm {
		return // a candidate that wins no later term than the leader's deposes nobody
	}
	if c.mustRefuse(s, r.Peer, c.preVoters) {
		c.failStickiness(r, s, "grants a "+c.own.PreVote()+" to")
	}
}

// checkVote checks that it does not vote for another server either, unless the leader itself
// may have asked for that election (thesis §4.2.3).
func (c *stickinessChecker) checkVote(r *record.Record, s *server, mustRefuse bool) {
	c.exercised[VoteLoyal]++
	asked := c.transfer.terms[r.Peer] >= r.Term
	if mustRefuse && !asked {
		c.failStickiness(r, s, c.own.VotesFor)
	}
}

func (c *stickinessChecker) failStickiness(r *record.Record, s *server, does string) {
	l := &c.contacts[s.id]
	if l.ledThen {
		c.fail(VoteLoyal, "%v %s %v in %v, although it is the leader of %v",
			s.id, does, r.Peer, r.Term, l.askedIn)
		return
	}
	c.fail(VoteLoyal, "%v %s %v in %v, although it has recently heard from %v, the leader of %v",
		s.id, does, r.Peer, r.Term, l.leader, l.leaderTerm)
}

// checkRefusedVote checks that a server does not protect the leader from an election that the
// leader has asked for (thesis §4.2.3). A server has no other reason to ignore a higher term.
func (c *stickinessChecker) checkRefusedVote(r *record.Record, s *server) {
	asked := s.lastVoteRequest.vote
	if asked.candidate != r.Peer || asked.term <= r.Term || c.threads {
		return // a thread may refuse an earlier request
	}
	c.exercised[VoteLoyal]++
	if c.transfer.terms[r.Peer] == asked.term {
		c.fail(VoteLoyal, "%v rejects %v's %s request in %v, although the leader is transferring "+
			"leadership to %v", s.id, r.Peer, c.own.Vote, asked.term, r.Peer)
	}
}
