package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// diskCases covers the durability of promises, recovery from disk, and monotonic state.
var diskCases = []twinCase{
	{
		name: "a candidate persists its own vote before it requests votes",
		good: func(s *script) { s.bootstrap(); s.startsElection(n2, 2); s.requestsVote(n2, n3, 1, 1) },
		bad: func(s *script) {
			s.bootstrap()
			s.terms[n2] = 2
			s.add(record.Record{Kind: record.BecameCandidate, Server: n2})
			s.writesVote(n2, 2, n2)
			s.requestsVote(n2, n3, 1, 1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n2},
	},
	{
		name: "a server persists its vote before it sends it",
		good: func(s *script) { s.bootstrap(); s.entersTerm(n3, 2, n2); s.sendsVote(n3, n2, 2) },
		bad:  func(s *script) { s.bootstrap(); s.entersTerm(n3, 2, raft.None); s.sendsVote(n3, n2, 2) },

		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
	{
		// Exemption: when the held vote is sent, term 3 is already durable, so n3 cannot vote again
		// in term 2.
		name: "a queued vote may be sent once a later term is durable",
		good: func(s *script) {
			s.bootstrap()
			s.follows(n3, 2)
			s.writesVote(n3, 2, n2)
			s.holdsVote(n3, n2, 2)
			s.entersTerm(n3, 3, raft.None)
			s.sendsVote(n3, n2, 2)
		},
		bad: func(s *script) {
			s.bootstrap()
			s.follows(n3, 2)
			s.writesVote(n3, 2, n2)
			s.holdsVote(n3, n2, 2)
			s.sendsVote(n3, n2, 2)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
	{
		name: "a follower persists entries before it acknowledges them",
		good: func(s *script) { s.bootstrap(); s.persistsEntry(2, 1, "x", n1, n2); s.acknowledges(n2, n1, 1, 2, 1) },
		bad: func(s *script) {
			s.bootstrap()
			s.persistsEntry(2, 1, "x", n1)
			s.appends(n2, 2, 1, "x")
			s.writesEntries(n2, 2, 1)
			s.acknowledges(n2, n1, 1, 2, 1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n2},
	},
	{
		name: "a follower persists its term before it acknowledges entries",
		good: func(s *script) { s.bootstrap(); s.entersTerm(n2, 2, raft.None); s.acknowledges(n2, n3, 2, 1, 1) },
		bad:  func(s *script) { s.bootstrap(); s.follows(n2, 2); s.acknowledges(n2, n3, 2, 1, 1) },

		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n2},
	},
	{
		// Exemption: one sync covers both the entry and its replacement, so the entry was briefly
		// durable.
		name: "a replaced entry may be acknowledged only if it was written to disk",
		good: func(s *script) {
			s.bootstrap()
			s.persistsEntry(2, 1, "x", n1)
			s.appends(n3, 2, 1, "x")
			s.writesEntries(n3, 2, 1)
			s.acknowledgesReplaced()
		},
		bad: func(s *script) {
			s.bootstrap()
			s.persistsEntry(2, 1, "x", n1)
			s.appends(n3, 2, 1, "x")
			s.acknowledgesReplaced()
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
	{
		name: "a restart recovers every durable entry",
		good: func(s *script) {
			s.bootstrap()
			s.persistsEntry(2, 1, "x", n1)
			s.appends(n3, 2, 1, "x")
			s.writesEntries(n3, 2, 1) // may be lost, because it was never reported as durable
			s.crashes(n3)
			s.restartsFrom(n3, 1, n1, 1)
			s.recovers(n3, 1, 1, "")
		},
		bad: func(s *script) {
			s.bootstrap()
			s.persistsEntry(2, 1, "x", n1, n3)
			s.crashes(n3)
			s.restartsFrom(n3, 1, n1, 1)
			s.recovers(n3, 1, 1, "")
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Recovered, n3},
	},
	{
		name: "a server with durable entries does not restart with an empty log",
		good: func(s *script) {
			s.bootstrap()
			s.crashes(n3)
			s.restartsFrom(n3, 1, n1, 1)
			s.recovers(n3, 1, 1, "")
		},
		bad: func(s *script) { s.bootstrap(); s.crashes(n3); s.restartsFrom(n3, 1, n1, 0) },

		fails: SetOf(Durability),
		first: site{Durability, record.Restarted, n3},
	},
	{
		name: "a restart recovers entries through the last index that it reports",
		good: func(s *script) {
			s.bootstrap()
			s.crashes(n3)
			s.restartsFrom(n3, 1, n1, 1)
			s.recovers(n3, 1, 1, "")
			s.entersTerm(n3, 2, raft.None)
		},
		bad: func(s *script) {
			s.bootstrap()
			s.crashes(n3)
			s.restartsFrom(n3, 1, n1, 1)
			s.follows(n3, 2)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.BecameFollower, n3},
	},
	{
		// Exemption: the server crashed before it was notified of the sync.
		name: "a restart may recover an entry that was written but not yet reported as durable",
		good: func(s *script) {
			s.bootstrap()
			s.persistsEntry(2, 1, "x", n1)
			s.appends(n3, 2, 1, "x")
			s.writesEntries(n3, 2, 1)
			s.crashes(n3)
			s.restartsFrom(n3, 1, n1, 2)
			s.recovers(n3, 1, 1, "")
			s.recovers(n3, 2, 1, "x")
			s.acknowledges(n3, n1, 1, 2, 1)
		},
		bad: func(s *script) {
			s.bootstrap()
			s.persistsEntry(2, 1, "x", n1)
			s.crashes(n3)
			s.restartsFrom(n3, 1, n1, 2)
			s.recovers(n3, 1, 1, "")
			s.recovers(n3, 2, 1, "x")
			s.acknowledges(n3, n1, 1, 2, 1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Recovered, n3},
	},
	{
		// If a write that replaces entries is pending at a crash, the disk may keep the old entries
		// or lose them. Neither is a violation.
		name: "a restart may lose a durable entry only if a pending write replaces it",
		good: func(s *script) {
			s.bootstrap()
			s.persistsEntry(2, 1, "x", n1, n3)
			s.replacesEntry(n3)
			s.crashes(n3)
			s.restartsFrom(n3, 2, n2, 1)
			s.recovers(n3, 1, 1, "")
		},
		bad: func(s *script) {
			s.bootstrap()
			s.persistsEntry(2, 1, "x", n1, n3)
			s.crashes(n3)
			s.restartsFrom(n3, 1, n1, 1)
			s.recovers(n3, 1, 1, "")
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Recovered, n3},
	},
	{
		// The first of two writes is durable. The second contains no entries.
		name: "a restart recovers a durable write even if the next write was pending",
		good: func(s *script) {
			s.bootstrap()
			s.crashesBetweenWrites()
			s.restartsFrom(n3, 1, n1, 2)
			s.recovers(n3, 1, 1, "")
			s.recovers(n3, 2, 1, "x")
		},
		bad: func(s *script) {
			s.bootstrap()
			s.crashesBetweenWrites()
			s.restartsFrom(n3, 1, n1, 1)
			s.recovers(n3, 1, 1, "")
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Recovered, n3},
	},
	{
		name: "a vote lost in a crash does not reappear at a later restart",
		good: func(s *script) { s.bootstrap(); s.losesVote(); s.restartsFrom(n3, 1, n1, 1); s.recovers(n3, 1, 1, "") },
		bad:  func(s *script) { s.bootstrap(); s.losesVote(); s.restartsFrom(n3, 2, n2, 1); s.recovers(n3, 1, 1, "") },

		fails: SetOf(Durability),
		first: site{Durability, record.Restarted, n3},
	},
	{
		// The on-disk log of n3 is unknown, so it may contain the entry that n1 commits.
		name: "a log with a gap is not checked for durability",
		good: func(s *script) {
			s.bootstrap()
			s.persistsEntry(2, 1, "x", n1, n3)
			s.persistsEntry(3, 1, "y", n1, n3)
			s.acknowledges(n3, n1, 1, 3, 1)
			s.commits(3, n1)
		},
		bad: func(s *script) {
			s.bootstrap()
			s.persistsEntry(2, 1, "x", n1)
			s.persistsEntry(3, 1, "y", n1, n3)
			s.acknowledges(n3, n1, 1, 3, 1)
			s.commits(3, n1)
		},
		fails: SetOf(LogMatching),
		first: site{LogMatching, record.Appended, n3},
	},
	{
		name: "a restart recovers the durable currentTerm",
		good: func(s *script) {
			s.bootstrap()
			s.follows(n3, 2)
			s.writesVote(n3, 2, raft.None)
			s.crashes(n3)
			s.restartsFrom(n3, 1, n1, 1)
			s.recovers(n3, 1, 1, "")
		},
		bad: func(s *script) {
			s.bootstrap()
			s.entersTerm(n3, 2, raft.None)
			s.crashes(n3)
			s.restartsFrom(n3, 1, n1, 1)
			s.recovers(n3, 1, 1, "")
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Restarted, n3},
	},
	{
		// Exemption: the vote of term 2 became durable, although n3 was not notified.
		name: "a restart recovers the durable votedFor",
		good: func(s *script) {
			s.bootstrap()
			s.entersTerm(n3, 2, raft.None)
			s.writesVote(n3, 2, n2)
			s.crashes(n3)
			s.restartsFrom(n3, 2, n2, 1)
			s.recovers(n3, 1, 1, "")
		},
		bad: func(s *script) {
			s.bootstrap()
			s.entersTerm(n3, 2, n2)
			s.crashes(n3)
			s.restartsFrom(n3, 2, raft.None, 1)
			s.recovers(n3, 1, 1, "")
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Restarted, n3},
	},
	{
		name: "a disk sync reports the vote that was written",
		good: func(s *script) { s.bootstrap(); s.entersTerm(n3, 2, n2) },
		bad: func(s *script) {
			s.bootstrap()
			s.follows(n3, 2)
			s.writesVote(n3, 2, n2)
			s.disks[n3].candidate = n1
			s.persists(n3)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Persisted, n3},
	},
	{
		name: "a disk sync reports the index of the last entry written",
		good: func(s *script) { s.bootstrap(); s.persistsEntry(2, 1, "x", n1) },
		bad: func(s *script) {
			s.bootstrap()
			s.appends(n1, 2, 1, "x")
			s.writesEntries(n1, 2, 1)
			s.disks[n1].last = 3
			s.persists(n1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Persisted, n1},
	},
	{
		name: "a disk holds no write that was not issued",
		good: func(s *script) { s.bootstrap(); s.writesVote(n1, 2, n2); s.persists(n1) },
		bad:  func(s *script) { s.bootstrap(); s.disks[n1].number++; s.persists(n1) },

		fails: SetOf(Durability),
		first: site{Durability, record.Persisted, n1},
	},
	{
		name: "a write does not extend beyond the end of the log",
		good: func(s *script) { s.bootstrap(); s.appends(n1, 2, 1, "x"); s.writesEntries(n1, 2, 1) },
		bad:  func(s *script) { s.bootstrap(); s.appends(n1, 2, 1, "x"); s.writesEntries(n1, 2, 2) },

		fails: SetOf(Durability),
		first: site{Durability, record.Written, n1},
	},
	{
		name: "a write leaves no gap in the log on disk",
		good: func(s *script) {
			s.bootstrap()
			s.appendAll(2, 1, "x", n1)
			s.appendAll(3, 1, "y", n1)
			s.writesEntries(n1, 2, 2)
		},
		bad: func(s *script) {
			s.bootstrap()
			s.appendAll(2, 1, "x", n1)
			s.appendAll(3, 1, "y", n1)
			s.writesEntries(n1, 3, 1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Written, n1},
	},
	{
		name: "currentTerm never decreases between restarts",
		good: func(s *script) {
			s.bootstrap()
			s.follows(n3, 2)
			s.crashes(n3)
			s.restartsFrom(n3, 1, n1, 1)
			s.recovers(n3, 1, 1, "")
			s.follows(n3, 1)
		},
		bad: func(s *script) { s.bootstrap(); s.follows(n3, 2); s.follows(n3, 1) },

		fails: SetOf(Monotonic),
		first: site{Monotonic, record.BecameFollower, n3},
	},
	{
		name: "commitIndex never decreases between restarts",
		good: func(s *script) {
			s.bootstrap()
			s.crashes(n1)
			s.restartsFrom(n1, 1, n1, 1)
			s.recovers(n1, 1, 1, "")
			s.commits(0, n1)
		},
		bad: func(s *script) { s.bootstrap(); s.commits(0, n1) },

		fails: SetOf(Monotonic),
		first: site{Monotonic, record.Committed, n1},
	},
	{
		name: "lastApplied never decreases between restarts",
		good: func(s *script) { s.bootstrapTwo(); s.applies(n1, 1, 1, "", 0); s.applies(n1, 2, 1, "x", 7) },
		bad: func(s *script) {
			s.bootstrapTwo()
			s.applies(n1, 1, 1, "", 0)
			s.applies(n1, 2, 1, "x", 7)
			s.applies(n1, 1, 1, "", 0)
		},
		fails: SetOf(Monotonic),
		first: site{Monotonic, record.Applied, n1},
	},
	{
		name: "writes have increasing sequence numbers",
		good: func(s *script) { s.bootstrap(); s.writesVote(n1, 2, n2) },
		bad:  func(s *script) { s.bootstrap(); s.disks[n1].number--; s.writesVote(n1, 2, n2) },

		fails: SetOf(Monotonic),
		first: site{Monotonic, record.Written, n1},
	},
	{
		name: "the sequence number of the last durable write never decreases",
		good: func(s *script) { s.bootstrap(); s.persists(n1) },
		bad:  func(s *script) { s.bootstrap(); s.disks[n1].number--; s.persists(n1) },

		fails: SetOf(Monotonic),
		first: site{Monotonic, record.Persisted, n1},
	},
}
