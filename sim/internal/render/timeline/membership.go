package timeline

import (
	"fmt"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/record"
)

// founders are the first configuration.
func (s *Story) founders() raft.ServerSet {
	return raft.Servers(min(max(s.options.Servers, 0), raft.MaxServers))
}

// members returns the present servers: the first ones and the ones that have joined, without the
// ones that are gone.
func (s *Story) members() raft.ServerSet { return (s.founders() | s.joined) &^ s.gone }

// seatsMax is how many servers a line shows at most: as many as the narrowest page has room for.
const seatsMax = 20

// seat gives a column to each server that there is now. One that leaves later leaves it empty.
func (s *Story) seat() {
	s.seats = s.members()
	for s.seats.Len() > seatsMax {
		s.seats = s.seats.Without(s.seats.Nth(seatsMax))
	}
}

// counted lists the servers that a server counts. If they are a majority of a configuration, that
// is said too, and only its voters are listed; if not, all that it counts.
func (s *Story) counted(set raft.ServerSet, in raft.Membership) string {
	if !tracker.HasMajority(set, in) {
		return names(set)
	}
	voters := in.Electors()
	of := pick(s.crowd(), fmt.Sprintf(" of %d", voters.Len()), "")
	return fmt.Sprintf("a majority%s (%s)", of, names(set&voters))
}

// missing tells how many votes a server needs that has some of others, and too few, in the
// configuration by which it goes.
func (s *Story) missing(id raft.ServerID, votes raft.ServerSet) string {
	m := s.followed.Membership(id)
	if votes.Without(id) == 0 || m.Voters == 0 || tracker.HasMajority(votes, m) {
		return ""
	}
	of := func(voters raft.ServerSet) string {
		return fmt.Sprintf("%d of %d", voters.Len()/2+1, voters.Len())
	}
	if m.IsJoint() {
		return fmt.Sprintf(" (needs %s old %ss and %s new ones)", of(m.Outgoing), s.words.Voter,
			of(m.Voters))
	}
	return " (needs " + of(m.Voters) + ")"
}

// tellChange: a leader is asked to change the configuration, and does not. That it does shows in
// its log.
func (s *Story) tellChange(c *scene, server *shadow) {
	r := &c.change
	if r.Kind == 0 || r.Success {
		return
	}
	told := reaction{to: raft.MessageTypeCount, term: r.Term, index: raft.Index(r.Number)}
	if server.news(told) {
		s.tellOf(c.server, s.say("rejects a membership change to (%v): %s", r.Membership,
			s.words.Refusal(worded(r.Text))))
	}
}

// onRetired: a server is gone, and with it all that it had.
func (s *Story) onRetired(r *record.Record) {
	s.endEvent()
	s.flush()
	s.followed.Observe(r) // its letter is gone already
	s.gone = s.gone.With(r.Server)
	s.tellOf(r.Server, "is shut down permanently")
}
