package coverage

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// snapshot is something of a server's snapshot that stands for the log through an entry of term 1.
func snapshot(kind record.Kind, id raft.ServerID, through raft.Index) record.Record {
	return record.Record{Kind: kind, Server: id, Index: through, EntryTerm: 1, Membership: ofThree}
}

// sends is a snapshot, through that entry, on its way from n1 to n2.
func sends(kind record.Kind, through raft.Index) record.Record {
	r := snapshot(kind, 1, through)
	r.Peer, r.Number, r.Message, r.Membership = 2, 1, raft.InstallSnapshot, raft.Membership{}
	return r
}

// installs is a leader's snapshot that n2 takes, which keeps what follows in its log or not.
func installs(through raft.Index, keeps bool) record.Record {
	r := snapshot(record.SnapshotInstalled, 2, through)
	r.Peer, r.Success = 1, keeps
	return r
}

// writes is the write of that number, with a snapshot, which leaves the log or does not.
func writes(number uint64, through raft.Index, keeps bool) record.Record {
	r := snapshot(record.SnapshotWritten, 1, through)
	r.Number, r.Success = number, keeps
	return r
}

var taken = snapshot(record.SnapshotTaken, 1, 4)

var snapshotLessons = []lesson{
	{SnapshotSent, three(sends(record.Sent, 4)), three(message(record.Sent, 1))},
	{SnapshotUnneeded, three(committed(2, 4), sends(record.Delivered, 4)),
		three(committed(2, 4), sends(record.Delivered, 5))},
	{SnapshotUnneeded, three(installs(4, false), sends(record.Delivered, 4)),
		three(committed(2, 4), at(record.Crashed, 2), restarted(2, 1, 0, 4), sends(record.Delivered, 4))},
	{SnapshotUnneeded,
		three(restarted(2, 1, 0, 4), snapshot(record.SnapshotRecovered, 2, 4), sends(record.Delivered, 4)),
		three(committed(1, 4), sends(record.Delivered, 4))},
	{SnapshotKeptLog, three(appended(2, 5, 1), installs(4, true)), three(appended(2, 4, 1), installs(4, true))},
	{SnapshotKeptLog, three(appended(2, 5, 1), installs(4, true)), three(appended(2, 5, 1), installs(4, false))},
	{SnapshotDroppedLog, three(appended(2, 5, 1), installs(4, false)),
		three(appended(2, 5, 1), installs(4, true))},
	{SnapshotDroppedLog, three(appended(2, 5, 1), installs(4, false)),
		three(appended(2, 3, 1), installs(4, false))},

	{CrashInSnapshot, three(taken, at(record.Crashed, 1)), three(taken, at(record.Crashed, 2))},
	{CrashInSnapshot, three(installs(4, false), at(record.Crashed, 2)),
		three(installs(4, false), at(record.Paused, 2), at(record.Crashed, 2))}, // nobody told it
	{CrashInSnapshot, three(taken, writes(3, 4, true), persisted(1, 2, 4), at(record.Crashed, 1)),
		three(taken, writes(3, 4, true), persisted(1, 3, 4), at(record.Crashed, 1))},
	{CrashInSnapshot, three(taken, writes(3, 4, true), persisted(1, 3, 4), taken, at(record.Crashed, 1)),
		three(taken, at(record.Paused, 1), at(record.Crashed, 1), restarted(1, 1, 0, 4),
			at(record.Crashed, 1))}, // it is lost once
	{CrashUnsynced, three(taken, writes(1, 4, true), at(record.Crashed, 1)),
		three(taken, writes(1, 4, true), persisted(1, 1, 4), at(record.Crashed, 1))},
	{CrashUnsynced, three(numbered(record.Compacted, 1, 1), at(record.Crashed, 1)),
		three(numbered(record.Compacted, 1, 1), persisted(1, 1, 4), at(record.Crashed, 1))},

	{RestartedUnsent, // all that the snapshot stands for was durable, and nobody was told
		three(writes(1, 4, false), numbered(record.Held, 1, 1), at(record.Crashed, 1), restarted(1, 1, 0, 4)),
		three(writes(1, 4, false), numbered(record.Held, 1, 1), at(record.Crashed, 1), restarted(1, 1, 0, 3))},
	{VoteRefusedOlderLog, // a log may begin with its snapshot, and end there
		three(restarted(2, 2, 0, 4), snapshot(record.SnapshotRecovered, 2, 4),
			asks(raft.RequestVote, 3, 3, 1), join(reply(raft.RequestVoteResponse, 3))),
		three(restarted(2, 2, 0, 4), snapshot(record.SnapshotRecovered, 2, 4),
			asks(raft.RequestVote, 3, 4, 1), join(reply(raft.RequestVoteResponse, 3)))},
	{CaughtUp, three(committed(1, 10), installs(10, false), appended(2, 11, 1)),
		three(committed(1, 10), appended(2, 1, 1), installs(10, false))},
	{CommittedSeveral, three(installs(4, false), in(2, leads, 1), committed(1, 6)),
		three(installs(4, false), in(2, leads, 1), committed(1, 5))},
}

