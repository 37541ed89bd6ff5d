package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// membershipCases covers membership changes (thesis §4).
var membershipCases = []twinCase{
	{
		name: "only voters count toward an election",
		good: func(s *script) { s.bootstrap(); s.starts(n4, n5); s.winsElection(n2, 2, 1, 1, n1) },
		bad:  func(s *script) { s.bootstrap(); s.starts(n4, n5); s.winsElection(n2, 2, 1, 1, n4, n5) },

		fails: SetOf(ElectedByMajority),
		first: site{ElectedByMajority, record.BecameLeader, n2},
	},
	{
		name: "servers outside the configuration do not count toward a commit",
		good: func(s *script) { s.bootstrap(); s.starts(n4, n5); s.persistsEntry(2, 1, "x", n1, n2); s.commits(2, n1) },
		bad: func(s *script) {
			s.bootstrap()
			s.starts(n4, n5)
			s.persistsEntry(1, 1, "", n4, n5)
			s.persistsEntry(2, 1, "x", n1, n4, n5)
			s.commits(2, n1)
		},
		fails: SetOf(CommitDurable),
		first: site{CommitDurable, record.Committed, n1},
	},
	{
		name: "a learner does not count toward a commit",
		good: func(s *script) { s.bootstrap(); s.reconfigures(learners, n1, n2); s.commits(2, n1) },
		bad: func(s *script) {
			s.bootstrap()
			s.starts(n4)
			s.persistsEntry(1, 1, "", n4)
			s.reconfigures(learners, n1, n4)
			s.commits(2, n1)
		},
		fails: SetOf(CommitDurable),
		first: site{CommitDurable, record.Committed, n1},
	},
	{
		name: "a joint commit needs a majority of the old voters",
		good: func(s *script) { s.bootstrapSpares(); s.reconfigures(joint, n1, n2, n4, n5); s.commits(2, n1) },
		bad:  func(s *script) { s.bootstrapSpares(); s.reconfigures(joint, n1, n4, n5); s.commits(2, n1) },

		fails: SetOf(CommitDurable),
		first: site{CommitDurable, record.Committed, n1},
	},
	{
		name: "a joint commit needs a majority of the new voters",
		good: func(s *script) { s.bootstrapSpares(); s.reconfigures(joint, n1, n2, n4, n5); s.commits(2, n1) },
		bad:  func(s *script) { s.bootstrapSpares(); s.reconfigures(joint, n1, n2, n3); s.commits(2, n1) },

		fails: SetOf(CommitDurable),
		first: site{CommitDurable, record.Committed, n1},
	},
	{
		name: "a server uses the latest configuration in its log, committed or not",
		good: func(s *script) { s.bootstrapSpares(); s.reconfigures(joint, n1); s.winsElection(n2, 2, 1, 1, n3) },
		bad:  func(s *script) { s.bootstrapSpares(); s.reconfigures(joint, n1, n2); s.winsElection(n2, 2, 2, 1, n3) },

		fails: SetOf(ElectedByMajority),
		first: site{ElectedByMajority, record.BecameLeader, n2},
	},
	{
		name: "a server falls back to the previous configuration when the latest is truncated",
		good: func(s *script) {
			s.bootstrapSpares()
			s.reconfigures(joint, n1, n2)
			s.dropsEntry2(n2)
			s.winsElection(n2, 3, 1, 1, n3)
		},
		bad: func(s *script) { s.bootstrapSpares(); s.reconfigures(joint, n1, n2); s.winsElection(n2, 3, 2, 1, n3) },

		fails: SetOf(ElectedByMajority),
		first: site{ElectedByMajority, record.BecameLeader, n2},
	},
	{
		name: "a server uses the configuration of an installed snapshot",
		good: func(s *script) { s.movesCluster(); s.winsElection(n4, 2, 3, 1, n5) },
		bad:  func(s *script) { s.movesCluster(); s.winsElection(n4, 2, 3, 1, n2, n3) },

		fails: SetOf(ElectedByMajority),
		first: site{ElectedByMajority, record.BecameLeader, n4},
	},
	{
		name: "a membership change waits until the leader has committed an entry of its term",
		good: func(s *script) {
			s.bootstrapSpares()
			s.winsElection(n2, 2, 1, 1, n3)
			s.persistsEntry(2, 2, "", n2, n3, n4, n5)
			s.commits(2, n2)
			s.persistsConfig(3, joint, n2)
		},
		bad: func(s *script) {
			s.bootstrapSpares()
			s.winsElection(n2, 2, 1, 1, n3)
			s.persistsEntry(2, 2, "", n2, n3)
			s.persistsConfig(3, joint, n2)
		},
		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Written, n2},
	},
	{
		name: "a leader appends a configuration only after the previous one is committed",
		good: func(s *script) {
			s.bootstrapSpares()
			s.reconfigures(joint, n1, n2, n5)
			s.commits(2, n1)
			s.persistsConfig(3, moved, n1)
		},
		bad: func(s *script) {
			s.bootstrapSpares()
			s.reconfigures(joint, n1, n2, n5)
			s.persistsConfig(3, moved, n1)
		},

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Written, n1},
	},
	{
		// Exemption: one step commits the joint configuration and appends the next one, but the
		// Committed record comes after the append.
		name: "a leader may append the new configuration in the step that commits the joint one",
		good: func(s *script) {
			s.bootstrapSpares()
			s.reconfigures(joint, n1, n2, n5)
			s.appendsConfig(n1, 3, 1, moved)
			s.commits(2, n1)
			s.writesEntries(n1, 3, 1)
		},
		bad: func(s *script) {
			s.bootstrapSpares()
			s.reconfigures(joint, n1, n2, n5)
			s.appendsConfig(n1, 3, 1, moved)
			s.writesEntries(n1, 3, 1)
			s.commits(2, n1)
		},
		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Written, n1},
	},
	{
		// Adding or removing one server is safe without joint consensus (§4.1).
		name: "changing several voters needs joint consensus",
		good: func(s *script) { s.bootstrapSpares(); s.reconfigures(raft.Membership{Voters: raft.Servers(4)}, n1) },
		bad:  func(s *script) { s.bootstrapSpares(); s.reconfigures(moved, n1) },

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Written, n1},
	},
	{
		name: "joint consensus ends with the new voters of the joint configuration",
		good: func(s *script) {
			s.bootstrapSpares()
			s.reconfigures(joint, n1, n2, n5)
			s.commits(2, n1)
			s.persistsConfig(3, moved, n1)
		},
		bad: func(s *script) {
			s.bootstrapSpares()
			s.reconfigures(joint, n1, n2, n5)
			s.commits(2, n1)
			s.persistsConfig(3, raft.Membership{Voters: raft.Servers(3)}, n1)
		},
		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Written, n1},
	},
	{
		name: "a membership change leads to the requested configuration",
		good: func(s *script) { s.bootstrapSpares(); s.requestsChange(n1, moved); s.reconfigures(joint, n1) },
		bad:  func(s *script) { s.bootstrapSpares(); s.requestsChange(n1, learners); s.reconfigures(joint, n1) },

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Written, n1},
	},
	invalidChange("no voters", raft.Membership{Learners: raft.Servers(3)}),
	invalidChange("a voter that is also a learner", raft.Membership{Voters: raft.Servers(3), Learners: raft.SetOf(n2)}),
	invalidChange("outgoing voters", joint),
	{
		name: "a new server catches up before it becomes a voter",
		good: func(s *script) { s.bootstrapSpares(); s.reconfigures(joint, n1) },
		bad: func(s *script) {
			s.bootstrap()
			s.starts(n4, n5)
			s.persistsEntry(1, 1, "", n4)
			s.reconfigures(joint, n1)
		},

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Written, n1},
	},
	{
		name: "a removed leader commits the new configuration before it steps down",
		good: func(s *script) { s.removesLeader(); s.commits(3, n1); s.follows(n1, 1) },
		bad:  func(s *script) { s.removesLeader(); s.follows(n1, 1); s.commits(3, n1) },

		fails: SetOf(CommitVerified, StateMachineSafety),
		first: site{CommitVerified, record.Committed, n1},
	},
	{
		name: "a removed leader appends entries only until its removal is committed",
		good: func(s *script) { s.removesLeader(); s.persistsEntry(4, 1, "x", n1); s.commits(3, n1) },
		bad:  func(s *script) { s.removesLeader(); s.commits(3, n1); s.persistsEntry(4, 1, "x", n1) },

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Appended, n1},
	},
	{
		// Exemption: no other server may have the new configuration yet, so n1 may be the only one
		// that can be elected (§4.2.2).
		name: "a removed server may start an election only until its removal is committed",
		good: func(s *script) { s.removesLeader(); s.startsElection(n1, 2) },
		bad:  func(s *script) { s.removesLeader(); s.commits(3, n1); s.startsElection(n1, 2) },

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.BecameCandidate, n1},
	},
	{
		name: "a learner does not start a pre-vote unprompted",
		good: func(s *script) { s.bootstrapSpares(); s.reconfigures(learners, n1, n2, n4); s.startsPreVote(n2) },
		bad:  func(s *script) { s.bootstrapSpares(); s.reconfigures(learners, n1, n2, n4); s.startsPreVote(n4) },

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.BecamePreCandidate, n4},
	},
	{
		// Exemption: another server's configuration may list the learner as a voter. In that case,
		// every candidate may need the learner's vote to win.
		name: "a learner may campaign only after a vote request from a less up-to-date candidate",
		good: func(s *script) { s.learnerAhead(); s.requestsVote(n2, n4, 2, 1); s.startsPreVote(n4) },
		bad:  func(s *script) { s.learnerAhead(); s.requestsVote(n2, n4, 3, 1); s.startsPreVote(n4) },

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.BecamePreCandidate, n4},
	},
	{
		name: "a learner may campaign only once for each vote request that it must reject",
		good: func(s *script) { s.learnerTriesOnce(); s.requestsVote(n2, n4, 2, 1); s.timesOutAndPreVotes(n4) },
		bad:  func(s *script) { s.learnerTriesOnce(); s.timesOutAndPreVotes(n4) },

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.BecamePreCandidate, n4},
	},
	{
		name: "a learner must not campaign once it hears from a leader",
		good: func(s *script) { s.learnerAhead(); s.requestsVote(n2, n4, 2, 1); s.startsPreVote(n4) },
		bad: func(s *script) {
			s.learnerAhead()
			s.requestsVote(n2, n4, 2, 1)
			s.receivesAppend(n4, n1, 3, 3, 0)
			s.startsPreVote(n4)
		},

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.BecamePreCandidate, n4},
	},
	{
		name: "added servers must converge, but removed servers need not",
		good: func(s *script) { s.movesCluster(); s.catchUp(n5); s.settles() },
		bad:  func(s *script) { s.movesCluster(); s.settles() },

		fails: SetOf(Agreement),
		first: site{Agreement, record.Finished, raft.None},
	},
}

