package coverage

import (
	raft "raftkv/raft/api"
	"raftkv/sim/record"
)

// configurations holds the last two configurations in a server's log. The newer one is in effect
// (thesis §4.1). Two are enough for any rollback, because at most one configuration is uncommitted.
type configurations struct{ current, previous configuration }

// A configuration is a membership and the index of the entry or snapshot that contains it.
type configuration struct {
	raft.Membership
	from raft.Index
}

func (c *configurations) add(from raft.Index, m raft.Membership) {
	if from > c.current.from {
		c.previous = c.current
	}
	c.current = configuration{m, from}
}

// observeConfiguration handles a configuration entry. Raft changes voters through a joint
// configuration; other protocols may do so in one step.
func (w *Watch) observeConfiguration(r *record.Record, s *serverView) {
	before := w.configurationOf(s)
	s.configurations.add(r.Index, r.Membership)
	switch {
	case r.Kind != record.Appended || s.role != raft.Leader:
	case r.Membership.IsJoint():
		w.mark(ChangeBegun)
	case before.IsJoint(), before.Voters != r.Membership.Voters:
		w.mark(ChangeDone)
	}
}

// rollBack restores the previous configuration if the truncation r removes the current one.
func (w *Watch) rollBack(r *record.Record, s *serverView) {
	if s.configurations.current.from > r.Index {
		w.mark(ChangeRolledBack)
		s.configurations.current = s.configurations.previous
	}
}

// onVoteGranted detects a vote in which the candidate or the voter itself is missing from the
// voter's configuration. Raft allows both (thesis §4.1).
func (w *Watch) onVoteGranted(r *record.Record, s *serverView) {
	electors := w.configurationOf(s).Electors()
	if !electors.Has(r.Peer) || !electors.Has(r.Server) {
		w.mark(VotedUnlisted)
	}
}

// configurationOf returns the configuration in effect on s. A server that started with the cluster
// uses the initial membership until its log contains a configuration.
func (w *Watch) configurationOf(s *serverView) raft.Membership {
	if s.configurations.current.from == 0 && !s.joined {
		return w.initialMembership
	}
	return s.configurations.current.Membership
}

// onChangeAsked handles a request for a membership change.
func (w *Watch) onChangeAsked(r *record.Record) {
	if !r.Success {
		w.mark(ChangeRefused)
	}
}