// The configurations of the lessons: the first, that on the way to another, and that other.
var (
	ofThree = raft.Membership{Voters: raft.SetOf(1, 2, 3)}
	joint   = raft.Membership{Voters: raft.SetOf(2, 3, 4), Outgoing: raft.SetOf(1, 2, 3)}
	ofOther = raft.Membership{Voters: raft.SetOf(2, 3, 4)}
)

// configured is a configuration that a server appends.
func configured(id raft.ServerID, index raft.Index, m raft.Membership) record.Record {
	r := appended(id, index, 1)
	r.Entry, r.Membership = raft.Configuration, m
	return r
}

// again is a server that restarts, and finds that configuration in its log.
func again(id raft.ServerID, index raft.Index, m raft.Membership) []record.Record {
	found := configured(id, index, m)
	found.Kind, found.Term = record.Recovered, 0
	return []record.Record{at(record.Crashed, id), restarted(id, 1, 0, index), join(found)}
}

// votes is the vote of n2 for n1.
var votes = granted(raft.RequestVoteResponse, 2)

// hears is an answer to n1 that arrives, and what it makes of that.
func hears(then record.Record) []record.Record {
	answer := record.Record{
		Kind: record.Delivered, Server: 2, Peer: 1, Number: 1, Message: raft.AppendEntriesResponse,
		Term: 1, Success: true,
	}
	return []record.Record{answer, join(then)}
}

// leading is n1, which leads, and what happens then.
func leading(then ...record.Record) []record.Record {
	return append(three(in(1, leads, 1)), then...)
}

