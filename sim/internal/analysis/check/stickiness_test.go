package check

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/record"
)

var stickinessVerdicts = []verdict{
	{
		name: "a vote that the leader has asked for is not refused for its sake",
		good: func(s *story) { s.opens(); s.stands(n2, 2); s.asks(n2, n3, 1, 1); s.refusesVote(n3, n2) },
		bad:  func(s *story) { s.asksForElection(); s.refusesVote(n3, n2) },

		fails: SetOf(VoteLoyal),
		first: site{VoteLoyal, record.Sent, n3},
	},
	{
		name: "it may be refused for another reason",
		good: func(s *story) { s.asksForElection(); s.enters(n3, 2, raft.None); s.refusesVote(n3, n2) },
		bad:  func(s *story) { s.asksForElection(); s.refusesVote(n3, n2) },

		fails: SetOf(VoteLoyal),
		first: site{VoteLoyal, record.Sent, n3},
	},
}

// asksForElection: n1, which leads, has n2 stand, and n2 asks n3 for its vote.
func (s *story) asksForElection() {
	s.opens()
	s.handsOver(n1, n2)
	s.stands(n2, 2)
	s.asks(n2, n3, 1, 1)
}

// handsOver: a leader asks another server to stand for election.
func (s *story) handsOver(leader, to raft.ServerID) {
	s.message(record.Sent, raft.TimeoutNow, leader, to, record.Record{})
	s.message(record.Delivered, raft.TimeoutNow, leader, to, record.Record{})
}

// receivesChunk: a server is sent a part of a snapshot, and says that it has it.
func (s *story) receivesChunk(id, leader raft.ServerID) {
	s.message(record.Delivered, raft.InstallSnapshot, leader, id, record.Record{Index: 1, EntryTerm: 1})
	s.message(record.Sent, raft.InstallSnapshotResponse, id, leader, record.Record{})
}

// refusesVote: a server refuses its vote, in its own term.
func (s *story) refusesVote(id, candidate raft.ServerID) {
	s.add(record.Record{
		Kind: record.Sent, Message: raft.RequestVoteResponse, Server: id, Peer: candidate,
	})
}

// asksForPreVote: a server asks another whether that would vote for it.
func (s *story) asksForPreVote(id, of raft.ServerID) {
	s.message(record.Delivered, raft.PreVote, id, of, record.Record{})
}

// fires: a timer of a server has run out.
func (s *story) fires(id raft.ServerID, timer raft.Timer) {
	s.add(record.Record{Kind: record.TimerFired, Server: id, Number: uint64(timer)})
}

// wouldVote: a server says that it would vote for another in the next term.
func (s *story) wouldVote(id, candidate raft.ServerID) {
	s.wouldVoteAs(record.Sent, id, candidate)
}

func (s *story) wouldVoteAs(kind record.Kind, id, candidate raft.ServerID) {
	s.add(record.Record{
		Kind: kind, Message: raft.PreVoteResponse, Server: id, Peer: candidate,
		Term: s.terms[id] + 1, Success: true,
	})
}

