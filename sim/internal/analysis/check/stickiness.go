package check

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// stickiness has the last contact of a server with a leader, and the last request of a leader that
// it start an election.
type stickiness struct {
	// hearsLeader says that the server has heard from a leader, and the minimum election timeout
	// has not passed since, by its own clock.
	hearsLeader bool
	// leader is the last leader that it has answered, in leaderTerm, and answeredAt is when that
	// leader's request had arrived. They outlast a crash.
	leader     raft.ServerID
	leaderTerm raft.Term
	answeredAt vtime.Time
	// transferTerm is the last term in which the server started an election because the leader had
	// asked it to (thesis §3.10). transferAsked says that a leader has just done so, and couldStand
	// that the server was able to obey at that moment.
	transferTerm  raft.Term
	transferAsked bool
	couldStand    bool
	askedIn       raft.Term // its own term when it was last asked for a vote or a pre-vote
	ledThen       bool      // and whether it led that term
}

// noteAsked notes that a server is asked for a vote or a pre-vote. If its log is more up-to-date,
// the candidate cannot get that. If the server is a learner, this allows it one election, until it
// hears from a leader. A request of an earlier term is refused, whatever it says.
func (j *Judges) noteAsked(r *record.Record, s *server) {
	s.stickiness.askedIn, s.stickiness.ledThen = s.term, s.leads(s.term)
	candidate := raft.LogState{Index: r.Index, Term: r.EntryTerm}
	if r.Term >= s.term && !s.logUnknown && !isUpToDate(candidate, j.tree.end(s.tip())) {
		s.learnerNeeded, s.learnerTried = true, false
	}
}

// ExpectStickiness makes the judges demand that servers do not help to depose a leader that they
// hear from: preVoters must refuse a pre-vote (thesis §9.6), and voters a vote (§4.2.3). Call it
// after Reset; without it, no server must.
func (j *Judges) ExpectStickiness(preVoters, voters raft.ServerSet) {
	j.stickyPreVoters, j.stickyVoters = preVoters, voters
}

// AllowAnyRaft makes the judges demand only what holds of any correct Raft, and not that it does as
// raftkv/raft does. They must know whether leaders read under a lease. Call it after Reset.
func (j *Judges) AllowAnyRaft(leases bool) { j.anyRaft, j.leases = true, leases }

// AllowThreads makes the judges demand no order that only a server with a single thread keeps.
// Where a rule is another one then, its function asks for j.threads; all others hold as they are.
// Call it after Reset.
func (j *Judges) AllowThreads() { j.threads = true }

// noteLeader notes that a server gives the response that it owes, if that is to the leader of its
// term, from which it has just heard: entries, or a chunk of a snapshot. If it refuses the entries,
// it does not know that the logs agree.
func (j *Judges) noteLeader(r *record.Record, s *server) {
	if !j.noteAnswer(r, s) {
		return
	}
	l := &s.stickiness
	l.hearsLeader, l.leader, l.leaderTerm, l.answeredAt = true, r.Peer, r.Term, s.heard.requestAt
	if !r.Success && s.held.owed.message == raft.AppendEntriesResponse && j.refusesLast(r, s) {
		s.heard.refuse()
	}
}

// noteAnswer notes that a server answers the last leader from which it has heard, and reports
// whether it does.
func (j *Judges) noteAnswer(r *record.Record, s *server) bool {
	isResponse := r.Message == raft.AppendEntriesResponse ||
		r.Message == raft.InstallSnapshotResponse
	if !isResponse || r.Term != s.heard.requestTerm {
		return false
	}
	if leader := &j.servers[r.Peer]; leader.leads(r.Term) {
		j.leaderships[r.Peer].answered[s.id] = s.heard.requestAt
	}
	return true
}

// refusesLast reports whether a server refuses the last entries that it was sent. One of its
// threads may refuse earlier ones: it does so if the log agrees where the last ones begin.
func (j *Judges) refusesLast(r *record.Record, s *server) bool {
	last := s.heard.previous
	return !j.threads || r.Index == last.Index &&
		(last.Index > s.last() || j.tree.end(*s.log.at(last.Index)) != last)
}

