package check

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

var catchUpVerdicts = []verdict{
	{
		name: "after a refusal a leader goes back",
		good: func(s *story) { s.probes(2); s.refusesEntries(n3, n1, 2); s.sends(n1, n3, 1, 2) },
		bad:  func(s *story) { s.probes(2); s.refusesEntries(n3, n1, 2); s.sends(n1, n3, 2, 1) },

		fails: SetOf(AppendGoesOn),
		first: site{AppendGoesOn, record.Sent, n1},
	},
	{
		// Exemption: the refusal was of a request that the leader has given up since.
		name: "only its last request tells a leader anything",
		good: func(s *story) {
			s.probes(2)
			s.sends(n1, n3, 1, 2)
			s.refusesEntries(n3, n1, 2)
			s.sends(n1, n3, 2, 1)
		},
		bad: func(s *story) {
			s.probes(2)
			s.sends(n1, n3, 1, 2)
			s.refusesEntries(n3, n1, 1)
			s.sends(n1, n3, 2, 1)
		},
		fails: SetOf(AppendGoesOn),
		first: site{AppendGoesOn, record.Sent, n1},
	},
	{
		// Exemption: a refusal of an earlier term says nothing of the log. Messages on other links have the same
		// numbers.
		name: "what it refused another leader is another matter",
		good: func(s *story) {
			s.probes(2)
			s.refusesEntries(n3, n2, 2)
			s.refusal(record.Delivered, n3, n1, 2)
			s.sends(n1, n3, 2, 1)
		},
		bad: func(s *story) {
			s.probes(2)
			s.refusesEntries(n3, n1, 2)
			s.refusal(record.Delivered, n3, n1, 2)
			s.sends(n1, n3, 2, 1)
		},
		fails: SetOf(AppendGoesOn),
		first: site{AppendGoesOn, record.Sent, n1},
	},
	{
		name: "what a follower has accepted, it does not lack",
		good: func(s *story) {
			s.probes(2)
			s.refusesEntries(n3, n1, 2)
			s.sends(n1, n3, 1, 0)
			s.acceptsEntries(n3, n1, 1)
			s.sends(n1, n3, 2, 1)
		},
		bad: func(s *story) {
			s.probes(2)
			s.refusesEntries(n3, n1, 2)
			s.sends(n1, n3, 1, 0)
			s.sends(n1, n3, 2, 1)
		},
		fails: SetOf(AppendGoesOn),
		first: site{AppendGoesOn, record.Sent, n1},
	},
	{
		name: "a leader sends a follower what it lacks, as far as that answers",
		good: func(s *story) {
			s.lacks(2)
			s.beats(n1, n3, emptyMax)
			s.ignores(n1, n3, emptyMax)
			s.beatsSlowly(n1, n3, emptyMax)
		},
		bad: func(s *story) { s.lacks(2); s.beats(n1, n3, emptyMax+1) },

		fails: SetOf(AppendGoesOn),
		first: site{AppendGoesOn, record.Sent, n1},
	},
	{
		// Exemption: the thread that sends may be held, or the one that answers.
		name: "a server with a held thread may stop sending",
		good: func(s *story) {
			s.lacks(2)
			s.stalls(n1, vtime.Second)
			s.beats(n1, n3, 2*emptyMax)
			s.waits(vtime.Second)
			s.stalls(n3, vtime.Second)
			s.beats(n1, n3, 2*emptyMax)
		},
		bad: func(s *story) {
			s.lacks(2)
			s.stalls(n1, vtime.Second)
			s.stalls(n3, vtime.Second)
			s.waits(vtime.Second)
			s.beats(n1, n3, emptyMax+1)
		},

		fails: SetOf(AppendGoesOn),
		first: site{AppendGoesOn, record.Sent, n1},
	},
	{
		name: "to who lacks nothing it sends nothing but heartbeats, though the disk is slow",
		good: func(s *story) {
			s.lacks(3)
			s.appends(n3, 3, 1, "y")
			s.stores(n3, 3, 1)
			s.beats(n1, n3, 2*emptyMax)
		},
		bad: func(s *story) { s.lacks(3); s.beats(n1, n3, 2*emptyMax) },

		fails: SetOf(AppendGoesOn),
		first: site{AppendGoesOn, record.Sent, n1},
	},
}