var (
	learners = raft.Membership{Voters: raft.Servers(3), Learners: raft.SetOf(n4)}
	// joint is the joint configuration between {n1, n2, n3} and moved.
	joint = raft.Membership{Voters: raft.SetOf(n1, n4, n5), Outgoing: raft.Servers(3)}
	moved = raft.Membership{Voters: raft.SetOf(n1, n4, n5)}
)

// learnerAhead gives the learner n4 an entry that n2 and n3 lack, and makes n2 a candidate.
func (s *script) learnerAhead() {
	s.bootstrapSpares()
	s.reconfigures(learners, n1, n2, n4)
	s.persistsEntry(3, 1, "x", n1, n4)
	s.startsElection(n2, 2)
}

// learnerTriesOnce makes n4 receive a vote request that it must reject, and then start a pre-vote.
func (s *script) learnerTriesOnce() {
	s.learnerAhead()
	s.requestsVote(n2, n4, 2, 1)
	s.timesOutAndPreVotes(n4)
}

// timesOutAndPreVotes fires a server's election timer and starts a pre-vote.
func (s *script) timesOutAndPreVotes(id raft.ServerID) {
	s.add(record.Record{
		Kind: record.TimerFired, Server: id, Number: uint64(raft.ElectionTimer),
	})
	s.startsPreVote(id)
}

