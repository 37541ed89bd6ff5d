package timeline

import (
	"cmp"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/record"
)

// This file prints the records parsed from real servers' logs. A simulated run records everything,
// so its timeline can explain causes. Real logs are incomplete, so each line here relies only on
// the records of one event and on the same server's earlier records.

// realLogs is the state of a timeline of real servers' logs.
type realLogs struct {
	lines  []record.Record // records of the current event, which one server logged together
	known  map[string]recurring
	held   []heldRow
	merged bool // similar rows in held have been merged into one per key
}

// linesMax is the maximum number of records of one event that are processed together.
const linesMax = 64

// gatherLine buffers a record from a real server's log.
func (s *Printer) gatherLine(r *record.Record) {
	if len(s.logs.lines) == linesMax {
		s.printLines()
	}
	s.logs.lines = append(s.logs.lines, *r)
}

// printLines prints the buffered records of the current event.
func (s *Printer) printLines() {
	for i := range s.logs.lines {
		r := &s.logs.lines[i]
		before := *s.cluster.Server(r.Server)
		s.cluster.Observe(r)
		if what := s.lineOf(r, &before); what != "" {
			line := s.serverRow(r.Server, what)
			if r.Server == raft.None || r.Verb != 0 {
				line = clusterRow("", what)
			}
			line.roles = s.roles()
			if isAlert(r) {
				line = line.alert()
			}
			s.printOrHold(line)
		}
	}
	s.logs.lines = s.logs.lines[:0]
}

func isAlert(r *record.Record) bool {
	violation := r.Kind == record.Printed && r.Server == raft.None
	return r.Kind == record.Crashed || r.Kind == record.FaultBegan || violation
}

// lineOf describes a record, given the previous state of its server. It returns "" if another line
// covers the record.
func (s *Printer) lineOf(r *record.Record, before *tracker.ServerState) string {
	switch r.Kind {
	case record.Started:
		return "starts"
	case record.Restarted:
		return s.sprintf("restarts; on disk: %v, ", r.Term) +
			pick(r.Index == 0, "an empty log", s.sprintf(s.vocab.LogThrough, r.Index))
	case record.Crashed, record.Paused:
		return textOf(r) + s.wasLeaderText(before)
	case record.BecamePreCandidate:
		return s.electionCause(r, before) + s.loggedPreVoteText(r)
	case record.BecameCandidate:
		if before.Role == raft.Candidate && before.Term == r.Term {
			return "again " + s.vocab.Stands + s.termClause(" in %v", r.Term)
		}
		return s.electionCause(r, before) + s.vocab.Stands + s.termClause(" in %v", r.Term)
	case record.BecameLeader:
		return s.loggedLeaderText(r)
	case record.BecameFollower, record.LearnedLeader:
		return s.loggedFollowerText(r, before)
	case record.Sent:
		return s.loggedSendText(r)
	case record.TransferAsked:
		return s.sprintf("transfers leadership to %v", r.Peer)
	case record.Printed, record.Resumed, record.Panicked:
		return textOf(r)
	case record.FaultBegan, record.FaultEnded:
		if r.Verb == record.Crash || r.Verb == record.Pause {
			return "" // the server's own crash or pause record is printed instead
		}
		return pick(r.Kind == record.FaultBegan, "", "ends: ") + textOf(r)
	case record.Finished:
		return pick(r.Server == raft.None, textOf(r), "")
	}
	return ""
}

// termClause formats term with format, or returns "" if the log does not give the term.
func (s *Printer) termClause(format string, term raft.Term) string {
	if term == 0 {
		return ""
	}
	return s.sprintf(format, term)
}

func (s *Printer) wasLeaderText(before *tracker.ServerState) string {
	if before.Role != raft.Leader {
		return ""
	}
	return "; it was leader" + s.termClause(" in %v", before.Term)
}

// electionCause returns the reason why a server starts an election or a pre-vote, if its log shows
// one.
func (s *Printer) electionCause(r *record.Record, before *tracker.ServerState) string {
	timeoutNow := s.inEvent(record.Delivered, raft.TimeoutNow)
	others := before.Votes.Without(r.Server)
	switch {
	case timeoutNow != nil:
		return s.sprintf("receives TimeoutNow from %v: ", timeoutNow.Server)
	case before.Role == raft.Candidate:
		return s.sprintf("is not elected%s: ", s.termClause(" in %v", before.Term))
	case before.Role == raft.PreCandidate && others != 0:
		return s.sprintf("wins the pre-vote with %v: ", before.Votes)
	case cmp.Or(r.Peer, before.Leader) != raft.None:
		return s.sprintf("times out waiting for leader %v: ", cmp.Or(r.Peer, before.Leader))
	}
	return ""
}

