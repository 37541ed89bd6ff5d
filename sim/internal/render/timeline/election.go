package timeline

import (
	"fmt"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
)

func (s *Story) tellRole(c *scene, server *shadow) {
	switch c.became {
	case record.BecamePreCandidate:
		s.tellPreCandidate(c, server)
	case record.BecameCandidate:
		s.tellCandidate(c, server)
	case record.BecameLeader:
		s.tellLeader(c, server)
	case record.BecameFollower, record.LearnedLeader:
		s.tellFollower(c, server)
	}
}

func (s *Story) tellLeader(c *scene, server *shadow) {
	leads := s.say("becomes leader in %v", server.Term)
	if server.Votes != 0 { // else their records are left out
		leads = s.say("%s with %s from %s",
			leads, s.words.Votes, s.counted(server.Votes, s.followed.Membership(c.server)))
	}
	s.tellOf(c.server, leads)
}

func (s *Story) tellCandidate(c *scene, server *shadow) {
	isPushed := server.pushed == s.now // another line tells by which fault
	stands := s.say("%s in %v and %s itself", s.words.Stands, server.Term, s.words.VotesFor)
	switch {
	case c.again:
		s.noteAttempt(c.server)
	case c.delivered.Message == raft.TimeoutNow:
		s.tellOf(c.server, s.say("receives TimeoutNow from %v: %s", c.delivered.Server, stands))
	case c.before.Role == raft.PreCandidate:
		s.tellOf(c.server, s.say("wins the %s with %s: %s", s.words.PreVote(),
			s.counted(c.would, s.followed.Membership(c.server)), stands))
	case c.before.Role == raft.Candidate:
		s.tellOf(c.server, s.say("times out with only %s%s: %s in %v",
			s.votesOf(c.server, c.before.Votes), s.missing(c.server, c.before.Votes),
			s.words.Stands, server.Term))
	case c.before.Leader != raft.None && !isPushed:
		s.tellOf(c.server, s.say("times out waiting for leader %v: %s", c.before.Leader, stands))
	case c.before.Term > 0 && !isPushed:
		s.tellOf(c.server, "times out without a leader: "+stands)
	case s.now == 0:
		s.tellOf(c.server, needNotWait+stands)
	default:
		s.tellOf(c.server, stands)
	}
}

// votesOf tells whose votes a candidate has, not enough of them. Its own is one of them as soon as
// its disk holds it.
func (s *Story) votesOf(id raft.ServerID, votes raft.ServerSet) string {
	if votes.Without(id) == 0 {
		return "its own " + s.words.Vote
	}
	return s.say("%s from %s", s.words.Votes, names(votes))
}

// tellFollower: a server follows. A vote or a refusal that makes it enter a term tells that itself.
func (s *Story) tellFollower(c *scene, server *shadow) {
	news := s.whyFollower(c, server)
	switch {
	case c.before.Role == raft.Leader:
		s.tellOf(c.server, s.say("steps down as leader of %v: %s%s", c.before.Term, news,
			s.uncommitted(server, c.before.Log.Last)))
	case c.before.Role == raft.Candidate:
		s.tellOf(c.server, s.say("is no longer a %v in %v: %s",
			c.before.Role, c.before.Term, news))
	case c.before.Role == raft.PreCandidate:
		s.tellOf(c.server, "abandons its "+s.words.PreVote()+": "+news)
	case server.Leader != raft.None && !s.crowd():
		s.tellOf(c.server, news)
	}
}

func (s *Story) whyFollower(c *scene, server *shadow) string {
	switch from := c.delivered.Server; {
	case server.Leader != raft.None:
		return s.say("follows %v, the leader of %v", server.Leader, server.Term)
	case c.delivered.Term > server.Term: // a program with threads may step down first
		return s.say("sees %v from %v", c.delivered.Term, from)
	case c.before.Role != raft.Leader && server.Term == c.before.Term && from == raft.None:
		return s.say("it is not a %s, and no server has asked it to lead again", s.words.Voter)
	case c.before.Role == raft.Leader && server.Term == c.before.Term &&
		c.timer != raft.ElectionTimer && !s.followed.Membership(c.server).Electors().Has(c.server):
		return s.say("it is not a %s in the %s configuration", s.words.Voter, s.words.Committed)
	case server.Term == c.before.Term && c.before.Role == raft.Leader:
		return s.words.StepsDown
	case server.Term == c.before.Term && c.before.Role == raft.PreCandidate &&
		c.delivered.Message == raft.PreVoteResponse:
		return s.say("%v rejected it", from)
	case server.Term == c.before.Term && server.Vote != raft.None:
		return s.say("%s %v", s.words.VotesFor, server.Vote)
	case from != raft.None:
		return s.say("sees %v from %v", server.Term, from)
	}
	return s.say("sees %v", server.Term)
}

// uncommitted names the entries that a leader leaves behind without a commit.
func (s *Story) uncommitted(server *shadow, last raft.Index) string {
	left := span{server.Commit + 1, last}
	if left.empty() {
		return ""
	}
	return s.say("; it does not know whether %v %s %s", left, left.is(), s.words.Committed)
}

// tellVotes: a server asks others for votes, or grants or refuses one.
func (s *Story) tellVotes(c *scene, server *shadow) {
	if c.asked.to != 0 {
		s.tellAsked(c, server)
	}
	if c.vote.Kind != 0 && !s.crowd() {
		s.tellVote(c, server)
	}
	s.tellPolls(c, server)
}