// stalls: a thread of a server is held for so long.
func (s *story) stalls(id raft.ServerID, span vtime.Duration) {
	s.put(record.Record{Kind: record.Stalled, Server: id, Bound: span})
}

// lacks: n1 leads with three entries, of which n3 has those before an index, and is sent the last.
func (s *story) lacks(first raft.Index) {
	s.opens()
	for index, value := range []string{2: "x", 3: "y"} {
		if value != "" && raft.Index(index) < first {
			s.keeps(raft.Index(index), 1, value, n1, n3)
		} else if value != "" {
			s.keeps(raft.Index(index), 1, value, n1)
		}
	}
	s.acceptsEntries(n3, n1, first-1)
	s.sends(n1, n3, 2, 1)
}

// probes: n1 leads with three entries, which n3 had too, and sends it those after an index.
func (s *story) probes(previous raft.Index) {
	s.opens()
	s.keeps(2, 1, "x", n1, n3)
	s.keeps(3, 1, "y", n1, n3)
	s.sends(n1, n3, previous, uint32(3-previous))
}

// sends: a leader sends a server so many entries, those after an index.
func (s *story) sends(leader, to raft.ServerID, previous raft.Index, count uint32) {
	s.message(record.Sent, raft.AppendEntries, leader, to, record.Record{Index: previous, Count: count})
}

// beats: a leader sends a server so many heartbeats, which are answered.
func (s *story) beats(leader, to raft.ServerID, count int) {
	for n := range uint64(count) {
		s.message(record.Delivered, raft.AppendEntries, leader, to, record.Record{})
		s.message(record.Sent, raft.AppendEntriesResponse, to, leader, record.Record{Number: 100 + n})
		s.message(record.Delivered, raft.AppendEntriesResponse, to, leader, record.Record{Number: 100 + n})
		s.ignores(leader, to, 1)
	}
}

// beatsSlowly: likewise, but the leader is so slow that it hears only of answers from long ago.
func (s *story) beatsSlowly(leader, to raft.ServerID, count int) {
	for n := range uint64(count) {
		s.message(record.Delivered, raft.AppendEntries, leader, to, record.Record{})
		s.message(record.Sent, raft.AppendEntriesResponse, to, leader, record.Record{Number: 100 + n})
		s.message(record.Delivered, raft.AppendEntriesResponse, to, leader, record.Record{Number: 1 + n})
		s.ignores(leader, to, 1)
	}
}

// ignores: a server does not answer so many heartbeats of its leader.
func (s *story) ignores(leader, id raft.ServerID, count int) {
	for range count {
		s.fires(leader, raft.HeartbeatTimer)
		s.sends(leader, id, 0, 0)
	}
}

// acceptsEntries: a leader hears that a server has its log through an index.
func (s *story) acceptsEntries(id, leader raft.ServerID, index raft.Index) {
	s.message(record.Delivered, raft.AppendEntriesResponse, id, leader,
		record.Record{Index: index, EntryTerm: 1})
}

// refusesEntries: a server is sent the entries after an index, and refuses them, and the leader hears of it.
func (s *story) refusesEntries(id, leader raft.ServerID, previous raft.Index) {
	s.hears(id, leader, previous, previous, 0)
	s.refusal(record.Sent, id, leader, previous)
	s.refusal(record.Delivered, id, leader, previous)
}

// refusal: a refusal of the entries after an index leaves a server, or reaches the leader.
func (s *story) refusal(kind record.Kind, id, leader raft.ServerID, previous raft.Index) {
	s.add(record.Record{
		Kind: kind, Message: raft.AppendEntriesResponse, Server: id, Peer: leader, Index: previous, Number: 7,
	})
}
