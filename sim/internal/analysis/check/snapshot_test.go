package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// snapshotCases covers taking and installing snapshots, and log compaction (§7).
var snapshotCases = []twinCase{
	{
		name: "a new snapshot has the state that results from applying the log",
		good: func(s *script) { s.bootstrapThree(); s.takesSnapshot(n1, snapshot3) },
		bad:  func(s *script) { s.bootstrapThree(); s.takesSnapshot(n1, snapshot{3, 1, 9}) },

		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.SnapshotTaken, n1},
	},
	{
		name: "an installed snapshot has the state that results from applying the log",
		good: func(s *script) { s.bootstrapThree(); s.installsDurably(n3, n1, snapshot3, false) },
		bad:  func(s *script) { s.bootstrapThree(); s.installsDurably(n3, n1, snapshot{3, 1, 9}, false) },

		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.SnapshotInstalled, n3},
	},
	{
		name: "a recovered snapshot has the state that results from applying the log",
		good: func(s *script) { s.bootstrapThree(); s.compacts(n1, snapshot3, 3); s.restartsWith(n1, snapshot3) },
		bad: func(s *script) {
			s.bootstrapThree()
			s.compacts(n1, snapshot3, 3)
			s.restartsWith(n1, snapshot{3, 1, 9})
		},
		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.SnapshotRecovered, n1},
	},
	{
		name: "a server takes a snapshot only of entries that it has applied",
		good: func(s *script) {
			s.bootstrapThree()
			s.persistsEntry(4, 1, "z", n1, n2)
			s.commits(4, n1)
			s.applies(n1, 4, 1, "z", 9)
			s.takesSnapshot(n1, snapshot{4, 1, 9})
		},
		bad: func(s *script) {
			s.bootstrapThree()
			s.persistsEntry(4, 1, "z", n1, n2)
			s.commits(4, n1)
			s.takesSnapshot(n1, snapshot{4, 1, 9})
		},
		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.SnapshotTaken, n1},
	},
	{
		name: "an installed snapshot covers only entries that some server has applied",
		good: func(s *script) { s.bootstrapThree(); s.installsDurably(n3, n1, snapshot3, false) },
		bad: func(s *script) {
			s.bootstrapThree()
			s.persistsEntry(4, 1, "z", n1, n2)
			s.commits(4, n1)
			s.installsDurably(n3, n1, snapshot{4, 1, 9}, false)
		},
		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.SnapshotInstalled, n3},
	},
	{
		name: "an installed snapshot covers only committed entries",
		good: func(s *script) { s.bootstrapThree(); s.installsDurably(n3, n1, snapshot3, false) },
		bad: func(s *script) {
			s.bootstrapThree()
			s.persistsEntry(4, 1, "z", n1)
			s.installs(n3, n1, snapshot{4, 1, 9}, false)
		},
		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.SnapshotInstalled, n3},
	},
	{
		name: "a snapshot's last included term matches the committed entry at that index",
		good: func(s *script) { s.bootstrapThree(); s.installsDurably(n3, n1, snapshot3, false) },
		bad:  func(s *script) { s.bootstrapThree(); s.installs(n3, n1, snapshot{3, 2, 8}, false) },

		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.SnapshotInstalled, n3},
	},
	{
		name: "a snapshot holds the configuration",
		good: func(s *script) { s.bootstrapThree(); s.takesSnapshot(n1, snapshot3) },
		bad: func(s *script) {
			s.bootstrapThree()
			s.members.Voters = raft.Servers(2)
			s.takesSnapshot(n1, snapshot3)
		},

		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.SnapshotTaken, n1},
	},
	{
		name: "a snapshot holds the latest configuration as of its last included index",
		good: func(s *script) {
			s.commitsLearner()
			s.members.Learners = raft.SetOf(n4)
			s.takesSnapshot(n1, learnerSnapshot)
		},
		bad: func(s *script) { s.commitsLearner(); s.takesSnapshot(n1, learnerSnapshot) },

		fails: SetOf(StateMachineSafety),
		first: site{StateMachineSafety, record.SnapshotTaken, n1},
	},
	{
		name: "a log is compacted only after the snapshot is durable",
		good: func(s *script) { s.bootstrapThree(); s.compacts(n1, snapshot3, 2) },
		bad: func(s *script) {
			s.bootstrapThree()
			s.takesSnapshot(n1, snapshot3)
			s.writesSnapshot(n1, snapshot3)
			s.writesCompaction(n1, 2)
		},

		fails: SetOf(Durability),
		first: site{Durability, record.Compacted, n1},
	},
	{
		name: "compaction discards only entries that the snapshot covers",
		good: func(s *script) { s.bootstrapThree(); s.persistsEntry(4, 1, "z", n1); s.compacts(n1, snapshot3, 3) },
		bad:  func(s *script) { s.bootstrapThree(); s.persistsEntry(4, 1, "z", n1); s.compacts(n1, snapshot3, 4) },

		fails: SetOf(Durability),
		first: site{Durability, record.Compacted, n1},
	},
	{
		name: "installing a snapshot does not roll back the state machine",
		good: func(s *script) { s.bootstrapThree(); s.installsDurably(n2, n1, snapshot3, true) },
		bad:  func(s *script) { s.bootstrapThree(); s.installsDurably(n2, n1, snapshot{2, 1, 7}, true) },

		fails: SetOf(Monotonic),
		first: site{Monotonic, record.SnapshotInstalled, n2},
	},
	{
		name: "a follower discards a log that conflicts with an installed snapshot",
		good: func(s *script) { s.bootstrapConflict(); s.installsDurably(n3, n1, conflictSnapshot, false) },
		bad:  func(s *script) { s.bootstrapConflict(); s.installs(n3, n1, conflictSnapshot, true) },

		fails: SetOf(LogMatching),
		first: site{LogMatching, record.SnapshotInstalled, n3},
	},
	{
		name: "a log that conflicts with an installed snapshot is also deleted from disk",
		good: func(s *script) { s.bootstrapConflict(); s.installsDurably(n3, n1, conflictSnapshot, false) },
		bad: func(s *script) {
			s.bootstrapConflict()
			s.installs(n3, n1, conflictSnapshot, false)
			s.writesInstalled(n3, conflictSnapshot, true)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.SnapshotWritten, n3},
	},
	{
		name: "a follower retains the entries after an installed snapshot that matches its log",
		good: func(s *script) {
			s.unawareOfCommit()
			s.installsDurably(n3, n1, snapshot3, true)
			s.acknowledges(n3, n1, 1, 4, 1)
		},
		bad: func(s *script) { s.unawareOfCommit(); s.installsDurably(n3, n1, snapshot3, false) },

		fails: SetOf(AppendAgrees),
		first: site{AppendAgrees, record.SnapshotInstalled, n3},
	},
	{
		name: "a follower persists a snapshot before it acknowledges it",
		good: func(s *script) {
			s.bootstrapThree()
			s.installsDurably(n3, n1, snapshot3, false)
			s.acknowledgesSnapshot(n3, n1, 3, 1)
		},
		bad: func(s *script) {
			s.bootstrapThree()
			s.installs(n3, n1, snapshot3, false)
			s.writesInstalled(n3, snapshot3, false)
			s.acknowledgesSnapshot(n3, n1, 3, 1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
	{
		// Exemption: the snapshot installed in the meantime is not durable yet, but the entries
		// are.
		name: "entries that a pending snapshot has replaced may be acknowledged only if they are durable",
		good: func(s *script) {
			s.bootstrapThree()
			s.persistsEntry(2, 1, "x", n3)
			s.installs(n3, n1, snapshot3, false)
			s.acknowledges(n3, n1, 1, 2, 1)
		},
		bad: func(s *script) {
			s.bootstrapThree()
			s.appends(n3, 2, 1, "x")
			s.installs(n3, n1, snapshot3, false)
			s.acknowledges(n3, n1, 1, 2, 1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
	{
		name: "a follower with an installed snapshot counts toward a later commit once it persists the entry",
		good: func(s *script) {
			s.bootstrapThree()
			s.installsDurably(n3, n1, snapshot3, false)
			s.persistsEntry(4, 1, "z", n1, n3)
			s.commits(4, n1)
		},
		bad: func(s *script) {
			s.bootstrapThree()
			s.installsDurably(n3, n1, snapshot3, false)
			s.persistsEntry(4, 1, "z", n1)
			s.commits(4, n1)
		},
		fails: SetOf(CommitDurable),
		first: site{CommitDurable, record.Committed, n1},
	},
	{
		name: "a snapshot of the committed entries satisfies Leader Completeness",
		good: func(s *script) {
			s.bootstrapThree()
			s.installsDurably(n3, n1, snapshot3, false)
			s.winsElection(n3, 2, 3, 1, n2)
			s.persistsEntry(4, 2, "", n3, n2)
			s.commits(4, n3)
		},
		bad: func(s *script) {
			s.bootstrapThree()
			s.winsElection(n3, 2, 3, 1, n2) // n3 falsely claims that its log ends at index 3
		},
		fails: SetOf(LeaderCompleteness),
		first: site{LeaderCompleteness, record.BecameLeader, n3},
	},
	{
		name: "a server resumes applying entries after the last index of an installed snapshot",
		good: func(s *script) { s.continuesAfterSnapshot(); s.applies(n3, 4, 1, "z", 9) },
		bad:  func(s *script) { s.continuesAfterSnapshot(); s.applies(n3, 2, 1, "x", 7) },

		fails: SetOf(Monotonic),
		first: site{Monotonic, record.Applied, n3},
	},
}

// learnerSnapshot is a snapshot of the entries that commitsLearner commits.
var learnerSnapshot = snapshot{index: 2, term: 1, state: 0}

// commitsLearner makes n1 commit a configuration in which n4 is a learner.
func (s *script) commitsLearner() {
	s.bootstrap()
	with := s.members
	with.Learners = raft.SetOf(n4)
	for _, id := range []raft.ServerID{n1, n2} {
		s.appendsConfig(id, 2, 1, with)
		s.writesEntries(id, 2, 1)
		s.persists(id)
	}
	s.commits(2, n1)
	s.applies(n1, 1, 1, "", 0)
	s.appliesChange(n1, 2, 1, 0)
}

// unawareOfCommit extends bootstrapThree by giving n3 the same entries and one more from n1. n3
// does not know that any of them is committed.
func (s *script) unawareOfCommit() {
	s.bootstrapThree()
	s.persistsEntry(2, 1, "x", n3)
	s.persistsEntry(3, 1, "y", n3)
	s.persistsEntry(4, 1, "z", n1, n3)
}

// continuesAfterSnapshot makes n3 install a snapshot of the entries of bootstrapThree, and then
// commit one more entry.
func (s *script) continuesAfterSnapshot() {
	s.bootstrapThree()
	s.installsDurably(n3, n1, snapshot3, false)
	s.persistsEntry(4, 1, "z", n1, n3)
	s.commits(4, n1)
	s.receivesAppend(n3, n1, 4, 4, 4)
	s.commits(4, n3)
}
