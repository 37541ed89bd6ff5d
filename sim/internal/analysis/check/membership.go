package check

import (
	"raftkv/raft"
)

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

// majorityFor is majority in the configuration that a server uses: the newest in its log (thesis
// §4.1). Another Raft may use each from when it is applied. The log of a server of Paxos has only
// values that it knows to be chosen, and these alone count.
func (j *Judges) majorityFor(s *server, ids raft.ServerSet) (voters raft.ServerSet, ok bool) {
	voters, ok = majority(ids, j.tree.membership(s.tip()))
	if j.slots.isUsed() {
		return voters, ok
	}
	decides := func(m raft.Membership) bool {
		_, ok := majority(ids, m)
		return ok
	}
	return voters, ok || j.mayUse(s, decides)
}

// mayUse reports whether a guest may use a configuration of that kind: the last that it has
// applied, or a newer one in its log.
func (j *Judges) mayUse(s *server, kind func(raft.Membership) bool) bool {
	for log := s.tip(); j.anyRaft; {
		c := j.tree.configuration(log)
		if kind(c.Membership) {
			return true
		}
		if c.index <= s.applied {
			break
		}
		log = j.tree.ancestor(log, c.index-1)
	}
	return false
}

// judgeChange checks how a leader changes the configuration. It must have committed an entry of its
// own term and the previous change (thesis §4.1, with its erratum). The new configuration must not
// be able to decide without the old one. A change must end as it was begun, whichever leader began
// it (§4.3). This is judged when the entry is written: by then the records show what the leader has
// committed in the same step.
func (j *Judges) judgeChange(s *server) {
	log := s.unwrittenChange
	s.unwrittenChange = empty
	if s.leadsTerm == 0 || s.logUnknown || j.slots.isUsed() {
		return
	}
	j.exercised[ChangeInTurn]++
	to, from := j.tree.configuration(log), j.tree.configuration(j.tree.nodes[log].parent)
	switch {
	case s.committedTerm != s.leadsTerm:
		j.fail(ChangeInTurn, "%v makes %v a configuration, but has %s nothing of %v yet", s.id,
			j.tree.end(log), j.own.HasCommitted, s.leadsTerm)
	case from.index > s.commit:
		j.fail(ChangeInTurn, "%v makes %v a configuration, but that of %v is not %s", s.id,
			j.tree.end(log), from.index, j.own.Committed)
	case from.IsJoint() && to.Membership != from.target():
		j.fail(ChangeInTurn, "%v ends a change with a configuration (%v) that is not the one "+
			"to which it was on the way (%v)", s.id, to.Membership, from.target())
	case !overlap(from.Membership, to.Membership):
		j.fail(ChangeInTurn, "%v leads the cluster from one configuration (%v) to another "+
			"(%v), and each can decide without the other", s.id, from.Membership, to.Membership)
	default:
		j.judgeRequestedChange(s, log, from.Membership, to)
		j.judgeCaughtUp(s, log, to.Voters&^from.Electors())
	}
}

// judgeRequestedChange checks that a change leads to the configuration that was requested. Its
// first entry already names the future voters and learners (§4.3).
func (j *Judges) judgeRequestedChange(
	s *server, log prefix, from raft.Membership, to *configuration,
) {
	requested := s.requestedChange
	if from.IsJoint() || requested == (raft.Membership{}) || to.target() == requested ||
		j.threads && isBetween(from, to.Membership, requested) {
		return
	}
	j.fail(ChangeInTurn, "%v makes %v a configuration (%v), but was asked for another (%v)",
		s.id, j.tree.end(log), to.Membership, requested)
}

// isBetween reports whether a configuration is on the way from one to another: what differs from
// the first is as in the last. A program with threads may change one server after another.
func isBetween(first, m, last raft.Membership) bool {
	return (m.Voters^first.Voters)&^(last.Voters^first.Voters) == 0 &&
		(m.Learners^first.Learners)&^(last.Learners^first.Learners) == 0
}

