package answer

import (
	"slices"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
)

// finder goes through the events of a cluster, and gathers who led which term. A term has one
// leader at most; so a word about it is about that one, whoever says it and however late.
type finder struct {
	*cluster.Cluster
	own     [][]int // the places of each server's events
	removed []int   // the places of events in which a member was taken out
	size    int     // how many vote
	at      int     // the place of the event that is looked at
	views   []view  // what each server's log says of itself so far
	all     []*Leadership
	byTerm  map[raft.Term]*Leadership // those whose term is known
	last    []*Leadership             // of each server
}

// view is the state of a server, as far as its log has shown it.
type view struct {
	term      raft.Term      // the term that it is in
	before    raft.Term      // the one in which it was right before; 0 if lines are missing between
	restored  raft.Term      // the one in which it last started
	leads     *Leadership    // nil if it does not lead, as far as is known
	gaveUp    *Leadership    // what it led until the last event
	outranked *cluster.Event // by which it came to its term
	follows   *cluster.Event // by which it last became a follower
	changed   bool           // it has come to another term since it last had or lost a leader
	stops     *cluster.Event // it was told to: what else it says of its leadership is no news
	stopped   *Leadership    // what it led then, and until it says that it follows
	fresh     bool           // its log has just begun, with a term that it has come to
}

// word is what a line says of a leader.
type word uint8

const (
	led    word = iota // it did until a moment ago, or somebody believes so
	leads              // only a leader writes or causes such a line
	begins             // it is elected
)

func newFinder(c *cluster.Cluster) *finder {
	n := len(c.Servers) + 1
	f := &finder{
		Cluster: c, own: make([][]int, n), views: make([]view, n), last: make([]*Leadership, n),
		byTerm: make(map[raft.Term]*Leadership), size: c.Size(),
	}
	for i := range c.Events {
		id := c.Events[i].Server
		f.own[id] = append(f.own[id], i)
		if c.Events[i].Kind == lines.Removed {
			f.removed = append(f.removed, i)
		}
	}
	return f
}

// leaderships returns who led, in the order of the terms.
func (f *finder) leaderships() (all []Leadership) {
	for f.at = range f.Events {
		e := &f.Events[f.at]
		f.observe(e, &f.views[e.Server])
	}
	slices.SortStableFunc(f.all, func(a, b *Leadership) int {
		if a.Term != 0 && b.Term != 0 && a.Term != b.Term {
			return int(min(1, max(-1, int64(a.Term-b.Term))))
		}
		return a.From.Compare(b.From)
	})
	for i, l := range f.all {
		var next *Leadership
		if i+1 < len(f.all) {
			next = f.all[i+1]
		}
		f.finish(l, next)
		all = append(all, *l)
	}
	return all
}

func (f *finder) observe(e *cluster.Event, v *view) {
	switch e.Kind {
	case lines.Outranked:
		f.onOutranked(e, v)
	case lines.Follows, lines.PreStands, lines.Stands, lines.Asks, lines.Grants, lines.Refuses:
		f.onTerm(e, v)
	case lines.Leads:
		f.enter(v, e.Term)
		v.leads, v.changed = f.seen(e.Server, v.term, begins), false
	case lines.SeesLeader:
		f.onLeader(e, v)
	case lines.LostLeader:
		f.onLost(e, v)
	case lines.Ignores:
		f.enter(v, e.Term)
		if e.Leader != raft.None {
			f.seen(e.Leader, 0, led)
		}
	case lines.LateHeartbeat, lines.HandsOver, lines.NoQuorum:
		f.onLeading(e, v)
	case lines.Unreached:
		if !f.tells(e.Server) { // else it may come late
			f.onUnreached(e, v)
		}
	case lines.Removed:
		if e.Peer == raft.None {
			f.onLeading(e, v)
			f.end(v.leads, e.At, End{Cause: TakenOut})
			v.leads = nil
		}
	case lines.Replicated:
		if f.last[e.Server] == nil {
			f.onReplicated(e, v)
		}
	case lines.TakesOver:
		f.seen(e.Peer, e.Term, leads)
	case lines.Outranks:
		f.enter(v, e.Term)
		if e.Message == raft.AppendEntries { // it gets no answer, so its sender may lead on
			f.seen(e.Peer, e.Was, led)
		}
	case lines.Started, lines.Restored, lines.Stopping:
		f.onLife(e, v)
	}
}

// knows reports whether a server that leads at one of two moments did so at the other: if its log
// never tells of its role, it may be pieces of long ago.
func (f *finder) knows(leader raft.ServerID, from, to time.Time) bool {
	return to.Sub(from) < time.Minute || !f.Servers[leader-1].Logged || f.tells(leader)
}

// tells reports whether a server's log says anything about its role.
func (f *finder) tells(id raft.ServerID) bool {
	return slices.ContainsFunc(f.own[id], func(i int) bool {
		kind := f.Events[i].Kind
		return kind >= lines.Follows && kind <= lines.Outranked || kind == lines.TimesOut
	})
}

