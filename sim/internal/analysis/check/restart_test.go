package check

import (
	"raftkv/sim/record"
)

// restartVerdicts are of disks that give back a snapshot.
var restartVerdicts = []verdict{
	{
		name: "a disk gives back its snapshot",
		good: func(s *story) { s.openThree(); s.compacts(n1, third, 3); s.restartsWith(n1, third) },
		bad: func(s *story) {
			s.openThree()
			s.takes(n1, third)
			s.puts(n1, third)
			s.persists(n1)
			s.crashes(n1)
			s.gives(n1, 1, n1, 3)
			s.recovers(n1, 1, 1, "")
			s.recovers(n1, 2, 1, "x")
			s.recovers(n1, 3, 1, "y")
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Recovered, n1},
	},
	{
		name: "a disk gives back the newest snapshot that it held",
		good: func(s *story) { s.twoSnapshots(); s.restartsWith(n1, third) },
		bad: func(s *story) {
			s.twoSnapshots()
			s.restartsWith(n1, snapshot{2, 1, 7}, slot{1, "y"})
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Recovered, n1},
	},
	{
		// Exemption: it crashed before it heard of the sync, or the sync was never done.
		name: "a disk may or may not give back what was being written",
		good: func(s *story) {
			s.openThree()
			s.takes(n1, third)
			s.puts(n1, third)
			s.restartsWith(n1, third)
			s.takes(n2, third)
			s.puts(n2, third)
			s.crashes(n2)
			s.gives(n2, 1, n1, 3)
			s.recovers(n2, 1, 1, "")
			s.recovers(n2, 2, 1, "x")
			s.recovers(n2, 3, 1, "y")
		},
		bad: func(s *story) {
			s.openThree()
			s.takes(n1, third)
			s.restartsWith(n1, third)
			s.follows(n1, 1)
		},

		fails: SetOf(Durability),
		first: site{Durability, record.BecameFollower, n1},
	},
	{
		name: "a disk gives back what follows the snapshot",
		good: func(s *story) {
			s.openThree()
			s.keeps(4, 1, "z", n1)
			s.compacts(n1, third, 3)
			s.restartsWith(n1, third, slot{1, "z"})
		},
		bad: func(s *story) {
			s.openThree()
			s.keeps(4, 1, "z", n1)
			s.compacts(n1, third, 3)
			s.restartsWith(n1, third)
			s.follows(n1, 2)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.BecameFollower, n1},
	},
	{
		name: "a disk gives back some entries that the snapshot stands for",
		good: func(s *story) { s.openThree(); s.compacts(n1, third, 1); s.trails("x") },
		bad:  func(s *story) { s.openThree(); s.compacts(n1, third, 1); s.trails("rot") },

		fails: SetOf(LogMatching),
		first: site{LogMatching, record.Recovered, n1},
	},
	{
		name: "a disk gives back what a snapshot did away with, or the snapshot",
		good: func(s *story) {
			s.openRivals()
			s.installs(n3, n1, rivals, false)
			s.putsInstalled(n3, rivals, false)
			s.crashes(n3)
			s.gives(n3, 3, 0, 4)
			s.recovers(n3, 1, 1, "")
			s.recovers(n3, 2, 2, "")
			s.recovers(n3, 3, 2, "a")
			s.recovers(n3, 4, 2, "b")
			s.takesOver(n3, n1, rivals, false)
			s.crashes(n3)
			s.gives(n3, 3, 0, 3)
			s.givesSnapshot(n3, rivals)
			s.follows(n3, 3)
		},
		bad: func(s *story) {
			s.openRivals()
			s.takesOver(n3, n1, rivals, false)
			s.crashes(n3)
			s.gives(n3, 3, 0, 4)
			s.recovers(n3, 1, 1, "")
			s.recovers(n3, 2, 2, "")
			s.recovers(n3, 3, 2, "a")
			s.recovers(n3, 4, 2, "b")
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Recovered, n3},
	},
	{
		name: "before the first entry that a disk gives back there is nothing, or a snapshot",
		good: func(s *story) {
			s.openThree()
			s.keeps(4, 1, "z", n1)
			s.compacts(n1, third, 3)
			s.restartsWith(n1, third, slot{1, "z"})
		},
		bad: func(s *story) {
			s.openThree()
			s.keeps(4, 1, "z", n1)
			s.compacts(n1, third, 3)
			s.crashes(n1)
			s.gives(n1, 1, n1, 4)
			s.recovers(n1, 4, 1, "z")
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Recovered, n1},
	},
}

// twoSnapshots: n1 has a snapshot on disk, and then a newer one.
func (s *story) twoSnapshots() {
	s.openThree()
	s.compacts(n1, snapshot{2, 1, 7}, 2)
	s.compacts(n1, third, 2)
}

// trails: n1 starts with a snapshot, and with the last two entries that it stands for.
func (s *story) trails(second string) {
	s.crashes(n1)
	s.gives(n1, 1, n1, 3)
	s.givesSnapshot(n1, third)
	s.recovers(n1, 2, 1, second)
	s.recovers(n1, 3, 1, "y")
}
