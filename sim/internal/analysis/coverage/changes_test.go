package coverage

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// snapshot returns a record about a snapshot whose last entry has the given index and term 1.
func snapshot(kind record.Kind, id raft.ServerID, through raft.Index) record.Record {
	return record.Record{Kind: kind, Server: id, Index: through, EntryTerm: 1, Membership: oldConfig}
}

// snapshotMessage returns a record about an InstallSnapshot message from n1 to n2.
func snapshotMessage(kind record.Kind, through raft.Index) record.Record {
	r := snapshot(kind, 1, through)
	r.Peer = 2
	r.Number = 1
	r.Message = raft.InstallSnapshot
	r.Membership = raft.Membership{}
	return r
}

// installed returns a record in which n2 installs a snapshot. If keeps is set, n2 keeps the entries
// after it.
func installed(through raft.Index, keeps bool) record.Record {
	r := snapshot(record.SnapshotInstalled, 2, through)
	r.Peer = 1
	r.Success = keeps
	return r
}

// snapshotWritten returns a record in which n1 writes a snapshot. If keeps is set, n1 keeps its
// log.
func snapshotWritten(number uint64, through raft.Index, keeps bool) record.Record {
	r := snapshot(record.SnapshotWritten, 1, through)
	r.Number = number
	r.Success = keeps
	return r
}

var snapshotTaken = snapshot(record.SnapshotTaken, 1, 4)

var snapshotCases = []markCase{
	{SnapshotSent, three(snapshotMessage(record.Sent, 4)), three(message(record.Sent, 1))},
	{SnapshotUnneeded, three(committed(2, 4), snapshotMessage(record.Delivered, 4)),
		three(committed(2, 4), snapshotMessage(record.Delivered, 5))},
	{SnapshotUnneeded, three(installed(4, false), snapshotMessage(record.Delivered, 4)),
		three(committed(2, 4), at(record.Crashed, 2), restarted(2, 1, 0, 4), snapshotMessage(record.Delivered, 4))},
	{SnapshotUnneeded,
		three(restarted(2, 1, 0, 4), snapshot(record.SnapshotRecovered, 2, 4), snapshotMessage(record.Delivered, 4)),
		three(committed(1, 4), snapshotMessage(record.Delivered, 4))},
	{SnapshotKeptLog, three(appended(2, 5, 1), installed(4, true)), three(appended(2, 4, 1), installed(4, true))},
	{SnapshotKeptLog, three(appended(2, 5, 1), installed(4, true)), three(appended(2, 5, 1), installed(4, false))},
	{SnapshotDroppedLog, three(appended(2, 5, 1), installed(4, false)),
		three(appended(2, 5, 1), installed(4, true))},
	{SnapshotDroppedLog, three(appended(2, 5, 1), installed(4, false)),
		three(appended(2, 3, 1), installed(4, false))},

	{CrashInSnapshot, three(snapshotTaken, at(record.Crashed, 1)), three(snapshotTaken, at(record.Crashed, 2))},
	{CrashInSnapshot, three(installed(4, false), at(record.Crashed, 2)),
		three(installed(4, false), at(record.Paused, 2), at(record.Crashed, 2))}, // syncs are not recorded
	{CrashInSnapshot, three(snapshotTaken, snapshotWritten(3, 4, true), persisted(1, 2, 4), at(record.Crashed, 1)),
		three(snapshotTaken, snapshotWritten(3, 4, true), persisted(1, 3, 4), at(record.Crashed, 1))},
	{CrashInSnapshot,
		three(snapshotTaken, snapshotWritten(3, 4, true), persisted(1, 3, 4), snapshotTaken, at(record.Crashed, 1)),
		three(snapshotTaken, at(record.Paused, 1), at(record.Crashed, 1), restarted(1, 1, 0, 4),
			at(record.Crashed, 1))}, // a lost snapshot counts only once
	{CrashUnsynced, three(snapshotTaken, snapshotWritten(1, 4, true), at(record.Crashed, 1)),
		three(snapshotTaken, snapshotWritten(1, 4, true), persisted(1, 1, 4), at(record.Crashed, 1))},
	{CrashUnsynced, three(numbered(record.Compacted, 1, 1), at(record.Crashed, 1)),
		three(numbered(record.Compacted, 1, 1), persisted(1, 1, 4), at(record.Crashed, 1))},

	{RestartedUnsent, // the snapshot was durable but never acknowledged
		three(snapshotWritten(1, 4, false), numbered(record.Held, 1, 1), at(record.Crashed, 1), restarted(1, 1, 0, 4)),
		three(snapshotWritten(1, 4, false), numbered(record.Held, 1, 1), at(record.Crashed, 1), restarted(1, 1, 0, 3))},
	{VoteRefusedOlderLog, // the log consists of only a snapshot
		three(restarted(2, 2, 0, 4), snapshot(record.SnapshotRecovered, 2, 4),
			deliveredRequest(raft.RequestVote, 3, 3, 1), join(reply(raft.RequestVoteResponse, 3))),
		three(restarted(2, 2, 0, 4), snapshot(record.SnapshotRecovered, 2, 4),
			deliveredRequest(raft.RequestVote, 3, 4, 1), join(reply(raft.RequestVoteResponse, 3)))},
	{CaughtUp, three(committed(1, 10), installed(10, false), appended(2, 11, 1)),
		three(committed(1, 10), appended(2, 1, 1), installed(10, false))},
	{CommittedSeveral, three(installed(4, false), in(2, leader, 1), committed(1, 6)),
		three(installed(4, false), in(2, leader, 1), committed(1, 5))},
}

