package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// snapshotVerdicts are of snapshots and of what takes their place on disks and in logs (§7).
var snapshotVerdicts = []verdict{
	{
		name: "a snapshot holds what the log makes of the store",
		good: func(s *story) { s.openThree(); s.takes(n1, third) },
		bad:  func(s *story) { s.openThree(); s.takes(n1, snapshot{3, 1, 9}) },

		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.SnapshotTaken, n1},
	},
	{
		name: "so does one that is installed",
		good: func(s *story) { s.openThree(); s.takesOver(n3, n1, third, false) },
		bad:  func(s *story) { s.openThree(); s.takesOver(n3, n1, snapshot{3, 1, 9}, false) },

		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.SnapshotInstalled, n3},
	},
	{
		name: "and one that a disk gives back",
		good: func(s *story) { s.openThree(); s.compacts(n1, third, 3); s.restartsWith(n1, third) },
		bad: func(s *story) {
			s.openThree()
			s.compacts(n1, third, 3)
			s.restartsWith(n1, snapshot{3, 1, 9})
		},
		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.SnapshotRecovered, n1},
	},
	{
		name: "a snapshot is of what was applied",
		good: func(s *story) {
			s.openThree()
			s.keeps(4, 1, "z", n1, n2)
			s.commits(4, n1)
			s.applies(n1, 4, 1, "z", 9)
			s.takes(n1, snapshot{4, 1, 9})
		},
		bad: func(s *story) {
			s.openThree()
			s.keeps(4, 1, "z", n1, n2)
			s.commits(4, n1)
			s.takes(n1, snapshot{4, 1, 9})
		},
		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.SnapshotTaken, n1},
	},
	{
		name: "a snapshot is of what somebody has applied",
		good: func(s *story) { s.openThree(); s.takesOver(n3, n1, third, false) },
		bad: func(s *story) {
			s.openThree()
			s.keeps(4, 1, "z", n1, n2)
			s.commits(4, n1)
			s.takesOver(n3, n1, snapshot{4, 1, 9}, false)
		},
		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.SnapshotInstalled, n3},
	},
	{
		name: "a snapshot is of what is committed",
		good: func(s *story) { s.openThree(); s.takesOver(n3, n1, third, false) },
		bad: func(s *story) {
			s.openThree()
			s.keeps(4, 1, "z", n1)
			s.installs(n3, n1, snapshot{4, 1, 9}, false)
		},
		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.SnapshotInstalled, n3},
	},
	{
		name: "a snapshot is known by the term of its last entry, too",
		good: func(s *story) { s.openThree(); s.takesOver(n3, n1, third, false) },
		bad:  func(s *story) { s.openThree(); s.installs(n3, n1, snapshot{3, 2, 8}, false) },

		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.SnapshotInstalled, n3},
	},
	{
		name: "a snapshot holds the configuration",
		good: func(s *story) { s.openThree(); s.takes(n1, third) },
		bad:  func(s *story) { s.openThree(); s.members.Voters = raft.Servers(2); s.takes(n1, third) },

		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.SnapshotTaken, n1},
	},
	{
		name: "a snapshot holds the configuration that the log has left the cluster with",
		good: func(s *story) { s.learns(); s.members.Learners = raft.SetOf(n4); s.takes(n1, learnt) },
		bad:  func(s *story) { s.learns(); s.takes(n1, learnt) },

		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.SnapshotTaken, n1},
	},
	{
		name: "entries are dropped when the snapshot is on disk",
		good: func(s *story) { s.openThree(); s.compacts(n1, third, 2) },
		bad:  func(s *story) { s.openThree(); s.takes(n1, third); s.puts(n1, third); s.drops(n1, 2) },

		fails: SetOf(Durability),
		first: site{Durability, record.Compacted, n1},
	},
	{
		name: "entries are dropped that the snapshot stands for",
		good: func(s *story) { s.openThree(); s.keeps(4, 1, "z", n1); s.compacts(n1, third, 3) },
		bad:  func(s *story) { s.openThree(); s.keeps(4, 1, "z", n1); s.compacts(n1, third, 4) },

		fails: SetOf(Durability),
		first: site{Durability, record.Compacted, n1},
	},
	{
		name: "a snapshot does not take a store back",
		good: func(s *story) { s.openThree(); s.takesOver(n2, n1, third, true) },
		bad:  func(s *story) { s.openThree(); s.takesOver(n2, n1, snapshot{2, 1, 7}, true) },

		fails: SetOf(Monotonic),
		first: site{Monotonic, record.SnapshotInstalled, n2},
	},
	{
		name: "a log that contradicts the snapshot goes with it",
		good: func(s *story) { s.openRivals(); s.takesOver(n3, n1, rivals, false) },
		bad:  func(s *story) { s.openRivals(); s.installs(n3, n1, rivals, true) },

		fails: SetOf(LogMatching),
		first: site{LogMatching, record.SnapshotInstalled, n3},
	},
	{
		name: "a log that contradicts the snapshot goes from the disk",
		good: func(s *story) { s.openRivals(); s.takesOver(n3, n1, rivals, false) },
		bad: func(s *story) {
			s.openRivals()
			s.installs(n3, n1, rivals, false)
			s.putsInstalled(n3, rivals, true)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.SnapshotWritten, n3},
	},
	{
		name: "a log that agrees with the snapshot stays",
		good: func(s *story) { s.behind(); s.takesOver(n3, n1, third, true); s.accepts(n3, n1, 1, 4, 1) },
		bad:  func(s *story) { s.behind(); s.takesOver(n3, n1, third, false) },

		fails: SetOf(AppendAgrees),
		first: site{AppendAgrees, record.SnapshotInstalled, n3},
	},
	{
		name: "who has a snapshot has it on disk",
		good: func(s *story) {
			s.openThree()
			s.takesOver(n3, n1, third, false)
			s.confirms(n3, n1, 3, 1)
		},
		bad: func(s *story) {
			s.openThree()
			s.installs(n3, n1, third, false)
			s.putsInstalled(n3, third, false)
			s.confirms(n3, n1, 3, 1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
	{
		// Exemption: the snapshot that came meanwhile is not durable yet, but the entries are.
		name: "an acknowledgement leaves when a snapshot has replaced the entries",
		good: func(s *story) {
			s.openThree()
			s.keeps(2, 1, "x", n3)
			s.installs(n3, n1, third, false)
			s.accepts(n3, n1, 1, 2, 1)
		},
		bad: func(s *story) {
			s.openThree()
			s.appends(n3, 2, 1, "x")
			s.installs(n3, n1, third, false)
			s.accepts(n3, n1, 1, 2, 1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
	{
		name: "a snapshot counts as the entries that it stands for",
		good: func(s *story) {
			s.openThree()
			s.takesOver(n3, n1, third, false)
			s.keeps(4, 1, "z", n1, n3)
			s.commits(4, n1)
		},
		bad: func(s *story) {
			s.openThree()
			s.takesOver(n3, n1, third, false)
			s.keeps(4, 1, "z", n1)
			s.commits(4, n1)
		},
		fails: SetOf(CommitDurable),
		first: site{CommitDurable, record.Committed, n1},
	},
	{
		name: "who has a snapshot can lead",
		good: func(s *story) {
			s.openThree()
			s.takesOver(n3, n1, third, false)
			s.elects(n3, 2, 3, 1, n2)
			s.keeps(4, 2, "", n3, n2)
			s.commits(4, n3)
		},
		bad: func(s *story) {
			s.openThree()
			s.elects(n3, 2, 3, 1, n2) // so it says
		},
		fails: SetOf(LeaderCompleteness),
		first: site{LeaderCompleteness, record.BecameLeader, n3},
	},
	{
		name: "after a snapshot the next entry is applied",
		good: func(s *story) { s.goesOn(); s.applies(n3, 4, 1, "z", 9) },
		bad:  func(s *story) { s.goesOn(); s.applies(n3, 2, 1, "x", 7) },

		fails: SetOf(Monotonic),
		first: site{Monotonic, record.Applied, n3},
	},
}

// learnt is a snapshot of what learns has committed.
var learnt = snapshot{index: 2, term: 1, state: 0}

// learns: n1 commits a configuration in which n4 learns.
func (s *story) learns() {
	s.opens()
	with := s.members
	with.Learners = raft.SetOf(n4)
	for _, id := range []raft.ServerID{n1, n2} {
		s.changes(id, 2, 1, with)
		s.stores(id, 2, 1)
		s.persists(id)
	}
	s.commits(2, n1)
	s.applies(n1, 1, 1, "", 0)
	s.appliesChange(n1, 2, 1, 0)
}

// behind is openThree, and n3 has the entries as well, and one more that n1 has sent it, but knows
// of none that it is committed.
func (s *story) behind() {
	s.openThree()
	s.keeps(2, 1, "x", n3)
	s.keeps(3, 1, "y", n3)
	s.keeps(4, 1, "z", n1, n3)
}

// goesOn: n3 has a snapshot in place of what openThree has committed, and commits one more.
func (s *story) goesOn() {
	s.openThree()
	s.takesOver(n3, n1, third, false)
	s.keeps(4, 1, "z", n1, n3)
	s.commits(4, n1)
	s.hears(n3, n1, 4, 4, 4)
	s.commits(4, n3)
}
