package check

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

var catchUpCases = []twinCase{
	{
		name: "a leader decreases nextIndex after a rejected AppendEntries",
		good: func(s *script) { s.probes(2); s.rejectsEntries(n3, n1, 2); s.sendsAppend(n1, n3, 1, 2) },
		bad:  func(s *script) { s.probes(2); s.rejectsEntries(n3, n1, 2); s.sendsAppend(n1, n3, 2, 1) },

		fails: SetOf(AppendGoesOn),
		first: site{AppendGoesOn, record.Sent, n1},
	},
	{
		// Exemption: the rejection belongs to a request that the leader has since superseded.
		name: "a leader may ignore the rejection of a superseded AppendEntries",
		good: func(s *script) {
			s.probes(2)
			s.sendsAppend(n1, n3, 1, 2)
			s.rejectsEntries(n3, n1, 2)
			s.sendsAppend(n1, n3, 2, 1)
		},
		bad: func(s *script) {
			s.probes(2)
			s.sendsAppend(n1, n3, 1, 2)
			s.rejectsEntries(n3, n1, 1)
			s.sendsAppend(n1, n3, 2, 1)
		},
		fails: SetOf(AppendGoesOn),
		first: site{AppendGoesOn, record.Sent, n1},
	},
	{
		name:  "a leader may ignore a rejection from an earlier pipeline window, even of an identical request",
		good:  func(s *script) { s.rejectsOneOfTwoWindows(1) },
		bad:   func(s *script) { s.rejectsOneOfTwoWindows(3) },
		fails: SetOf(AppendGoesOn),
		first: site{AppendGoesOn, record.Sent, n1},
	},
	{
		// Exemption: a rejection because of a stale term reveals nothing about the log. Message
		// numbers are unique only within a link.
		name: "a leader need not decrease nextIndex for a rejection sent to another leader",
		good: func(s *script) {
			s.probes(2)
			s.rejectsEntries(n3, n2, 2)
			s.rejection(record.Delivered, n3, n1, 2)
			s.sendsAppend(n1, n3, 2, 1)
		},
		bad: func(s *script) {
			s.probes(2)
			s.rejectsEntries(n3, n1, 2)
			s.rejection(record.Delivered, n3, n1, 2)
			s.sendsAppend(n1, n3, 2, 1)
		},
		fails: SetOf(AppendGoesOn),
		first: site{AppendGoesOn, record.Sent, n1},
	},
	{
		name: "a leader returns to a rejected prevLogIndex only after an acknowledgment",
		good: func(s *script) {
			s.probes(2)
			s.rejectsEntries(n3, n1, 2)
			s.sendsAppend(n1, n3, 1, 0)
			s.acceptsEntries(n3, n1, 1)
			s.sendsAppend(n1, n3, 2, 1)
		},
		bad: func(s *script) {
			s.probes(2)
			s.rejectsEntries(n3, n1, 2)
			s.sendsAppend(n1, n3, 1, 0)
			s.sendsAppend(n1, n3, 2, 1)
		},
		fails: SetOf(AppendGoesOn),
		first: site{AppendGoesOn, record.Sent, n1},
	},
	{
		name: "a leader sends missing entries to a follower that responds to its heartbeats",
		good: func(s *script) {
			s.followerLags(2)
			s.heartbeats(n1, n3, maxEmptyHeartbeats)
			s.ignoresHeartbeats(n1, n3, maxEmptyHeartbeats)
			s.heartbeatsWithBacklog(n1, n3, maxEmptyHeartbeats)
		},
		bad: func(s *script) { s.followerLags(2); s.heartbeats(n1, n3, maxEmptyHeartbeats+1) },

		fails: SetOf(AppendGoesOn),
		first: site{AppendGoesOn, record.Sent, n1},
	},
	{
		// Exemption: the sending thread or the responding thread may be stalled.
		name: "replication may pause while a thread of the leader or follower is stalled",
		good: func(s *script) {
			s.followerLags(2)
			s.stalls(n1, vtime.Second)
			s.heartbeats(n1, n3, 2*maxEmptyHeartbeats)
			s.waits(vtime.Second)
			s.stalls(n3, vtime.Second)
			s.heartbeats(n1, n3, 2*maxEmptyHeartbeats)
		},
		bad: func(s *script) {
			s.followerLags(2)
			s.stalls(n1, vtime.Second)
			s.stalls(n3, vtime.Second)
			s.waits(vtime.Second)
			s.heartbeats(n1, n3, maxEmptyHeartbeats+1)
		},

		fails: SetOf(AppendGoesOn),
		first: site{AppendGoesOn, record.Sent, n1},
	},
	{
		name: "a leader need not resend entries that a follower has appended but not yet persisted",
		good: func(s *script) {
			s.followerLags(3)
			s.appends(n3, 3, 1, "y")
			s.writesEntries(n3, 3, 1)
			s.heartbeats(n1, n3, 2*maxEmptyHeartbeats)
		},
		bad: func(s *script) { s.followerLags(3); s.heartbeats(n1, n3, maxEmptyHeartbeats+1) },

		fails: SetOf(AppendGoesOn),
		first: site{AppendGoesOn, record.Sent, n1},
	},
}

