package coverage

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// setRole gives the server of the record a role; 0 where it is down.
func (w *Watch) setRole(r *record.Record, s *server, role raft.Role) {
	s.role, s.term = role, r.Term
	w.leaders = w.leaders.Without(r.Server)
	if role == raft.Leader {
		w.leaders = w.leaders.With(r.Server)
	}
}

func (w *Watch) onFollower(r *record.Record, s *server) {
	switch {
	case s.role == raft.Candidate:
		w.mark(CandidateYielded)
	case s.role == raft.PreCandidate:
		w.mark(PreVoteLost)
	case s.role == raft.Leader:
		w.onSteppedDown(r, s)
	}
	s.stands = false
	w.setRole(r, s, raft.Follower)
}

func (w *Watch) onSteppedDown(r *record.Record, s *server) {
	switch {
	case r.Term > s.term:
		w.mark(LeaderDeposed)
	case !w.configurationOf(s).Electors().Has(r.Server) && w.lastDelivered.event == r.Event:
		w.mark(LeaderLeft) // the answer has come that commits this configuration
	default:
		w.mark(QuorumLost)
	}
	if s.last.Index > s.commit {
		w.mark(DeposedUncommitted)
	}
	s.deposed, s.successor = true, raft.None
	s.reads.drop()
}

func (w *Watch) onCandidate(r *record.Record, s *server) {
	if s.role == raft.PreCandidate {
		w.mark(PreVoteWon)
	}
	if s.stands {
		w.mark(StoodAgain)
		if w.wasSplit(s.stood) {
			w.mark(SplitVote)
		}
	}
	s.stood, s.stands = r.Term, true
	s.toldToStand = w.lastDelivered.event == r.Event && w.lastDelivered.kind == raft.TimeoutNow
	w.setRole(r, s, raft.Candidate)
}

// wasSplit reports whether several servers stood for election in the term, and none won.
func (w *Watch) wasSplit(term raft.Term) bool {
	stood := 0
	for id := w.members.Next(raft.None); id != raft.None; id = w.members.Next(id) {
		if w.servers[id].led == term {
			return false
		}
		if w.servers[id].stood == term {
			stood++
		}
	}
	return stood > 1
}

func (w *Watch) onLeader(r *record.Record, s *server) {
	w.mark(LeaderElected)
	if w.configurationOf(s).IsJoint() {
		w.mark(ElectedJointly)
	}
	if w.elected != raft.None && w.elected != r.Server {
		w.mark(LeaderChanged)
	}
	if s.led != 0 {
		w.mark(LeaderReelected)
	}
	if r.Term < w.leaderTerm {
		w.mark(ElectedLate)
	}
	if w.leaders.Without(r.Server) != 0 {
		w.mark(TwoLeaders)
	}
	if s.toldToStand {
		w.mark(TransferDone)
	}
	s.stands, s.successor = false, raft.None
	w.elected, w.leaderTerm = r.Server, max(w.leaderTerm, r.Term)
	s.led, s.deposed, s.inherited = r.Term, false, s.last.Index
	w.setRole(r, s, raft.Leader)
}
