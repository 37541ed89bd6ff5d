package shrink

import (
	"cmp"
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A stall fault names a source line and a time. That does not identify the stall in a different
// run, because most lines run for many different reasons. The shrinker therefore identifies a stall
// by its line and by the context of the step in which it began, such as a candidate receiving a
// vote. To move the stall to another run, it arms the stall just before a step with that context.

// A step is an event in which a server receives an input or takes an action.
type step struct {
	server raft.ServerID
	event  uint64
	at     vtime.Time
	ahead  bool // the server's log is longer than all others
	stepContext
}

// A stepContext describes a step in terms that do not depend on the run.
type stepContext struct {
	role    raft.Role        // the server's role before the step
	kind    record.Kind      // the kind of the step's first record
	message raft.MessageType // the type of the message in that record, if any
	name    string           // the name of that message, if it is opaque
	term    int              // the message's term compared with the server's: -1, 0, or +1
}

// A stepLog collects the steps of a run from its records.
type stepLog struct {
	steps   []step
	servers [raft.MaxServers + 1]struct {
		role  raft.Role
		term  raft.Term
		last  raft.Index
		event uint64 // the event of the server's latest step
	}
}

func (l *stepLog) observe(r *record.Record) {
	switch r.Kind {
	case record.FaultBegan, record.FaultEnded, record.Stalled, record.Blocked, record.Lost,
		record.Retransmitted, record.Invoked, record.Retried, record.Missed, record.Returned:
		return // these records name a server, but do not come from its step
	}

	id := coverage.ServerOf(r)
	s := &l.servers[id]
	if id != raft.None && s.event != r.Event {
		context := stepContext{role: s.role, kind: r.Kind, message: r.Message}
		if r.Kind == record.Delivered || r.Kind == record.Sent {
			context.name = r.Key
		}
		if r.Kind == record.Delivered {
			context.term = cmp.Compare(r.Term, s.term)
		}
		l.steps = append(l.steps, step{id, r.Event, r.At, l.isAhead(id), context})
		s.event = r.Event
	}

	switch r.Kind {
	case record.Started, record.Restarted, record.BecameFollower:
		s.role = raft.Follower
		s.term = r.Term
	case record.BecamePreCandidate:
		s.role = raft.PreCandidate
	case record.BecameCandidate:
		s.role = raft.Candidate
		s.term = r.Term
	case record.BecameLeader:
		s.role = raft.Leader
		s.term = r.Term
	case record.Appended, record.Truncated:
		s.last = r.Index
	}
}

// isAhead reports whether the log of a server is longer than all others.
func (l *stepLog) isAhead(id raft.ServerID) bool {
	for other := range l.servers {
		if other != int(id) && l.servers[other].last >= l.servers[id].last {
			return false
		}
	}
	return true
}

// contextOf returns the context of a stall. A step that one of the server's own timers starts has
// no record until the thread resumes, so in that case the context comes from the first step after
// the stall. If there is none, only the role is set.
func (l *stepLog) contextOf(f *injection) stepContext {
	end := f.actual.At.Add(f.actual.For)
	for _, s := range l.steps {
		switch {
		case !f.actual.Node.Servers.Has(s.server):
		case s.event == f.event:
			return s.stepContext
		case s.at >= end && s.event > f.event:
			s.role = f.context.role
			return s.stepContext
		}
	}
	return f.context
}

// inputsBefore returns the distinct contexts in which the server of a stall last received messages,
// latest first. If the stalled thread had been blocked, it may be handling one of those messages.
func (l *stepLog) inputsBefore(f *injection) (contexts []stepContext) {
	for _, s := range slices.Backward(l.steps) {
		if len(contexts) < inputsMax && s.event < f.event && s.kind == record.Delivered &&
			f.actual.Node.Servers.Has(s.server) && !slices.Contains(contexts, s.stepContext) {
			contexts = append(contexts, s.stepContext)
		}
	}
	return contexts
}

// inputsMax is the maximum number of contexts that inputsBefore returns.
const inputsMax = 3

// matching returns the steps that have the given context. If the context has only a role, it
// returns all steps in that role.
func (l *stepLog) matching(context stepContext) (steps []step) {
	for _, s := range l.steps {
		if s.stepContext == context || context == (stepContext{role: s.role}) {
			steps = append(steps, s)
		}
	}
	return steps
}
