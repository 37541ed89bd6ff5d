package coverage

import (
	"raftkv/raft"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/stored"
	"raftkv/sim/record"
)

func (w *Watch) onProposed(s *server) {
	if s.term < w.leaderTerm {
		w.mark(ProposedToOldLeader)
	}
}

func (w *Watch) onReturned(r *record.Record) {
	if m := ofOutcome(r.Outcome); m != 0 && r.Action != record.OpenSession {
		w.mark(m)
	}
}

func (w *Watch) onAppliedInSession(r *record.Record) {
	if m := ofSession(r); m != 0 {
		w.mark(m)
	}
}

func (w *Watch) onRefused(r *record.Record, s *server) {
	if s.deposed {
		w.mark(RefusedByDeposed)
	}
	if s.reads.dropped > 0 {
		s.reads.dropped--
		w.mark(ReadDropped)
	}
	switch r.Text {
	case stored.Transferring:
		w.mark(RefusedTransferring)
	case stored.TooManyProposals:
		w.mark(RefusedTooMany)
	}
}

// reads is the requests that a server has taken to answer from its store.
type reads struct {
	open    uint32 // not answered yet
	dropped uint32 // to be refused, before anything else happens to the server
	taken   uint64 // the event in which the last was taken
}

// drop: a server that no longer leads answers none of them.
func (s *reads) drop() { s.open, s.dropped = 0, s.dropped+s.open }

// onAnswered: a read that is answered in the event in which it was taken needed no round. A server
// that is a majority alone never needs one.
func (w *Watch) onAnswered(r *record.Record, s *server) {
	if r.EntryTerm != 0 {
		return // an entry was made of it
	}
	w.mark(ReadAnswered)
	if s.reads.open > 0 {
		s.reads.open--
	}
	switch {
	case tracker.HasMajority(raft.SetOf(r.Server), w.configurationOf(s)):
	case s.reads.taken == r.Event:
		w.mark(ReadUnderLease)
	case w.lastDelivered.event == r.Event && w.lastDelivered.kind == raft.AppendEntriesResponse:
		w.mark(ReadAfterRound)
	}
}

func (w *Watch) onTransferAsked(r *record.Record, s *server) {
	if !r.Success {
		w.mark(TransferRefused)
		return
	}
	s.successor = r.Peer
}

// ofSession returns the mark of a request in a session that a server does not carry out.
func ofSession(r *record.Record) Mark {
	switch {
	case r.Outcome == record.NoSession:
		return SessionGone
	case r.Outcome == record.Superseded:
		return RetrySuperseded
	case r.Outcome.Answered() && !r.Success:
		return RetryRepeated
	}
	return 0
}

func ofOutcome(o record.Outcome) Mark {
	switch o {
	case record.OK:
		return RequestOK
	case record.KeyExists:
		return RequestKeyExists
	case record.KeyMissing:
		return RequestKeyMissing
	case record.Rejected, record.NoSession, record.Superseded:
		return RequestRefused
	case record.Unknown:
		return RequestUnknown
	}
	return 0
}
