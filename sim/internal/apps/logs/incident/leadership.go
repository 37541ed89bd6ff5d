package incident

import (
	"cmp"
	"slices"
	"time"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/apps/logs/lines"
)

// A Leadership is the time during which one server was leader in one term.
type Leadership struct {
	Leader raft.ServerID
	Term   raft.Term // 0 if no line states it
	// Start is the leader's own line about its election, or else the first line that shows the
	// leadership.
	Start *Event

	Cause Cause
	End   *Event // the line that shows Cause; nil if Cause is NotLost

	// Each of the following is nil unless the logs have it.
	Stop      *Event    // the leader was asked to shut down
	Transfer  *Event    // the leader started a leadership transfer
	Own       *Event    // the leader's own log shows that it no longer leads
	Timeout   *Event    // the first follower timed out and did not find this leader again
	Warning   *Event    // the leader's last error or warning before Own, or before its log ends
	Stalls    []*Event  // the delays that the leader logged and that span the loss
	Unreached []Link    // the leader's failed links at Own
	Down      *Downtime // the leader's process ended
	// Disruptor is the campaign of a follower whose higher term forced the leader to step down
	// although no other server had lost the leader.
	Disruptor *Campaign
	Next      *Leadership

	lost []*Event // the LeaderLost lines of the servers that have not found it again
	// timeouts is the subset of lost that was caused by the writer's own election timeout.
	timeouts []*Event
}

// Elected reports whether Start is the election itself.
func (l *Leadership) Elected() bool { return l.Start.Kind == lines.BecameLeader }

// VacantFrom returns the line from which the leader had certainly stopped leading, if that precedes
// the next leadership, or nil.
func (l *Leadership) VacantFrom() *Event {
	switch {
	case l.Cause == NotLost, l.Cause == Replaced, l.Cause == Unheard, l.End.Undated:
		return nil
	case l.Cause == Stopped: // a leader keeps working while it shuts down
		if l.Down != nil && (l.Own == nil || l.Down.From.At.Before(l.Own.At)) {
			return l.Down.From
		}
		return l.Own
	}
	return l.End
}

// A Cause is the way in which a leadership ended.
type Cause string

// The causes. Their values appear in JSON.
const (
	NotLost     Cause = ""
	Stopped     Cause = "stopped"      // a shutdown was requested
	Exited      Cause = "exited"       // the leader logged a fatal error
	Crashed     Cause = "down"         // inferred from the peers' connections
	Restarted   Cause = "restarted"    // the leader started again; when it ended is unknown
	Transferred Cause = "transferred"  // the leader transferred leadership
	Removed     Cause = "removed"      // the leader was removed from the cluster
	QuorumLost  Cause = "quorum_lost"  // no quorum responded to the leader
	HigherTerm  Cause = "higher_term"  // the leader saw a higher term
	SteppedDown Cause = "stepped_down" // the leader changed its role and logged no more than that
	Replaced    Cause = "replaced"     // another leader appears first
	Unheard     Cause = "unheard"      // every follower with a log lost the leader
)

// maxLookBack bounds the number of leaderships that a line is matched against.
const maxLookBack = 64

func (a *analyzer) trackLeadership(s *serverState, e *Event) {
	if s.last != nil && (e.At.Sub(s.last.At) > maxDelay || e.Gaps != s.last.Gaps) {
		s.leftTerm = 0 // the lines about that term's leader are missing
	}
	switch e.Kind {
	case lines.BecameLeader:
		a.onElected(s, e)
	case lines.LeaderSeen:
		a.onLeaderSeen(s, e)
	case lines.LeaderLost:
		a.onLeaderLost(s, e)
	case lines.ElectionTimeout, lines.TransferReceived:
		if s.leftTerm = cmp.Or(s.leftTerm, e.Term); e.Peer == raft.None || e.Term == 0 {
			break
		}
		if l := a.believed(e.Peer, e.Term, e); l.Transfer == nil {
			transfer := *e // as the leader would have logged it
			transfer.Peer, l.Transfer = e.Server, &transfer
		}
	case lines.HigherTerm, lines.QuorumLost, lines.BecameFollower:
		a.onStepDown(s, e)
	case lines.VoteIgnored:
		if e.Leader != raft.None && e.Leader != e.Server {
			s.following = a.believed(e.Leader, 0, e)
		}
	case lines.TransferStarted:
		if l := a.ownLeadership(s, e.Term, e); l != nil {
			l.Transfer = e
		}
	case lines.Stopping:
		if s.leading != nil && s.leading.Stop == nil {
			s.leading.Stop = e
		}
	case lines.MemberRemoved:
		if e.Peer == raft.None && e.Self == "" {
			a.ownLeadership(s, 0, e)
			s.resign(e)
		}
	case lines.Started, lines.Restored:
		s.following, s.leftTerm = nil, 0
		s.resign(e)
		// etcd logs that it is a follower just before it logs that it has started.
		for _, l := range a.recent() {
			if e.Self != "" && l.Own != nil && l.Own == s.last && l.Own == s.stepDown &&
				l.Own.Kind == lines.BecameFollower && e.At.Sub(l.Own.At) <= time.Second {
				l.Own = e
			}
		}
	case lines.LowerTerm:
		if e.Message == raft.AppendEntries && e.Peer != raft.None && e.OldTerm != 0 {
			a.believed(e.Peer, e.OldTerm, e)
		}
	case lines.Exited, lines.BecameCandidate, lines.BecamePreCandidate:
		s.resign(e)
	}
}