// enter notes the term that a server is in; 0 if a line does not say it.
func (f *finder) enter(v *view, term raft.Term) {
	if term == 0 || term == v.term {
		return
	}
	if v.leads != nil && v.leads.Term != 0 && v.leads.Term != term {
		f.endBetween(v.leads)
		v.leads = nil
	}
	v.changed = v.term != 0
	v.term, v.before = term, 0
}

// next is enter for a server that comes from a term which is known.
func (f *finder) next(v *view, from, term raft.Term) {
	f.enter(v, from)
	f.enter(v, term)
	v.before, v.changed = from, true
}

// seen notes what a line says of a leader. The term is 0 if the line does not have it.
func (f *finder) seen(leader raft.ServerID, term raft.Term, says word) *Leadership {
	at := f.Events[f.at].At
	if l := f.find(leader, term, says); l != nil {
		if l.Leader != leader {
			if l.sure && says != led {
				if l.Rivals == 0 {
					l.Rivalled = at
				}
				l.Rivals = l.Rivals.With(leader)
			}
			return l
		}
		f.setTerm(l, term)
		first := f.Events[l.first].At
		if says == begins && term != 0 && at.Sub(first) < time.Second {
			l.From, l.Before = first, false
		}
		l.sure = l.sure || says != led
		if l.last = f.at; says != led {
			l.seen = at
		}
		return l
	}
	l := &Leadership{Leader: leader, Term: term, From: at, Before: says != begins, seen: at}
	l.first, l.last, l.sure = f.at, f.at, says != led
	if l.Before && len(f.all) == 0 && f.knows(leader, f.Began, at) {
		l.From = f.Began
	}
	f.all = append(f.all, l)
	f.last[leader], f.byTerm[term] = l, l
	return l
}

// setTerm notes the term of a leadership, if a line has it at last.
func (f *finder) setTerm(l *Leadership, term raft.Term) {
	if l.Term == 0 {
		l.Term, f.byTerm[term] = term, l
	}
}

// find returns the leadership that a line is about. Without a term that is the last one of the
// server, if it may go on, or if the line is about the past.
func (f *finder) find(leader raft.ServerID, term raft.Term, says word) *Leadership {
	if l := f.byTerm[term]; l != nil && term != 0 {
		return l
	}
	last := f.last[leader]
	if last == nil {
		return nil
	}
	goesOn := last == f.all[len(f.all)-1] && last.To.IsZero()
	if e := &f.Events[f.at]; e.Kind == lines.Leads && e.At.Sub(last.From) > time.Minute {
		goesOn = false // it is elected only now
	}
	if term == 0 && says == led || goesOn && (last.Term == 0 || term == 0) {
		return last
	}
	return nil
}

// end notes what a server's own log says of the end of its leadership. The first word counts.
func (f *finder) end(l *Leadership, at time.Time, why End) {
	if l == nil || !l.To.IsZero() {
		return
	}
	l.To, l.End, l.last = at, why, f.at
	if at.Before(l.From) {
		l.To = l.From
	}
}

// endBetween ends a leadership whose end is not told: the leader writes that it is in another term.
func (f *finder) endBetween(l *Leadership) {
	const soon = 10 * time.Second
	if at := f.Events[f.at].At; at.Sub(l.seen) < soon {
		f.end(l, at, End{Cause: NotKnown})
	} else {
		f.end(l, l.seen, End{Cause: Unsaid})
	}
}

func (f *finder) onOutranked(e *cluster.Event, v *view) {
	f.enter(v, e.Was)
	if v.leads == nil {
		v.leads = f.ledBy(e.Server, v.term)
	} else {
		f.setTerm(v.leads, e.Was)
	}
	if e.Term == 0 && e.Message == raft.AppendEntriesResponse && v.leads == nil {
		v.leads = f.seen(e.Server, 0, led) // of hashicorp/raft only a leader writes this
	}
	if e.Message == raft.AppendEntries {
		f.seen(e.Peer, e.Term, leads)
	} else { // else another leads, and the others can say more
		f.end(v.leads, e.At, End{Cause: Outranked, By: e.Peer, Term: e.Term})
	}
	v.leads, v.outranked = nil, e
	f.next(v, v.term, e.Term)
}

// ledBy returns the leadership of a server in a term, if others have told of it.
func (f *finder) ledBy(leader raft.ServerID, term raft.Term) *Leadership {
	if l := f.byTerm[term]; l != nil && l.Leader == leader && term != 0 {
		return l
	}
	return nil
}

// onTerm: a server says which term it is in. That ends what it led before.
func (f *finder) onTerm(e *cluster.Event, v *view) {
	stands := e.Kind == lines.Stands || e.Kind == lines.Asks && e.Message != raft.PreVote
	if (stands || e.Kind == lines.PreStands) && v.leads != nil {
		f.endBetween(v.leads)
		v.leads = nil
	}
	if stands && e.Term > max(v.term, 1) {
		f.next(v, e.Term-1, e.Term)
	}
	if e.Kind != lines.Follows {
		f.enter(v, e.Term)
		return
	}
	if v.stopped != nil {
		v.stopped.To, v.stopped = e.At, nil
	}
	if v.gaveUp != nil {
		f.setTerm(v.gaveUp, e.Term) // the line before has said why
	}
	f.end(v.leads, e.At, End{Cause: NotKnown})
	v.leads, v.gaveUp, v.follows = nil, nil, e
	v.fresh = v.term == 0
	f.enter(v, e.Term)
	if e.Leader != raft.None {
		f.onLeader(e, v)
	}
}