// judgeCaughtUp checks that a new server gets no vote before it has caught up. Otherwise nothing
// might be committed until it has (thesis §4.2.1). The leader decides how far it must have caught
// up, but the log from before the leader's election is not enough.
func (j *Judges) judgeCaughtUp(s *server, log prefix, added raft.ServerSet) {
	first, _ := j.electionsIn(s.leadsTerm)
	before := j.tree.nodes[j.elections[first].log].index
	if base := j.tree.tops.base; base != 0 && before <= base {
		return // every disk has held that
	}
	began := before + 1 // the leader's first entry
	held := j.tree.nodes[j.tree.ancestor(log, began)].disks | j.unknownDisks
	if late := (added &^ held).Next(raft.None); late != raft.None {
		j.fail(ChangeInTurn, "%v lets %v %s, whose disk has never held %v, with which the "+
			"leader began", s.id, late, j.own.Elects, began)
	}
}

// judgeProposedChange checks the same of a leader that proposes a configuration for a slot, as in
// Paxos. There, old and new voters need not have anybody in common: the slots after it wait until
// it is chosen.
func (j *Judges) judgeProposedChange(s *server) {
	p, before := s.unwrittenProposal, s.proposedChange
	s.unwrittenProposal, s.proposedChange = configuration{}, p.index
	if s.leadsTerm == 0 || s.logUnknown {
		return
	}
	j.exercised[ChangeInTurn]++
	late := j.lacksFirst(s, p.Voters&^j.tree.membership(s.tip()).Voters)
	switch {
	case s.committedTerm != s.leadsTerm:
		j.fail(ChangeInTurn, "%v proposes a configuration for slot %d, but no value of its own is "+
			"chosen yet in ballot %d", s.id, p.index, s.leadsTerm)
	case before > s.commit:
		j.fail(ChangeInTurn, "%v proposes a configuration for slot %d, but that for slot %d is "+
			"not chosen yet", s.id, p.index, before)
	case p.index > s.commit+1:
		j.fail(ChangeInTurn, "%v proposes a configuration for slot %d, but only the slots through "+
			"%d are chosen: it could come back when others have followed", s.id, p.index, s.commit)
	case s.requestedChange != raft.Membership{} && s.requestedChange != p.Membership:
		j.fail(ChangeInTurn, "%v proposes a configuration (%v) for slot %d, but was asked for "+
			"another (%v)", s.id, p.Membership, p.index, s.requestedChange)
	case late != raft.None:
		j.fail(ChangeInTurn, "%v lets %v %s, which has never accepted the value of slot %d, "+
			"with which the leader began", s.id, late, j.own.Elects, s.proposedFrom.Index)
	}
}

// lacksFirst returns one of the servers that has neither accepted the first value of a leader's
// own, nor has it in a snapshot; or None.
func (j *Judges) lacksFirst(leader *server, among raft.ServerSet) raft.ServerID {
	began := leader.proposedFrom
	first, _ := j.slots.find(began.Index, began.Term)
	late := among &^ j.slots.proposals[first].disks
	for id := late.Next(raft.None); id != raft.None; id = late.Next(id) {
		if s := &j.servers[id]; max(s.commit, s.knew) < began.Index {
			return id
		}
	}
	return raft.None
}

// judgeIsVoter checks that a server that starts an election or leads is a voter in the newest
// configuration of its log, or in the one before, while no other server may have the newest (thesis
// §4.2.2). Other servers only disturb a cluster that can do without them (§4.2.3).
//
// A learner may be needed because a different configuration than its own is in force. Then it may
// lead until it has committed its first entry, and with it all entries before.
func (j *Judges) judgeIsVoter(s *server, does string) {
	now := j.tree.configuration(s.tip())
	if s.logUnknown || now.Electors().Has(s.id) {
		return
	}
	if j.slots.isUsed() && s.commit < s.knew {
		return // it restarts, and in this step learns again what it knew
	}
	isNew := now.index > s.commit
	mayLead := isNew || s.leadsTerm == 0 || s.committedTerm != s.leadsTerm
	if s.learnerNeeded && now.Learners.Has(s.id) && mayLead {
		return
	}
	if j.mayUse(s, func(m raft.Membership) bool { return m.Electors().Has(s.id) }) {
		return
	}
	if isNew {
		before := j.tree.ancestor(s.tip(), now.index-1)
		if j.tree.membership(before).Electors().Has(s.id) {
			return
		}
	}
	j.fail(ChangeInTurn, "%v %s, but is no %s of the cluster: %v", s.id,
		does, j.own.Voter, now.Membership)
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