// Who hears of a leader helps nobody to depose it, until it has heard nothing for the shortest election timeout,
// or the leader wants it so; and only a server that is asked to.
func TestStickiness(t *testing.T) {
	hears := func(s *story) {
		s.opens()
		s.hears(n3, n1, 1, 1, 1)
		s.accepts(n3, n1, 1, 1, 1)
	}
	votes := func(s *story) {
		s.stands(n2, 2)
		s.voteOf(n3, n2, 2, 1, 1)
	}
	voted := site{VoteLoyal, record.Sent, n3}
	for _, test := range []struct {
		name          string
		asked, voting raft.ServerSet
		tale          func(*story)
		want          site
	}{
		{"would vote", raft.SetOf(n3), 0, func(s *story) { hears(s); s.wouldVote(n3, n2) }, voted},
		{"need not refuse", raft.SetOf(n2), 0, func(s *story) { hears(s); s.wouldVote(n3, n2) }, site{}},
		{"hears nothing", raft.SetOf(n3), 0, func(s *story) {
			hears(s)
			s.fires(n3, raft.MinElectionTimer)
			s.wouldVote(n3, n2)
		}, site{}},
		{"said so before it heard, while its disk was busy", raft.SetOf(n3), 0, func(s *story) {
			s.opens()
			s.wouldVoteAs(record.Held, n3, n2)
			s.hears(n3, n1, 1, 1, 1)
			s.accepts(n3, n1, 1, 1, 1)
			s.wouldVote(n3, n2)
		}, site{}},
		{"says so while it hears, and its disk is busy", raft.SetOf(n3), 0, func(s *story) {
			hears(s)
			s.wouldVoteAs(record.Held, n3, n2)
		}, site{VoteLoyal, record.Held, n3}},
		{"would vote for the leader", raft.SetOf(n3), 0, func(s *story) { hears(s); s.wouldVote(n3, n1) }, site{}},
		{"votes for the leader", 0, raft.SetOf(n3), func(s *story) {
			hears(s)
			s.stands(n1, 2)
			s.voteOf(n3, n1, 2, 1, 1)
		}, site{}},
		{"has crashed", raft.SetOf(n3), 0, func(s *story) {
			hears(s)
			s.crashes(n3)
			s.gives(n3, 1, n1, 1)
			s.recovers(n3, 1, 1, "")
			s.wouldVote(n3, n2)
		}, site{}},
		{"votes", 0, raft.SetOf(n3), func(s *story) { hears(s); votes(s) }, voted},
		{"votes while the leader sends it a snapshot", 0, raft.SetOf(n3), func(s *story) {
			s.opens()
			s.receivesChunk(n3, n1)
			votes(s)
		}, voted},
		{"votes, long after it was sent a part of a snapshot", 0, raft.SetOf(n3), func(s *story) {
			s.opens()
			s.receivesChunk(n3, n1)
			s.fires(n3, raft.MinElectionTimer)
			votes(s)
		}, site{}},
		{"leads, and would vote", raft.SetOf(n1), 0, func(s *story) {
			s.opens()
			s.asksForPreVote(n2, n1)
			s.wouldVote(n1, n2)
		}, site{VoteLoyal, record.Sent, n1}},
		{"has led", raft.SetOf(n1), 0, func(s *story) {
			s.opens()
			s.enters(n1, 2, raft.None)
			s.asksForPreVote(n2, n1)
			s.wouldVote(n1, n2)
		}, site{}},
		{"leads, and votes", 0, raft.SetOf(n1), func(s *story) {
			s.opens()
			s.stands(n2, 2)
			s.voteOf(n1, n2, 2, 1, 1)
		}, site{VoteLoyal, record.Sent, n1}},
		{"votes, and need not refuse then", raft.SetOf(n3), 0, func(s *story) { hears(s); votes(s) }, site{}},
		{"votes as the leader wants", 0, raft.SetOf(n3), func(s *story) {
			hears(s)
			s.handsOver(n1, n2)
			votes(s)
		}, site{}},
		{"votes, though the leader has asked for an earlier election", 0, raft.SetOf(n3), func(s *story) {
			hears(s)
			s.handsOver(n1, n2)
			s.fires(n2, raft.ElectionTimer)
			votes(s)
		}, voted},
		{"votes, though only an earlier leader has asked for the election", 0, raft.SetOf(n3), func(s *story) {
			hears(s)
			s.follows(n2, 2)
			s.handsOver(n1, n2)
			s.stands(n2, 3)
			s.voteOf(n3, n2, 3, 1, 1)
		}, site{VoteLoyal, record.Sent, n3}},
	} {
		t.Run(test.name, func(t *testing.T) {
			var j Checker
			j.Reset(unasked.With(TransferCanWin))
			j.ExpectStickiness(test.asked, test.voting)
			records := tell(test.tale)
			observe(&j, records)
			wantFirst(t, &j, records, test.want)
		})
	}
}