// noteCandidate notes whether a server starts an election by itself, or because the leader has
// asked it to.
func (s *server) noteCandidate(r *record.Record) {
	l := &s.stickiness
	switch {
	case l.transferAsked:
		l.transferTerm, l.transferAsked = r.Term, false
	case l.transferTerm == r.Term: // a crash came between, and lost the leader's request
		l.transferTerm = 0
	}
}

// mustRefuse reports whether a server that is asked to help a candidate must not, as it leads, or
// hears from another leader. To vote for the leader itself deposes nobody.
//
// A server that has left the leader's term for another reason deposes it in any case, and may have
// forgotten it. That matters only to leases.
func (j *Judges) mustRefuse(s *server, candidate raft.ServerID, sticky raft.ServerSet) bool {
	l := &s.stickiness
	if l.ledThen && !j.anyRaft {
		return sticky.Has(s.id)
	}
	if !sticky.Has(s.id) || l.leader == candidate || !l.hearsLeader && !j.keepsToLeader(s) {
		return false
	}
	if j.slots.isUsed() && !j.tree.membership(s.tip()).Electors().Has(l.leader) {
		return false // that leader has left, and only reports values that were chosen before
	}
	return !j.anyRaft || j.leases || l.askedIn == l.leaderTerm
}

// keepsToLeader reports whether a server must not forget its leader yet (thesis §6.4.1).
// Neither its own timer nor a crash changes that.
func (j *Judges) keepsToLeader(s *server) bool {
	l := &s.stickiness
	return !j.anyRaft && j.timed.Has(s.id) &&
		l.leader != raft.None && j.at < l.answeredAt.Add(j.clocks.MinElection)
}

// judgeForgotten checks that a server that forgets its leader has not answered it lately.
func (j *Judges) judgeForgotten(s *server) {
	if l := &s.stickiness; l.hearsLeader && j.keepsToLeader(s) {
		j.fail(VoteLoyal, "%v forgets that %v leads %v, but has answered it at %v",
			s.id, l.leader, l.leaderTerm, l.answeredAt)
	}
}

// judgePreVote checks that a server that hears from a leader grants no pre-vote (thesis §9.6).
func (j *Judges) judgePreVote(r *record.Record, s *server) {
	j.exercised[VoteLoyal]++
	if j.anyRaft && r.Term <= s.stickiness.leaderTerm {
		return // a candidate that wins no later term than the leader's deposes nobody
	}
	if j.mustRefuse(s, r.Peer, j.stickyPreVoters) {
		j.failStickiness(r, s, "would give its "+j.own.Vote+" to")
	}
}

// judgeStickyVote checks that it does not vote for another server either, unless the leader itself
// may have asked for that election (thesis §4.2.3).
func (j *Judges) judgeStickyVote(r *record.Record, s *server, mustRefuse bool) {
	j.exercised[VoteLoyal]++
	asked := j.servers[r.Peer].stickiness.transferTerm >= r.Term
	if mustRefuse && !asked {
		j.failStickiness(r, s, j.own.VotesFor)
	}
}

func (j *Judges) failStickiness(r *record.Record, s *server, does string) {
	if s.stickiness.ledThen {
		j.fail(VoteLoyal, "%v %s %v in %v, but it leads %v itself",
			s.id, does, r.Peer, r.Term, s.stickiness.askedIn)
		return
	}
	j.fail(VoteLoyal, "%v %s %v in %v, but it hears from %v, which leads %v",
		s.id, does, r.Peer, r.Term, s.stickiness.leader,
		s.stickiness.leaderTerm)
}

// judgeRefusedVote checks that a server does not protect the leader from an election that the
// leader has asked for (thesis §4.2.3). A server has no other reason to ignore a higher term.
func (j *Judges) judgeRefusedVote(r *record.Record, s *server) {
	asked := s.lastVoteRequest.vote
	if asked.candidate != r.Peer || asked.term <= r.Term || j.threads {
		return // a thread may refuse an earlier request
	}
	j.exercised[VoteLoyal]++
	if j.servers[r.Peer].stickiness.transferTerm == asked.term {
		j.fail(VoteLoyal, "%v refuses %v its %s in %v although the leader has asked %v to "+
			"stand", s.id, r.Peer, j.own.Vote, asked.term, r.Peer)
	}
}
