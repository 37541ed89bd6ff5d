package coverage

import (
	"raftkv/raft"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/record"
)

const preCandidate = record.BecamePreCandidate

// timer returns a record in which a timer of n1 fires.
func timer(t raft.Timer) record.Record {
	return record.Record{Kind: record.TimerFired, Server: 1, Number: uint64(t)}
}

// transferElection returns records in which n2 receives TimeoutNow from n1 and starts an election.
func transferElection(term raft.Term) []record.Record {
	return []record.Record{
		deliveredRequest(raft.TimeoutNow, term-1, 0, 0), join(in(term, candidate, 2)),
	}
}

var preVoteCases = []markCase{
	{VoteRefusedLoyal,
		three(in(3, follower, 2), deliveredRequest(raft.RequestVote, 4, 9, 1),
			join(reply(raft.RequestVoteResponse, 3))),
		three(in(3, follower, 2), deliveredRequest(raft.RequestVote, 3, 9, 1),
			join(reply(raft.RequestVoteResponse, 3)))}, // n2 voted for another candidate
	{VoteRefusedLoyal,
		three(deliveredRequest(raft.RequestVote, 4, 9, 1), join(reply(raft.RequestVoteResponse, 3))),
		three(deliveredRequest(raft.RequestVote, 4, 9, 1),
			reply(raft.RequestVoteResponse, 3))}, // the reply is to another request
	{PreVoteRefused, three(reply(raft.PreVoteResponse, 1)), three(granted(raft.PreVoteResponse, 1))},
	{PreVoteRefusedLoyal,
		three(appended(2, 1, 1), deliveredRequest(raft.PreVote, 2, 1, 1), join(reply(raft.PreVoteResponse, 1))),
		three(appended(2, 1, 1), deliveredRequest(raft.PreVote, 2, 0, 0), join(reply(raft.PreVoteResponse, 1)))},
	{PreVoteRefusedLoyal,
		three(deliveredRequest(raft.PreVote, 2, 1, 1), join(reply(raft.PreVoteResponse, 1))),
		three(deliveredRequest(raft.PreVote, 2, 1, 1), join(reply(raft.PreVoteResponse, 2)))}, // n2's term is higher
	{PreVoteWon, three(in(1, preCandidate, 1), in(2, candidate, 1)),
		three(in(1, preCandidate, 1), in(1, follower, 1), in(2, candidate, 1))}, // as after TimeoutNow
	{PreVoteLost, three(in(1, preCandidate, 1), in(2, follower, 1)),
		three(in(1, preCandidate, 1), in(2, candidate, 1), in(2, follower, 1))},
	{AskedAgain, three(in(1, preCandidate, 1), timer(raft.ElectionTimer)),
		three(in(1, preCandidate, 1), timer(raft.HeartbeatTimer))},
	{AskedAgain, three(in(1, preCandidate, 1), timer(raft.ElectionTimer)),
		three(in(1, candidate, 1), timer(raft.ElectionTimer))},
	{QuorumLost, three(in(1, leader, 1), in(1, follower, 1)), three(in(1, leader, 1), in(2, follower, 1))},

	// Starting a pre-vote does not conclude the server's previous election.
	{StoodAgain, three(in(1, candidate, 1), in(1, preCandidate, 1), in(2, candidate, 1)),
		three(in(1, candidate, 1), in(1, follower, 1), in(1, preCandidate, 1), in(2, candidate, 1))},
	{SplitVote, three(in(1, candidate, 1), in(1, candidate, 2), in(1, preCandidate, 1), in(2, candidate, 1)),
		three(in(1, candidate, 1), in(1, leader, 2), in(1, preCandidate, 1), in(2, candidate, 1))},
	{StoodAgain, three(in(1, candidate, 1), in(2, candidate, 1)),
		three(in(1, candidate, 1), at(record.Crashed, 1), restarted(1, 1, 1, 0), in(2, candidate, 1))},
	{DeposedUncommitted, three(in(1, leader, 1), appended(1, 1, 1), in(1, follower, 1)),
		three(in(1, leader, 1), appended(1, 1, 1), committed(1, 1), in(1, follower, 1))},
}

// granted returns a successful reply from n2 to n1.
func granted(what raft.MessageType, term raft.Term) record.Record {
	r := reply(what, term)
	r.Success = true
	return r
}

