package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// membershipVerdicts are of clusters that change (thesis §4).
var membershipVerdicts = []verdict{
	{
		name: "those who vote elect, and not all there are",
		good: func(s *story) { s.opens(); s.starts(n4, n5); s.elects(n2, 2, 1, 1, n1) },
		bad:  func(s *story) { s.opens(); s.starts(n4, n5); s.elects(n2, 2, 1, 1, n4, n5) },

		fails: SetOf(ElectedByMajority),
		first: site{ElectedByMajority, record.BecameLeader, n2},
	},
	{
		name: "those who vote have on disk what is committed",
		good: func(s *story) { s.opens(); s.starts(n4, n5); s.keeps(2, 1, "x", n1, n2); s.commits(2, n1) },
		bad: func(s *story) {
			s.opens()
			s.starts(n4, n5)
			s.keeps(1, 1, "", n4, n5)
			s.keeps(2, 1, "x", n1, n4, n5)
			s.commits(2, n1)
		},
		fails: SetOf(CommitDurable),
		first: site{CommitDurable, record.Committed, n1},
	},
	{
		name: "who learns does not vote",
		good: func(s *story) { s.opens(); s.joins(learners, n1, n2); s.commits(2, n1) },
		bad: func(s *story) {
			s.opens()
			s.starts(n4)
			s.keeps(1, 1, "", n4)
			s.joins(learners, n1, n4)
			s.commits(2, n1)
		},
		fails: SetOf(CommitDurable),
		first: site{CommitDurable, record.Committed, n1},
	},
	{
		name: "on the way to others, the old voters decide too",
		good: func(s *story) { s.two(); s.joins(joint, n1, n2, n4, n5); s.commits(2, n1) },
		bad:  func(s *story) { s.two(); s.joins(joint, n1, n4, n5); s.commits(2, n1) },

		fails: SetOf(CommitDurable),
		first: site{CommitDurable, record.Committed, n1},
	},
	{
		name: "and the new ones",
		good: func(s *story) { s.two(); s.joins(joint, n1, n2, n4, n5); s.commits(2, n1) },
		bad:  func(s *story) { s.two(); s.joins(joint, n1, n2, n3); s.commits(2, n1) },

		fails: SetOf(CommitDurable),
		first: site{CommitDurable, record.Committed, n1},
	},
	{
		name: "a configuration counts for who has it, committed or not",
		good: func(s *story) { s.two(); s.joins(joint, n1); s.elects(n2, 2, 1, 1, n3) },
		bad:  func(s *story) { s.two(); s.joins(joint, n1, n2); s.elects(n2, 2, 2, 1, n3) },

		fails: SetOf(ElectedByMajority),
		first: site{ElectedByMajority, record.BecameLeader, n2},
	},
	{
		name: "a configuration that is dropped counts no more",
		good: func(s *story) { s.two(); s.joins(joint, n1, n2); s.forgets(n2); s.elects(n2, 3, 1, 1, n3) },
		bad:  func(s *story) { s.two(); s.joins(joint, n1, n2); s.elects(n2, 3, 2, 1, n3) },

		fails: SetOf(ElectedByMajority),
		first: site{ElectedByMajority, record.BecameLeader, n2},
	},
	{
		name: "a snapshot's configuration counts",
		good: func(s *story) { s.moves(); s.elects(n4, 2, 3, 1, n5) },
		bad:  func(s *story) { s.moves(); s.elects(n4, 2, 3, 1, n2, n3) },

		fails: SetOf(ElectedByMajority),
		first: site{ElectedByMajority, record.BecameLeader, n4},
	},
	{
		name: "a change waits until the leader has committed something of its own",
		good: func(s *story) {
			s.two()
			s.elects(n2, 2, 1, 1, n3)
			s.keeps(2, 2, "", n2, n3, n4, n5)
			s.commits(2, n2)
			s.configures(3, joint, n2)
		},
		bad: func(s *story) {
			s.two()
			s.elects(n2, 2, 1, 1, n3)
			s.keeps(2, 2, "", n2, n3)
			s.configures(3, joint, n2)
		},
		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Written, n2},
	},
	{
		name: "a change waits for the one before",
		good: func(s *story) { s.two(); s.joins(joint, n1, n2, n5); s.commits(2, n1); s.configures(3, moved, n1) },
		bad:  func(s *story) { s.two(); s.joins(joint, n1, n2, n5); s.configures(3, moved, n1) },

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Written, n1},
	},
	{
		// Exemption: the joint one is committed in the step that appends the next, but told after it.
		name: "a change follows in the step that ends the one before",
		good: func(s *story) {
			s.two()
			s.joins(joint, n1, n2, n5)
			s.changes(n1, 3, 1, moved)
			s.commits(2, n1)
			s.stores(n1, 3, 1)
		},
		bad: func(s *story) {
			s.two()
			s.joins(joint, n1, n2, n5)
			s.changes(n1, 3, 1, moved)
			s.stores(n1, 3, 1)
			s.commits(2, n1)
		},
		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Written, n1},
	},
	{
		// One server more or less is safe without a joint configuration (§4.1).
		name: "a change of several voters goes by way of both",
		good: func(s *story) { s.two(); s.joins(raft.Membership{Voters: raft.Servers(4)}, n1) },
		bad:  func(s *story) { s.two(); s.joins(moved, n1) },

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Written, n1},
	},
	{
		name: "a change ends as it was begun",
		good: func(s *story) { s.two(); s.joins(joint, n1, n2, n5); s.commits(2, n1); s.configures(3, moved, n1) },
		bad: func(s *story) {
			s.two()
			s.joins(joint, n1, n2, n5)
			s.commits(2, n1)
			s.configures(3, raft.Membership{Voters: raft.Servers(3)}, n1)
		},
		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Written, n1},
	},
	{
		name: "a change leads to whom it was asked for",
		good: func(s *story) { s.two(); s.wants(n1, moved); s.joins(joint, n1) },
		bad:  func(s *story) { s.two(); s.wants(n1, learners); s.joins(joint, n1) },

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Written, n1},
	},
	{
		name: "who joins catches up before it votes",
		good: func(s *story) { s.two(); s.joins(joint, n1) },
		bad:  func(s *story) { s.opens(); s.starts(n4, n5); s.keeps(1, 1, "", n4); s.joins(joint, n1) },

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Written, n1},
	},
	{
		name: "a leader commits what it steps down for",
		good: func(s *story) { s.parts(); s.commits(3, n1); s.follows(n1, 1) },
		bad:  func(s *story) { s.parts(); s.follows(n1, 1); s.commits(3, n1) },

		fails: SetOf(CommitVerified, StateMachineSafety),
		first: site{CommitVerified, record.Committed, n1},
	},
	{
		name: "who leaves leads until that is committed, and no longer",
		good: func(s *story) { s.parts(); s.keeps(4, 1, "x", n1); s.commits(3, n1) },
		bad:  func(s *story) { s.parts(); s.commits(3, n1); s.keeps(4, 1, "x", n1) },

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.Appended, n1},
	},
	{
		// Exemption: nobody else may have the configuration yet, and so be elected (§4.2.2).
		name: "who has left stands until that is committed, and no longer",
		good: func(s *story) { s.parts(); s.stands(n1, 2) },
		bad:  func(s *story) { s.parts(); s.commits(3, n1); s.stands(n1, 2) },

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.BecameCandidate, n1},
	},
	{
		name: "who learns does not ask for votes",
		good: func(s *story) { s.two(); s.joins(learners, n1, n2, n4); s.wonders(n2) },
		bad:  func(s *story) { s.two(); s.joins(learners, n1, n2, n4); s.wonders(n4) },

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.BecamePreCandidate, n4},
	},
	{
		// Exemption: by another configuration it may have a vote, and nobody win without it.
		name: "who learns stands if it has to refuse a vote, and not if it has none to give",
		good: func(s *story) { s.learnsMore(); s.asks(n2, n4, 2, 1); s.wonders(n4) },
		bad:  func(s *story) { s.learnsMore(); s.asks(n2, n4, 3, 1); s.wonders(n4) },

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.BecamePreCandidate, n4},
	},
	{
		name: "that is good for one election",
		good: func(s *story) { s.standsOnce(); s.asks(n2, n4, 2, 1); s.wondersAnew(n4) },
		bad:  func(s *story) { s.standsOnce(); s.wondersAnew(n4) },

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.BecamePreCandidate, n4},
	},
	{
		name: "that is over when it hears of a leader",
		good: func(s *story) { s.learnsMore(); s.asks(n2, n4, 2, 1); s.wonders(n4) },
		bad: func(s *story) {
			s.learnsMore()
			s.asks(n2, n4, 2, 1)
			s.hears(n4, n1, 3, 3, 0)
			s.wonders(n4)
		},

		fails: SetOf(ChangeInTurn),
		first: site{ChangeInTurn, record.BecamePreCandidate, n4},
	},
	{
		name: "who has left need not agree, and who has joined must",
		good: func(s *story) { s.moves(); s.catchUp(n5); s.settles() },
		bad:  func(s *story) { s.moves(); s.settles() },

		fails: SetOf(Agreement),
		first: site{Agreement, record.Finished, raft.None},
	},
}

