package check

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// leaderNews has what leaders told a server in the newest term in which one has sent it a request:
// AppendEntries, or a chunk of a snapshot.
type leaderNews struct {
	from     raft.ServerID
	term     raft.Term
	commit   raft.Index    // leaderCommit
	verified raft.Index    // the logs agree through here if the server accepts the request
	previous raft.LogState // and through here if it does not refuse it

	// The most that the requests before the last one have said.
	earlierCommit, earlierVerified raft.Index
	// committed is how far it could commit by what the leaders of earlier terms have said.
	committed raft.Index

	requestTerm raft.Term  // of the last request: lower if it is from an earlier leader
	requestAt   vtime.Time // when it arrived
}

// hear notes that a leader has sent a request.
func (n *leaderNews) hear(r *record.Record) {
	if r.Term > n.term {
		all := n.remembered()
		*n = leaderNews{
			from: r.Server, term: r.Term,
			committed: max(n.committed, min(all.commit, all.verified)),
		}
	}
	n.requestTerm, n.requestAt = r.Term, r.At
}

// add notes what the request says.
func (n *leaderNews) add(r *record.Record, commit, verified raft.Index) {
	n.hear(r)
	if r.Term == n.term {
		n.earlierCommit = max(n.earlierCommit, n.commit)
		n.earlierVerified = max(n.earlierVerified, n.verified)
		n.commit, n.verified = commit, verified
		n.previous = raft.LogState{Index: r.Index, Term: r.EntryTerm}
	}
}

// refuse notes that the server refuses the last request.
func (n *leaderNews) refuse() { n.verified = 0 }

// remembered returns the news of a server that forgets nothing of what it was told, though requests
// overtake each other.
func (n leaderNews) remembered() leaderNews {
	n.commit = max(n.commit, n.earlierCommit)
	n.verified = max(n.verified, n.earlierVerified)
	return n
}

// onDelivered remembers what a server has received, to judge the records that follow from it. A
// server responds to a request before it does anything else.
func (j *Judges) onDelivered(r *record.Record) {
	if r.Peer == raft.None || r.Peer > raft.MaxServers {
		return
	}
	s := &j.servers[r.Peer]
	j.endTurn(s)
	switch r.Message {
	case raft.AppendEntries:
		s.held.owed = owedResponse{raft.AppendEntriesResponse, r.Server}
		j.noteAppendDelivered(r)
		s.heard.add(r, r.Commit, r.Index+raft.Index(r.Count))
		s.learnerNeeded = s.learnerNeeded && r.Term < s.term
	case raft.AppendEntriesResponse, raft.InstallSnapshotResponse:
		j.noteAppendResponse(r)
		j.noteQuorum(r)
	case raft.TimeoutNow:
		j.noteTransferAsked(r, s)
	case raft.InstallSnapshot:
		s.held.owed = owedResponse{raft.InstallSnapshotResponse, r.Server}
		s.heard.hear(r)
		j.noteSnapshotDelivered(r, s)
		s.learnerNeeded = s.learnerNeeded && r.Term < s.term
	case raft.PreVote:
		s.held.owed = owedResponse{raft.PreVoteResponse, r.Server}
		j.noteAsked(r, s)
	case raft.RequestVote:
		j.noteAsked(r, s)
		s.held.owed = owedResponse{raft.RequestVoteResponse, r.Server}
		s.lastVoteRequest = voteRequest{
			vote:      vote{term: r.Term, candidate: r.Server},
			lastIndex: r.Index, lastTerm: r.EntryTerm,
		}
	case raft.RequestVoteResponse:
		if r.Success {
			s.votesReceived.add(r.Server, r.Term)
		}
	}
}

// endTurn notes that a server has done all that it will do because of the last message.
func (j *Judges) endTurn(s *server) {
	if s.stickiness.transferAsked {
		j.judgeObeys(s)
	}
	s.held.owed, s.stickiness.transferAsked = owedResponse{}, false
}

// noteSnapshotDelivered remembers what a whole snapshot tells a server that has its last entry, and
// need not install it: everything through there is committed.
func (j *Judges) noteSnapshotDelivered(r *record.Record, s *server) {
	last := s.log.find(r.Index)
	if r.Success && last != nil && j.tree.nodes[*last].term == r.EntryTerm {
		s.heard.add(r, r.Index, r.Index)
	}
}

// leaderOf returns the server that leads the term now, or nil if its log is not known. A server
// that no longer leads the term may have a different log than it had then.
//
// This is nearly always newestLeader, the server that was elected last. newestLeader is
// servers[None] if another server was elected in the same term or in a higher one.
func (j *Judges) leaderOf(term raft.Term) (s *server) {
	if s = j.newestLeader; s.logUnknown || s.leadsTerm != term || term == 0 {
		s = j.findLeader(term)
	}
	return
}

func (j *Judges) findLeader(term raft.Term) *server {
	first, after := j.electionsIn(term)
	for i := first; i < after; i++ {
		if s := &j.servers[j.elections[i].leader]; s.leads(term) && !s.logUnknown {
			return s
		}
	}
	return nil
}

// judgeAppended checks that the leader of the term has what a follower appends (§5.3).
func (j *Judges) judgeAppended(r *record.Record, s *server) {
	leader := j.leaderOf(r.Term)
	if leader == nil || leader == s || s.logUnknown || j.slots.isUsed() {
		return
	}
	j.exercised[AppendAgrees]++
	if !leader.holds(s.tip(), r.Index) {
		j.fail(AppendAgrees, "%v appends %v, but not from the log of %v, which leads %v",
			s.id, j.tree.end(s.tip()), leader.id, r.Term)
	}
}

// judgeDropped checks that a follower drops no entry that the leader of its term has, however old,
// short or late the message is that makes it do so (§5.3).
func (j *Judges) judgeDropped(r *record.Record, s *server) {
	leader := j.leaderOf(r.Term)
	if leader == nil || leader == s {
		return
	}
	j.exercised[AppendAgrees]++
	if dropped := *s.log.at(r.Index + 1); leader.holds(dropped, r.Index+1) {
		j.fail(AppendAgrees, "%v drops %v, but %v, which leads %v, holds it",
			s.id, j.tree.end(dropped), leader.id, r.Term)
	}
}

// judgeMatch checks that the leader of the term has every entry that a follower acknowledges to it.
func (j *Judges) judgeMatch(r *record.Record, s *server) {
	leader := j.leaderOf(r.Term)
	if leader == nil || leader == s || r.Index == 0 || j.slots.isUsed() {
		return
	}
	j.exercised[AppendAgrees]++
	log := leader.log.find(r.Index)
	if log != nil && j.tree.nodes[*log].term == r.EntryTerm || r.Index < leader.log.base {
		return // the leader has it, or a snapshot that stands for it
	}
	j.fail(AppendAgrees, "%v acknowledges %v of %v, but %v, which leads %v, "+
		"does not hold it", s.id, r.Index, r.EntryTerm, leader.id, r.Term)
}
