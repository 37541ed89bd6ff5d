package check

import (
	raft "raftkv/raft/api"
	"raftkv/sim/record"
)

// A transferChecker checks leadership transfers (TransferCanWin). During a transfer, the leader
// rejects requests until its successor wins an election or an election timeout passes (thesis
// §3.10). The successor must therefore be able to win, and must start its election immediately.
type transferChecker struct {
	family
	requested bool           // some leader has been asked to transfer its leadership
	pending   raft.ServerSet // servers that have just received TimeoutNow
	eligible  raft.ServerSet // servers that could start an election when they received it

	// transferring holds the leaders that have sent TimeoutNow since their election. Another server
	// can be elected at any time after that, so they have no lease.
	transferring raft.ServerSet

	// terms holds the last term in which each server started an election because of TimeoutNow.
	terms [raft.MaxServers + 1]raft.Term
}

func (c *transferChecker) reset(f family) { *c = transferChecker{family: f} }

func (c *transferChecker) endIncarnation(s *serverView) { c.pending = c.pending.Without(s.id) }

func (c *transferChecker) onRequested(r *record.Record) { c.requested = c.requested || r.Success }

func (c *transferChecker) onBecameLeader(s *serverView) {
	c.transferring = c.transferring.Without(s.id)
}

// checkSuccessor checks that the target of a TimeoutNow is a voter and has the leader's whole log.
// If the leader has just left the cluster, the target's log may be incomplete, because that leader
// can only pick the most up-to-date follower.
func (c *transferChecker) checkSuccessor(r *record.Record, s *serverView) {
	c.transferring = c.transferring.With(s.id)
	if s.logUnknown || r.Peer > raft.MaxServers {
		return
	}
	c.exercised[TransferCanWin]++
	successor := &c.servers[r.Peer]
	isVoter := func(m raft.Membership) bool { return m.Electors().Has(r.Peer) }
	switch config := c.tree.membership(s.tip()); {
	case !isVoter(config) && !c.mayUseConfig(s, isVoter):
		c.fail(TransferCanWin,
			"%v sends TimeoutNow to %v, which is not among the %ss of the configuration (%v)",
			s.id, r.Peer, c.vocab.Voter, config)
	case s.leads(r.Term) && !c.usesSlots && !successor.mayHaveLostEntries(r.Term) &&
		!successor.holds(s.tip(), s.last()):
		c.fail(TransferCanWin, "%v sends TimeoutNow to %v, which does not have %v yet",
			s.id, r.Peer, s.last())
	}
}

// onTimeoutNow records that s received TimeoutNow, and whether s can start an election at that
// time. The answer cannot be computed later, because s may repair a lost log before it receives
// another message.
func (c *transferChecker) onTimeoutNow(r *record.Record, s *serverView) {
	if r.Term < s.term {
		return // the sender is an earlier leader
	}
	c.pending, c.eligible = c.pending.With(s.id), c.eligible.Without(s.id)
	if !s.logUnknown && s.damage.lostLog == (raft.LogState{}) && !s.leads(r.Term) &&
		c.tree.membership(s.tip()).Electors().Has(s.id) {
		c.eligible = c.eligible.With(s.id)
	}
}

// onBecameCandidate records whether a server starts an election because of TimeoutNow.
func (c *transferChecker) onBecameCandidate(r *record.Record) {
	switch id := r.Server; {
	case c.pending.Has(id):
		c.terms[id], c.pending = r.Term, c.pending.Without(id)
	case c.terms[id] == r.Term: // the server crashed in between and lost the request
		c.terms[id] = 0
	}
}

// checkSkipsPreVote checks that s does not start a pre-vote after TimeoutNow. The other servers
// would reject it, because they hear from the leader.
func (c *transferChecker) checkSkipsPreVote(s *serverView) {
	if c.pending.Has(s.id) {
		c.fail(TransferCanWin,
			"%v starts a pre-vote instead of an election after receiving TimeoutNow", s.id)
	}
}

// onNextInput is called when s begins to handle another message or a timer. By then it must have
// started the election that a TimeoutNow requested, if it was eligible.
func (c *transferChecker) onNextInput(s *serverView) {
	if c.pending != 0 { // rare; this test keeps the function small enough to inline
		c.checkElectionStarted(s)
	}
}

func (c *transferChecker) checkElectionStarted(s *serverView) {
	if (c.pending & c.eligible).Has(s.id) && !c.anyRaft {
		c.fail(TransferCanWin, "%v does not start an election after receiving TimeoutNow", s.id)
	}
	c.pending = c.pending.Without(s.id)
}