// reconfigures makes the servers persist the configuration m as entry 2.
func (s *script) reconfigures(m raft.Membership, ids ...raft.ServerID) {
	s.persistsConfig(2, m, ids...)
}

func (s *script) persistsConfig(index raft.Index, m raft.Membership, ids ...raft.ServerID) {
	for _, id := range ids {
		s.appendsConfig(id, index, 1, m)
		s.writesEntries(id, index, 1)
		s.persists(id)
	}
}

// invalidChange returns a case in which the leader must reject the configuration m.
func invalidChange(flaw string, m raft.Membership) twinCase {
	return twinCase{
		name: "a change to a configuration with " + flaw + " is rejected",
		good: func(s *script) {
			s.bootstrap()
			s.add(record.Record{Kind: record.ChangeAsked, Server: n1, Membership: m})
		},
		bad:   func(s *script) { s.bootstrap(); s.requestsChange(n1, m) },
		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.ChangeAsked, n1},
	}
}

// requestsChange makes a server accept a request to change to the configuration m.
func (s *script) requestsChange(id raft.ServerID, m raft.Membership) {
	s.add(record.Record{Kind: record.ChangeAsked, Server: id, Success: true, Membership: m})
}

// bootstrapSpares extends bootstrap with n4 and n5, which have caught up but are not members.
func (s *script) bootstrapSpares() {
	s.bootstrap()
	s.starts(n4, n5)
	s.persistsEntry(1, 1, "", n4, n5)
}