func (a *analyzer) onElected(s *serverState, e *Event) {
	l := s.leading
	if e.Self == "" && e.Term == 0 && s.hasLed && s.role != lines.BecameCandidate &&
		(l != nil || s.last == nil || e.At.Sub(s.last.At) < maxDelay) {
		return // Consul and Nomad repeat the news, possibly after the step-down
	}
	if l != nil && l.Term != 0 && e.Term != 0 && l.Term != e.Term {
		l = nil
	}
	if l == nil || !l.Elected() && l.Term == 0 {
		l = cmp.Or(a.find(e.Server, e.Term), &Leadership{Leader: e.Server})
	}
	if l.Start == nil || l.Own != nil {
		l = a.add(e.Server, e.Term, e)
	}
	if !l.Elected() {
		l.Start = e
	}
	l.Term = cmp.Or(l.Term, e.Term)
	s.leading, s.following, s.hasLed, s.leftTerm = l, nil, true, 0
}

func (a *analyzer) onLeaderSeen(s *serverState, e *Event) {
	if e.Peer == e.Server { // "changed leader from" itself
		a.hadLed(s, e)
	} else if e.Peer != raft.None && s.following == nil && s.leftTerm != 0 {
		a.believed(e.Peer, s.leftTerm, e)
	}
	s.leftTerm = 0
	// Old versions of etcd name the sender of any message with a higher term as the leader.
	if d := s.stepDown; d != nil && d.Kind == lines.HigherTerm && d.Term == e.Term &&
		d.Peer == e.Leader && d.Message != raft.AppendEntries &&
		e.At.Sub(d.At) < time.Millisecond &&
		d.Message != raft.RequestVote && a.find(e.Leader, e.Term) == nil {
		s.following = nil
		return
	}
	follows := s.stepDown != nil && s.stepDown.Term == e.Term && e.Term != 0
	if e.Leader == raft.None || e.Leader == e.Server && (s.leading != nil || follows) {
		return // a server never leads a term that it entered as a follower
	}
	if s.following = a.believed(e.Leader, e.Term, e); s.following != nil {
		s.following.regain(e.Server)
	}
}

func (a *analyzer) onLeaderLost(s *serverState, e *Event) {
	l := s.following
	if e.Leader == e.Server {
		a.hadLed(s, e)
	} else if l == nil || l.Leader != e.Leader {
		l = a.believed(e.Leader, s.leftTerm, e)
	}
	if l != nil && e.Leader != e.Server && s.stop == nil { // a leaving server gets no heartbeats
		l.regain(e.Server)
		l.lost = append(l.lost, e)
		candidate := s.role == lines.BecameCandidate || s.role == lines.BecamePreCandidate
		if e.Term == 0 || candidate && l.Transfer == nil {
			l.timeouts = append(l.timeouts, e)
		}
	}
	s.following, s.leftTerm = nil, 0
}

func (a *analyzer) onStepDown(s *serverState, e *Event) {
	continues := e.Kind == lines.BecameFollower && s.last != nil && s.last == s.stepDown &&
		s.last.Kind != lines.BecameFollower
	if !continues {
		s.stepDown = e
	}
	switch {
	case e.Kind == lines.QuorumLost && s.leading == nil && e.Self != "" &&
		(s.last == nil || s.last.Kind != e.Kind):
		s.leading, s.hasLed = a.add(e.Server, 0, e), true
	case e.Kind == lines.QuorumLost,
		e.Kind == lines.HigherTerm && e.Self == "" && e.Message == raft.AppendEntriesResponse:
		a.ownLeadership(s, 0, e) // hashicorp/raft logs these only as leader
	case continues && s.stepDown.Kind == lines.QuorumLost:
		for _, l := range a.recent() {
			if l.Own == s.stepDown && l.Term != 0 && e.Term > l.Term {
				l.Own, l.Unreached = e, nil // the leadership that ends here is a later one
				a.add(e.Server, e.Term, s.stepDown).Own = s.stepDown
				break
			} else if l.Own == s.stepDown {
				l.Term = cmp.Or(l.Term, e.Term)
			}
		}
	}
	s.leftTerm = cmp.Or(s.leftTerm, e.OldTerm)
	if l := s.leading; l != nil && a.canHave(l, e.OldTerm) && e.OldTerm != l.Start.Term {
		l.Term = e.OldTerm
	}
	s.resign(e)
	if e.Kind == lines.BecameFollower && e.Leader != raft.None && e.Leader != e.Server {
		s.following = a.believed(e.Leader, 0, e)
	}
}

