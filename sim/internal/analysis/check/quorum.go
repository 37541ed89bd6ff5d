package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// A leader steps down if no majority responds to it within an election timeout (thesis §6.2). Only
// its own clock says when that is over, and that clock may run at any rate, jump, or stand still
// while the server does. So the judges count the leader's own heartbeats instead of time.
//
// A correct leader can send more of them than one election timeout has. It looks at the end of each
// election timeout whether a majority has responded during it. If all responses arrived at the very
// beginning of one, the leader notices their absence only at the end of the next: two election
// timeouts have passed. Each has room for as many heartbeats as fit into it, and one more that a
// slow server is still working on when the timeout ends.
//
// A new configuration begins the count again, since those who have responded may have no vote in
// it. A leader that no majority answers can make only one.
//
// A clock that is set back puts the next check off, but not a heartbeat that is already due and
// waits for a busy server. So the count begins again at that check. Drift needs no such exemption:
// it changes both alike.

// ExpectQuorum makes the judges demand that leaders step down if no majority answers them. For each
// server it takes how many heartbeats fit into its longest election timeout; 0 is for a server that
// need not step down. Call it after Reset; without it, no leader must.
func (j *Judges) ExpectQuorum(heartbeats [raft.MaxServers + 1]uint64) {
	j.quorumChecks = heartbeats
}

// ExpectNoQuorum ends that demand for the rest of the run.
func (j *Judges) ExpectNoQuorum() { clear(j.quorumChecks[:]) }

// noteQuorum notes that a response reaches a leader.
func (j *Judges) noteQuorum(r *record.Record) {
	if j.servers[r.Peer].leads(r.Term) {
		leadership := &j.leaderships[r.Peer]
		leadership.answers = leadership.answers.With(r.Server)
	}
}

// judgeQuorum checks, at each of a leader's heartbeats, that it has not led for too long without
// responses from a majority. Learners are no part of one.
func (j *Judges) judgeQuorum(r *record.Record, s *server) {
	leadership := &j.leaderships[s.id]
	if !s.leads(r.Term) || s.logUnknown {
		return
	}
	voters, ok := j.majorityFor(s, leadership.answers.With(s.id))
	if ok {
		leadership.answers, leadership.confirmedAt, leadership.unanswered = 0, r.At, 0
		return
	}
	if j.checkPutOff.Has(s.id) {
		leadership.unanswered = 0
		return
	}
	leadership.unanswered++
	if most := j.quorumChecks[s.id]; most != 0 {
		j.exercised[LeaderStepsDown]++
		if leadership.unanswered > 2*(most+1) {
			j.fail(LeaderStepsDown, "%v leads %v on, but no majority of %v has answered "+
				"its last %d heartbeats", s.id, r.Term, voters, leadership.unanswered)
		}
	}
}