var changeLessons = []lesson{
	{ChangeBegun, leading(configured(1, 2, joint)), leading(configured(2, 2, joint))},
	{ChangeBegun, leading(configured(1, 2, joint)), // who votes is the same
		leading(configured(1, 2, raft.Membership{Voters: ofThree.Voters, Learners: raft.SetOf(4)}))},
	{ChangeDone, leading(configured(1, 2, joint), configured(1, 3, ofOther)),
		leading(configured(1, 2, joint), configured(2, 2, joint), configured(2, 3, ofOther))},
	{ChangeDone, // whoever began the change
		three(configured(2, 2, joint), in(2, leads, 2), configured(2, 4, ofOther)),
		three(in(2, leads, 2), configured(2, 4, ofThree))},
	{ChangeDone, three(append(again(2, 2, joint), in(2, leads, 2), configured(2, 4, ofOther))...),
		three(append(again(2, 2, ofThree), in(2, leads, 2), configured(2, 4, ofThree))...)},
	{ChangeDone, leading(configured(1, 2, ofOther)), // in one step, as in MultiPaxos
		leading(configured(1, 2, raft.Membership{Voters: ofThree.Voters, Learners: raft.SetOf(4)}))},
	{ChangeRefused, three(record.Record{Kind: record.ChangeAsked, Server: 1}),
		three(record.Record{Kind: record.ChangeAsked, Server: 1, Success: true})},

	{ChangeRolledBack, three(configured(2, 2, joint), truncated(2, 1)),
		three(configured(2, 2, joint), truncated(2, 2))},
	{ChangeRolledBack, three(append(again(2, 2, joint), truncated(2, 1))...),
		three(append(again(2, 2, joint), appended(2, 3, 1), truncated(2, 2))...)},
	{ChangeRolledBack, // a snapshot leaves a configuration that follows it
		three(configured(2, 5, joint), installs(4, true), truncated(2, 4)),
		three(configured(2, 5, joint), installs(4, false), appended(2, 5, 2), truncated(2, 4))},

	{ElectedJointly, three(configured(1, 2, joint), in(2, leads, 1)),
		three(configured(1, 2, joint), truncated(1, 1), in(2, leads, 1))},
	{ElectedJointly, three(configured(1, 2, joint), configured(1, 3, ofOther), truncated(1, 2), in(2, leads, 1)),
		three(configured(1, 2, joint), configured(1, 3, ofOther), in(2, leads, 1))},

	{VotedUnlisted, three(configured(2, 2, ofOther), votes), three(configured(2, 2, joint), votes)},
	{VotedUnlisted, three(configured(2, 2, raft.Membership{Voters: raft.SetOf(1, 3)}), votes), three(votes)},
	{VotedUnlisted, // who joins knows of nobody, until a leader tells it
		[]record.Record{at(record.Started, 1), at(record.Started, 2), votes},
		[]record.Record{at(record.Started, 1), at(record.Started, 2), installs(4, false), votes}},

	{LeaderLeft, leading(append([]record.Record{configured(1, 2, ofOther)}, hears(in(1, follows, 1))...)...),
		leading(append([]record.Record{configured(1, 2, joint)}, hears(in(1, follows, 1))...)...)},
	{LeaderLeft, leading(append([]record.Record{configured(1, 2, ofOther)}, hears(in(1, follows, 1))...)...),
		leading(append([]record.Record{configured(1, 2, ofOther)}, hears(in(2, follows, 1))...)...)}, // deposed
	{QuorumLost, leading(configured(1, 2, ofOther), in(1, follows, 1)),
		leading(append([]record.Record{configured(1, 2, ofOther)}, hears(in(1, follows, 1))...)...)},

	// A majority is one of the configuration that the last leader has.
	{MajorityDown, leading(configured(1, 2, raft.Membership{Voters: raft.SetOf(1)}), at(record.Crashed, 1)),
		leading(configured(1, 2, raft.Membership{Voters: raft.SetOf(1)}), at(record.Crashed, 2),
			at(record.Crashed, 3))},
	{MajorityDown, // a change that was rolled back is none
		leading(configured(1, 2, raft.Membership{Voters: raft.SetOf(1)}), in(2, leads, 2),
			at(record.Crashed, 1), at(record.Crashed, 3)),
		leading(configured(1, 2, raft.Membership{Voters: raft.SetOf(1)}), in(2, leads, 2),
			at(record.Crashed, 1))},
	{LeaderCutOff, leading(append([]record.Record{configured(1, 2, raft.Membership{Voters: raft.SetOf(1, 2)})},
		sendsInVain(1, 2)...)...), leading(sendsInVain(1, 2)...)},
	{CoreHealed, three(at(record.Retired, 3), record.Record{Kind: record.Healed, Servers: raft.SetOf(1)}),
		three(at(record.Retired, 3), record.Record{Kind: record.Healed, Servers: raft.SetOf(1, 2)})},
	{TwoLeaders, leading(in(2, leads, 2)), leading(at(record.Retired, 1), in(2, leads, 2))},
	{ReadUnderLease, three(read(record.TakenToRead), join(read(record.Answered))),
		three(configured(1, 2, raft.Membership{Voters: raft.SetOf(1), Learners: raft.SetOf(2)}),
			read(record.TakenToRead), join(read(record.Answered)))}, // learners are not asked
}
