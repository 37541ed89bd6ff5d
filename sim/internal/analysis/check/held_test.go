package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// crashesHoldingAck makes n3 append x and crash while its acknowledgment waits for a disk sync.
// Then n3 restarts with x.
func (s *script) crashesHoldingAck() { s.crashesHoldingAcks(1) }

func (s *script) crashesHoldingAcks(count int) {
	s.bootstrap()
	s.persistsEntry(2, 1, "x", n1)
	s.receivesAppend(n3, n1, 1, 2, 1)
	s.appends(n3, 2, 1, "x")
	s.writesEntries(n3, 2, 1)
	for range count {
		s.holdsAck()
	}
	s.crashes(n3)
	s.restartsFrom(n3, 1, n1, 2)
	s.recovers(n3, 1, 1, "")
	s.recovers(n3, 2, 1, "x")
}

func (s *script) holdsAck() {
	s.message(record.Held, raft.AppendEntriesResponse, n3, n1, record.Record{Index: 2, EntryTerm: 1})
}

// crashesHoldingRequest makes n2 start an election in term 2 and crash while its vote request waits
// for a disk sync.
func (s *script) crashesHoldingRequest() {
	s.bootstrap()
	s.terms[n2] = 2
	s.add(record.Record{Kind: record.BecameCandidate, Server: n2})
	s.writesVote(n2, 2, n2)
	s.message(record.Held, raft.RequestVote, n2, n3, record.Record{Index: 1, EntryTerm: 1})
	s.crashes(n2)
}

// heldCases covers messages that are waiting for a disk sync when their server crashes.
var heldCases = []twinCase{
	{
		name: "an acknowledgment that was queued at a crash is sent only in response to a new request",
		good: func(s *script) {
			s.crashesHoldingAck()
			s.receivesAppend(n3, n1, 1, 2, 1)
			s.acknowledges(n3, n1, 1, 2, 1)
		},
		bad: func(s *script) { s.crashesHoldingAck(); s.acknowledges(n3, n1, 1, 2, 1) },

		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
	{
		name: "a request for other entries does not revive an acknowledgment lost in a crash",
		good: func(s *script) {
			s.crashesHoldingAck()
			s.receivesAppend(n3, n1, 1, 2, 1)
			s.acknowledges(n3, n1, 1, 2, 1)
			s.receivesAppend(n3, n1, 1, 2, 1)
			s.acknowledges(n3, n1, 1, 2, 1)
		},
		bad: func(s *script) {
			s.crashesHoldingAck()
			s.receivesAppend(n3, n1, 0, 1, 1)
			s.acknowledges(n3, n1, 1, 1, 1)
			s.acknowledges(n3, n1, 1, 2, 1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
	{
		name: "an acknowledgment lost in a crash may be sent after a sync only if it was queued again",
		good: func(s *script) {
			s.crashesHoldingAck()
			s.receivesAppend(n3, n1, 1, 2, 1)
			s.holdsAck()
			s.persists(n3)
			s.acknowledges(n3, n1, 1, 2, 1)
		},
		bad: func(s *script) {
			s.crashesHoldingAck()
			s.receivesAppend(n3, n1, 1, 2, 1)
			s.persists(n3)
			s.acknowledges(n3, n1, 1, 2, 1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
	{
		name: "queuing an acknowledgment again allows all of its duplicates that were lost in a crash",
		good: func(s *script) {
			s.crashesHoldingAcks(2)
			s.receivesAppend(n3, n1, 1, 2, 1)
			s.holdsAck()
			s.acknowledges(n3, n1, 1, 2, 1)
			s.persists(n3)
			s.acknowledges(n3, n1, 1, 2, 1)
		},
		bad: func(s *script) {
			s.crashesHoldingAcks(2)
			s.acknowledges(n3, n1, 1, 2, 1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n3},
	},
	{
		name: "a RequestVote that was queued at a crash is sent only if the election starts again",
		good: func(s *script) {
			s.crashesHoldingRequest()
			s.restartsFrom(n2, 1, n1, 1)
			s.recovers(n2, 1, 1, "")
			s.startsElection(n2, 2)
			s.requestsVote(n2, n3, 1, 1)
		},
		bad: func(s *script) {
			s.crashesHoldingRequest()
			s.restartsFrom(n2, 2, n2, 1)
			s.recovers(n2, 1, 1, "")
			s.requestsVote(n2, n3, 1, 1)
		},
		fails: SetOf(Durability),
		first: site{Durability, record.Sent, n2},
	},
}