// read returns a record about a request to n1 that bypasses the log.
func read(kind record.Kind) record.Record {
	return record.Record{Kind: kind, Server: 1, Client: 1, Index: 7}
}

// heartbeatAck is n2's response to n1's heartbeat.
var heartbeatAck = record.Record{
	Kind: record.Delivered, Server: 2, Peer: 1, Number: 1, Message: raft.AppendEntriesResponse,
	Success: true,
}

func refused(why raft.Refusal) record.Record {
	return record.Record{Kind: record.Refused, Server: 1, Client: 1, Number: 3, Text: frozen.Refusal(why)}
}

var readCases = []markCase{
	{ReadAnswered, three(read(record.Answered)),
		three(record.Record{Kind: record.Answered, Server: 1, Client: 1, Index: 7, EntryTerm: 1})},
	{ReadAfterRound, three(read(record.TakenToRead), heartbeatAck, join(read(record.Answered))),
		three(read(record.TakenToRead), read(record.Answered))}, // served later, but not upon a response
	{ReadAfterRound, three(read(record.TakenToRead), heartbeatAck, join(read(record.Answered))),
		three(read(record.TakenToRead), join(read(record.Answered)))},
	{ReadUnderLease, three(read(record.TakenToRead), join(read(record.Answered))),
		three(read(record.TakenToRead), heartbeatAck, join(read(record.Answered)))},
	{ReadUnderLease, three(read(record.TakenToRead), join(read(record.Answered))),
		[]record.Record{at(record.Started, 1), read(record.TakenToRead),
			join(read(record.Answered))}}, // a single server needs no confirmation
	{ReadDropped,
		three(in(1, leader, 1), read(record.TakenToRead), in(1, follower, 1), refused(raft.NotLeader)),
		three(in(1, leader, 1), read(record.TakenToRead), heartbeatAck, join(read(record.Answered)),
			in(1, follower, 1), refused(raft.NotLeader))},
	{ReadDropped,
		three(in(1, leader, 1), read(record.TakenToRead), in(1, follower, 1), refused(raft.NotLeader)),
		three(in(1, leader, 1), read(record.TakenToRead), at(record.Crashed, 1), restarted(1, 1, 1, 0),
			in(2, leader, 1), in(2, follower, 1), refused(raft.NotLeader))},
	{RefusedTransferring, three(refused(raft.Transferring)), three(refused(raft.NotLeader))},
	{RefusedTooMany, three(refused(raft.TooManyProposals)), three(refused(raft.Transferring))},
}

// transferAsked returns a record in which n1 is asked to transfer leadership to n2.
func transferAsked(success bool) record.Record {
	return record.Record{Kind: record.TransferAsked, Server: 1, Peer: 2, Success: success}
}

var transferCases = []markCase{
	{HandedOver, three(record.Record{Kind: record.Sent, Server: 1, Peer: 2, Message: raft.TimeoutNow}),
		three(message(record.Sent, 1))},
	{TransferDone, three(append(transferElection(2), in(2, leader, 2))...),
		three(append(transferElection(2), in(3, candidate, 2), in(3, leader, 2))...)}, // n2 wins a later election
	{TransferDone, three(append(transferElection(2), in(2, leader, 2))...),
		three(deliveredRequest(raft.TimeoutNow, 1, 0, 0), in(2, candidate, 2), in(2, leader, 2))},
	{TransferDone, three(append(transferElection(2), in(2, leader, 2))...),
		three(deliveredRequest(raft.PreVoteResponse, 2, 0, 0), join(in(2, candidate, 2)), in(2, leader, 2))},
	{TransferAborted, three(in(1, leader, 1), transferAsked(true), timer(raft.TransferTimer)),
		three(in(1, leader, 1), transferAsked(false), timer(raft.TransferTimer))},
	{TransferAborted, three(in(1, leader, 1), transferAsked(true), timer(raft.TransferTimer)),
		three(in(1, leader, 1), transferAsked(true), in(2, follower, 1), in(3, leader, 1),
			timer(raft.TransferTimer))}, // the timer belongs to an earlier term
	{TransferAborted, three(in(1, leader, 1), transferAsked(true), timer(raft.TransferTimer)),
		three(in(1, leader, 1), transferAsked(true), timer(raft.HeartbeatTimer))},
	{TransferRefused, three(transferAsked(false)), three(transferAsked(true))},
}
