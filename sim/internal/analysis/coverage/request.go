package coverage

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/record"
)

func (w *Watch) onProposed(s *serverView) {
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

func (w *Watch) onRefused(r *record.Record, s *serverView) {
	if s.deposed {
		w.mark(RefusedByDeposed)
	}
	if s.reads.dropped > 0 {
		s.reads.dropped--
		w.mark(ReadDropped)
	}
	switch r.Text {
	case frozen.Transferring:
		w.mark(RefusedTransferring)
	case frozen.TooManyProposals:
		w.mark(RefusedTooMany)
	}
}

// pendingReads tracks the ReadIndex and lease reads that a server has accepted.
type pendingReads struct {
	open    uint32 // number not yet served
	dropped uint32 // number that the server must reject before it does anything else
	taken   uint64 // event in which the last one was accepted
}

// drop marks all open reads for rejection. It is called when the leader steps down.
func (s *pendingReads) drop() {
	s.dropped += s.open
	s.open = 0
}

// onAnswered classifies a served read. A read served in the event that accepted it needed no
// heartbeat round, so it is a lease read, unless the server is a majority by itself.
func (w *Watch) onAnswered(r *record.Record, s *serverView) {
	if r.EntryTerm != frozen.NotInLog {
		return
	}
	w.mark(ReadAnswered)
	if s.reads.open > 0 {
		s.reads.open--
	}
	switch {
	case tracker.HasMajority(raft.SetOf(r.Server), w.configurationOf(s)):
	case s.reads.taken == r.Event:
		w.mark(ReadUnderLease)
	case w.lastDelivered.event == r.Event &&
		w.lastDelivered.messageType == raft.AppendEntriesResponse:
		w.mark(ReadAfterRound)
	}
}

func (w *Watch) onTransferAsked(r *record.Record, s *serverView) {
	if !r.Success {
		w.mark(TransferRefused)
		return
	}
	s.transferee = r.Peer
}

// ofSession returns the mark for a request that is not executed because of its client session, or 0
// for any other request.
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

// Errors returns the number of requests that the store has executed with an error, such as "key
// exists".
func Errors(c *Counts) (count uint64) {
	for o := record.OK + 1; o < record.OutcomeCount; o++ {
		if o.Answered() {
			count += c[ofOutcome(o)]
		}
	}
	return count
}

func ofOutcome(o record.Outcome) Mark {
	switch o {
	case record.OK:
		return RequestOK
	case record.KeyExists:
		return RequestKeyExists
	case record.KeyMissing:
		return RequestKeyMissing
	case record.Differs:
		return RequestValueDiffers
	case record.TooLong:
		return RequestValueTooLong
	case record.Rejected, record.NoSession, record.Superseded, record.Malformed:
		return RequestRefused
	case record.Unknown:
		return RequestUnknown
	}
	return 0
}
