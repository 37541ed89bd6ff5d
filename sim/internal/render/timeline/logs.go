package timeline

import (
	"cmp"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/record"
)

// Records of real servers have a story of their own. A run has a record of all that happens, so
// that its story can say why. Of real servers some lines are known: what is told here follows from
// the records of one event, and from what the same server has said before.

// logs is what the story of real servers keeps.
type logs struct {
	lines  []record.Record // of the present event: what one server said at once
	known  map[string]recurring
	held   []heldRow
	folded bool // of lines that are alike, held has one
}

// linesMax is how many records of one event are told together.
const linesMax = 64

// gatherLine takes a record of real servers.
func (s *Story) gatherLine(r *record.Record) {
	if len(s.logs.lines) == linesMax {
		s.tellLines()
	}
	s.logs.lines = append(s.logs.lines, *r)
}

// tellLines tells what was said in the present event.
func (s *Story) tellLines() {
	for i := range s.logs.lines {
		r := &s.logs.lines[i]
		before := *s.followed.Server(r.Server)
		s.followed.Observe(r)
		if what := s.lineOf(r, &before); what != "" {
			line := s.of(r.Server, what)
			if r.Server == raft.None || r.Verb != 0 {
				line = ofAll("", what)
			}
			line.roles = s.roles()
			if isAlarming(r) {
				line = line.wrong()
			}
			s.tellOnce(line)
		}
	}
	s.logs.lines = s.logs.lines[:0]
}

func isAlarming(r *record.Record) bool {
	violation := r.Kind == record.Printed && r.Server == raft.None
	return r.Kind == record.Crashed || r.Kind == record.FaultBegan || violation
}

// lineOf tells a record, given what its server was before; "" if another line says it too.
func (s *Story) lineOf(r *record.Record, before *tracker.Server) string {
	switch r.Kind {
	case record.Started:
		return "starts"
	case record.Restarted:
		return s.say("restarts; on disk: %v, ", r.Term) +
			pick(r.Index == 0, "an empty log", s.say(s.words.LogThrough, r.Index))
	case record.Crashed, record.Paused:
		return textOf(r) + s.ledBy(before)
	case record.BecamePreCandidate:
		return s.whyStands(r, before) + s.pollOf(r)
	case record.BecameCandidate:
		if before.Role == raft.Candidate && before.Term == r.Term {
			return "again " + s.words.Stands + s.in(" in %v", r.Term)
		}
		return s.whyStands(r, before) + s.words.Stands + s.in(" in %v", r.Term)
	case record.BecameLeader:
		return s.leadsNow(r)
	case record.BecameFollower, record.LearnedLeader:
		return s.followsNow(r, before)
	case record.Sent:
		return s.sends(r)
	case record.TransferAsked:
		return s.say("transfers leadership to %v", r.Peer)
	case record.Printed, record.Resumed, record.Panicked:
		return textOf(r)
	case record.FaultBegan, record.FaultEnded:
		if r.Verb == record.Crash || r.Verb == record.Pause {
			return "" // the server tells
		}
		return pick(r.Kind == record.FaultBegan, "", "ends: ") + textOf(r)
	case record.Finished:
		return pick(r.Server == raft.None, textOf(r), "")
	}
	return ""
}

// in names a term as the format says, if the lines say which.
func (s *Story) in(format string, term raft.Term) string {
	if term == 0 {
		return ""
	}
	return s.say(format, term)
}

func (s *Story) ledBy(before *tracker.Server) string {
	if before.Role != raft.Leader {
		return ""
	}
	return "; it was leader" + s.in(" in %v", before.Term)
}