// hadLed handles a line that shows, after the step-down, that its writer was the leader.
func (a *analyzer) hadLed(s *serverState, e *Event) {
	if d := s.stepDown; d != nil && s.leading == nil && e.At.Sub(d.At) <= time.Second {
		e = d
	}
	a.ownLeadership(s, e.OldTerm, e)
	s.resign(e)
}

// ownLeadership returns the leadership of a server that logs what only a leader logs. Such lines
// can trail a step-down, so they add a leadership only if the server has had none.
func (a *analyzer) ownLeadership(s *serverState, term raft.Term, e *Event) *Leadership {
	if s.leading == nil && !s.hasLed {
		if s.leading, s.hasLed = a.find(e.Server, term), true; s.leading == nil {
			s.leading = a.add(e.Server, term, e)
		}
	}
	return s.leading
}

// resign ends the server's own view of its leadership, if it has one.
func (s *serverState) resign(e *Event) {
	if l := s.leading; l != nil {
		l.Own, s.leading = e, nil
		for _, link := range s.links {
			if !link.Last.Last().Before(l.Start.At) {
				l.Unreached = append(l.Unreached, *link)
			}
		}
	}
}

func (l *Leadership) regain(id raft.ServerID) {
	wrote := func(e *Event) bool { return e.Server == id }
	l.lost, l.timeouts = slices.DeleteFunc(l.lost, wrote), slices.DeleteFunc(l.timeouts, wrote)
}

// believed returns the leadership that a line attributes to a server, adding it if it is new. A
// line without a term may be stale, so it adds nothing that a leader's own log contradicts, and
// believed returns nil.
func (a *analyzer) believed(leader raft.ServerID, term raft.Term, e *Event) *Leadership {
	if l := a.find(leader, term); l != nil {
		return l
	}
	s := &a.servers[leader]
	for i, l := range slices.Backward(a.recent()) {
		isLast := i == len(a.recent())-1
		left := slices.ContainsFunc(l.lost, func(x *Event) bool { return x.Server == e.Server })
		endsThen := len(l.lost) > 0 && l.lost[0].Term == term+1 // a late message names its term
		switch {
		case l.Leader == leader && (isLast || endsThen) && l.Own == nil && a.canHave(l, term):
			l.Term = term
			return l
		case l.Leader == leader && term == 0 && (isLast || !left || s.role != 0):
			return l
		}
	}
	if n := len(a.Leaderships); term == 0 && s.role != 0 {
		return nil
	} else if term == 0 && n > 0 {
		if l := a.Leaderships[n-1]; l.Own == nil && l.Elected() && (e.Term == 0 &&
			e.At.Sub(l.Start.At) < maxDelay || a.Cluster.Server(l.Leader).To.After(e.At)) {
			return nil
		}
	}
	l := a.add(leader, term, e)
	if s.role == 0 {
		s.leading, s.hasLed = l, true
	}
	return l
}

// canHave reports whether l's term is unknown and could be the given one: no other leadership has
// it, and l was not first seen to be lost in an earlier term.
func (a *analyzer) canHave(l *Leadership, term raft.Term) bool {
	taken := slices.ContainsFunc(a.recent(), func(x *Leadership) bool { return x.Term == term })
	return l.Term == 0 && !taken && (l.Start.Term == 0 || term <= l.Start.Term)
}

func (a *analyzer) recent() []*Leadership {
	return a.Leaderships[max(0, len(a.Leaderships)-maxLookBack):]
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
	l, at := &Leadership{Leader: leader, Term: term, Start: e}, len(a.Leaderships)
	started := a.servers[e.Server].started
	for _, other := range slices.Backward(a.recent()) {
		// A leader that is first seen as it is lost precedes the leader of that line's term, and
		// any leader that is still in office.
		stale := term == 0 && !l.Elected() && (e.Term != 0 && other.Term >= e.Term ||
			e.Server == leader && other.Own == nil && other.Elected() &&
				!a.Cluster.Server(other.Leader).To.Before(e.At))
		if !stale && (term == 0 || other.Term <= term) ||
			started != nil && started.At.After(other.Start.At) {
			break
		}
		at--
	}
	a.Leaderships = slices.Insert(a.Leaderships, at, l)
	if s, own := &a.servers[leader], a.Cluster.Server(leader); !own.HasLog ||
		e.Server != leader && term >= max(s.term, 1) && own.To.Sub(e.At) < e.Resolution {
		s.endCampaign() // its own log, if there is one, ends before the win
		s.leaderless = Period{}
	}
	return l
}
