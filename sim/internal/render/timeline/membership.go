package timeline

import (
	"fmt"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/record"
)

// initialMembers returns the servers of the initial configuration.
func (s *Printer) initialMembers() raft.ServerSet {
	return raft.Servers(min(max(s.options.Servers, 0), raft.MaxServers))
}

// members returns the initial servers and the servers that have joined, except those that were shut
// down permanently.
func (s *Printer) members() raft.ServerSet { return (s.initialMembers() | s.joined) &^ s.retired }

// roleColumnsMax is the maximum number of servers in the role column. It is chosen so that the
// column fits in the minimum line width.
const roleColumnsMax = 20

// assignColumns gives each current member a position in the role column. If a server is later
// removed, its position stays blank.
func (s *Printer) assignColumns() {
	s.columns = s.members()
	for s.columns.Len() > roleColumnsMax {
		s.columns = s.columns.Without(s.columns.Nth(roleColumnsMax))
	}
}

// quorumText formats a set of servers, such as those that voted for a candidate. If the set is a
// majority of the configuration, the text says so and lists only the voters in the set.
func (s *Printer) quorumText(set raft.ServerSet, in raft.Membership) string {
	if !tracker.HasMajority(set, in) {
		return names(set)
	}
	voters := in.Electors()
	of := pick(s.isLarge(), fmt.Sprintf(" of %d", voters.Len()), "")
	return fmt.Sprintf("a majority%s (%s)", of, names(set&voters))
}

// votesNeededText says how many votes server id needs in its current configuration. It returns ""
// if the server already has a majority, or if no other server has voted for it.
func (s *Printer) votesNeededText(id raft.ServerID, votes raft.ServerSet) string {
	m := s.cluster.Membership(id)
	if votes.Without(id) == 0 || m.Voters == 0 || tracker.HasMajority(votes, m) {
		return ""
	}
	of := func(voters raft.ServerSet) string {
		return fmt.Sprintf("%d of %d", voters.Len()/2+1, voters.Len())
	}
	if m.IsJoint() {
		return fmt.Sprintf(" (needs %s old %ss and %s new ones)", of(m.Outgoing), s.vocab.Voter,
			of(m.Voters))
	}
	return " (needs " + of(m.Voters) + ")"
}

// printChange prints that a leader rejected a membership change. An accepted change appears as a
// log entry.
func (s *Printer) printChange(c *step, server *serverView) {
	r := &c.change
	if r.Kind == 0 || r.Success {
		return
	}
	response := reaction{to: raft.MessageTypeCount, term: r.Term, index: raft.Index(r.Number)}
	if server.isNew(response) {
		s.printServer(c.server, s.sprintf("rejects a membership change to (%v): %s", r.Membership,
			s.vocab.Refusal(toASCII(r.Text))))
	}
}

// onRetired prints that a server was shut down permanently.
func (s *Printer) onRetired(r *record.Record) {
	s.endEvent()
	s.flush()
	s.cluster.Observe(r) // update first, so that the role column is blank
	s.retired = s.retired.With(r.Server)
	s.printServer(r.Server, "is shut down permanently")
}
