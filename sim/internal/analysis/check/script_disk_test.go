package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// A syncReport is what a server's disk will report once all its writes are durable.
type syncReport struct {
	number uint64
	vote
	last     raft.Index
	lastTerm raft.Term
}

// writesVote issues a write of a server's term and vote.
func (s *script) writesVote(id raft.ServerID, term raft.Term, candidate raft.ServerID) {
	d := &s.disks[id]
	d.number++
	d.vote = vote{term: term, candidate: candidate}
	s.put(record.Record{
		Kind: record.Written, Server: id, Number: d.number, Term: term, Peer: candidate,
	})
}

// writesEntries issues a write of count entries that replaces the on-disk log starting at from.
func (s *script) writesEntries(id raft.ServerID, from raft.Index, count uint32) {
	d := &s.disks[id]
	d.number++
	d.last = from + raft.Index(count) - 1
	d.lastTerm = s.termAt(id, d.last)
	s.put(record.Record{
		Kind: record.Written, Server: id, Number: d.number, Index: from, Count: count,
	})
}

// termAt returns the term of the last entry that a server appended or recovered at index, or 0.
func (s *script) termAt(id raft.ServerID, index raft.Index) raft.Term {
	for i := len(s.records) - 1; i >= 0 && index > 0; i-- {
		r := &s.records[i]
		taken := r.Kind == record.Appended || r.Kind == record.Recovered
		if taken && r.Server == id && r.Index == index {
			return r.EntryTerm
		}
	}
	return 0
}

// persists reports to each server that all its writes are durable.
func (s *script) persists(ids ...raft.ServerID) {
	for _, id := range ids {
		d := &s.disks[id]
		s.put(record.Record{
			Kind: record.Persisted, Server: id, Number: d.number, Term: d.term, Peer: d.candidate,
			Index: d.last, EntryTerm: d.lastTerm,
		})
	}
}

// restartsFrom restarts a server whose disk holds the given term and vote, and a log through last.
// The caller must then add the recovered entries.
func (s *script) restartsFrom(id raft.ServerID, term raft.Term, candidate raft.ServerID, last raft.Index) {
	s.terms[id] = term
	d := &s.disks[id]
	d.vote = vote{term: term, candidate: candidate}
	d.last, d.lastTerm = last, s.termAt(id, last)
	s.put(record.Record{
		Kind: record.Restarted, Server: id, Term: term, Peer: candidate, Index: last,
	})
}

// persistsEntry makes each server append, write, and sync an entry.
func (s *script) persistsEntry(index raft.Index, term raft.Term, command string, ids ...raft.ServerID) {
	for _, id := range ids {
		s.appends(id, index, term, command)
		s.writesEntries(id, index, 1)
		s.persists(id)
	}
}

// entersTerm makes a server a follower in term, and persists that term and its vote.
func (s *script) entersTerm(id raft.ServerID, term raft.Term, candidate raft.ServerID) {
	s.follows(id, term)
	s.writesVote(id, term, candidate)
	s.persists(id)
}

// startsElection makes a server a candidate in term, and persists its vote for itself.
func (s *script) startsElection(id raft.ServerID, term raft.Term) {
	s.terms[id] = term
	s.add(record.Record{Kind: record.BecameCandidate, Server: id})
	s.writesVote(id, term, id)
	s.persists(id)
}

// message adds a message record with the other fields taken from rest. The term defaults to the
// sender's current term. Responses are marked as successful.
func (s *script) message(
	kind record.Kind, messageType raft.MessageType, from, to raft.ServerID, rest record.Record,
) {
	rest.Kind = kind
	rest.Message = messageType
	rest.Server = from
	rest.Peer = to
	rest.Success = messageType == raft.RequestVoteResponse || messageType == raft.AppendEntriesResponse ||
		messageType == raft.InstallSnapshotResponse
	s.add(rest)
}

// requestsVote sends and delivers a RequestVote whose last entry has the given index and term.
func (s *script) requestsVote(from, to raft.ServerID, index raft.Index, term raft.Term) {
	last := record.Record{Index: index, EntryTerm: term}
	s.message(record.Sent, raft.RequestVote, from, to, last)
	s.message(record.Delivered, raft.RequestVote, from, to, last)
}

// sendsVote sends a granted vote for term.
func (s *script) sendsVote(from, to raft.ServerID, term raft.Term) {
	s.message(record.Sent, raft.RequestVoteResponse, from, to, record.Record{Term: term})
}

// holdsVote makes a server grant a vote and delay the response until its disk has synced.
func (s *script) holdsVote(from, to raft.ServerID, term raft.Term) {
	s.message(record.Held, raft.RequestVoteResponse, from, to, record.Record{Term: term})
}

// deliversVote delivers a granted vote for term.
func (s *script) deliversVote(from, to raft.ServerID, term raft.Term) {
	s.message(record.Delivered, raft.RequestVoteResponse, from, to, record.Record{Term: term})
}

// acknowledges sends a successful AppendEntriesResponse in term for the entry with the given index
// and entryTerm.
func (s *script) acknowledges(
	from, to raft.ServerID, term raft.Term, index raft.Index, entryTerm raft.Term,
) {
	s.message(record.Sent, raft.AppendEntriesResponse, from, to,
		record.Record{Term: term, Index: index, EntryTerm: entryTerm})
}

// receivesAppend delivers an AppendEntries request with the entries in (previous, through].
func (s *script) receivesAppend(id, leader raft.ServerID, previous, through, commit raft.Index) {
	s.message(record.Delivered, raft.AppendEntries, leader, id,
		record.Record{Index: previous, Count: uint32(through - previous), Commit: commit})
}

// winsElection runs a complete election in which voters elect id. The candidate's last entry has
// the given index and entryTerm.
func (s *script) winsElection(
	id raft.ServerID, term raft.Term, index raft.Index, entryTerm raft.Term, voters ...raft.ServerID,
) {
	s.startsElection(id, term)
	for _, v := range voters {
		s.requestsVote(id, v, index, entryTerm)
		s.entersTerm(v, term, id)
		s.sendsVote(v, id, term)
		s.deliversVote(v, id, term)
	}
	s.leads(id, term)
}

// bootstrap elects n1 in term 1 and commits n1's no-op, which all three servers persist. Most
// scripts that test an invariant start with it.
func (s *script) bootstrap() {
	s.starts(n1, n2, n3)
	s.winsElection(n1, 1, 0, 0, n2, n3)
	s.persistsEntry(1, 1, "", n1, n2, n3)
	s.commits(1, n1)
}
