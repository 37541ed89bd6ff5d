package check

import raft "raftkv/raft/api"

// The functions in this file repeat methods of [raft.Membership] on purpose. If the checker called
// those, a bug in one of them would change the servers and the checker alike.

// A configuration is a membership together with the index of its log entry. The initial
// configuration has index 0.
type configuration struct {
	raft.Membership
	index raft.Index
	// previous is the position in [logTree.configurations] of the configuration before this one.
	previous uint32
}

// target returns the membership that a joint configuration leads to. For any other configuration it
// returns that configuration's membership.
func (c *configuration) target() raft.Membership {
	return raft.Membership{Voters: c.Voters, Learners: c.Learners}
}

// electors returns the servers that vote in m. In a joint configuration, these are the old and the
// new voters (thesis §4.3). Learners never vote (thesis §4.2.1).
func electors(m raft.Membership) raft.ServerSet { return m.Voters | m.Outgoing }

// allMembers returns the servers that receive the log in m.
func allMembers(m raft.Membership) raft.ServerSet { return m.Voters | m.Outgoing | m.Learners }

// isJoint reports whether m is a joint configuration (thesis §4.3).
func isJoint(m raft.Membership) bool { return m.Outgoing != 0 }

// majority reports whether ids contains a majority of the voters of a configuration and, for a
// joint configuration, of its outgoing voters (thesis §4.3). If not, it also returns the voter set
// in which ids lacks a majority.
func majority(ids raft.ServerSet, in raft.Membership) (voters raft.ServerSet, ok bool) {
	if 2*(ids&in.Voters).Len() <= in.Voters.Len() {
		return in.Voters, false
	}
	if isJoint(in) && 2*(ids&in.Outgoing).Len() <= in.Outgoing.Len() {
		return in.Outgoing, false
	}
	return 0, true
}

// overlap reports whether every majority of a intersects every majority of b. This is the case if
// they share a voter set, as in joint consensus (thesis §4.3), or have voter sets that differ by
// one server (§4.1).
func overlap(a, b raft.Membership) bool {
	for _, voters := range [...]raft.ServerSet{a.Voters, a.Outgoing} {
		if voters == 0 {
			continue
		}
		if differByOne(voters, b.Voters) || (isJoint(b) && differByOne(voters, b.Outgoing)) {
			return true
		}
	}
	return false
}

func differByOne(a, b raft.ServerSet) bool { return (a ^ b).Len() <= 1 }
