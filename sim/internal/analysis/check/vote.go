package check

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/record"
)

// A voter holds the votes that one server has requested, received, and granted.
type voter struct {
	request     voteRequest // the last one sent
	received    receivedVotes
	lastGranted vote
	written     givenVote // the last vote written; used only with threads
	sent        []vote    // all votes sent, by any incarnation, sorted by term
}

// A voteRequest is a RequestVote message.
type voteRequest struct {
	vote
	lastIndex raft.Index // of the candidate's log
	lastTerm  raft.Term
}

func voteRequestOf(r *record.Record) voteRequest {
	return voteRequest{vote{term: r.Term, candidate: r.Server}, r.Index, r.EntryTerm}
}

// givenVote is a vote with the last entry that the voter had then, and whether it had to refuse.
type givenVote struct {
	vote
	last     raft.LogState
	disloyal bool
}

func (c *electionChecker) voteNow(s *server, v vote) givenVote {
	return givenVote{v, c.tree.end(s.tip()), c.stickiness.mustRefuseVote(s, v.candidate)}
}

// receivedVotes are the votes of one term that a server has received.
type receivedVotes struct {
	term   raft.Term
	voters raft.ServerSet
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

func (c *electionChecker) onVoteDelivered(r *record.Record) {
	if r.Success {
		c.voters[r.Peer].received.add(r.Server, r.Term)
	}
}

// onVoteRequestSent checks that the candidate has recovered every entry that its disk lost.
func (c *electionChecker) onVoteRequestSent(r *record.Record, s *server) {
	c.voters[s.id].request = voteRequestOf(r)
	if s.damage.lostLog != (raft.LogState{}) {
		c.fail(VoteUpToDate, "%v requests %s in %v, although its disk has lost part of its log",
			s.id, c.own.Votes, r.Term)
	}
}

// checkVoteSent checks that all votes that leave a server in a term name the same candidate,
// whatever the server forgets (§5.2). A vote that has left can elect a leader, now or later. One
// that never leaves does no harm.
func (c *electionChecker) checkVoteSent(s *server, v vote) {
	c.exercised[VoteOnce]++
	sent := c.voters[s.id].sent
	i := len(sent)
	for i > 0 && sent[i-1].term > v.term {
		i-- // it was held while later ones left, which is rare
	}
	if i == 0 || sent[i-1].term != v.term {
		c.voters[s.id].sent = slices.Insert(sent, i, v)
		return
	}
	if first := sent[i-1]; first.candidate != v.candidate {
		c.fail(VoteOnce, "%v %s, but it has already given that %s to %v", s.id,
			c.say(c.own.Grants, v.candidate, v.term), c.own.Vote, first.candidate)
	}
}

// checkVoteWritten checks that a written vote does not change during its term (§5.2), whether it
// has left or not. Threads may write a vote in several steps, and do other things meanwhile: what
// they knew as they gave it is noted.
func (c *electionChecker) checkVoteWritten(s *server, before, now vote) {
	if c.threads {
		c.voters[s.id].written = c.voteNow(s, now)
		c.exercised[Monotonic]++
		if now.term < before.term {
			c.fail(Monotonic, "%v persists %v after %v", s.id, now.term, before.term)
		}
		return
	}
	c.exercised[VoteOnce]++
	if now.term == before.term && now != before && before.candidate != raft.None {
		c.fail(VoteOnce, "%v persists %v, but it has already given that %s to %v",
			s.id, now, c.own.Vote, before.candidate)
	}
}

// checkGrant checks that the candidate's log is at least as up-to-date as the voter's (§5.4.1). It
// does so when the vote is given. When the vote leaves, the voter's log may have grown. It may also
// have grown when the vote is repeated, but that gives the candidate nothing new.
func (c *electionChecker) checkGrant(r *record.Record, s *server) {
	v, votes := vote{term: r.Term, candidate: r.Peer}, &c.voters[s.id]
	if v == votes.lastGranted || v.term < votes.lastGranted.term {
		return
	}
	votes.lastGranted = v
	asked, given := &s.lastVoteRequest, c.voteNow(s, v)
	if c.threads {
		asked = &c.voters[r.Peer].request // others may have come since
		if votes.written.term > v.term {
			return // the log that it had when it voted is not known any more
		}
		if votes.written.vote == v {
			given = votes.written
		}
	}
	if asked.vote != v || s.logUnknown {
		return // the candidate's log or the voter's is not known
	}
	c.stickiness.checkVote(r, s, given.disloyal)
	c.exercised[VoteUpToDate]++
	candidate := raft.LogState{Index: asked.lastIndex, Term: asked.lastTerm}
	own, when := given.last, ""
	if lacks := s.damage.lostLog; lacks != (raft.LogState{}) {
		own, when = lacks, " (counting entries that its disk lost)"
	}
	if !isUpToDate(candidate, own) {
		c.fail(VoteUpToDate, "%v votes in %v for %v, whose log ends with %v, but the voter's own "+
			"log is more up to date and ends with %v%s",
			s.id, v.term, v.candidate, candidate, own, when)
	}
}

// isUpToDate reports whether a log is at least as up-to-date as another (§5.4.1).
func isUpToDate(log, than raft.LogState) bool {
	return log.Term > than.Term || log.Term == than.Term && log.Index >= than.Index
}

// checkMajority checks that a leader has the votes of a majority, each server's once (§5.2). Its
// own vote counts when its disk holds it: before that, a crash could make it vote for another
// candidate.
func (c *electionChecker) checkMajority(s *server, term raft.Term) {
	if s.logUnknown {
		return // the configuration is not known
	}
	c.exercised[ElectedByMajority]++
	var ids raft.ServerSet
	if received := c.voters[s.id].received; received.term == term {
		ids = received.voters
	}
	if own := (vote{term: term, candidate: s.id}); s.disk.durable.vote == own {
		ids = ids.With(s.id)
	} else {
		ids = ids.Without(s.id)
	}
	s.promisers = ids
	if voters, ok := c.majorityFor(s, ids); !ok {
		c.fail(ElectedByMajority, "%v becomes leader in %v with %s from only %d of %d servers",
			s.id, term, c.own.Votes, (ids & voters).Len(), voters.Len())
	}
}
