package server

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/record"
)

// Reading is a request that a server answers from its store, without an entry (thesis §6.4).
type Reading struct {
	Request   Request
	Number    uint64 // among the node's reads
	Confirmed bool
	Index     raft.Index // once confirmed: the entry that the store must have applied
	Dropped   bool       // the node no longer leads
}

// readStale takes a request for the store as it is. A store that has nothing yet answers nobody: so
// a server that starts again first hears from a leader, unless it has a snapshot.
func (s *Server) readStale(r Request) {
	s.emit(record.Record{
		Kind: record.TakenToRead, Client: r.Client, Operation: r.Operation,
		Digest: record.Digest(r.Command), Term: s.seen.term, Success: true,
	})
	s.reads = append(s.reads, Reading{Request: r, Confirmed: true, Index: 1})
}

// beginRead gives the node a request that needs no entry.
func (s *Server) beginRead(r Request) {
	s.in.Type = raft.Read
	s.step()
	if s.out.Reading == 0 {
		s.agenda.answer = s.refusal(r, s.out.Refusal)
		return
	}
	s.emit(record.Record{
		Kind: record.TakenToRead, Client: r.Client, Operation: r.Operation,
		Digest: record.Digest(r.Command), Term: s.seen.term, Number: s.out.Reading,
	})
	s.reads = append(s.reads, Reading{Request: r, Number: s.out.Reading})
	s.confirmReads() // under a lease it is confirmed at once
}

// confirmReads notes which reads the last step has confirmed or dropped.
func (s *Server) confirmReads() {
	for i := range s.reads {
		r := &s.reads[i]
		switch {
		case r.Confirmed:
		case r.Number <= s.out.ReadThrough:
			r.Confirmed, r.Index = true, s.out.ReadIndex
		case s.out.DropReads:
			r.Dropped = true
		}
	}
}

// owesRead reports whether a read can be answered, or never will be confirmed.
func (s *Server) owesRead() bool { return len(s.reads) > 0 && s.dueRead() >= 0 }

// dueRead returns the place of that read, or -1. It is the first, unless the store stands still: a
// refusal needs no store, and does not wait behind those that do.
func (s *Server) dueRead() int {
	if s.storeStalled {
		return slices.IndexFunc(s.reads, func(r Reading) bool { return r.Dropped })
	}
	if r := &s.reads[0]; r.Dropped || r.Confirmed && r.Index <= s.applied {
		return 0
	}
	return -1
}

// IsReading reports whether the server has yet to answer a request that needs no entry.
func (s *Server) IsReading() bool { return len(s.reads) > 0 }

// answerRead answers a read from the store, which has applied everything that the read must
// see.
func (s *Server) answerRead() EffectKind {
	due := s.dueRead()
	r := s.reads[due]
	s.reads = slices.Delete(s.reads, due, due+1)
	if r.Dropped {
		s.effect.Answer = s.refusal(r.Request, raft.NotLeader)
		return s.recordAnswer()
	}
	result := s.store.Read(r.Request.Command)
	s.effect.Answer = Answer{
		Request: r.Request, Outcome: outcomeOf(result.Status), Value: result.Value,
		Position: raft.LogState{Index: s.applied},
	}
	return s.recordAnswer()
}
