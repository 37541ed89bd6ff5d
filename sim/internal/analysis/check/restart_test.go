package check

import (
	"raftkv/sim/record"
)

// restartCases covers restarts that recover a snapshot.
var restartCases = []twinCase{
	{
		name: "a restart recovers the durable snapshot",
		good: func(s *script) { s.bootstrapThree(); s.compacts(n1, snapshot3, 3); s.restartsWith(n1, snapshot3) },
		bad: func(s *script) {
			s.bootstrapThree()
			s.takesSnapshot(n1, snapshot3)
			s.writesSnapshot(n1, snapshot3)
			s.persists(n1)
			s.crashes(n1)
			s.restartsFrom(n1, 1, n1, 3)
			s.recovers(n1, 1, 1, "")
			s.recovers(n1, 2, 1, "x")
			s.recovers(n1, 3, 1, "y")
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Recovered, n1},
	},
	{
		name: "a disk sync may report a log that ends before the recovered snapshot only until the next write",
		good: func(s *script) { s.restartsWithOlderLog(); s.persists(n1) },
		bad: func(s *script) {
			s.restartsWithOlderLog()
			s.writesVote(n1, 1, n1)
			s.persists(n1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Persisted, n1},
	},
	{
		name: "a restart recovers the latest durable snapshot",
		good: func(s *script) { s.twoSnapshots(); s.restartsWith(n1, snapshot3) },
		bad: func(s *script) {
			s.twoSnapshots()
			s.restartsWith(n1, snapshot{2, 1, 7}, specEntry{1, "y"})
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Recovered, n1},
	},
	{
		// Exemption: the server crashed before it was notified of the sync, which may or may not
		// have completed.
		name: "a restart may recover or lose a snapshot whose write was pending, but recovers no unwritten one",
		good: func(s *script) {
			s.bootstrapThree()
			s.takesSnapshot(n1, snapshot3)
			s.writesSnapshot(n1, snapshot3)
			s.restartsWith(n1, snapshot3)
			s.takesSnapshot(n2, snapshot3)
			s.writesSnapshot(n2, snapshot3)
			s.crashes(n2)
			s.restartsFrom(n2, 1, n1, 3)
			s.recovers(n2, 1, 1, "")
			s.recovers(n2, 2, 1, "x")
			s.recovers(n2, 3, 1, "y")
		},
		bad: func(s *script) {
			s.bootstrapThree()
			s.takesSnapshot(n1, snapshot3)
			s.restartsWith(n1, snapshot3)
			s.follows(n1, 1)
		},

		fails: SetOf(Durability),
		first: site{Durability, record.BecameFollower, n1},
	},
	{
		name: "a restart recovers the durable entries that follow the snapshot",
		good: func(s *script) {
			s.bootstrapThree()
			s.persistsEntry(4, 1, "z", n1)
			s.compacts(n1, snapshot3, 3)
			s.restartsWith(n1, snapshot3, specEntry{1, "z"})
		},
		bad: func(s *script) {
			s.bootstrapThree()
			s.persistsEntry(4, 1, "z", n1)
			s.compacts(n1, snapshot3, 3)
			s.restartsWith(n1, snapshot3)
			s.follows(n1, 2)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.BecameFollower, n1},
	},
	{
		name: "recovered entries that the snapshot covers must satisfy Log Matching",
		good: func(s *script) { s.bootstrapThree(); s.compacts(n1, snapshot3, 1); s.restartsWithOverlap("x") },
		bad:  func(s *script) { s.bootstrapThree(); s.compacts(n1, snapshot3, 1); s.restartsWithOverlap("rot") },

		fails: SetOf(LogMatching),
		first: site{LogMatching, record.Recovered, n1},
	},
	{
		name: "a restart may recover a discarded log only until the installed snapshot is durable",
		good: func(s *script) {
			s.bootstrapConflict()
			s.installs(n3, n1, conflictSnapshot, false)
			s.writesInstalled(n3, conflictSnapshot, false)
			s.crashes(n3)
			s.restartsFrom(n3, 3, 0, 4)
			s.recovers(n3, 1, 1, "")
			s.recovers(n3, 2, 2, "")
			s.recovers(n3, 3, 2, "a")
			s.recovers(n3, 4, 2, "b")
			s.installsDurably(n3, n1, conflictSnapshot, false)
			s.crashes(n3)
			s.restartsFrom(n3, 3, 0, 3)
			s.recoversSnapshot(n3, conflictSnapshot)
			s.follows(n3, 3)
		},
		bad: func(s *script) {
			s.bootstrapConflict()
			s.installsDurably(n3, n1, conflictSnapshot, false)
			s.crashes(n3)
			s.restartsFrom(n3, 3, 0, 4)
			s.recovers(n3, 1, 1, "")
			s.recovers(n3, 2, 2, "")
			s.recovers(n3, 3, 2, "a")
			s.recovers(n3, 4, 2, "b")
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Recovered, n3},
	},
	{
		name: "a recovered log starts at index 1 or follows a snapshot",
		good: func(s *script) {
			s.bootstrapThree()
			s.persistsEntry(4, 1, "z", n1)
			s.compacts(n1, snapshot3, 3)
			s.restartsWith(n1, snapshot3, specEntry{1, "z"})
		},
		bad: func(s *script) {
			s.bootstrapThree()
			s.persistsEntry(4, 1, "z", n1)
			s.compacts(n1, snapshot3, 3)
			s.crashes(n1)
			s.restartsFrom(n1, 1, n1, 4)
			s.recovers(n1, 4, 1, "z")
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Recovered, n1},
	},
}

// twoSnapshots makes n1 persist a snapshot and then a newer one.
func (s *script) twoSnapshots() {
	s.bootstrapThree()
	s.compacts(n1, snapshot{2, 1, 7}, 2)
	s.compacts(n1, snapshot3, 2)
}

// restartsWithOverlap restarts n1 with a snapshot and with the last two entries that the snapshot
// covers.
func (s *script) restartsWithOverlap(second string) {
	s.crashes(n1)
	s.restartsFrom(n1, 1, n1, 3)
	s.recoversSnapshot(n1, snapshot3)
	s.recovers(n1, 2, 1, second)
	s.recovers(n1, 3, 1, "y")
}

// restartsWithOlderLog restarts n1 from a snapshot through entry 3, with a disk whose log ends with
// entry 2.
func (s *script) restartsWithOlderLog() {
	s.bootstrapThree()
	s.compacts(n1, snapshot3, 3)
	s.restartsWith(n1, snapshot3)
	s.disks[n1].last = 2
}
