package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// A leader that hands over refuses requests until its successor has won an election, or an election
// timeout has passed (thesis §3.10). So the successor must be able to win, and must not wait.

// judgeSuccessor checks, as a server tells another to start an election, that the other has a vote
// and the whole log. A leader that has just left the cluster has no better choice than the log that
// comes next to its own.
func (j *Judges) judgeSuccessor(r *record.Record, s *server) {
	j.leaderships[s.id].handsOver = true
	if s.logUnknown || r.Peer > raft.MaxServers {
		return
	}
	j.exercised[TransferCanWin]++
	successor := &j.servers[r.Peer]
	votes := func(m raft.Membership) bool { return m.Electors().Has(r.Peer) }
	switch now := j.tree.membership(s.tip()); {
	case !votes(now) && !j.mayUse(s, votes):
		j.fail(TransferCanWin, "%v tells %v to start an election, which is no %s of the "+
			"cluster: %v", s.id, r.Peer, j.own.Voter, now)
	case s.leads(r.Term) && !j.slots.isUsed() && !successor.hasLost(r.Term) &&
		!successor.holds(s.tip(), s.last()):
		j.fail(TransferCanWin, "%v tells %v to start an election, which has not got %v yet",
			s.id, r.Peer, s.last())
	}
}

// hasLost reports whether a server may lack entries that it has acknowledged to the leader of a
// term: its disk has lost them, or a later leader has replaced them.
func (s *server) hasLost(term raft.Term) bool {
	return s.logUnknown || s.damage.lostLog != (raft.LogState{}) || s.term > term
}

// judgeAsksFirst checks that a server that is told to start an election does not ask before whether
// it could win. The others would say no, as they hear from the leader.
func (j *Judges) judgeAsksFirst(s *server) {
	if s.stickiness.transferAsked {
		j.fail(TransferCanWin, "%v asks whether it could win an election, but its leader has told "+
			"it to start one", s.id)
	}
}

// noteTransferAsked notes that a server is told to start an election, and whether it can. What it
// learns later does not count: it may regain a lost log before anything else is said to it.
func (j *Judges) noteTransferAsked(r *record.Record, s *server) {
	l := &s.stickiness
	l.transferAsked = r.Term >= s.term // else it was an earlier leader
	l.couldStand = !s.logUnknown && s.damage.lostLog == (raft.LogState{}) && !s.leads(r.Term) &&
		j.tree.membership(s.tip()).Electors().Has(s.id)
}

// judgeObeys checks that a server that was told to start an election has done so before anything
// else happens to it.
func (j *Judges) judgeObeys(s *server) {
	if s.stickiness.couldStand && !j.anyRaft {
		j.fail(TransferCanWin, "%v has not started an election, though its leader has told "+
			"it to", s.id)
	}
}
