package tracker

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// Server is the state of one server. While it is down, Term, Vote, Log and Durable are the ones of
// its last life: only a restart shows what the disk has kept of them.
type Server struct {
	State  State
	Role   raft.Role // 0 while it is down
	Term   raft.Term
	Vote   raft.ServerID  // in Term
	Leader raft.ServerID  // of Term, as far as it knows
	Votes  raft.ServerSet // of a candidate, or those that a pre-candidate would have
	asked  raft.Term      // of a pre-candidate: the one that it would stand in

	Log     Log
	Durable raft.Index // through which it knows that its disk holds the log
	Accepts bool       // as Paxos does: the disk holds what it has accepted, and the log is chosen
	Lacks   bool       // its disk has lost a part of the log, for which it has not made up
	Commit  raft.Index
	Applied raft.Index

	// What was committed when it came back, after it was down, paused or cut off.
	missed raft.Index

	// Of a leader: through which entry each server has confirmed to hold its log, and the server to
	// which it is about to hand over.
	Matched   [raft.MaxServers + 1]raft.Index
	Successor raft.ServerID
}

// State tells running servers from others. It is 0 before the server starts.
type State uint8

// The states, as a description of the world names them.
const (
	Running State = iota + 1
	Paused
	Down
	Ruined // for good: it cannot trust its disk
	Gone   // it has left the cluster
)

func (s *Server) observe(r *record.Record) {
	switch r.Kind {
	case record.Crashed:
		s.end(Down)
		s.Lacks = false // if it still does, the next life begins with saying so
	case record.Distrusted:
		s.end(Ruined)
	case record.Retired:
		s.end(Gone)
	case record.Restarted:
		s.restart(r)
	case record.Paused:
		s.State = Paused
	case record.Resumed:
		s.State = Running
	case record.BecameFollower, record.LearnedLeader:
		s.become(raft.Follower, r.Term, r.Peer)
	case record.BecamePreCandidate:
		s.become(raft.PreCandidate, r.Term, raft.None)
		s.Votes = raft.SetOf(r.Server)
	case record.BecameCandidate:
		s.become(raft.Candidate, r.Term, raft.None)
		s.Vote = r.Server
	case record.BecameLeader:
		s.lead(r)
	case record.TimerFired:
		s.onTimer(r)
	case record.Sent:
		if r.Message == raft.PreVote {
			s.asked = r.Term
		}
	case record.TransferAsked:
		if r.Success {
			s.Successor = r.Peer
		}
	case record.Finished: // the log of a real server ends
		*s = Server{}
	default:
		s.observeLog(r)
	}
}

// end is the end of a life: what was only in memory is lost.
func (s *Server) end(state State) {
	s.State, s.Role, s.Leader, s.Votes = state, 0, raft.None, 0
	s.Commit, s.Applied, s.Successor = 0, 0, raft.None
}

// restart: the entries of the log follow, each with its record.
func (s *Server) restart(r *record.Record) {
	s.end(Running)
	s.Role, s.Term, s.Vote, s.Durable = raft.Follower, r.Term, r.Peer, r.Index
	s.Log.clear()
}

func (s *Server) become(role raft.Role, term raft.Term, leader raft.ServerID) {
	if term > s.Term || term == 0 { // the logs of real servers do not always say it
		s.Term, s.Vote = term, raft.None
	}
	if s.State == 0 { // it has started before its log begins
		s.State = Running
	}
	s.Role, s.Leader, s.Votes, s.Successor = role, leader, 0, raft.None
}

func (s *Server) lead(r *record.Record) {
	votes := s.Votes
	s.become(raft.Leader, r.Term, r.Server)
	s.Votes = votes
	s.Matched = [raft.MaxServers + 1]raft.Index{}
	s.Matched[r.Server] = s.Durable
}

// onTimer: a pre-candidate asks again, and a leader gives up handing over; no other record says so.
func (s *Server) onTimer(r *record.Record) {
	switch {
	case r.Number == uint64(raft.ElectionTimer) && s.Role == raft.PreCandidate:
		s.Votes = raft.SetOf(r.Server)
	case r.Number == uint64(raft.TransferTimer):
		s.Successor = raft.None
	}
}

func (s *Server) observeLog(r *record.Record) {
	switch r.Kind {
	case record.Appended, record.Recovered:
		s.Log.append(r)
	case record.Truncated:
		s.Log.truncate(r.Index)
		s.Durable = min(s.Durable, r.Index)
	case record.Accepted:
		s.Accepts = true
	case record.Committed:
		s.Commit = r.Index
	case record.Applied:
		s.Applied = r.Index
	case record.Written:
		if r.Term == s.Term && r.Peer != raft.None {
			s.Vote = r.Peer
		}
	case record.Persisted:
		s.persist(r)
	case record.SnapshotInstalled, record.SnapshotRecovered:
		if r.Kind == record.SnapshotInstalled && !r.Success {
			// The disk keeps what was committed until it has the snapshot.
			s.Durable = min(s.Durable, s.Commit)
		}
		s.Log.replace(r)
		s.Commit, s.Applied = r.Index, r.Index
	case record.LogLost, record.LogRegained:
		s.Lacks = r.Kind == record.LogLost
	case record.Compacted:
		s.Log.Base = max(s.Log.Base, r.Index)
	}
}

// persist: the disk holds the log through an entry, if the log still has that entry, and perhaps
// the vote of a candidate for itself, which counts from now on.
func (s *Server) persist(r *record.Record) {
	if r.EntryTerm != 0 && (s.Accepts || s.Log.Term(r.Index) == r.EntryTerm) {
		s.Durable = max(s.Durable, r.Index)
	}
	if s.Role == raft.Candidate && r.Term == s.Term && r.Peer == r.Server {
		s.Votes = s.Votes.With(r.Server)
	}
	if s.Role == raft.Leader {
		s.Matched[r.Server] = max(s.Matched[r.Server], s.Durable)
	}
}

// hear takes a response to a candidate or a leader in its own term, or to a pre-candidate in that
// of which it has asked.
func (s *Server) hear(r *record.Record) {
	if !r.Success {
		return
	}
	switch r.Message {
	case raft.PreVoteResponse:
		if s.Role == raft.PreCandidate && r.Term == s.asked {
			s.Votes = s.Votes.With(r.Server)
		}
	case raft.RequestVoteResponse:
		if s.Role == raft.Candidate && r.Term == s.Term {
			s.Votes = s.Votes.With(r.Server)
		}
	case raft.AppendEntriesResponse, raft.InstallSnapshotResponse:
		if s.Role == raft.Leader && r.Term == s.Term && s.Log.Term(r.Index) == r.EntryTerm {
			s.Matched[r.Server] = max(s.Matched[r.Server], r.Index)
		}
	}
}

// Holders returns the servers known to a leader to hold its log through index.
func (s *Server) Holders(index raft.Index) (holders raft.ServerSet) {
	for id := raft.ServerID(1); id <= raft.MaxServers; id++ {
		if s.Matched[id] >= index {
			holders = holders.With(id)
		}
	}
	return holders
}