// tellAsked: a candidate's requests for votes have left; the same in vain is told once.
func (s *Story) tellAsked(c *scene, server *shadow) {
	asked := c.asked.reached()
	server.unheard = c.asked.lost == c.asked.to
	if s.attempts.who.Has(c.server) {
		if server.unheard {
			return
		}
		s.flushAttempts()
	}
	late := ""
	switch {
	case server.Role == raft.Leader && server.Term == c.askedIn:
		late = ", too late: it is already leader"
	case server.Role != raft.Candidate || server.Term != c.askedIn:
		late = s.say(" in %v, too late: it is no longer a %v", c.askedIn, raft.Candidate)
	}
	votes := s.say(pick(asked.Len() == 1, s.words.ForVote, s.words.ForVotes), s.words.Vote,
		s.words.Votes)
	s.tellOf(c.server, s.say("asks %s %s%s%s%s", names(asked), votes, late,
		s.endOf(&server.Log), c.asked.lossText(server)))
}

// endOf tells where a log ends: by that voters choose (§5.4.1).
func (s *Story) endOf(log *tracker.Log) string {
	if log.Last == 0 {
		return ""
	}
	return " (" + s.say(s.words.LogEnds, log.Last, log.LastTerm()) + ")"
}

// reached returns the servers to which the message is on its way. If all copies are lost, it
// returns all addressees.
func (f *fan) reached() raft.ServerSet {
	if f.lost == f.to {
		return f.to
	}
	return f.to &^ f.lost
}

// lossText tells which messages are lost, and why. It does not repeat itself for the same servers.
func (f *fan) lossText(from *shadow) string {
	told := f.lost == from.unreached
	from.unreached = f.lost
	switch {
	case f.lost == 0:
		return ""
	case f.lost == f.to:
		return ", but the message is " + undelivered(f.later) + " (" + reasonText(f.why...) + ")"
	case told:
		return ""
	}
	return fmt.Sprintf("; the message to %s is %s (%s)",
		names(f.lost), undelivered(f.later), reasonText(f.why...))
}

// undelivered tells that a message is lost. Later says that it is sent again.
func undelivered(later bool) string { return pick(later, "lost and will be retransmitted", "lost") }

// lossText tells that an answer is lost; of a refusal, after its reason.
func (r *reply) lossText() string {
	if r.lost != "" && !r.Success {
		return fmt.Sprintf("; the response is %s (%s)", undelivered(r.later), reasonText(r.lost))
	}
	return r.inVain()
}

// inVain tells that a message is lost.
func (r *reply) inVain() string {
	if r.lost == "" {
		return ""
	}
	return ", but the message is " + undelivered(r.later) + " (" + reasonText(r.lost) + ")"
}

// tellVote: a vote has left, or a refusal.
func (s *Story) tellVote(c *scene, server *shadow) {
	vote, asked := &c.vote, &c.delivered
	told := reaction{
		to: raft.RequestVote, peer: vote.Peer, term: vote.Term, granted: vote.Success,
		lost: vote.lost != "",
	}
	what := s.say(s.words.Grants, vote.Peer, vote.Term)
	if vote.Count > 0 { // as in Paxos
		what += ", reporting accepted values for " + text.Count(int(vote.Count), "slot")
	}
	if vote.Term < server.Term {
		what += s.say(", too late: it is now in %v", server.Term)
	}
	if !vote.Success {
		if asked.Message != raft.RequestVote || server.rivals(asked) {
			return
		}
		told.term = asked.Term
		what = s.say("rejects %v's %s request for %v%s", asked.Server, s.words.Vote, asked.Term,
			s.whyNoVote(asked, server))
	}
	if server.news(told) {
		s.tellOf(c.server, what+vote.lossText())
	}
}

// rivals reports whether the voter stands in the same election itself: nobody expects its vote.
func (s *shadow) rivals(asked *record.Record) bool {
	return s.Role == raft.Candidate && s.Term == asked.Term
}

// whyNoVote finds the reason in the state of the voter: the rules of §5.1, §5.2 and §5.4.1 or, for
// a higher term that none of these forbids, the rules of the thesis. In Paxos any server can lead,
// whatever it has learned, but must be told the values that were accepted since.
func (s *Story) whyNoVote(asked *record.Record, server *shadow) string {
	lastTerm := server.Log.LastTerm()
	switch {
	case asked.Term < server.Term:
		return s.say(": it is already in %v", server.Term)
	case server.Role == raft.Leader && asked.Term > server.Term:
		return s.say(": it is the leader of %v", server.Term)
	case server.Role == raft.Leader:
		return ": it is the leader of that " + s.words.Term
	case server.Vote == asked.Peer && asked.Term == server.Term:
		return s.say(": it has already given its %s to itself", s.words.Vote)
	case server.Vote != raft.None && server.Vote != asked.Server && asked.Term == server.Term:
		return s.say(": it has already given its %s to %v", s.words.Vote, server.Vote)
	case server.Accepts && asked.Index < server.Log.Base:
		return ": it has compacted the accepted values into a snapshot"
	case !server.Accepts && (asked.EntryTerm < lastTerm ||
		asked.EntryTerm == lastTerm && asked.Index < server.Log.Last):
		return s.say(": its own log is more up to date (ends with %s)",
			s.position(server.Log.Last, lastTerm))
	case asked.Term > server.Term || asked.Message == raft.PreVote:
		return s.becauseOfLeader(server)
	}
	return ""
}