// whyStands is why a server wants to be elected, as far as it has said so.
func (s *Story) whyStands(r *record.Record, before *tracker.Server) string {
	told := s.inEvent(record.Delivered, raft.TimeoutNow)
	switch others := before.Votes.Without(r.Server); {
	case told != nil:
		return s.say("receives TimeoutNow from %v: ", told.Server)
	case before.Role == raft.Candidate:
		return s.say("is not elected%s: ", s.in(" in %v", before.Term))
	case before.Role == raft.PreCandidate && others != 0:
		return s.say("wins the pre-vote with %v: ", before.Votes)
	case cmp.Or(r.Peer, before.Leader) != raft.None:
		return s.say("times out waiting for leader %v: ", cmp.Or(r.Peer, before.Leader))
	}
	return ""
}

// inEvent returns the first record of the present event with a message, nil if there is none.
func (s *Story) inEvent(kind record.Kind, message raft.MessageType) *record.Record {
	for i := range s.logs.lines {
		if r := &s.logs.lines[i]; r.Kind == kind && r.Message == message {
			return r
		}
	}
	return nil
}

// asked returns the servers that are asked for votes in the present event.
func (s *Story) asked(message raft.MessageType) (all raft.ServerSet) {
	for i := range s.logs.lines {
		if r := &s.logs.lines[i]; r.Kind == record.Sent && r.Message == message {
			all = all.With(r.Peer)
		}
	}
	return all
}

// pollOf tells whom a server asks whether it could win the term after its own.
func (s *Story) pollOf(r *record.Record) string {
	next := pick(r.Term == 0, "an election", s.words.Next(r.Term))
	first := s.inEvent(record.Sent, raft.PreVote)
	if first == nil {
		return "starts a pre-vote for " + next
	}
	return s.say("starts a pre-vote for %s, asking %v%s",
		next, s.asked(raft.PreVote), s.logEnd(first))
}

// logEnd tells where the log of a candidate ends, as its request says.
func (s *Story) logEnd(r *record.Record) string {
	if r.Index == 0 {
		return ""
	}
	return " (" + s.say(s.words.LogEnds, r.Index, r.EntryTerm) + ")"
}

func (s *Story) leadsNow(r *record.Record) string {
	leads := "becomes leader" + s.in(" in %v", r.Term) + textOf(r)
	votes := s.servers[r.Server].Votes
	if votes.Without(r.Server) == 0 {
		return leads
	}
	return s.say("%s with %s from %v", leads, s.words.Votes, votes.With(r.Server))
}

// followsNow: a server has another leader, or none.
func (s *Story) followsNow(r *record.Record, before *tracker.Server) string {
	why := r.Text
	if r.Peer != raft.None {
		why = s.say("follows %v%s", r.Peer, s.in(", the leader of %v", r.Term))
	} else if r.Term > before.Term && why == "" {
		why = s.say("sees %v", r.Term)
		for i := range s.logs.lines {
			if m := &s.logs.lines[i]; m.Kind == record.Delivered && m.Term == r.Term {
				why += s.say(" from %v", m.Server)
				break
			}
		}
	}
	gives := ""
	switch {
	case before.Role == raft.Leader || r.Text != "": // only a leader says why
		gives = "steps down as leader" + s.in(" of %v", before.Term)
	case before.Role == raft.Candidate && before.Term != 0:
		gives = s.say("is no longer a %v in %v", before.Role, before.Term)
	case r.Peer == raft.None || r.Peer == before.Leader && r.Term == before.Term:
		return ""
	case before.State == 0 && s.inEvent(record.Printed, 0) != nil: // which says it too
		return ""
	}
	return gives + pick(gives == "" || why == "", "", ": ") + why
}

// sends: a candidate asks for votes, which the first request tells for all; or a server votes.
func (s *Story) sends(r *record.Record) string {
	switch {
	case r.Message == raft.RequestVote && s.inEvent(record.Sent, r.Message) == r:
		asked := s.asked(r.Message)
		return s.say("asks %v %s%s", asked, s.say(pick(asked.Len() == 1, s.words.ForVote,
			s.words.ForVotes), s.words.Vote, s.words.Votes), s.logEnd(r))
	case r.Message == raft.RequestVoteResponse && r.Success:
		return s.say("%s %v%s", s.words.VotesFor, r.Peer, s.in(" in %v", r.Term))
	}
	return ""
}