// dropsEntry2 makes a server enter term 2 and delete entry 2.
func (s *script) dropsEntry2(id raft.ServerID) {
	s.entersTerm(id, 2, raft.None)
	s.truncates(id, 1)
}

// movesCluster changes the cluster to {n1, n4, n5}. n4 learns the new configuration from a
// snapshot.
func (s *script) movesCluster() {
	s.bootstrap()
	s.starts(n4, n5)
	s.entersTerm(n5, 1, raft.None)
	s.persistsEntry(1, 1, "", n4, n5)
	s.persistsConfig(2, joint, n1, n2, n5)
	s.commits(2, n1)
	s.persistsConfig(3, moved, n1, n5)
	s.commits(3, n1)
	s.applies(n1, 1, 1, "", 0)
	s.appliesChange(n1, 2, 1, 0)
	s.appliesChange(n1, 3, 1, 0)
	s.members = moved
	s.installsDurably(n4, n1, snapshot{index: 3, term: 1}, false)
}

// catchUp makes a server commit and apply the entries of movesCluster.
func (s *script) catchUp(id raft.ServerID) {
	s.receivesAppend(id, n1, 3, 3, 3)
	s.commits(3, id)
	s.applies(id, 1, 1, "", 0)
	s.appliesChange(id, 2, 1, 0)
	s.appliesChange(id, 3, 1, 0)
}

// removesLeader makes n1 change the cluster to {n3, n4, n5}. A majority has persisted the final
// configuration, but it is not yet committed.
func (s *script) removesLeader() {
	s.bootstrapSpares()
	to := raft.Membership{Voters: raft.SetOf(n3, n4, n5)}
	on := raft.Membership{Voters: to.Voters, Outgoing: raft.Servers(3)}
	s.persistsConfig(2, on, n1, n3, n4, n5)
	s.commits(2, n1)
	s.persistsConfig(3, to, n1, n4, n5)
}

// startsPreVote makes a server a pre-candidate.
func (s *script) startsPreVote(id raft.ServerID) {
	s.add(record.Record{Kind: record.BecamePreCandidate, Server: id})
}
