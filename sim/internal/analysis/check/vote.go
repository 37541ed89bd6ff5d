package check

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/record"
)

// voteRequest is the last RequestVote that a server has received.
type voteRequest struct {
	vote
	lastIndex raft.Index // of the candidate's log
	lastTerm  raft.Term
}

// givenVote is a vote with the last entry that the voter had then, and whether it had to refuse.
type givenVote struct {
	vote
	last     raft.LogState
	disloyal bool
}

func (j *Judges) voteNow(s *server, v vote) givenVote {
	return givenVote{v, j.tree.end(s.tip()), j.mustRefuse(s, v.candidate, j.stickyVoters)}
}

// receivedVotes are the votes of one term that a server has received.
type receivedVotes struct {
	term   raft.Term
	voters raft.ServerSet
}

// judgeVoteSent checks that all votes that leave a server in a term name the same candidate,
// whatever the server forgets (§5.2). A vote that has left can elect a leader, now or later. One
// that never leaves does no harm.
func (j *Judges) judgeVoteSent(s *server, v vote) {
	j.exercised[VoteOnce]++
	i := len(s.votesSent)
	for i > 0 && s.votesSent[i-1].term > v.term {
		i-- // it was held while later ones left, which is rare
	}
	if i == 0 || s.votesSent[i-1].term != v.term {
		s.votesSent = slices.Insert(s.votesSent, i, v)
		return
	}
	if first := s.votesSent[i-1]; first.candidate != v.candidate {
		j.fail(VoteOnce, "%v %s, but has given that %s to %v", s.id,
			j.say(j.own.Grants, v.candidate, v.term), j.own.Vote, first.candidate)
	}
}

// judgeVoteWritten checks that a written vote does not change during its term (§5.2), whether it
// has left or not. Threads may write a vote in several steps, and do other things meanwhile: what
// they knew as they gave it is noted.
func (j *Judges) judgeVoteWritten(s *server, before, now vote) {
	if j.threads {
		s.written = j.voteNow(s, now)
		j.exercised[Monotonic]++
		if now.term < before.term {
			j.fail(Monotonic, "%v writes %v after %v", s.id, now.term, before.term)
		}
		return
	}
	j.exercised[VoteOnce]++
	if now.term == before.term && now != before && before.candidate != raft.None {
		j.fail(VoteOnce, "%v writes %v, but has given that %s to %v", s.id, now, j.own.Vote,
			before.candidate)
	}
}

// judgeGrant checks that the candidate's log is at least as up-to-date as the voter's (§5.4.1). It
// does so when the vote is given. When the vote leaves, the voter's log may have grown. It may also
// have grown when the vote is repeated, but that gives the candidate nothing new.
func (j *Judges) judgeGrant(r *record.Record, s *server) {
	v := vote{term: r.Term, candidate: r.Peer}
	if v == s.lastGranted || v.term < s.lastGranted.term {
		return
	}
	s.lastGranted = v
	asked, given := &s.lastVoteRequest, j.voteNow(s, v)
	if j.threads {
		asked = &j.servers[r.Peer].voteRequest // others may have come since
		if s.written.term > v.term {
			return // the log that it had when it voted is not known any more
		}
		if s.written.vote == v {
			given = s.written
		}
	}
	if asked.vote != v || s.logUnknown {
		return // the candidate's log or the voter's is not known
	}
	j.judgeStickyVote(r, s, given.disloyal)
	j.exercised[VoteUpToDate]++
	candidate := raft.LogState{Index: asked.lastIndex, Term: asked.lastTerm}
	own, when := given.last, ""
	if lacks := s.damage.lostLog; lacks != (raft.LogState{}) {
		own, when = lacks, ", before the disk lost a part of it"
	}
	if !isUpToDate(candidate, own) {
		j.fail(VoteUpToDate, "%v votes in %v for %v, whose log ends with %v, but its own "+
			"ends with %v%s", s.id, v.term, v.candidate, candidate, own, when)
	}
}

// isUpToDate reports whether a log is at least as up-to-date as another (§5.4.1).
func isUpToDate(log, than raft.LogState) bool {
	return log.Term > than.Term || log.Term == than.Term && log.Index >= than.Index
}

// add counts a vote that has arrived.
func (e *receivedVotes) add(voter raft.ServerID, term raft.Term) {
	if term > e.term {
		*e = receivedVotes{term: term}
	}
	if term == e.term {
		e.voters = e.voters.With(voter)
	}
}

// judgeMajority checks that a leader has the votes of a majority, each server's once (§5.2). Its
// own vote counts when its disk holds it: before that, a crash could make it vote for another
// candidate.
func (j *Judges) judgeMajority(s *server, term raft.Term) {
	if s.logUnknown {
		return // the configuration is not known
	}
	j.exercised[ElectedByMajority]++
	var ids raft.ServerSet
	if s.votesReceived.term == term {
		ids = s.votesReceived.voters
	}
	if own := (vote{term: term, candidate: s.id}); s.disk.durable.vote == own {
		ids = ids.With(s.id)
	} else {
		ids = ids.Without(s.id)
	}
	s.promisers = ids
	if voters, ok := j.majorityFor(s, ids); !ok {
		j.fail(ElectedByMajority, "%v leads %v with the %s of %d of %d servers", s.id, term,
			j.own.Votes, (ids & voters).Len(), voters.Len())
	}
}
