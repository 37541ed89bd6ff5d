package timeline

import (
	"fmt"

	"raftkv/raft"
	"raftkv/sim/record"
)

// pollText names the servers that a server asks whether it could win the next term (thesis §9.6).
func (s *Story) pollText(c *scene, server *shadow) string {
	return s.say("starts a %s for %s, asking %s%s%s", s.words.PreVote(), s.words.Next(server.Term),
		names(c.polled.reached()), s.endOf(&server.Log), c.polled.lossText(server))
}

// needNotWait is why a server stands for election as the run begins, and not after a random time.
const needNotWait = "skips its election timeout (first_leader): "

func (s *Story) tellPreCandidate(c *scene, server *shadow) {
	why := ""
	switch {
	case c.before.Role == raft.Candidate:
		why = s.say("times out with only %s in %v%s: ", s.votesOf(c.server, c.before.Votes),
			c.before.Term, s.missing(c.server, c.before.Votes))
	case c.before.Role == raft.PreCandidate: // it asked about a term that is over
		why = s.say("sees %v from %v: ", server.Term, c.delivered.Server)
	case s.now == 0:
		why = needNotWait
	case server.pushed == s.now: // another line tells by which fault
	case c.before.Leader != raft.None:
		why = s.say("times out waiting for leader %v: ", c.before.Leader)
	case c.before.Term > 0:
		why = "times out without a leader: "
	}
	s.tellOf(c.server, why+s.pollText(c, server))
}

// tellPolls: a server asks once more, which is folded; or it would not vote for another. Servers
// that would are named with the election that follows.
func (s *Story) tellPolls(c *scene, server *shadow) {
	if c.polled.to != 0 && c.became != record.BecamePreCandidate {
		s.attempts.polls = s.attempts.polls.With(c.server)
		s.attempts.would[c.server] = c.would
		s.noteAttempt(c.server)
	}
	asked := &c.delivered
	if c.poll.Kind == 0 || c.poll.Success || asked.Message != raft.PreVote || s.crowd() {
		return
	}
	told := reaction{
		to: raft.PreVote, peer: asked.Server, term: asked.Term, lost: c.poll.lost != "",
	}
	if server.news(told) {
		if s.attempts.polls.Has(asked.Server) {
			s.flushAttempts()
		}
		s.tellOf(c.server, s.say("rejects %v's %s for %s%s%s", asked.Server, s.words.PreVote(),
			s.words.Next(asked.Term-1), s.whyNoVote(asked, server), c.poll.lossText()))
	}
}

// pollAgain tells the result for a server that has asked for pre-votes again, and how often it has
// asked.
func (s *Story) pollAgain(a *attempts, id raft.ServerID, term raft.Term) string {
	found := "has only its own " + s.words.PreVote()
	if would := a.would[id]; would.Without(id) != 0 {
		found = s.say("has %ss only from %s", s.words.PreVote(), names(would))
	}
	again := "retries"
	if n := a.count[id]; n > 1 {
		again = fmt.Sprintf("retries %d times", n)
	}
	return s.say("%s for %s%s: %s", found, s.words.Next(term-1), s.missing(id, a.would[id]), again)
}

// becauseOfLeader says why a server refuses a vote that no other rule forbids (§4.2.3, §9.6).
func (s *Story) becauseOfLeader(server *shadow) string {
	if server.Leader == raft.None {
		return ": a leader may still be alive"
	}
	return s.say(": it has recently heard from %v, the leader of %v", server.Leader, server.Term)
}
