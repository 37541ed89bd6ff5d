package inspect

import (
	"fmt"

	"raftkv/raft"
	"raftkv/sim/internal/vocabulary"
)

// Configuration is the servers of the cluster, and which of them vote (thesis §4).
type Configuration struct {
	Voters names `json:"voters"`
	// in a joint configuration, the old voters, whose majority is also required
	Outgoing names `json:"outgoing"`
	Learners names `json:"learners"` // servers that receive the log but do not vote
}

func configurationOf(m raft.Membership) Configuration {
	return Configuration{names(m.Voters), names(m.Outgoing), names(m.Learners)}
}

// text lists the voters and the learners. A server that joins knows of no configuration at first.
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

// votesText tells how many of the votes that it needs a server has. In a joint configuration it
// needs a majority of each part.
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

// tellConfigurations lists the configurations that servers use, unless all use one in which every
// server votes.
func (s *State) tellConfigurations(p *sheet) {
	usual := Configuration{Voters: s.names()}
	known := s.groups(func(a, b *Server) bool { return a.Configuration == b.Configuration })
	if len(known) > 1 || len(known) == 1 && known[0].first.Configuration != usual {
		tellGroups(p, "configuration on each server", known, func(v *Server) string {
			return v.Configuration.text()
		})
	}
}
