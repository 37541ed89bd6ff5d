package answer

import (
	"cmp"
	"slices"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
)

// attempts returns the times in which servers stood for election in vain.
func (f *finder) attempts() []Attempt {
	t := tries{Cluster: f.Cluster, open: make([]Attempt, len(f.own))}
	for i := range f.Events {
		t.observe(&f.Events[i])
	}
	for _, a := range t.open {
		if a.Server != raft.None {
			a.Open = a.Last == 0 || a.Last >= t.term
			t.past = append(t.past, a)
		}
	}
	return t.past
}

// tries are the attempts of all servers: what its own lines say of a candidate, and those of the
// others.
type tries struct {
	*cluster.Cluster
	open   []Attempt // by server
	past   []Attempt
	leader raft.ServerID  // as far as is known; what is said of its election comes too late
	term   raft.Term      // the highest that had a leader
	left   raft.ServerSet // who left the cluster, or was removed from it
}

func (t *tries) observe(e *cluster.Event) {
	switch e.Kind {
	case lines.TimesOut:
		a := t.of(e.Server, e)
		a.Times, a.begins = a.Times+1, true
	case lines.Stands, lines.PreStands:
		if t.leader == e.Server {
			t.leader = raft.None
		}
		t.of(e.Server, e).stand(e)
	case lines.Asks:
		if t.open[e.Server].Server == raft.None && e.Server != t.leader && e.Term >= t.term {
			a := t.of(e.Server, e) // the log begins after it had stood
			a.stand(e)
			a.stood, a.asked = e.Message == raft.RequestVote, e.Message == raft.PreVote
		}
	case lines.Leads:
		t.elected(e.Server, e)
	case lines.SeesLeader, lines.Follows:
		if e.Leader != raft.None {
			t.elected(e.Leader, e)
			t.end(e.Server, e)
		}
	case lines.Started, lines.Restored:
		t.end(e.Server, e)
	case lines.Left, lines.Removed:
		t.left = t.left.With(cmp.Or(e.Peer, e.Server))
	case lines.Denied, lines.Granted:
		switch isNew := t.open[e.Server].Server == raft.None && e.Term > t.term; {
		case e.Server == t.leader:
		case e.Peer != e.Server:
			a := t.of(e.Server, e)
			a.Answered, a.Times = true, max(a.Times, 1)
		case isNew && e.Message == raft.RequestVote: // the log begins after it had stood
			a := t.of(e.Server, e)
			a.stand(e)
			a.stood = true
		}
	case lines.Unreached:
		if a := &t.open[e.Server]; a.Server != raft.None {
			a.Unreached = a.Unreached.With(e.Peer)
			if why := reasonIn(e.Text); why != "" && !slices.Contains(a.Reasons, why) {
				a.Reasons = append(a.Reasons, why)
			}
		}
	case lines.Ignores, lines.Refuses, lines.Grants, lines.Foreign, lines.Outranked:
		if t.isAsked(e) {
			t.of(e.Peer, e).answer(e, t.Servers[e.Peer-1].Logged)
		}
	}
}

// isAsked reports whether a line tells news of another server's request for a vote.
func (t *tries) isAsked(e *cluster.Event) bool {
	switch {
	case e.Peer == raft.None || e.Peer == e.Server || e.Peer == t.leader:
		return false
	case e.Kind == lines.Ignores: // if it stands itself, it only keeps an old leader in mind
		return t.open[e.Server].Server == raft.None
	case e.Kind == lines.Grants || e.Kind == lines.Outranked:
		return !t.Servers[e.Peer-1].Logged && e.Message == raft.RequestVote && e.Term > t.term
	}
	return e.Message != 0
}

// elected: who stood in the same term or an earlier one has lost.
func (t *tries) elected(id raft.ServerID, e *cluster.Event) {
	t.term = max(t.term, e.Term)
	if t.leader == id {
		return
	}
	t.leader = id
	if a := t.open[id]; a.Times > 2 {
		a.Won = true
		t.past = append(t.past, a)
	}
	t.open[id] = Attempt{}
	for other := range t.open {
		if t.open[other].Last <= e.Term {
			t.end(raft.ServerID(other), e)
		}
	}
}

// of returns the attempt of a server, which begins now if there is none.
func (t *tries) of(id raft.ServerID, e *cluster.Event) *Attempt {
	a := &t.open[id]
	if a.Server == raft.None {
		*a = Attempt{Server: id, From: e.At, To: e.At, Left: t.left.Has(id)}
	}
	return a
}

// end ends the attempt of a server that follows another, or begins anew.
func (t *tries) end(id raft.ServerID, e *cluster.Event) {
	if a := t.open[id]; a.Server != raft.None {
		a.To = e.At
		t.past = append(t.past, a)
	}
	t.open[id] = Attempt{}
}

func (a *Attempt) stand(e *cluster.Event) {
	again := e.Kind == lines.PreStands || a.Times == 0 || !a.asked && e.Term != a.Last
	if again && !a.begins {
		a.Times += max(1, e.Count)
	}
	a.asked, a.begins = e.Kind == lines.PreStands, false
	a.stood = a.stood || e.Kind == lines.Stands
	if a.First == 0 {
		a.First = e.Term
	}
	a.Last, a.To = e.Term, e.At
}

// answer notes what a voter did with its request. Its terms are in its own log, if that is here.
func (a *Attempt) answer(e *cluster.Event, logged bool) {
	const atOnce = 300 * time.Millisecond
	hasTerm := e.Message == raft.RequestVote && e.Kind != lines.Ignores // the candidate's
	newTerm := !logged && hasTerm && e.Term > a.Last
	if a.Answered = true; newTerm || e.At.Sub(a.latest) > atOnce {
		a.moments, a.latest = a.moments+max(1, e.Count), e.At
	}
	if a.To = e.At; newTerm {
		a.First, a.Last, a.stood = cmp.Or(a.First, e.Term), e.Term, true
	}
	ahead := behind(e)
	a.Behind = max(a.Behind, ahead)
	switch {
	case e.Kind == lines.Outranked: // the next line says how it votes
	case e.Kind == lines.Grants:
		a.For = a.For.With(e.Server)
	case e.Kind == lines.Foreign:
		a.Unlisted = a.Unlisted.With(e.Server)
	case e.Kind == lines.Ignores:
		a.Heard = a.Heard.With(e.Server)
	case ahead > 0 || e.Own.Term > e.Theirs.Term:
		a.Ahead = a.Ahead.With(e.Server)
	default:
		a.Voted = a.Voted.With(e.Server)
	}
}