var (
	learners = raft.Membership{Voters: raft.Servers(3), Learners: raft.SetOf(n4)}
	// joint leads from n1 n2 n3 to moved.
	joint = raft.Membership{Voters: raft.SetOf(n1, n4, n5), Outgoing: raft.Servers(3)}
	moved = raft.Membership{Voters: raft.SetOf(n1, n4, n5)}
)

// learnsMore: n4 learns, and has an entry that n2 and n3 lack.
func (s *story) learnsMore() {
	s.two()
	s.joins(learners, n1, n2, n4)
	s.keeps(3, 1, "x", n1, n4)
	s.stands(n2, 2)
}

// standsOnce: n4 had to refuse its vote, and has asked whether it could win instead.
func (s *story) standsOnce() {
	s.learnsMore()
	s.asks(n2, n4, 2, 1)
	s.wondersAnew(n4)
}

// wondersAnew: a server's election timer runs out, and it asks.
func (s *story) wondersAnew(id raft.ServerID) {
	s.add(record.Record{
		Kind: record.TimerFired, Server: id, Number: uint64(raft.ElectionTimer),
	})
	s.wonders(id)
}

// joins: the servers have a configuration as entry 2, on disk.
func (s *story) joins(m raft.Membership, ids ...raft.ServerID) {
	s.configures(2, m, ids...)
}