// inEvent returns the first record of the current event with the given kind and message type, or
// nil.
func (s *Printer) inEvent(kind record.Kind, message raft.MessageType) *record.Record {
	for i := range s.logs.lines {
		if r := &s.logs.lines[i]; r.Kind == kind && r.Message == message {
			return r
		}
	}
	return nil
}

// recipients returns the servers to which the current event sends a message of the given type.
func (s *Printer) recipients(message raft.MessageType) (all raft.ServerSet) {
	for i := range s.logs.lines {
		if r := &s.logs.lines[i]; r.Kind == record.Sent && r.Message == message {
			all = all.With(r.Peer)
		}
	}
	return all
}

// loggedPreVoteText describes a pre-vote and the servers that it asks.
func (s *Printer) loggedPreVoteText(r *record.Record) string {
	next := pick(r.Term == 0, "an election", s.vocab.NextTerm(r.Term))
	first := s.inEvent(record.Sent, raft.PreVote)
	if first == nil {
		return "starts a pre-vote for " + next
	}
	return s.sprintf("starts a pre-vote for %s, asking %v%s",
		next, s.recipients(raft.PreVote), s.requestLogEnd(first))
}

// requestLogEnd describes the last entry of a candidate's log, as given in its request.
func (s *Printer) requestLogEnd(r *record.Record) string {
	if r.Index == 0 {
		return ""
	}
	return " (" + s.sprintf(s.vocab.LogEnds, r.Index, r.EntryTerm) + ")"
}

func (s *Printer) loggedLeaderText(r *record.Record) string {
	text := "becomes leader" + s.termClause(" in %v", r.Term) + textOf(r)
	votes := s.servers[r.Server].Votes
	if votes.Without(r.Server) == 0 {
		return text
	}
	return s.sprintf("%s with %s from %v", text, s.vocab.Votes, votes.With(r.Server))
}

// loggedFollowerText describes a server that steps down or learns of a new leader.
func (s *Printer) loggedFollowerText(r *record.Record, before *tracker.ServerState) string {
	why := r.Text
	if r.Peer != raft.None {
		why = s.sprintf("follows %v%s", r.Peer, s.termClause(", the leader of %v", r.Term))
	} else if r.Term > before.Term && why == "" {
		why = s.sprintf("sees %v", r.Term)
		for i := range s.logs.lines {
			if m := &s.logs.lines[i]; m.Kind == record.Delivered && m.Term == r.Term {
				why += s.sprintf(" from %v", m.Server)
				break
			}
		}
	}
	change := ""
	switch {
	case before.Role == raft.Leader || r.Text != "": // only a leader logs a reason
		change = "steps down as leader" + s.termClause(" of %v", before.Term)
	case before.Role == raft.Candidate && before.Term != 0:
		change = s.sprintf("is no longer a %v in %v", before.Role, before.Term)
	case r.Peer == raft.None || (r.Peer == before.Leader && r.Term == before.Term):
		return ""
	// The event's Printed record is shown instead.
	case before.State == 0 && s.inEvent(record.Printed, 0) != nil:
		return ""
	}
	return change + pick(change == "" || why == "", "", ": ") + why
}

// loggedSendText describes a vote or a candidate's vote requests. The line for the first request
// covers all of them.
func (s *Printer) loggedSendText(r *record.Record) string {
	switch {
	case r.Message == raft.RequestVote && s.inEvent(record.Sent, r.Message) == r:
		asked := s.recipients(r.Message)
		return s.sprintf("asks %v %s%s", asked, s.sprintf(pick(asked.Len() == 1, s.vocab.ForVote,
			s.vocab.ForVotes), s.vocab.Vote, s.vocab.Votes), s.requestLogEnd(r))
	case r.Message == raft.RequestVoteResponse && r.Success:
		return s.sprintf("%s %v%s", s.vocab.VotesFor, r.Peer, s.termClause(" in %v", r.Term))
	}
	return ""
}