// onLeader: a server follows one. Old versions of etcd take whoever sends an answer of a higher
// term for its leader; that says nothing.
func (f *finder) onLeader(e *cluster.Event, v *view) {
	o := v.outranked
	if o != nil && o.Term == e.Term && o.Peer == e.Leader && isAnswer(o.Message) {
		return
	}
	if e.Peer == e.Server && e.Leader != e.Server && f.last[e.Server] == nil { // it led until then
		f.end(f.seen(e.Peer, 0, led), e.At, End{Cause: NotKnown})
	}
	says := begins
	if e.Leader != e.Server && !v.elects(e) {
		says = leads // since when, is not in this line
	}
	if last := f.last[e.Leader]; e.Term == 0 && last != nil && !last.To.IsZero() &&
		f.tells(e.Leader) {
		return // Consul's news of a leader go by gossip: its own log says if it is elected again
	}
	f.enter(v, e.Term)
	l := f.seen(e.Leader, e.Term, says)
	if e.Leader == e.Server {
		v.leads = l
	} else {
		f.follows(e.Server)
	}
	v.changed, v.fresh = false, false
	l.given = slices.DeleteFunc(l.given, func(i int) bool { return f.Events[i].Server == e.Server })
}

// elects reports whether a server was there when the leader that it follows now was elected: it was
// asked for its vote, or stood itself.
func (v *view) elects(e *cluster.Event) bool {
	if e.Term == 0 {
		return true
	}
	o := v.outranked
	return v.term == e.Term && v.restored != e.Term &&
		(o == nil || o.Term != e.Term || o.Message != raft.AppendEntries)
}

// follows notes that a server has followed another: what it led before is over.
func (f *finder) follows(id raft.ServerID) {
	if last := f.find(id, 0, led); last != nil {
		last.closed = true
	}
}

func isAnswer(m raft.MessageType) bool {
	return m == raft.AppendEntriesResponse || m == raft.RequestVoteResponse ||
		m == raft.PreVoteResponse
}

// onLost: a server gives up a leader. The line has the server's term, which may be a new one; the
// leader was of the one before.
func (f *finder) onLost(e *cluster.Event, v *view) {
	if e.Leader == raft.None {
		return
	}
	term := v.term
	if v.changed {
		term = v.before
	}
	if e.Term != v.term || v.fresh {
		term = 0 // lines are missing, or it has none
	}
	v.changed, v.fresh = false, false
	l := f.seen(e.Leader, term, led)
	if e.Leader != e.Server {
		f.follows(e.Server)
		l.given = append(l.given, f.at)
		return
	}
	why := End{Cause: NotKnown}
	if o := v.outranked; o != nil && o.Term == e.Term {
		why = End{Cause: Outranked, By: o.Peer, Term: o.Term}
	}
	f.end(l, e.At, why)
	v.leads = nil
}

// onLeading: only a leader writes such a line.
func (f *finder) onLeading(e *cluster.Event, v *view) {
	if v.stops != nil {
		if f.last[e.Server] == nil { // only this line shows that it led
			f.end(f.seen(e.Server, e.Term, leads), v.stops.At, stopping(v.stops))
		}
		return
	}
	if v.leads == nil {
		v.leads = f.ledBy(e.Server, v.term)
	}
	if v.leads == nil || !v.leads.To.IsZero() {
		says := leads
		if last := f.find(e.Server, 0, led); last != nil && !last.closed &&
			(e.Kind == lines.HandsOver || last.To.IsZero() ||
				e.At.Add(-e.Took-time.Second).Before(last.To)) {
			says = led // the line came late, or the leader has been told to stop
		}
		v.leads = f.seen(e.Server, e.Term, says)
	}
	v.leads.seen = e.At
	if e.Kind == lines.NoQuorum {
		f.end(v.leads, e.At, End{Cause: NoQuorum})
		v.leads, v.gaveUp = nil, v.leads
	}
}

// onReplicated: a server leads, or did until it became a follower just now, and no other line has
// said so.
func (f *finder) onReplicated(e *cluster.Event, v *view) {
	f.onLeading(e, v)
	if v.follows != nil && e.At.Sub(v.follows.At) <= time.Second {
		f.end(v.leads, v.follows.At, End{Cause: NotKnown})
		v.leads = nil
	}
}

// onUnreached: only a leader sends heartbeats, and only to it goes the answer.
func (f *finder) onUnreached(e *cluster.Event, v *view) {
	switch e.Message {
	case raft.AppendEntries:
		if v.leads != nil && !f.knows(e.Server, v.leads.seen, e.At) {
			f.end(v.leads, v.leads.seen, End{Cause: Unsaid})
		}
		f.onLeading(e, v)
	case raft.AppendEntriesResponse:
		f.seen(e.Peer, 0, led)
	}
}
