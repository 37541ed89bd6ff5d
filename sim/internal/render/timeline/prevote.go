package timeline

import (
	"fmt"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/record"
)

// preVoteText describes a pre-vote and the servers that it asks (thesis §9.6).
func (s *Printer) preVoteText(c *step, server *serverView) string {
	if c.preVoteRequests.to == 0 {
		return "starts a " + s.vocab.PreVote()
	}
	return s.sprintf("starts a %s for %s, asking %s%s%s", s.vocab.PreVote(),
		s.vocab.NextTerm(server.preVote.term-1), names(c.preVoteRequests.reached()),
		s.logEndText(server.preVote.last, server), c.preVoteRequests.lossText(server))
}

// firstLeaderPrefix explains why a server starts an election at time 0 instead of after a random
// timeout.
const firstLeaderPrefix = "goes first, without waiting for a timeout: "

func (s *Printer) printPreCandidate(c *step, server *serverView) {
	why := ""
	switch {
	case server.Term > c.before.Term && c.before.Role == raft.Leader:
		why = s.sprintf("steps down as leader of %v%s; %s: ", c.before.Term,
			s.releasedText(c, server), s.newTermText(c, server))
	case server.Term > c.before.Term && c.delivered.Kind != 0: // in a guest or an old trace
		why = s.newTermText(c, server) + ": "
	case c.before.Role == raft.Leader:
		why = s.sprintf("stops leading in %v: ", c.before.Term)
	case !c.mayBeTimeout():
		why = s.otherInput(c)
	case c.before.Role == raft.Candidate:
		why = s.sprintf("times out with %s in %v%s: ", s.votesOf(c.server, c.before.Votes),
			c.before.Term, s.votesNeededText(c.server, c.before.Votes))
	case s.now == 0:
		why = firstLeaderPrefix
	case server.forcedAt == s.now: // a fault forced the timeout and has its own line
	case c.before.Leader != raft.None:
		why = s.sprintf("times out waiting for leader %v: ", c.before.Leader)
	case c.before.Term > 0:
		why = "times out without a leader: "
	}
	s.printServer(c.server, why+s.preVoteText(c, server))
}

// preVoteResultText describes the pre-votes of a server that starts an election, as the prefix of a
// line.
func (s *Printer) preVoteResultText(c *step) string {
	m := s.cluster.Membership(c.server)
	if !tracker.HasMajority(c.preVotes, m) {
		return s.sprintf("%shas %ss from %s: ", s.otherInput(c), s.vocab.PreVote(),
			names(c.preVotes))
	}
	return s.sprintf("wins the %s with %s: ", s.vocab.PreVote(), s.quorumText(c.preVotes, m))
}

// printPreVotes prints a rejected pre-vote. If a server repeats its pre-vote, the repeat is counted
// in [attempts] instead of being printed. Granted pre-votes are listed with the election that
// follows.
func (s *Printer) printPreVotes(c *step, server *serverView) {
	if c.preVoteRequests.to != 0 && c.became != record.BecamePreCandidate {
		s.attempts.preVoting = s.attempts.preVoting.With(c.server)
		s.attempts.preVotes[c.server] = c.before.Votes
		s.noteAttempt(c.server)
	}

	if first := c.termReports &^ server.reportsTo; first != 0 && s.options.Protocol == "" {
		server.reportsTo |= first
		s.printServer(c.server, s.sprintf("reports %v to %s; later reports are omitted",
			server.Term, names(first)))
	}

	asked := &c.delivered
	rejects := c.preVoteReply.Kind != 0 && !c.preVoteReply.Success && asked.Message == raft.PreVote
	if !rejects || s.isLarge() {
		return
	}

	response := reaction{
		to: raft.PreVote, peer: asked.Server, term: asked.Term, lost: c.preVoteReply.lost != "",
	}
	if server.isNew(response) {
		if s.attempts.preVoting.Has(asked.Server) {
			s.flushAttempts()
		}
		s.printServer(c.server,
			s.sprintf("rejects %v's %s for %s%s%s", asked.Server, s.vocab.PreVote(),
				s.vocab.NextTerm(asked.Term-1), s.whyNoVote(asked, server),
				c.preVoteReply.lossText()))
	}
}

// preVoteRetryText describes the result of a server's pre-vote and the number of its retries.
func (s *Printer) preVoteRetryText(a *attempts, id raft.ServerID, term raft.Term) string {
	found := "has only its own " + s.vocab.PreVote()
	if granted := a.preVotes[id]; granted.Without(id) != 0 {
		found = s.sprintf("has %ss only from %s", s.vocab.PreVote(), names(granted))
	}
	again := "retries"
	if n := a.count[id]; n > 1 {
		again = fmt.Sprintf("retries %d times", n)
	}
	return s.sprintf("%s for %s%s: %s", found, s.vocab.NextTerm(term-1),
		s.votesNeededText(id, a.preVotes[id]), again)
}

// becauseOfLeader says which leader a server protects when it rejects a vote (thesis §4.2.3,
// §9.6), or returns "".
func (s *Printer) becauseOfLeader(server *serverView) string {
	const waits = ", and waits for the minimum election timeout"
	isGuest := s.options.Protocol != "" // a guest may not report when that timeout ends
	switch {
	case server.Leader != raft.None && (isGuest || server.justHeard != raft.None):
		return ": it still follows " + s.followedText(server)
	case isGuest:
	case server.justHeard != raft.None:
		return s.sprintf(": it has just heard from leader %v", server.justHeard) + waits
	case server.justRestarted:
		return ": it has just restarted" + waits
	}
	return ""
}

// noteLeader notes whether the message that the server has just handled is a request of its leader.
func (s *serverView) noteLeader(m *record.Record) {
	isRequest := m.Message == raft.AppendEntries || m.Message == raft.InstallSnapshot
	if isRequest && m.Server == s.Leader && m.Term == s.Term {
		s.justHeard = s.Leader
		s.reportsTo = 0
	}
}
