package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// A membershipChecker checks that configurations follow one another safely, and that only voters
// start elections and lead (ChangeInTurn).
type membershipChecker struct {
	family
	members [raft.MaxServers + 1]member
}

// A member is one server's part in membership changes. A crash clears it.
type member struct {
	requested raft.Membership // the last configuration requested from it
	unwritten prefix          // the log through its new, unwritten configuration

	learnerNeeded bool // it may start an election as a learner; see onVoteRequest
	learnerTried  bool // its election timer has fired since
}

func (c *membershipChecker) reset(f family) { *c = membershipChecker{family: f} }

func (c *membershipChecker) endIncarnation(s *server) { c.members[s.id] = member{} }

// forgetLogs follows [view.forgetLogs].
func (c *membershipChecker) forgetLogs() {
	for id := range c.members {
		c.tree.remap(&c.members[id].unwritten)
	}
}

// onRequested notes the configuration that a server is asked for. With slots or threads, an
// accepted change may be proposed after later ones were rejected.
func (c *membershipChecker) onRequested(r *record.Record) {
	if r.Success || !c.usesSlots && !c.threads {
		c.members[r.Server].requested = r.Membership
	}
}

// onChangeAppended notes that the leader s has just appended a configuration.
func (c *membershipChecker) onChangeAppended(s *server) { c.members[s.id].unwritten = s.tip() }

func (c *membershipChecker) onWritten(s *server) {
	if c.members[s.id].unwritten != empty {
		c.checkChange(s)
	}
}

// onVoteRequest notes that s receives a vote or pre-vote request. If the log of s is more up to
// date, the candidate cannot get its vote. A learner may then start one election, until it hears
// from a leader. A request from an earlier term is rejected regardless of its log.
func (c *membershipChecker) onVoteRequest(r *record.Record, s *server) {
	if r.Term >= s.term && !s.logUnknown && !isUpToDate(lastOf(r), c.tree.end(s.tip())) {
		m := &c.members[s.id]
		m.learnerNeeded, m.learnerTried = true, false
	}
}

// onLeaderRequest notes that s receives entries or a snapshot chunk.
func (c *membershipChecker) onLeaderRequest(r *record.Record, s *server) {
	if r.Term >= s.term {
		c.members[s.id].learnerNeeded = false
	}
}

func (c *membershipChecker) onElectionTimer(s *server) {
	m := &c.members[s.id]
	if m.learnerTried && s.leadsTerm == 0 {
		m.learnerNeeded = false // s has had its one election
	}
	m.learnerTried = true
}

// configuration is a configuration and the index of its entry, which is 0 for the first one of the
// cluster.
type configuration struct {
	raft.Membership
	index raft.Index
}

// target returns the configuration to which a joint one leads. Any other leads to itself.
func (c *configuration) target() raft.Membership {
	return raft.Membership{Voters: c.Voters, Learners: c.Learners}
}

// majority reports whether the servers are a majority of the voters in a configuration; in a joint
// one they must also be a majority of the outgoing voters (thesis §4.3). If not, it returns the
// voters of which they are no majority.
func majority(ids raft.ServerSet, in raft.Membership) (voters raft.ServerSet, ok bool) {
	if 2*(ids&in.Voters).Len() <= in.Voters.Len() {
		return in.Voters, false
	}
	if in.IsJoint() && 2*(ids&in.Outgoing).Len() <= in.Outgoing.Len() {
		return in.Outgoing, false
	}
	return 0, true
}

// checkChange checks how a leader changes the configuration. It must have committed an entry of its
// own term and the previous change (thesis §4.1, with its erratum). The new configuration must not
// be able to decide without the old one. A change must end as it was begun, whichever leader began
// it (§4.3). This is judged when the entry is written: by then the records show what the leader has
// committed in the same step.
func (c *membershipChecker) checkChange(s *server) {
	log := c.members[s.id].unwritten
	c.members[s.id].unwritten = empty
	if s.leadsTerm == 0 || s.logUnknown || c.usesSlots {
		return
	}
	c.exercised[ChangeInTurn]++
	to, from := c.tree.configuration(log), c.tree.configuration(c.tree.nodes[log].parent)
	switch {
	case s.committedTerm != s.leadsTerm:
		c.fail(ChangeInTurn, "%v appends a membership change as %v before it has %s an entry in %v",
			s.id, c.tree.end(log), c.own.HasCommitted, s.leadsTerm)
	case from.index > s.commit:
		c.fail(ChangeInTurn,
			"%v appends a membership change as %v, but the previous change, %v, is not %s", s.id,
			c.tree.end(log), from.index, c.own.Committed)
	case from.IsJoint() && to.Membership != from.target():
		c.fail(ChangeInTurn,
			"%v leaves joint consensus with configuration (%v) instead of the target (%v)",
			s.id, to.Membership, from.target())
	case !overlap(from.Membership, to.Membership):
		c.fail(ChangeInTurn, "%v changes the configuration from (%v) to (%v), but their "+
			"majorities need not overlap", s.id, from.Membership, to.Membership)
	default:
		c.checkRequestedChange(s, log, from.Membership, to)
		c.checkCaughtUp(s, log, to.Voters&^from.Electors())
	}
}

