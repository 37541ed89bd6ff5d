package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// diskVerdicts are of what a server promises, what its disk gives back, and what never falls.
var diskVerdicts = []verdict{
	{
		name: "who asks for votes has its own on disk",
		good: func(s *story) { s.opens(); s.stands(n2, 2); s.asks(n2, n3, 1, 1) },
		bad: func(s *story) {
			s.opens()
			s.terms[n2] = 2
			s.add(record.Record{Kind: record.BecameCandidate, Server: n2})
			s.saves(n2, 2, n2)
			s.asks(n2, n3, 1, 1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n2},
	},
	{
		name: "who votes has the vote on disk",
		good: func(s *story) { s.opens(); s.enters(n3, 2, n2); s.grants(n3, n2, 2) },
		bad:  func(s *story) { s.opens(); s.enters(n3, 2, raft.None); s.grants(n3, n2, 2) },

		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
	{
		// Exemption: when the held vote leaves, the disk is further: in term 3 n3 votes for nobody
		// in term 2 any more.
		name: "a vote leaves when a later term is durable",
		good: func(s *story) {
			s.opens()
			s.follows(n3, 2)
			s.saves(n3, 2, n2)
			s.holdsGrant(n3, n2, 2)
			s.enters(n3, 3, raft.None)
			s.grants(n3, n2, 2)
		},
		bad: func(s *story) {
			s.opens()
			s.follows(n3, 2)
			s.saves(n3, 2, n2)
			s.holdsGrant(n3, n2, 2)
			s.grants(n3, n2, 2)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
	{
		name: "who accepts entries has them on disk",
		good: func(s *story) { s.opens(); s.keeps(2, 1, "x", n1, n2); s.accepts(n2, n1, 1, 2, 1) },
		bad: func(s *story) {
			s.opens()
			s.keeps(2, 1, "x", n1)
			s.appends(n2, 2, 1, "x")
			s.stores(n2, 2, 1)
			s.accepts(n2, n1, 1, 2, 1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n2},
	},
	{
		name: "who accepts entries has the term on disk",
		good: func(s *story) { s.opens(); s.enters(n2, 2, raft.None); s.accepts(n2, n3, 2, 1, 1) },
		bad:  func(s *story) { s.opens(); s.follows(n2, 2); s.accepts(n2, n3, 2, 1, 1) },

		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n2},
	},
	{
		// Exemption: one sync makes the entry durable and what replaced it. For a moment it was.
		name: "an acknowledgement leaves when the entry is replaced",
		good: func(s *story) {
			s.opens()
			s.keeps(2, 1, "x", n1)
			s.appends(n3, 2, 1, "x")
			s.stores(n3, 2, 1)
			s.replacedOnN3()
		},
		bad: func(s *story) {
			s.opens()
			s.keeps(2, 1, "x", n1)
			s.appends(n3, 2, 1, "x")
			s.replacedOnN3()
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
	{
		name: "a disk gives back its log",
		good: func(s *story) {
			s.opens()
			s.keeps(2, 1, "x", n1)
			s.appends(n3, 2, 1, "x")
			s.stores(n3, 2, 1) // lost, and nobody was told that it would not be
			s.crashes(n3)
			s.gives(n3, 1, n1, 1)
			s.recovers(n3, 1, 1, "")
		},
		bad: func(s *story) {
			s.opens()
			s.keeps(2, 1, "x", n1, n3)
			s.crashes(n3)
			s.gives(n3, 1, n1, 1)
			s.recovers(n3, 1, 1, "")
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Recovered, n3},
	},
	{
		name: "a disk gives back any log at all",
		good: func(s *story) {
			s.opens()
			s.crashes(n3)
			s.gives(n3, 1, n1, 1)
			s.recovers(n3, 1, 1, "")
		},
		bad: func(s *story) { s.opens(); s.crashes(n3); s.gives(n3, 1, n1, 0) },

		fails: SetOf(Durability),
		first: site{Durability, record.Restarted, n3},
	},
	{
		name: "a disk gives back as much as it says",
		good: func(s *story) {
			s.opens()
			s.crashes(n3)
			s.gives(n3, 1, n1, 1)
			s.recovers(n3, 1, 1, "")
			s.enters(n3, 2, raft.None)
		},
		bad: func(s *story) {
			s.opens()
			s.crashes(n3)
			s.gives(n3, 1, n1, 1)
			s.follows(n3, 2)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.BecameFollower, n3},
	},
	{
		// Exemption: the server crashed before it heard of the sync.
		name: "a disk gives back more than its server knew",
		good: func(s *story) {
			s.opens()
			s.keeps(2, 1, "x", n1)
			s.appends(n3, 2, 1, "x")
			s.stores(n3, 2, 1)
			s.crashes(n3)
			s.gives(n3, 1, n1, 2)
			s.recovers(n3, 1, 1, "")
			s.recovers(n3, 2, 1, "x")
			s.accepts(n3, n1, 1, 2, 1)
		},
		bad: func(s *story) {
			s.opens()
			s.keeps(2, 1, "x", n1)
			s.crashes(n3)
			s.gives(n3, 1, n1, 2)
			s.recovers(n3, 1, 1, "")
			s.recovers(n3, 2, 1, "x")
			s.accepts(n3, n1, 1, 2, 1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Recovered, n3},
	},
	{
		// Exemption: which part of a log a write that may be durable replaced, is open.
		name: "a disk gives back a log that was replaced",
		good: func(s *story) {
			s.opens()
			s.keeps(2, 1, "x", n1, n3)
			s.replaces(n3)
			s.crashes(n3)
			s.gives(n3, 2, n2, 1)
			s.recovers(n3, 1, 1, "")
		},
		bad: func(s *story) {
			s.opens()
			s.keeps(2, 1, "x", n1, n3)
			s.crashes(n3)
			s.gives(n3, 1, n1, 1)
			s.recovers(n3, 1, 1, "")
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Recovered, n3},
	},
	{
		// Of two writes the first is durable; the second holds no entries.
		name: "a disk gives back what one of two writes made durable",
		good: func(s *story) {
			s.opens()
			s.firstOfTwo()
			s.gives(n3, 1, n1, 2)
			s.recovers(n3, 1, 1, "")
			s.recovers(n3, 2, 1, "x")
		},
		bad: func(s *story) {
			s.opens()
			s.firstOfTwo()
			s.gives(n3, 1, n1, 1)
			s.recovers(n3, 1, 1, "")
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Recovered, n3},
	},
	{
		name: "what a crash has lost does not come back",
		good: func(s *story) { s.opens(); s.losesAVote(); s.gives(n3, 1, n1, 1); s.recovers(n3, 1, 1, "") },
		bad:  func(s *story) { s.opens(); s.losesAVote(); s.gives(n3, 2, n2, 1); s.recovers(n3, 1, 1, "") },

		fails: SetOf(Durability),
		first: site{Durability, record.Restarted, n3},
	},
	{
		// What n3 has on disk nobody knows; so it may have what n1 commits.
		name: "of a log with a gap, what is durable is not judged",
		good: func(s *story) {
			s.opens()
			s.keeps(2, 1, "x", n1, n3)
			s.keeps(3, 1, "y", n1, n3)
			s.accepts(n3, n1, 1, 3, 1)
			s.commits(3, n1)
		},
		bad: func(s *story) {
			s.opens()
			s.keeps(2, 1, "x", n1)
			s.keeps(3, 1, "y", n1, n3)
			s.accepts(n3, n1, 1, 3, 1)
			s.commits(3, n1)
		},
		fails: SetOf(LogMatching),
		first: site{LogMatching, record.Appended, n3},
	},
	{
		name: "a disk gives back its term",
		good: func(s *story) {
			s.opens()
			s.follows(n3, 2)
			s.saves(n3, 2, raft.None)
			s.crashes(n3)
			s.gives(n3, 1, n1, 1)
			s.recovers(n3, 1, 1, "")
		},
		bad: func(s *story) {
			s.opens()
			s.enters(n3, 2, raft.None)
			s.crashes(n3)
			s.gives(n3, 1, n1, 1)
			s.recovers(n3, 1, 1, "")
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Restarted, n3},
	},
	{
		// Exemption: that the vote of term 2 is durable, n3 had not heard.
		name: "a disk gives back its vote",
		good: func(s *story) {
			s.opens()
			s.enters(n3, 2, raft.None)
			s.saves(n3, 2, n2)
			s.crashes(n3)
			s.gives(n3, 2, n2, 1)
			s.recovers(n3, 1, 1, "")
		},
		bad: func(s *story) {
			s.opens()
			s.enters(n3, 2, n2)
			s.crashes(n3)
			s.gives(n3, 2, raft.None, 1)
			s.recovers(n3, 1, 1, "")
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Restarted, n3},
	},
	{
		name: "a disk tells of the vote that was written",
		good: func(s *story) { s.opens(); s.enters(n3, 2, n2) },
		bad: func(s *story) {
			s.opens()
			s.follows(n3, 2)
			s.saves(n3, 2, n2)
			s.disks[n3].candidate = n1
			s.persists(n3)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Persisted, n3},
	},
	{
		name: "a disk tells of the entry that was written",
		good: func(s *story) { s.opens(); s.keeps(2, 1, "x", n1) },
		bad: func(s *story) {
			s.opens()
			s.appends(n1, 2, 1, "x")
			s.stores(n1, 2, 1)
			s.disks[n1].last = 3
			s.persists(n1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Persisted, n1},
	},
	{
		name: "a disk holds no write that was not issued",
		good: func(s *story) { s.opens(); s.saves(n1, 2, n2); s.persists(n1) },
		bad:  func(s *story) { s.opens(); s.disks[n1].number++; s.persists(n1) },

		fails: SetOf(Durability),
		first: site{Durability, record.Persisted, n1},
	},
	{
		name: "what is written is the end of the log",
		good: func(s *story) { s.opens(); s.appends(n1, 2, 1, "x"); s.stores(n1, 2, 1) },
		bad:  func(s *story) { s.opens(); s.appends(n1, 2, 1, "x"); s.stores(n1, 2, 2) },

		fails: SetOf(Durability),
		first: site{Durability, record.Written, n1},
	},
	{
		name: "what is written follows on what was",
		good: func(s *story) {
			s.opens()
			s.appendAll(2, 1, "x", n1)
			s.appendAll(3, 1, "y", n1)
			s.stores(n1, 2, 2)
		},
		bad: func(s *story) {
			s.opens()
			s.appendAll(2, 1, "x", n1)
			s.appendAll(3, 1, "y", n1)
			s.stores(n1, 3, 1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Written, n1},
	},
	{
		name: "the term does not fall in a life",
		good: func(s *story) {
			s.opens()
			s.follows(n3, 2)
			s.crashes(n3)
			s.gives(n3, 1, n1, 1)
			s.recovers(n3, 1, 1, "")
			s.follows(n3, 1)
		},
		bad: func(s *story) { s.opens(); s.follows(n3, 2); s.follows(n3, 1) },

		fails: SetOf(Monotonic),
		first: site{Monotonic, record.BecameFollower, n3},
	},
	{
		name: "the commit index does not fall in a life",
		good: func(s *story) {
			s.opens()
			s.crashes(n1)
			s.gives(n1, 1, n1, 1)
			s.recovers(n1, 1, 1, "")
			s.commits(0, n1)
		},
		bad: func(s *story) { s.opens(); s.commits(0, n1) },

		fails: SetOf(Monotonic),
		first: site{Monotonic, record.Committed, n1},
	},
	{
		name: "the applied index does not fall in a life",
		good: func(s *story) { s.openTwo(); s.applies(n1, 1, 1, "", 0); s.applies(n1, 2, 1, "x", 7) },
		bad: func(s *story) {
			s.openTwo()
			s.applies(n1, 1, 1, "", 0)
			s.applies(n1, 2, 1, "x", 7)
			s.applies(n1, 1, 1, "", 0)
		},
		fails: SetOf(Monotonic),
		first: site{Monotonic, record.Applied, n1},
	},
	{
		name: "writes are numbered in their order",
		good: func(s *story) { s.opens(); s.saves(n1, 2, n2) },
		bad:  func(s *story) { s.opens(); s.disks[n1].number--; s.saves(n1, 2, n2) },

		fails: SetOf(Monotonic),
		first: site{Monotonic, record.Written, n1},
	},
	{
		name: "what is durable stays so",
		good: func(s *story) { s.opens(); s.persists(n1) },
		bad:  func(s *story) { s.opens(); s.disks[n1].number--; s.persists(n1) },

		fails: SetOf(Monotonic),
		first: site{Monotonic, record.Persisted, n1},
	},
}