func (s *story) configures(index raft.Index, m raft.Membership, ids ...raft.ServerID) {
	for _, id := range ids {
		s.changes(id, index, 1, m)
		s.stores(id, index, 1)
		s.persists(id)
	}
}

// wants: a server is asked for a configuration, and agrees.
func (s *story) wants(id raft.ServerID, m raft.Membership) {
	s.add(record.Record{Kind: record.ChangeAsked, Server: id, Success: true, Membership: m})
}

// two is opens, and two more servers that have got what there is.
func (s *story) two() {
	s.opens()
	s.starts(n4, n5)
	s.keeps(1, 1, "", n4, n5)
}

// forgets: a server drops entry 2 for a later leader.
func (s *story) forgets(id raft.ServerID) {
	s.enters(id, 2, raft.None)
	s.truncates(id, 1)
}

// moves: the cluster has become n1 n4 n5, and n4 knows it from a snapshot.
func (s *story) moves() {
	s.opens()
	s.starts(n4, n5)
	s.enters(n5, 1, raft.None)
	s.keeps(1, 1, "", n4, n5)
	s.configures(2, joint, n1, n2, n5)
	s.commits(2, n1)
	s.configures(3, moved, n1, n5)
	s.commits(3, n1)
	s.applies(n1, 1, 1, "", 0)
	s.appliesChange(n1, 2, 1, 0)
	s.appliesChange(n1, 3, 1, 0)
	s.members = moved
	s.takesOver(n4, n1, snapshot{index: 3, term: 1}, false)
}

// catchUp: a server commits and applies what moves tells of.
func (s *story) catchUp(id raft.ServerID) {
	s.hears(id, n1, 3, 3, 3)
	s.commits(3, id)
	s.applies(id, 1, 1, "", 0)
	s.appliesChange(id, 2, 1, 0)
	s.appliesChange(id, 3, 1, 0)
}

// parts: n1 leads its cluster to others, who have that on disk.
func (s *story) parts() {
	s.two()
	to := raft.Membership{Voters: raft.SetOf(n3, n4, n5)}
	on := raft.Membership{Voters: to.Voters, Outgoing: raft.Servers(3)}
	s.configures(2, on, n1, n3, n4, n5)
	s.commits(2, n1)
	s.configures(3, to, n1, n4, n5)
}

// wonders: a server asks whether it could win an election.
func (s *story) wonders(id raft.ServerID) {
	s.add(record.Record{Kind: record.BecamePreCandidate, Server: id})
}
