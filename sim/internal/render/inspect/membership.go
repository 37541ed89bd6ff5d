package inspect

import (
	"fmt"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/vocabulary"
)

// Configuration describes the membership of the cluster (thesis §4).
type Configuration struct {
	Voters names `json:"voters"` // the voting members
	// in a joint configuration, the old voters, a majority of which is also required
	Outgoing names `json:"outgoing"`
	Learners names `json:"learners"` // servers that receive the log but do not vote
}

func configurationOf(m raft.Membership) Configuration {
	return Configuration{names(m.Voters), names(m.Outgoing), names(m.Learners)}
}

// text lists the voters and the learners. It returns "none" for the empty configuration with which
// a joining server starts.
func (c *Configuration) text() string {
	if c.Voters == 0 {
		return "none"
	}
	m := raft.Membership{
		Voters: raft.ServerSet(c.Voters), Outgoing: raft.ServerSet(c.Outgoing),
		Learners: raft.ServerSet(c.Learners),
	}
	return vocabulary.Membership(m)
}

// votesText formats the number of votes that the server has received and the number that it needs.
// In a joint configuration, it needs a majority of both the old and the new voters.
func (v *Server) votesText() string {
	count := func(voters names) string {
		return fmt.Sprintf("%d of %d required votes", (v.Votes & voters).len(),
			voters.len()/2+1)
	}
	c := &v.Configuration
	if c.Outgoing == 0 {
		return count(c.Voters)
	}
	return fmt.Sprintf("%s from %s and %s from %s", count(c.Outgoing), joined(c.Outgoing),
		count(c.Voters), joined(c.Voters))
}

// writeConfigurations lists the configuration of each server. It writes nothing if they all use the
// default configuration, in which every server is a voter.
func (s *State) writeConfigurations(p *printer) {
	initial := Configuration{Voters: s.names()}
	groups := s.groups(func(a, b *Server) bool { return a.Configuration == b.Configuration })
	if len(groups) > 1 || (len(groups) == 1 && groups[0].first.Configuration != initial) {
		writeGroups(p, "configuration on each server", groups, func(v *Server) string {
			return v.Configuration.text()
		})
	}
}
