package incident

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/operating/logs/lines"
)

// A Campaign is a series of elections that one server started and did not win.
type Campaign struct {
	Server      raft.ServerID
	First, Last *Event
	Elections   int       // 0 if only the voters' logs show the campaign
	Term        raft.Term // the highest term that it was a candidate in, or 0
	PreVote     bool      // it asked for pre-votes
	Open        bool      // it had not ended when the logs did
	// Ignored is a line in which a follower ignores the candidate because it still has a leader.
	Ignored *Event
	Lost    *Event // the latest rejection after which it became a follower
	Behind  *Event // the latest line in which a voter has a longer log than the candidate

	previous *Event // Last before the latest election
}

// trackCampaign counts the elections that a server starts until it wins or finds a leader.
func (a *analyzer) trackCampaign(s *serverState, e *Event) {
	switch e.Kind {
	case lines.BecamePreCandidate, lines.BecameCandidate:
		if s.last != nil && isDuplicate(s.last, e) {
			return // syslog and standard error both have the line
		}
		c := a.campaignOf(e.Server, e)
		// Only a pre-vote repeats a term. hashicorp/raft logs it like an election.
		if e.Kind == lines.BecamePreCandidate || (e.Term != 0 && e.Term == c.Term) {
			c.PreVote = true
		} else {
			c.Term = max(c.Term, e.Term)
		}
		// A candidacy that follows a pre-vote belongs to the same election.
		if e.Kind == lines.BecamePreCandidate || s.role != lines.BecamePreCandidate ||
			s.last.Kind == lines.ElectionTimeout {
			c.Elections += max(e.Count, 1)
			c.previous = c.Last
		}
		c.Last = e
	case lines.VoteRequested, lines.RejectionReceived:
		if s.role == 0 && e.Self != "" { // the log starts during an election
			c := a.campaignOf(e.Server, e)
			c.Elections = 1
			c.Open = true
			c.PreVote = e.Message == raft.PreVote
			if !c.PreVote {
				c.Term = e.Term
			}
		}
	case lines.VoteIgnored, lines.VoteRejected, lines.VoteGranted:
		a.noteRequest(s, e)
	case lines.BecameLeader:
		if c := s.campaign; c != nil {
			c.Elections = max(c.Elections-1, 0)
			c.Last = c.previous
			if c.Elections == 0 {
				c.Ignored = nil
			}
		}
		s.endCampaign()
	case lines.BecameFollower:
		if e.Term == 0 { // hashicorp/raft logs nothing more when it finds a leader
			s.endCampaign()
		} else if s.campaign != nil && s.last != nil && s.last.Kind == lines.RejectionReceived {
			s.campaign.Lost = s.last
		}
	case lines.LeaderSeen, lines.Started, lines.Restored, lines.Stopping, lines.Exited:
		s.endCampaign()
	}
}

// isDuplicate reports whether e is a second copy of the line before it.
func isDuplicate(previous, e *Event) bool {
	return previous.Kind == e.Kind && previous.Term == e.Term && e.At.Sub(previous.At) < maxSkew
}

// noteRequest handles a vote request that the writer received.
func (a *analyzer) noteRequest(s *serverState, e *Event) {
	grantsPreVote := e.Kind == lines.VoteGranted && e.Message == raft.PreVote
	if e.Peer == raft.None || e.Peer == e.Server || grantsPreVote {
		return
	}
	c := a.servers[e.Peer].campaign
	if c == nil && a.servers[e.Peer].role != 0 {
		return // a delayed request
	}
	c = a.campaignOf(e.Peer, e)
	if c.Elections == 0 {
		c.Last = e
		c.Open = false
	}
	if e.Kind == lines.VoteIgnored && s.leading == nil {
		c.Ignored = e
	}
	if e.OwnLast.Index > e.PeerLast.Index && e.OwnLast.Term == e.PeerLast.Term {
		c.Behind = e
	}
}

func (a *analyzer) campaignOf(id raft.ServerID, e *Event) *Campaign {
	s := &a.servers[id]
	if s.campaign == nil {
		s.campaign = &Campaign{Server: id, First: e, Last: e, previous: e, Open: true}
		a.Campaigns = append(a.Campaigns, s.campaign)
	}
	return s.campaign
}

func (s *serverState) endCampaign() {
	if s.campaign != nil {
		s.campaign.Open = false
		s.campaign = nil
	}
}
