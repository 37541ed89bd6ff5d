package coverage

import (
	"slices"
	"testing"

	"raftkv/raft"
	_ "raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// sameEvent is a placeholder event number that puts a record in the previous record's event.
const sameEvent = ^uint64(0)

// stream assigns event numbers to records. Each record starts a new event unless it is wrapped in
// join.
func stream(records ...record.Record) []record.Record {
	event := uint64(0)
	for i := range records {
		if records[i].Event != sameEvent {
			event++
		}
		records[i].Event = event
		records[i].At = max(records[i].At, vtime.Time(event))
	}
	return records
}

func at(kind record.Kind, id raft.ServerID) record.Record {
	return record.Record{Kind: kind, Server: id}
}

// in returns a record of the given kind for a server in a term.
func in(term raft.Term, kind record.Kind, id raft.ServerID) record.Record {
	return record.Record{Kind: kind, Server: id, Term: term}
}

func join(r record.Record) record.Record {
	r.Event = sameEvent
	return r
}

// appended returns a record in which a server appends an entry.
func appended(id raft.ServerID, index raft.Index, term raft.Term) record.Record {
	return record.Record{Kind: record.Appended, Server: id, Index: index, EntryTerm: term, Term: term}
}

func committed(id raft.ServerID, index raft.Index) record.Record {
	return record.Record{Kind: record.Committed, Server: id, Index: index}
}

func truncated(id raft.ServerID, index raft.Index) record.Record {
	return record.Record{Kind: record.Truncated, Server: id, Index: index}
}

// message returns a record about an AppendEntries message from n1 to n2.
func message(kind record.Kind, number uint64) record.Record {
	return record.Record{
		Kind: kind, Server: 1, Peer: 2, Number: number, Message: raft.AppendEntries, Term: 9,
	}
}

// reply returns a record in which n2 sends a rejection to n1.
func reply(what raft.MessageType, term raft.Term) record.Record {
	return record.Record{Kind: record.Sent, Server: 2, Peer: 1, Message: what, Term: term}
}

// deliveredRequest returns the delivery of a request from n1 to n2 that carries n1's last log index
// and term.
func deliveredRequest(what raft.MessageType, term raft.Term, last raft.Index, of raft.Term) record.Record {
	return record.Record{
		Kind: record.Delivered, Server: 1, Peer: 2, Number: 1, Message: what, Term: term,
		Index: last, EntryTerm: of,
	}
}

// vote returns a record about a RequestVote message from n1 to n2.
func vote(kind record.Kind) record.Record {
	return record.Record{Kind: kind, Server: 1, Peer: 2, Number: 1, Message: raft.RequestVote}
}

func lost(from, to raft.ServerID, number uint64) record.Record {
	return record.Record{Kind: record.Lost, Server: from, Peer: to, Number: number}
}

// lostOnSend returns the records of a message that is lost as it is sent.
func lostOnSend(from, to raft.ServerID) []record.Record {
	s := lost(from, to, 1)
	s.Kind = record.Sent
	return []record.Record{s, join(lost(from, to, 1))}
}

func written(id raft.ServerID, number uint64, term raft.Term, vote raft.ServerID) record.Record {
	return record.Record{Kind: record.Written, Server: id, Number: number, Term: term, Peer: vote}
}

func wroteEntry(id raft.ServerID, number uint64, index raft.Index) record.Record {
	return record.Record{Kind: record.Written, Server: id, Number: number, Index: index, Count: 1}
}

func numbered(kind record.Kind, id raft.ServerID, number uint64) record.Record {
	return record.Record{Kind: kind, Server: id, Number: number}
}

func restarted(id raft.ServerID, term raft.Term, vote raft.ServerID, last raft.Index) record.Record {
	return record.Record{Kind: record.Restarted, Server: id, Term: term, Peer: vote, Index: last}
}

func recovered(id raft.ServerID, index raft.Index, term raft.Term) record.Record {
	return record.Record{Kind: record.Recovered, Server: id, Index: index, EntryTerm: term}
}

func persisted(id raft.ServerID, number uint64, last raft.Index) record.Record {
	return record.Record{Kind: record.Persisted, Server: id, Number: number, Index: last}
}

func returned(o record.Outcome) record.Record {
	return record.Record{Kind: record.Returned, Server: 1, Client: 1, Outcome: o}
}

// three prefixes the given records with the start of three servers, the initial configuration.
func three(then ...record.Record) []record.Record {
	return append([]record.Record{
		at(record.Started, 1), join(at(record.Started, 2)), join(at(record.Started, 3)),
	}, then...)
}

const (
	follower  = record.BecameFollower
	candidate = record.BecameCandidate
	leader    = record.BecameLeader
)

// A markCase is a pair of similar record sequences. In the positive sequence, only the last record
// produces the mark. In the negative sequence, no record does.
type markCase struct {
	mark               Mark
	positive, negative []record.Record
}

var electionCases = []markCase{
	{LeaderElected, three(in(1, leader, 1)), three(in(1, candidate, 1))},
	{LeaderChanged, three(in(1, leader, 1), in(2, leader, 2)), three(in(1, leader, 1), in(2, leader, 1))},
	{LeaderReelected, three(in(1, leader, 1), in(2, leader, 2), in(3, leader, 1)),
		three(in(1, leader, 1), in(2, leader, 2), in(3, leader, 3))},
	{ElectedLate, three(in(2, leader, 2), in(1, leader, 1)), three(in(1, leader, 1), in(2, leader, 2))},
	{StoodAgain, three(in(1, candidate, 1), in(2, candidate, 1)),
		three(in(1, candidate, 1), in(2, follower, 1), in(3, candidate, 1))},
	{SplitVote, three(in(1, candidate, 1), in(1, candidate, 2), in(2, candidate, 1)),
		three(in(1, candidate, 1), in(2, candidate, 1), in(3, candidate, 1))}, // the only candidate, perhaps isolated
	{SplitVote, three(in(4, candidate, 1), in(4, candidate, 2), in(5, follower, 1), in(6, candidate, 2)),
		three(in(4, candidate, 1), in(4, candidate, 2), in(4, leader, 1), in(5, candidate, 2))}, // n1 won term 4
	{CandidateYielded, three(in(1, candidate, 1), in(1, follower, 1)), three(in(1, follower, 1))},
	{VoteRefused, three(reply(raft.RequestVoteResponse, 1)), three(reply(raft.RequestVote, 1))},
	{VoteRefusedOlderLog,
		three(appended(2, 1, 1), appended(2, 2, 1), deliveredRequest(raft.RequestVote, 2, 1, 1),
			join(reply(raft.RequestVoteResponse, 2))),
		three(appended(2, 1, 1), appended(2, 2, 1), deliveredRequest(raft.RequestVote, 2, 2, 1),
			join(reply(raft.RequestVoteResponse, 2)))}, // n2 voted for another candidate
	{VoteRefusedOlderLog,
		three(appended(2, 1, 2), deliveredRequest(raft.RequestVote, 3, 9, 1),
			join(reply(raft.RequestVoteResponse, 3))),
		three(appended(2, 1, 2), deliveredRequest(raft.RequestVote, 3, 9, 1),
			join(reply(raft.RequestVoteResponse, 4)))}, // n2's term is higher
	{LeaderDeposed, three(in(1, leader, 1), in(2, follower, 1)),
		three(in(1, leader, 1), in(1, follower, 1))},
	{DeposedUncommitted,
		three(in(1, leader, 1), appended(1, 1, 1), appended(1, 2, 1), committed(1, 1), in(2, follower, 1)),
		three(in(1, leader, 1), appended(1, 1, 1), appended(1, 2, 1), committed(1, 2), in(2, follower, 1))},
	{TwoLeaders, three(in(1, leader, 1), in(2, leader, 2)),
		three(in(1, leader, 1), at(record.Crashed, 1), in(2, leader, 2))},
	{LeaderCutOff,
		three(append([]record.Record{in(1, leader, 1)},
			append(lostOnSend(1, 2), joinAll(lostOnSend(1, 3))...)...)...),
		three(append([]record.Record{in(1, leader, 1)}, // in two events
			append(lostOnSend(1, 2), lostOnSend(1, 3)...)...)...)},
	{LeaderCutOff,
		three(append([]record.Record{in(1, leader, 1)},
			append(lostOnSend(1, 2), joinAll(lostOnSend(1, 3))...)...)...),
		three(append([]record.Record{in(1, candidate, 1)},
			append(lostOnSend(1, 2), joinAll(lostOnSend(1, 3))...)...)...)},
}

func joinAll(records []record.Record) []record.Record {
	for i := range records {
		records[i] = join(records[i])
	}
	return records
}

// laggingFollower returns records in which n1 commits some entries and n2 then appends some. The
// arguments are the last index of each.
func laggingFollower(leader, follower raft.Index) (records []record.Record) {
	records = three()
	for i := raft.Index(1); i <= leader; i++ {
		records = append(records, appended(1, i, 1))
	}
	records = append(records, committed(1, leader))
	for i := raft.Index(1); i <= follower; i++ {
		records = append(records, appended(2, i, 1))
	}
	return records
}

var logCases = []markCase{
	{LogTruncated, three(truncated(1, 0)), three(appended(1, 1, 1))},
	{TruncatedSeveral, three(appended(1, 1, 1), appended(1, 2, 1), truncated(1, 0)),
		three(appended(1, 1, 1), appended(1, 2, 1), truncated(1, 1))},
	{TruncatedOldLeader, three(in(1, leader, 1), in(2, follower, 1), truncated(1, 0)),
		three(in(1, leader, 1), at(record.Crashed, 1), restarted(1, 1, 1, 1), in(2, follower, 1),
			truncated(1, 0))},
	{AppendRefused,
		three(deliveredRequest(raft.AppendEntries, 2, 3, 1), join(reply(raft.AppendEntriesResponse, 2))),
		three(deliveredRequest(raft.AppendEntries, 2, 3, 1), join(reply(raft.AppendEntriesResponse, 3)))},
	{CaughtUp, laggingFollower(10, 10), laggingFollower(9, 9)},
	{CaughtUp, laggingFollower(10, 10), laggingFollower(10, 9)},
	{CaughtUp, // a restarted server catches up even if it missed nothing
		three(committed(1, 1), at(record.Crashed, 2), restarted(2, 1, 0, 0), appended(2, 1, 1)),
		three(committed(1, 1), appended(2, 1, 1))},
	{CommittedOlderTerm, three(appended(1, 1, 1), in(2, leader, 1), appended(1, 2, 2), committed(1, 2)),
		three(appended(1, 1, 1), committed(2, 1), in(2, leader, 1), appended(1, 2, 2), committed(1, 2))},
	{CommittedOlderTerm, three(appended(1, 1, 1), in(2, leader, 1), appended(1, 2, 2), committed(1, 2)),
		three(appended(1, 1, 1), in(2, follower, 1), appended(1, 2, 2), committed(1, 2))},
	{CommittedSeveral, three(in(1, leader, 1), committed(1, 2)), three(in(1, leader, 1), committed(1, 1))},
	{CommittedSeveral, three(in(1, leader, 1), committed(1, 2)),
		three(committed(2, 1), in(1, leader, 1), committed(1, 2))},
}

var crashCases = []markCase{
	{CrashUnsynced, three(written(1, 1, 1, 1), at(record.Crashed, 1)),
		three(written(1, 1, 1, 1), numbered(record.Persisted, 1, 1), at(record.Crashed, 1))},
	{CrashUnsynced, three(written(1, 1, 1, 1), at(record.Crashed, 1)), // a lost write counts only once
		three(written(2, 1, 1, 1), at(record.Paused, 2), at(record.Crashed, 2), restarted(2, 0, 0, 0),
			at(record.Crashed, 2))},
	{CrashUnsent,
		three(numbered(record.Held, 1, 1), persisted(1, 1, 0), at(record.Crashed, 1)),
		three(numbered(record.Held, 1, 1), at(record.Crashed, 1))},
	{CrashUnsent,
		three(numbered(record.Held, 1, 1), numbered(record.Held, 1, 1), persisted(1, 1, 0),
			join(vote(record.Sent)), at(record.Paused, 1), at(record.Crashed, 1)),
		three(numbered(record.Held, 1, 1), numbered(record.Held, 1, 1), persisted(1, 1, 0),
			join(vote(record.Sent)), at(record.Paused, 1), vote(record.Sent), at(record.Crashed, 1))},
	{RestartedUnsent,
		three(written(1, 1, 2, 1), numbered(record.Held, 1, 1), at(record.Crashed, 1), restarted(1, 2, 1, 0)),
		three(written(1, 1, 2, 1), numbered(record.Held, 1, 1), at(record.Crashed, 1), restarted(1, 1, 1, 0))},
	{RestartedUnsent,
		three(written(1, 1, 2, 1), numbered(record.Held, 1, 1), persisted(1, 1, 0),
			message(record.Sent, 1), at(record.Crashed, 1), restarted(1, 2, 1, 0)), // AppendEntries is never held
		three(written(1, 1, 2, 1), numbered(record.Held, 1, 1), persisted(1, 1, 0), vote(record.Sent),
			at(record.Crashed, 1), restarted(1, 2, 1, 0))}, // the held message was sent
	{RestartedUnsent,
		three(appended(1, 1, 2), wroteEntry(1, 1, 1), numbered(record.Held, 1, 1), at(record.Crashed, 1),
			restarted(1, 2, 1, 1)),
		three(wroteEntry(1, 1, 1), persisted(1, 1, 1), wroteEntry(1, 2, 1), numbered(record.Held, 1, 2),
			at(record.Crashed, 1), restarted(1, 2, 1, 1))}, // the recovered entry may be the older one
	{RestartedUnsynced,
		three(wroteEntry(1, 1, 1), at(record.Crashed, 1), restarted(1, 1, 0, 1)),
		three(wroteEntry(1, 1, 1), persisted(1, 1, 1), at(record.Crashed, 1), restarted(1, 1, 0, 1))},
	{RestartedUnsynced, // syncs during a pause are not recorded
		three(wroteEntry(1, 1, 1), at(record.Crashed, 1), restarted(1, 1, 0, 1)),
		three(wroteEntry(1, 1, 1), at(record.Paused, 1), at(record.Crashed, 1), restarted(1, 1, 0, 1))},
	{MajorityDown, three(at(record.Crashed, 1), at(record.Crashed, 2)),
		three(at(record.Crashed, 1), restarted(1, 0, 0, 0), at(record.Crashed, 2))},
	{AllDown, three(at(record.Crashed, 1), at(record.Crashed, 2), at(record.Crashed, 3)),
		three(at(record.Crashed, 1), at(record.Crashed, 2), at(record.Paused, 3))},
	{CoreHealed, three(record.Record{Kind: record.Healed, Servers: raft.SetOf(1, 3)}),
		three(record.Record{Kind: record.Healed, Servers: raft.SetOf(1, 2, 3)})},
	{RestartedWithLog, three(restarted(1, 1, 0, 1)), three(restarted(1, 1, 2, 0))},
	{RestartedWithVote, three(restarted(1, 1, 2, 0)), three(restarted(1, 1, 0, 1))},
	{OverdueTimer, three(at(record.Paused, 1), at(record.Resumed, 1), later(at(record.TimerFired, 1), 0)),
		three(at(record.Paused, 1), at(record.Resumed, 1), later(at(record.TimerFired, 1), 1))},
}

// later returns r with its time set to the given duration after the third event.
func later(r record.Record, by vtime.Duration) record.Record {
	r.At = vtime.Time(3).Add(by)
	return join(r)
}

var messageCases = []markCase{
	{MessageLost, three(message(record.Lost, 1)), three(message(record.Delivered, 1))},
	{LostToDown, three(at(record.Crashed, 2), message(record.Lost, 1)), three(message(record.Lost, 1))},
	{LostToDown, three(at(record.Crashed, 2), message(record.Lost, 1)),
		three(at(record.Crashed, 2), message(record.Sent, 1), join(message(record.Lost, 1)))}, // lost on sending
	{DeliveredTwice, three(message(record.Delivered, 1), message(record.Delivered, 2),
		message(record.Delivered, 1)), three(message(record.Delivered, 2), message(record.Delivered, 1))},
	{DeliveredTwice, three(message(record.Delivered, 1), message(record.Delivered, 64),
		message(record.Delivered, 1)), three(message(record.Delivered, 1), message(record.Delivered, 65),
		message(record.Delivered, 1))}, // outside linkWindow
	{Overtaken, three(message(record.Delivered, 2), message(record.Delivered, 1)),
		three(message(record.Delivered, 1), message(record.Delivered, 2), message(record.Delivered, 1))},
	{MessageFast, delayedMessage(vtime.Millisecond, 0), delayedMessage(vtime.Millisecond+1, 0)},
	{MessageFast, delayedMessage(vtime.Millisecond, 63), delayedMessage(vtime.Millisecond, 64)}, // outside linkWindow
	{MessageSlow, delayedMessage(10*vtime.Millisecond+1, 0), delayedMessage(10*vtime.Millisecond, 0)},
	{MessageSlow, delayedMessage(vtime.Second, 63), delayedMessage(vtime.Second, 64)},
	{MessageLate, delayedMessage(100*vtime.Millisecond+1, 0), delayedMessage(100*vtime.Millisecond, 0)},
	{MessageLate, delayedMessage(vtime.Second, 63), three(message(record.Delivered, 1))},
	{StaleMessage, three(in(10, follower, 2), message(record.Delivered, 1)),
		three(in(9, follower, 2), in(10, follower, 1), message(record.Delivered, 1))},
	{FromEarlierLife, three(message(record.Sent, 1), at(record.Crashed, 1), message(record.Delivered, 1)),
		three(message(record.Sent, 1), at(record.Crashed, 1), message(record.Sent, 2),
			message(record.Delivered, 2))},
	{ToLaterLife, three(message(record.Sent, 1), at(record.Crashed, 2), restarted(2, 0, 0, 0),
		message(record.Delivered, 1)),
		three(message(record.Sent, 1), at(record.Crashed, 1), message(record.Delivered, 1))},
}

// delayedMessage returns the records of a message with the given delay. The given number of other
// messages are sent while it is in flight.
func delayedMessage(delay vtime.Duration, others int) []record.Record {
	records := three(message(record.Sent, 5))
	for i := range others {
		records = append(records, message(record.Sent, uint64(6+i)))
	}
	records[3].At = 1000
	arrived := message(record.Delivered, 5)
	arrived.At = records[3].At.Add(delay)
	return append(records, arrived)
}

var requestCases = []markCase{
	{RequestOK, three(returned(record.OK)), three(returned(record.KeyExists))},
	{RequestKeyExists, three(returned(record.KeyExists)), three(returned(record.KeyMissing))},
	{RequestValueDiffers, three(returned(record.Differs)), three(returned(record.TooLong))},
	{RequestValueTooLong, three(returned(record.TooLong)), three(returned(record.Differs))},
	{RequestKeyMissing, three(returned(record.KeyMissing)), three(returned(record.OK))},
	{RequestRefused, three(returned(record.Rejected)), three(returned(record.Unknown))},
	{RequestUnknown, three(returned(record.Unknown)), three(returned(record.Rejected))},
	{RefusedByDeposed, three(in(1, leader, 1), in(2, follower, 1), at(record.Refused, 1)),
		three(in(1, leader, 1), in(2, follower, 1), at(record.Refused, 2))},
	{RefusedByDeposed, three(in(1, leader, 1), in(2, follower, 1), at(record.Refused, 1)),
		three(in(1, leader, 1), at(record.Crashed, 1), restarted(1, 1, 1, 0), at(record.Refused, 1))},
	{ProposedToOldLeader, three(in(1, leader, 1), in(2, leader, 2), at(record.Proposed, 1)),
		three(in(1, leader, 1), in(2, leader, 2), at(record.Proposed, 2))},
	{RetryRepeated, three(inSession(record.KeyExists, false)), three(inSession(record.KeyExists, true))},
	{RetryRepeated, three(inSession(record.OK, false)), three(at(record.Applied, 1))},
	{RetrySuperseded, three(inSession(record.Superseded, false)), three(inSession(record.NoSession, false))},
	{SessionGone, three(inSession(record.NoSession, false)), three(inSession(record.Superseded, false))},
}

// inSession returns a record in which n1 applies a request that belongs to a session.
func inSession(outcome record.Outcome, done bool) record.Record {
	return record.Record{Kind: record.Applied, Server: 1, Outcome: outcome, Success: done}
}

// stateCases check that the tracked state follows restarts, log changes, and messages.
var stateCases = []markCase{
	{LeaderElected, three(in(1, leader, 63)), three(in(1, leader, 64))},
	{ElectedLate, three(in(2, leader, 2), in(1, leader, 1)), three(in(2, leader, 2), in(2, leader, 1))},
	{DeposedUncommitted,
		three(committed(1, 5), at(record.Crashed, 1), restarted(1, 1, 0, 3), in(2, leader, 1), in(3, follower, 1)),
		three(in(2, leader, 1), appended(1, 1, 2), at(record.Crashed, 1), restarted(1, 2, 0, 1),
			in(3, follower, 1))},
	{VoteRefusedOlderLog,
		three(restarted(2, 2, 0, 1), recovered(2, 1, 2), deliveredRequest(raft.RequestVote, 3, 9, 1),
			join(reply(raft.RequestVoteResponse, 3))),
		three(restarted(2, 2, 0, 1), recovered(2, 1, 1), deliveredRequest(raft.RequestVote, 3, 9, 1),
			join(reply(raft.RequestVoteResponse, 3)))},
	{TruncatedSeveral, three(restarted(1, 1, 0, 3), truncated(1, 1)),
		three(restarted(1, 1, 0, 3), truncated(1, 2), truncated(1, 1))},
	{CommittedSeveral, three(in(1, leader, 1), committed(1, 2)), three(in(1, candidate, 1), committed(1, 2))},
	{CrashUnsynced, three(at(record.Paused, 1), at(record.Crashed, 1), restarted(1, 0, 0, 0),
		written(1, 1, 1, 1), at(record.Crashed, 1)),
		three(at(record.Paused, 1), written(1, 1, 1, 1), at(record.Crashed, 1))},
	{RestartedUnsent, // the held message's write survives; the next write is lost
		three(written(1, 1, 2, 1), numbered(record.Held, 1, 1), written(1, 2, 3, 2), persisted(1, 1, 0),
			at(record.Crashed, 1), restarted(1, 2, 1, 0)),
		three(written(1, 1, 2, 1), written(1, 2, 3, 2), numbered(record.Held, 1, 2), persisted(1, 1, 0),
			at(record.Crashed, 1), restarted(1, 2, 1, 0))},
	{RestartedUnsent, // a message sent in a later step is not the held one
		three(persisted(1, 1, 0), at(record.TimerFired, 1), written(1, 2, 2, 1),
			numbered(record.Held, 1, 2), vote(record.Sent), at(record.Crashed, 1), restarted(1, 2, 1, 0)),
		three(written(1, 2, 2, 1), numbered(record.Held, 1, 2), persisted(1, 2, 0), vote(record.Sent),
			at(record.TimerFired, 1), vote(record.Sent), at(record.Crashed, 1), restarted(1, 2, 1, 0))},
	{RestartedUnsent,
		three(persisted(2, 1, 0), message(record.Delivered, 1), written(2, 2, 2, 1),
			numbered(record.Held, 2, 2), reply(raft.RequestVoteResponse, 2), at(record.Crashed, 2),
			restarted(2, 2, 1, 0)),
		three(written(2, 2, 2, 1), numbered(record.Held, 2, 2), persisted(2, 2, 0),
			reply(raft.RequestVoteResponse, 2), at(record.Crashed, 2), restarted(2, 2, 1, 0))},
	{RefusedByDeposed, three(in(1, leader, 1), in(2, follower, 1), at(record.Refused, 1)),
		three(in(1, leader, 1), in(2, follower, 1), at(record.Crashed, 1), restarted(1, 2, 0, 0),
			at(record.Refused, 1))},
	{LostToDown, three(message(record.Sent, 1), at(record.Crashed, 2), message(record.Lost, 1)),
		three(at(record.Crashed, 2), restarted(2, 0, 0, 0), message(record.Lost, 1))},
	{StaleMessage, three(restarted(2, 10, 0, 0), message(record.Delivered, 1)),
		three(restarted(2, 9, 0, 0), message(record.Delivered, 1))},
	{DeliveredTwice, three(message(record.Delivered, 1), message(record.Delivered, 1)),
		three(message(record.Delivered, 1), message(record.Delivered, 2))},
	{DeliveredTwice, three(message(record.Delivered, 2), message(record.Delivered, 1),
		message(record.Delivered, 1)), three(message(record.Delivered, 2), message(record.Delivered, 1))},
	{Overtaken, three(message(record.Delivered, 64), message(record.Delivered, 1)),
		three(message(record.Delivered, 65), message(record.Delivered, 1))},
}

// TestAServerCatchesUpOnce checks that CaughtUp occurs once each time a server falls behind.
func TestAServerCatchesUpOnce(t *testing.T) {
	records := append(laggingFollower(10, 10), appended(2, 11, 1), appended(2, 12, 1))
	if indexes := indexesOf(CaughtUp, stream(records...)); len(indexes) != 1 {
		t.Errorf("it catches up at %v, want once", indexes)
	}
}

func markCases() []markCase {
	return slices.Concat(electionCases, logCases, crashCases, messageCases, requestCases,
		stateCases, preVoteCases, readCases, transferCases, snapshotCases, changeCases)
}

func TestEachMarkIsMadeByWhatItSaysAndNotByLess(t *testing.T) {
	covered := Set{}
	for i, l := range markCases() {
		covered = covered.With(l.mark)
		if indexes := indexesOf(l.mark, stream(l.positive...)); !slices.Equal(indexes, []int{len(l.positive) - 1}) {
			t.Errorf("lesson %d: %v is made at %v, want at %d", i, l.mark, indexes, len(l.positive)-1)
		}
		if indexes := indexesOf(l.mark, stream(l.negative...)); indexes != nil {
			t.Errorf("lesson %d: %v is made at %v, want nowhere", i, l.mark, indexes)
		}
	}
	for _, m := range Combinations() {
		if m < firstFaultMark && !covered.Has(m) {
			t.Errorf("no lesson teaches %v", m)
		}
	}
}

// indexesOf returns the indexes of the records that produce m.
func indexesOf(m Mark, records []record.Record) (indexes []int) {
	var w Watch
	for i := range records {
		w.Observe(&records[i])
		if set := w.Current(); set.Has(m) {
			indexes = append(indexes, i)
		}
	}
	if w.Counts()[m] != uint64(len(indexes)) {
		panic("mark: the counts and the sets differ")
	}
	return indexes
}

// TestFaultsAreMarksByVerbAndRole checks that a fault produces a mark for its verb. If the target
// is up, the fault must also produce a mark for the target's role. For crashes and pauses, the role
// mark comes with each server's Crashed or Paused record.
func TestFaultsAreMarksByVerbAndRole(t *testing.T) {
	for verb := record.Verb(1); verb < record.VerbCount; verb++ {
		for id := raft.ServerID(0); id <= 5; id++ { // each ID equals the server's role; n5 is down
			began := record.Record{Kind: record.FaultBegan, Verb: verb, Server: id, Success: true}
			want := Set{}.With(Mark(record.FaultBegan)).With(OfFault(verb))
			m := OfFaultOn(verb, raft.Role(id))
			if m != 0 && injectionKind(verb) == record.FaultBegan {
				want = want.With(m)
			}
			then := three(in(1, candidate, 2), in(1, leader, 3), in(1, preCandidate, 4),
				at(record.Crashed, 5), began)
			if got := lastMarks(then); got != want {
				t.Errorf("%v of n%d: %v, want %v", verb, id, got, want)
			}
			then[len(then)-1].Success = false
			if got := lastMarks(then); got != (Set{}.With(Mark(record.FaultBegan))) {
				t.Errorf("%v of nobody: %v", verb, got)
			}
			then[len(then)-1] = at(injectionKind(verb), id)
			if got := lastMarks(then); injectionKind(verb) != record.FaultBegan && m != 0 && !got.Has(m) {
				t.Errorf("%v at n%d is no %v", injectionKind(verb), id, m)
			}
		}
	}
	for _, test := range []struct {
		mark Mark
		name string
	}{
		{OfFault(record.Partition), "fault_partition"}, {OfFaultOn(record.Crash, raft.Leader), "crash_leader"},
		{OfFaultOn(record.ClockJump, raft.Candidate), "clock_jump_candidate"},
		{OfFaultOn(record.Pause, raft.PreCandidate), "pause_pre_candidate"},
	} {
		if test.mark.String() != test.name {
			t.Errorf("%v, want %s", test.mark, test.name)
		}
	}
	if OfFault(0) != 0 || OfFault(record.VerbCount) != 0 || OfFaultOn(record.Crash, 0) != 0 ||
		OfFaultOn(record.Crash, raft.PreCandidate+1) != 0 || OfFaultOn(record.Heal, raft.Leader) != 0 {
		t.Error("there are marks of faults that there are not")
	}
}

// lastMarks returns the marks that the last record produces.
func lastMarks(records []record.Record) Set {
	var w Watch
	for _, r := range stream(slices.Clone(records)...) {
		w.Observe(&r)
	}
	return *w.Current()
}