// stalls stalls a thread of a server for the given duration.
func (s *script) stalls(id raft.ServerID, duration vtime.Duration) {
	s.put(record.Record{Kind: record.Stalled, Server: id, Bound: duration})
}

// followerLags gives the leader n1 three entries, and gives n3 only the entries before index first.
// Then n1 sends n3 the last entry.
func (s *script) followerLags(first raft.Index) {
	s.bootstrap()
	for index, value := range []string{2: "x", 3: "y"} {
		if value != "" && raft.Index(index) < first {
			s.persistsEntry(raft.Index(index), 1, value, n1, n3)
		} else if value != "" {
			s.persistsEntry(raft.Index(index), 1, value, n1)
		}
	}
	s.acceptsEntries(n3, n1, first-1)
	s.commits(first-1, n1)
	s.sendsAppend(n1, n3, 2, 1)
}

// probes gives both the leader n1 and n3 three entries. Then n1 sends n3 an AppendEntries request
// whose prevLogIndex is previous.
func (s *script) probes(previous raft.Index) {
	s.bootstrap()
	s.persistsEntry(2, 1, "x", n1, n3)
	s.persistsEntry(3, 1, "y", n1, n3)
	s.sendsAppend(n1, n3, previous, uint32(3-previous))
}

// rejectsOneOfTwoWindows makes n1 send entry 3 in its messages 1 and 3, and go back in between. n3
// rejects one of them, and n1 goes on.
func (s *script) rejectsOneOfTwoWindows(number uint64) {
	s.probes(1)
	request := func(kind record.Kind, number uint64, previous raft.Index) {
		s.message(kind, raft.AppendEntries, n1, n3, record.Record{Index: previous, Count: 1, Number: number})
	}
	request(record.Sent, 1, 2)
	request(record.Sent, 2, 1)
	request(record.Sent, 3, 2)
	request(record.Delivered, number, 2)
	s.rejection(record.Sent, n3, n1, 2)
	s.rejection(record.Delivered, n3, n1, 2)
	s.sendsAppend(n1, n3, 3, 0)
}

// sendsAppend makes a leader send the count entries that follow previous.
func (s *script) sendsAppend(leader, to raft.ServerID, previous raft.Index, count uint32) {
	s.message(record.Sent, raft.AppendEntries, leader, to, record.Record{Index: previous, Count: count})
}

// heartbeats makes a leader send count heartbeats, and delivers a response before each.
func (s *script) heartbeats(leader, to raft.ServerID, count int) {
	for n := range uint64(count) {
		s.message(record.Delivered, raft.AppendEntries, leader, to, record.Record{})
		s.message(record.Sent, raft.AppendEntriesResponse, to, leader, record.Record{Number: 100 + n})
		s.message(record.Delivered, raft.AppendEntriesResponse, to, leader, record.Record{Number: 100 + n})
		s.ignoresHeartbeats(leader, to, 1)
	}
}

// heartbeatsWithBacklog is like heartbeats, but the leader is so slow that it receives only old
// responses.
func (s *script) heartbeatsWithBacklog(leader, to raft.ServerID, count int) {
	for n := range uint64(count) {
		s.message(record.Delivered, raft.AppendEntries, leader, to, record.Record{})
		s.message(record.Sent, raft.AppendEntriesResponse, to, leader, record.Record{Number: 100 + n})
		s.message(record.Delivered, raft.AppendEntriesResponse, to, leader, record.Record{Number: 1 + n})
		s.ignoresHeartbeats(leader, to, 1)
	}
}

// ignoresHeartbeats makes a leader send count heartbeats that get no response.
func (s *script) ignoresHeartbeats(leader, id raft.ServerID, count int) {
	for range count {
		s.fires(leader, raft.HeartbeatTimer)
		s.sendsAppend(leader, id, 0, 0)
	}
}

// acceptsEntries delivers a server's acknowledgment of the log through index to the leader.
func (s *script) acceptsEntries(id, leader raft.ServerID, index raft.Index) {
	s.message(record.Delivered, raft.AppendEntriesResponse, id, leader,
		record.Record{Index: index, EntryTerm: 1})
}

// rejectsEntries delivers a request for the entries after previous, and sends and delivers the
// rejection.
func (s *script) rejectsEntries(id, leader raft.ServerID, previous raft.Index) {
	s.receivesAppend(id, leader, previous, previous, 0)
	s.rejection(record.Sent, id, leader, previous)
	s.rejection(record.Delivered, id, leader, previous)
}

// rejection sends or delivers, depending on kind, a rejection of the entries after previous.
func (s *script) rejection(kind record.Kind, id, leader raft.ServerID, previous raft.Index) {
	s.add(record.Record{
		Kind: kind, Message: raft.AppendEntriesResponse, Server: id, Peer: leader, Index: previous, Number: 7,
	})
}
