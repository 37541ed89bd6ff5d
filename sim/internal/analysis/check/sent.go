package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// onHeld judges a message that is created and waits for the disk. Whether the server may create it
// is judged now, since its log may be different later.
func (j *Judges) onHeld(r *record.Record, s *server) {
	if s.held.owed.isGivenBy(r) {
		j.noteLeader(r, s)
	}
	s.held.add(r)
	switch {
	case !r.Success:
		if r.Message == raft.RequestVoteResponse {
			j.judgeRefusedVote(r, s)
		}
	case r.Message == raft.RequestVoteResponse:
		j.judgeGrant(r, s)
	case r.Message == raft.PreVoteResponse:
		j.judgePreVote(r, s)
	case r.Message == raft.AppendEntriesResponse, r.Message == raft.InstallSnapshotResponse:
		j.judgeMatch(r, s)
	}
}

// onSent checks Durability when a message leaves. Its receiver will rely on it even after a crash
// of the sender, so the disk must hold what the message promises, or have held it. A message that
// promises nothing, such as a refusal or a leader's request, needs nothing on disk.
func (j *Judges) onSent(r *record.Record, s *server) {
	if s.held.owed.isGivenBy(r) {
		j.noteLeader(r, s)
	} else if j.threads { // one may answer when another has gone on
		j.noteAnswer(r, s)
	}
	waited := false
	if s.held.isEmpty() {
		s.held.takeOwed(r)
	} else {
		waited = j.judgeHeld(r, s)
	}
	switch {
	case r.Message == raft.AppendEntries, r.Message == raft.InstallSnapshot:
		j.judgeCatchUp(r, s)
	case r.Message == raft.RequestVote:
		j.judgeVoteRequest(r, s)
	case r.Message == raft.TimeoutNow:
		j.judgeSuccessor(r, s)
	case !r.Success:
		j.onRefusalSent(r, s, waited)
	case r.Message == raft.AppendEntriesResponse, r.Message == raft.InstallSnapshotResponse:
		j.noteAppendResponseSent(r)
		if !j.isOrdinaryAcknowledgement(r, s) {
			j.judgeMatch(r, s)
			j.judgeAcknowledgement(r, s)
		}
	case r.Message == raft.RequestVoteResponse:
		j.judgeGrant(r, s)
		j.judgeVote(r, s)
	case r.Message == raft.PreVoteResponse && !waited: // else it was judged as it was created
		j.judgePreVote(r, s)
	}
}

// onRefusalSent handles the refusal of a vote or of a leader's request. The refusal of a vote that
// has waited for the disk was judged as it was created.
func (j *Judges) onRefusalSent(r *record.Record, s *server, waited bool) {
	switch r.Message {
	case raft.RequestVoteResponse:
		if !waited {
			j.judgeRefusedVote(r, s)
		}
	case raft.AppendEntriesResponse:
		j.noteAppendResponseSent(r)
		if s.heard.requestTerm == r.Term { // otherwise it refuses the term, not the entries
			s.lastRefusal = refusal{r.Peer, r.Number}
		}
	}
}

// isOrdinaryAcknowledgement is a short cut for nearly all acknowledgements. If the leader of the
// term and s have the same log through the entry, and the disk of s has held it,
// [Judges.judgeMatch] and [Judges.judgeAcknowledgement] would find nothing wrong. It counts for
// both.
func (j *Judges) isOrdinaryAcknowledgement(r *record.Record, s *server) bool {
	leader := j.newestLeader
	if !leader.leads(r.Term) || leader.logUnknown || leader == s || r.Index == 0 {
		return false
	}
	its, own := leader.log.find(r.Index), s.log.find(r.Index)
	if its == nil || own == nil || *its != *own {
		return false
	}
	n := &j.tree.nodes[*own]
	if n.term != r.EntryTerm || !n.disks.Has(s.id) || s.disk.durable.term < r.Term {
		return false
	}
	j.exercised[AppendAgrees]++
	j.exercised[Durability]++
	return true
}

// judgeVoteRequest checks that a candidate's vote for itself is durable, and that its log lacks
// nothing that its disk has lost.
func (j *Judges) judgeVoteRequest(r *record.Record, s *server) {
	own := vote{term: r.Term, candidate: s.id}
	s.voteRequest = voteRequest{own, r.Index, r.EntryTerm}
	if s.damage.lostLog != (raft.LogState{}) {
		j.fail(VoteUpToDate, "%v asks for %s in %v without a part of its log, which its disk "+
			"has lost", s.id, j.own.Votes, r.Term)
	}
	if j.threads {
		return // its vote counts when it leads: see onBecameLeader
	}
	if !j.isDurable(s, own) {
		j.fail(Durability, "%v asks for %s in %v, but its disk holds %v", s.id, j.own.Votes,
			r.Term, s.disk.durable.vote)
	}
	j.judgeVoteSent(s, own)
}

// judgeVote checks that a vote is on disk when it leaves.
func (j *Judges) judgeVote(r *record.Record, s *server) {
	granted := vote{term: r.Term, candidate: r.Peer}
	if !j.isDurable(s, granted) {
		j.fail(Durability, "%v %s, but its disk holds %v", s.id,
			j.say(j.own.Grants, r.Peer, r.Term), s.disk.durable.vote)
	}
	j.judgeVoteSent(s, granted)
}

// isDurable reports whether the disk of s holds what was promised. A later term does not break the
// promise: s will never vote again in the term of the promise.
func (j *Judges) isDurable(s *server, promised vote) bool {
	j.exercised[Durability]++
	held := s.disk.durable.vote
	if held.term != promised.term {
		return held.term > promised.term
	}
	return promised.candidate == raft.None || promised.candidate == held.candidate
}

// judgeAcknowledgement checks that a server that accepts entries or a whole snapshot has its term
// on disk, and the log through the entry that it acknowledges. The log may have been rewritten
// since, for a later term.
//
// Another Raft may forget the term if it acknowledges no entry, and has only heard from the leader.
// That has the votes of a majority, on disk, so no other can lead its term or an earlier one.
func (j *Judges) judgeAcknowledgement(r *record.Record, s *server) {
	if j.slots.isUsed() {
		j.judgeAcceptanceSent(r, s)
		return
	}
	if r.Index == 0 && j.anyRaft {
		return
	}
	if !j.isDurable(s, vote{term: r.Term}) {
		j.fail(Durability, "%v accepts entries in %v, but its disk holds %v",
			s.id, r.Term, s.disk.durable.vote)
	}
	if r.Index != 0 && !j.unknownDisks.Has(s.id) && !j.wasOnDisk(s, r.Index, r.EntryTerm) {
		j.fail(Durability, "%v acknowledges %v of %v, but its disk never held it",
			s.id, r.Index, r.EntryTerm)
	}
}

// wasOnDisk reports whether the disk of s has ever held the entry.
func (j *Judges) wasOnDisk(s *server, index raft.Index, term raft.Term) bool {
	if log := s.log.find(index); log != nil && j.tree.nodes[*log].term == term {
		return j.tree.nodes[*log].disks.Has(s.id)
	}
	return j.tree.wasOnDisk(index, term, s.id)
}