// The configurations before, during, and after a membership change.
var (
	oldConfig = raft.Membership{Voters: raft.SetOf(1, 2, 3)}
	joint     = raft.Membership{Voters: raft.SetOf(2, 3, 4), Outgoing: raft.SetOf(1, 2, 3)}
	newConfig = raft.Membership{Voters: raft.SetOf(2, 3, 4)}
)

// configured returns a record in which a server appends a configuration.
func configured(id raft.ServerID, index raft.Index, m raft.Membership) record.Record {
	r := appended(id, index, 1)
	r.Entry = raft.Configuration
	r.Membership = m
	return r
}

// restartWithConfig returns records in which a server crashes, restarts, and recovers m from its
// log.
func restartWithConfig(id raft.ServerID, index raft.Index, m raft.Membership) []record.Record {
	found := configured(id, index, m)
	found.Kind = record.Recovered
	found.Term = 0
	return []record.Record{at(record.Crashed, id), restarted(id, 1, 0, index), join(found)}
}

// voteGranted is n2's vote for n1.
var voteGranted = granted(raft.RequestVoteResponse, 2)

// afterAck returns the records of one event: an acknowledgment is delivered to n1, and the given
// record follows.
func afterAck(then record.Record) []record.Record {
	answer := record.Record{
		Kind: record.Delivered, Server: 2, Peer: 1, Number: 1, Message: raft.AppendEntriesResponse,
		Term: 1, Success: true,
	}
	return []record.Record{answer, join(then)}
}

// withLeader prefixes the given records with the start of three servers and the election of n1.
func withLeader(then ...record.Record) []record.Record {
	return append(three(in(1, leader, 1)), then...)
}

