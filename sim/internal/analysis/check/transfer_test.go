package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// transferVerdicts are of leaders that hand over.
var transferVerdicts = []verdict{
	{
		name: "a successor has a vote",
		good: func(s *story) { s.opens(); s.teachesX(); s.handsOver(n1, n2); s.stands(n2, 2) },
		bad:  func(s *story) { s.opens(); s.teachesX(); s.handsOver(n1, n4) },

		fails: SetOf(TransferCanWin),
		first: site{TransferCanWin, record.Sent, n1},
	},
	{
		name: "a successor has the whole log",
		good: func(s *story) { s.opens(); s.keeps(2, 1, "x", n1, n2); s.handsOver(n1, n2); s.stands(n2, 2) },
		bad:  func(s *story) { s.opens(); s.keeps(2, 1, "x", n1, n3); s.handsOver(n1, n2); s.stands(n2, 2) },

		fails: SetOf(TransferCanWin),
		first: site{TransferCanWin, record.Sent, n1},
	},
	{
		// Exemption: a leader that has left hands over to whoever has most.
		name: "unless the leader leads no more",
		good: func(s *story) {
			s.opens()
			s.keeps(2, 1, "x", n1, n3)
			s.follows(n1, 1)
			s.handsOver(n1, n2)
			s.stands(n2, 2)
		},
		bad: func(s *story) { s.opens(); s.keeps(2, 1, "x", n1, n3); s.handsOver(n1, n2); s.stands(n2, 2) },

		fails: SetOf(TransferCanWin),
		first: site{TransferCanWin, record.Sent, n1},
	},
	{
		name: "a successor does not ask first",
		good: func(s *story) { s.opens(); s.handsOver(n1, n2); s.stands(n2, 2) },
		bad:  func(s *story) { s.opens(); s.handsOver(n1, n2); s.wonders(n2) },

		fails: SetOf(TransferCanWin),
		first: site{TransferCanWin, record.BecamePreCandidate, n2},
	},
	{
		name: "nor does it wait",
		good: func(s *story) { s.opens(); s.handsOver(n1, n2); s.stands(n2, 2); s.fires(n2, raft.ElectionTimer) },
		bad:  func(s *story) { s.opens(); s.handsOver(n1, n2); s.fires(n2, raft.ElectionTimer) },

		fails: SetOf(TransferCanWin),
		first: site{TransferCanWin, record.TimerFired, n2},
	},
	{
		// Exemption: without its whole log a server must not stand, even if it has it again at once.
		name: "unless it lacked a part of its log when it was told",
		good: func(s *story) {
			s.lacksX()
			s.keeps(2, 1, "x", n2)
			s.handsOver(n1, n2)
			s.tellsOfLog(record.LogRegained, n2, 2, 1)
			s.fires(n2, raft.ElectionTimer)
		},
		bad: func(s *story) {
			s.lacksX()
			s.keeps(2, 1, "x", n2)
			s.tellsOfLog(record.LogRegained, n2, 2, 1)
			s.handsOver(n1, n2)
			s.fires(n2, raft.ElectionTimer)
		},
		fails: SetOf(TransferCanWin),
		first: site{TransferCanWin, record.TimerFired, n2},
	},
}

// teachesX: n4 learns, and has all that n1 and n2 have.
func (s *story) teachesX() {
	s.starts(n4)
	s.keeps(1, 1, "", n4)
	s.joins(learners, n1, n2, n4)
}