// checkRequestedChange checks that a change leads to the configuration that was requested. Its
// first entry already names the future voters and learners (§4.3).
func (c *membershipChecker) checkRequestedChange(
	s *server, log prefix, from raft.Membership, to *configuration,
) {
	requested := c.members[s.id].requested
	if from.IsJoint() || requested == (raft.Membership{}) || to.target() == requested ||
		c.threads && isBetween(from, to.Membership, requested) {
		return
	}
	c.fail(ChangeInTurn, "%v appends %v with configuration (%v), but (%v) was requested",
		s.id, c.tree.end(log), to.Membership, requested)
}

// isBetween reports whether a configuration is on the way from one to another: what differs from
// the first is as in the last. A program with threads may change one server after another.
func isBetween(first, m, last raft.Membership) bool {
	return (m.Voters^first.Voters)&^(last.Voters^first.Voters) == 0 &&
		(m.Learners^first.Learners)&^(last.Learners^first.Learners) == 0
}

// checkCaughtUp checks that a new server gets no vote before it has caught up. Otherwise nothing
// might be committed until it has (thesis §4.2.1). The leader decides how far it must have caught
// up, but the log from before the leader's election is not enough.
func (c *membershipChecker) checkCaughtUp(s *server, log prefix, added raft.ServerSet) {
	first, _ := c.electionsIn(s.leadsTerm)
	before := c.tree.nodes[c.elections[first].log].index
	if base := c.tree.tops.base; base != 0 && before <= base {
		return // every disk has held that
	}
	began := before + 1 // the leader's first entry
	held := c.tree.nodes[c.tree.ancestor(log, began)].disks | c.unknownDisks
	if late := (added &^ held).Next(raft.None); late != raft.None {
		c.fail(ChangeInTurn,
			"%v allows %v to %s before that server has persisted %v, the first one that the "+
				"leader appended after its election",
			s.id, late, c.own.Elects, began)
	}
}

// checkIsVoter checks that a server that starts an election or leads is a voter in the newest
// configuration of its log, or in the one before, while no other server may have the newest (thesis
// §4.2.2). Other servers only disturb a cluster that can do without them (§4.2.3).
//
// A learner may be needed because a different configuration than its own is in force. Then it may
// lead until it has committed its first entry, and with it all entries before.
func (c *membershipChecker) checkIsVoter(s *server, does string) {
	now := c.tree.configuration(s.tip())
	if s.logUnknown || now.Electors().Has(s.id) {
		return
	}
	if c.usesSlots && s.commit < s.knew {
		return // it restarts, and in this step learns again what it knew
	}
	isNew := now.index > s.commit
	mayLead := isNew || s.leadsTerm == 0 || s.committedTerm != s.leadsTerm
	if c.members[s.id].learnerNeeded && now.Learners.Has(s.id) && mayLead {
		return
	}
	if c.mayUse(s, func(m raft.Membership) bool { return m.Electors().Has(s.id) }) {
		return
	}
	if isNew {
		before := c.tree.ancestor(s.tip(), now.index-1)
		if c.tree.membership(before).Electors().Has(s.id) {
			return
		}
	}
	c.fail(ChangeInTurn, "%v %s, but it is not among the %ss of its configuration (%v)", s.id,
		does, c.own.Voter, now.Membership)
}

// overlap reports whether every majority of one configuration has a server in common with every
// majority of the other. It has if they share a set of voters, as in a change through a joint
// configuration (thesis §4.3), or if two sets differ by one server (§4.1).
func overlap(a, b raft.Membership) bool {
	for _, voters := range [...]raft.ServerSet{a.Voters, a.Outgoing} {
		if voters == 0 {
			continue
		}
		if differByOne(voters, b.Voters) || b.IsJoint() && differByOne(voters, b.Outgoing) {
			return true
		}
	}
	return false
}

func differByOne(a, b raft.ServerSet) bool { return (a ^ b).Len() <= 1 }