var changeCases = []markCase{
	{ChangeBegun, withLeader(configured(1, 2, joint)), withLeader(configured(2, 2, joint))},
	{ChangeBegun, withLeader(configured(1, 2, joint)), // the voters do not change
		withLeader(configured(1, 2, raft.Membership{Voters: oldConfig.Voters, Learners: raft.SetOf(4)}))},
	{ChangeDone, withLeader(configured(1, 2, joint), configured(1, 3, newConfig)),
		withLeader(configured(1, 2, joint), configured(2, 2, joint), configured(2, 3, newConfig))},
	{ChangeDone, // another leader began the change
		three(configured(2, 2, joint), in(2, leader, 2), configured(2, 4, newConfig)),
		three(in(2, leader, 2), configured(2, 4, oldConfig))},
	{ChangeDone, three(append(restartWithConfig(2, 2, joint), in(2, leader, 2), configured(2, 4, newConfig))...),
		three(append(restartWithConfig(2, 2, oldConfig), in(2, leader, 2), configured(2, 4, oldConfig))...)},
	{ChangeDone, withLeader(configured(1, 2, newConfig)), // single-step change, as in MultiPaxos
		withLeader(configured(1, 2, raft.Membership{Voters: oldConfig.Voters, Learners: raft.SetOf(4)}))},
	{ChangeRefused, three(record.Record{Kind: record.ChangeAsked, Server: 1}),
		three(record.Record{Kind: record.ChangeAsked, Server: 1, Success: true})},

	{ChangeRolledBack, three(configured(2, 2, joint), truncated(2, 1)),
		three(configured(2, 2, joint), truncated(2, 2))},
	{ChangeRolledBack, three(append(restartWithConfig(2, 2, joint), truncated(2, 1))...),
		three(append(restartWithConfig(2, 2, joint), appended(2, 3, 1), truncated(2, 2))...)},
	{ChangeRolledBack, // installing a snapshot keeps a later configuration
		three(configured(2, 5, joint), installed(4, true), truncated(2, 4)),
		three(configured(2, 5, joint), installed(4, false), appended(2, 5, 2), truncated(2, 4))},

	{ElectedJointly, three(configured(1, 2, joint), in(2, leader, 1)),
		three(configured(1, 2, joint), truncated(1, 1), in(2, leader, 1))},
	{ElectedJointly, three(configured(1, 2, joint), configured(1, 3, newConfig), truncated(1, 2), in(2, leader, 1)),
		three(configured(1, 2, joint), configured(1, 3, newConfig), in(2, leader, 1))},

	{VotedUnlisted, three(configured(2, 2, newConfig), voteGranted), three(configured(2, 2, joint), voteGranted)},
	{VotedUnlisted, three(configured(2, 2, raft.Membership{Voters: raft.SetOf(1, 3)}), voteGranted),
		three(voteGranted)},
	{VotedUnlisted, // a joining server has no configuration until a leader sends one
		[]record.Record{at(record.Started, 1), at(record.Started, 2), voteGranted},
		[]record.Record{at(record.Started, 1), at(record.Started, 2), installed(4, false), voteGranted}},

	{LeaderLeft, withLeader(append([]record.Record{configured(1, 2, newConfig)}, afterAck(in(1, follower, 1))...)...),
		withLeader(append([]record.Record{configured(1, 2, joint)}, afterAck(in(1, follower, 1))...)...)},
	{LeaderLeft, withLeader(append([]record.Record{configured(1, 2, newConfig)}, afterAck(in(1, follower, 1))...)...),
		withLeader(append([]record.Record{configured(1, 2, newConfig)},
			afterAck(in(2, follower, 1))...)...)}, // deposed
	{QuorumLost, withLeader(configured(1, 2, newConfig), in(1, follower, 1)),
		withLeader(append([]record.Record{configured(1, 2, newConfig)}, afterAck(in(1, follower, 1))...)...)},

	// Majorities are counted in the most recent leader's configuration.
	{MajorityDown, withLeader(configured(1, 2, raft.Membership{Voters: raft.SetOf(1)}), at(record.Crashed, 1)),
		withLeader(configured(1, 2, raft.Membership{Voters: raft.SetOf(1)}), at(record.Crashed, 2),
			at(record.Crashed, 3))},
	{MajorityDown, // a former leader's configuration does not count
		withLeader(configured(1, 2, raft.Membership{Voters: raft.SetOf(1)}), in(2, leader, 2),
			at(record.Crashed, 1), at(record.Crashed, 3)),
		withLeader(configured(1, 2, raft.Membership{Voters: raft.SetOf(1)}), in(2, leader, 2),
			at(record.Crashed, 1))},
	{LeaderCutOff, withLeader(append([]record.Record{configured(1, 2, raft.Membership{Voters: raft.SetOf(1, 2)})},
		lostOnSend(1, 2)...)...), withLeader(lostOnSend(1, 2)...)},
	{CoreHealed, three(at(record.Retired, 3), record.Record{Kind: record.Healed, Servers: raft.SetOf(1)}),
		three(at(record.Retired, 3), record.Record{Kind: record.Healed, Servers: raft.SetOf(1, 2)})},
	{TwoLeaders, withLeader(in(2, leader, 2)), withLeader(at(record.Retired, 1), in(2, leader, 2))},
	{ReadUnderLease, three(read(record.TakenToRead), join(read(record.Answered))),
		three(configured(1, 2, raft.Membership{Voters: raft.SetOf(1), Learners: raft.SetOf(2)}),
			read(record.TakenToRead), join(read(record.Answered)))}, // learners do not confirm reads
}
