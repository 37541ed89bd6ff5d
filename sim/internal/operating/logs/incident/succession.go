package incident

import (
	"slices"

	raft "raftkv/raft/api"
)

// maxLookBack bounds the number of leaderships that a line is matched against.
const maxLookBack = 64

// believed returns the leadership that a line attributes to a server, adding it if it is new. A
// line without a term may be stale, so it adds nothing that a leader's own log contradicts, and
// believed returns nil.
func (a *analyzer) believed(leader raft.ServerID, term raft.Term, e *Event) *Leadership {
	if l := a.find(leader, term); l != nil {
		return l
	}
	s := &a.servers[leader]
	for i, l := range slices.Backward(a.recent()) {
		if l.Leader != leader {
			continue
		}
		isLast := i == len(a.recent())-1
		endsThen := len(l.lost) > 0 && l.lost[0].Term == term+1 // a late message names its term
		mayContinue := (isLast || endsThen) && l.Own == nil
		if mayContinue && a.canHave(l, term) {
			l.Term = term
			return l
		}
		// A server that has already lost this leader may have found it again in a later term.
		left := slices.ContainsFunc(l.lost, func(x *Event) bool { return x.Server == e.Server })
		mayLeadAgain := !isLast && left && s.role == 0
		if term == 0 && !mayLeadAgain {
			return l
		}
	}
	if term == 0 && (s.role != 0 || a.hasLeaderAt(e)) {
		return nil
	}
	l := a.add(leader, term, e)
	if s.role == 0 {
		s.leading = l
		s.hasLed = true
	}
	return l
}

// hasLeaderAt reports whether the last elected leader was still in office at e. Its own log may
// show that. A line without a term may also just be late.
func (a *analyzer) hasLeaderAt(e *Event) bool {
	l := a.lastLeadership()
	if l == nil || !l.isInOffice() {
		return false
	}
	isLate := e.Term == 0 && e.At.Sub(l.Start.At) < maxDelay
	return isLate || a.Cluster.Server(l.Leader).To.After(e.At)
}

// isInOffice reports whether the leader has logged its election and nothing that ends l.
func (l *Leadership) isInOffice() bool { return l.Own == nil && l.Elected() }

// canHave reports whether l's term is unknown and could be the given one: no other leadership has
// it, and l was not first seen to be lost in an earlier term.
func (a *analyzer) canHave(l *Leadership, term raft.Term) bool {
	taken := slices.ContainsFunc(a.recent(), func(x *Leadership) bool { return x.Term == term })
	lostEarlier := l.Start.Term != 0 && l.Start.Term < term
	return l.Term == 0 && !taken && !lostEarlier
}

func (a *analyzer) recent() []*Leadership {
	return a.Leaderships[max(0, len(a.Leaderships)-maxLookBack):]
}

// lastLeadership returns the latest leadership so far, or nil.
func (a *analyzer) lastLeadership() *Leadership {
	if len(a.Leaderships) == 0 {
		return nil
	}
	return a.Leaderships[len(a.Leaderships)-1]
}

// find returns the leadership of a server in a known term, or nil.
func (a *analyzer) find(leader raft.ServerID, term raft.Term) *Leadership {
	for _, l := range slices.Backward(a.recent()) {
		if term != 0 && l.Term == term && l.Leader == leader {
			return l
		}
	}
	return nil
}

// add inserts a leadership in the order of terms. Terms start over after a restore from a snapshot,
// so it never goes before one that precedes the writer's last start.
func (a *analyzer) add(leader raft.ServerID, term raft.Term, e *Event) *Leadership {
	l := &Leadership{Leader: leader, Term: term, Start: e}
	at := len(a.Leaderships)
	started := a.servers[e.Server].started
	for _, other := range slices.Backward(a.recent()) {
		if !a.precedes(l, other) || (started != nil && started.At.After(other.Start.At)) {
			break
		}
		at--
	}
	a.Leaderships = slices.Insert(a.Leaderships, at, l)
	if a.isWinUnlogged(l) {
		s := &a.servers[leader]
		s.endCampaign()
		s.leaderless = Period{}
	}
	return l
}

// precedes reports whether a new leadership l is earlier than a known one. A leader that is first
// seen as it is lost precedes the leader of that line's term, and any leader still in office.
func (a *analyzer) precedes(l, other *Leadership) bool {
	if l.Term != 0 {
		return l.Term < other.Term
	}
	if l.Elected() {
		return false
	}
	e := l.Start
	if e.Term != 0 && other.Term >= e.Term {
		return true
	}
	return e.Server == l.Leader && other.isInOffice() &&
		!a.Cluster.Server(other.Leader).To.Before(e.At)
}

// isWinUnlogged reports whether the log of a new leader is missing, or ends before its election.
func (a *analyzer) isWinUnlogged(l *Leadership) bool {
	e := l.Start
	own := a.Cluster.Server(l.Leader)
	if !own.HasLog {
		return true
	}
	isCurrentTerm := l.Term >= max(a.servers[l.Leader].term, 1)
	return e.Server != l.Leader && isCurrentTerm && own.To.Sub(e.At) < e.Resolution
}
