package coverage

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// configurations are the one that a server uses, the newest in its log (thesis §4.1), and the one
// before. One at most is not committed, so a server never goes back further.
type configurations struct{ now, before configuration }

// configuration is one that a log has, in an entry or through a snapshot that ends with it.
type configuration struct {
	raft.Membership
	from raft.Index
}

func (c *configurations) add(from raft.Index, m raft.Membership) {
	if from > c.now.from {
		c.before = c.now
	}
	c.now = configuration{m, from}
}

// observeConfiguration takes an entry that is a configuration. Raft changes voters by way of a
// joint one, and other protocols may do it in one step.
func (w *Watch) observeConfiguration(r *record.Record, s *server) {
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

// rollBack: a server drops entries, and with them perhaps the configuration in force.
func (w *Watch) rollBack(r *record.Record, s *server) {
	if s.configurations.now.from > r.Index {
		w.mark(ChangeRolledBack)
		s.configurations.now = s.configurations.before
	}
}

// onVoteGranted: a server answers candidates that are not in its configuration, and votes even if
// it is in none itself (thesis §4.1).
func (w *Watch) onVoteGranted(r *record.Record, s *server) {
	electors := w.configurationOf(s).Electors()
	if !electors.Has(r.Peer) || !electors.Has(r.Server) {
		w.mark(VotedUnlisted)
	}
}

// configurationOf returns the configuration that a server uses: the founders' until its log has
// one.
func (w *Watch) configurationOf(s *server) raft.Membership {
	if s.configurations.now.from == 0 && !s.joined {
		return w.founders
	}
	return s.configurations.now.Membership
}

// onChangeAsked: an operator asks for another configuration.
func (w *Watch) onChangeAsked(r *record.Record) {
	if !r.Success {
		w.mark(ChangeRefused)
	}
}
