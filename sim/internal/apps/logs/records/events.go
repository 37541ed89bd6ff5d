package records

import (
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// atOnce is within which time lines of a server follow from one another: it prints them while it
// handles one message, or one timeout.
const atOnce = 5 * time.Millisecond

// begin begins the next event. It has a number if anything comes of it.
func (p *player) begin(at time.Time) {
	p.last = time.Time{}
	p.recorder.Advance(max(p.recorder.Now(), vtime.Time(at.Sub(p.cluster.Began))))
	p.begun = true
}

func (p *player) emit(r record.Record) {
	if p.begun {
		p.recorder.Next()
		p.begun = false
	}
	p.state.Observe(&r)
	p.recorder.Emit(r)
	if r.Kind == record.BecameLeader && r.Term != 0 {
		p.judge(&r)
	}
}

// event makes one event of a line and those that follow from it.
func (p *player) event(first int) {
	p.begin(p.cluster.Events[first].At)
	for i := first; ; {
		e := &p.cluster.Events[i]
		p.told[i], p.line = true, e
		p.say(i, e)
		next := int(p.next[i])
		if next == 0 || p.told[next] {
			return
		}
		following := &p.cluster.Events[next]
		if following.At.Sub(e.At) > atOnce || !follows(e.Kind, following.Kind) {
			return
		}
		i = next
	}
}

// follows reports whether a server prints one line right after another since it must.
func follows(before, after lines.Kind) bool {
	switch after {
	case lines.Asks, lines.LostLeader:
		return true
	case lines.Follows:
		return before == lines.Outranked || before == lines.NoQuorum
	case lines.Grants, lines.Refuses:
		return before == lines.Follows
	case lines.Stands:
		return before == lines.TakesOver
	}
	return false
}

// say records what a line says.
func (p *player) say(i int, e *cluster.Event) {
	is := p.state.Server(e.Server)
	r := record.Record{Server: e.Server, Peer: e.Peer, Term: e.Term, Message: e.Message}
	switch e.Kind {
	case lines.Started, lines.Restored:
		p.start(i, e)
	case lines.Follows, lines.SeesLeader:
		p.follow(e)
	case lines.NoQuorum:
		p.emit(record.Record{Kind: record.BecameFollower, Server: e.Server, Term: is.Term,
			Text: "no majority answers it"})
	case lines.PreStands, lines.Stands:
		again := is.Role == raft.Candidate && is.Term == e.Term
		if again && e.At.Sub(p.stood[e.Server]) < time.Second {
			break // hashicorp/raft says so before and after the pre-vote
		}
		p.stood[e.Server] = e.At
		kind := record.BecameCandidate
		if e.Kind == lines.PreStands {
			kind = record.BecamePreCandidate
		}
		p.emit(record.Record{
			Kind: kind, Server: e.Server, Term: e.Term, Peer: p.lostLeader(i, e),
		})
	case lines.LostLeader:
		if p.gone[e.Server] = e.Leader; e.Leader == e.Server {
			p.gone[e.Server] = raft.None
		}
	case lines.Leads:
		p.lead(e)
	case lines.Outranked:
		if e.Peer != raft.None && !p.votes(i) {
			r.Kind, r.Server, r.Peer = record.Delivered, e.Peer, e.Server
			p.emit(r)
		}
	case lines.Stopping:
		if is.State != tracker.Down {
			p.emit(record.Record{Kind: record.Crashed, Server: e.Server,
				Text: "is told to stop" + because(e.Text)})
		}
	case lines.HandsOver:
		r.Kind, r.Success = record.TransferAsked, true
		p.emit(r)
	case lines.TakesOver:
		r.Kind, r.Server, r.Peer, r.Message = record.Delivered, e.Peer, e.Server, raft.TimeoutNow
		p.emit(r)
	case lines.Ignores:
		seen := *e
		if seen.Leader = p.leaderOf(e); is.State == 0 && seen.Leader != raft.None {
			p.follow(&seen)
		}
		p.vote(i, e)
	case lines.Asks, lines.Grants, lines.Refuses, lines.Granted, lines.Denied:
		p.vote(i, e)
	}
	if what := p.sentence(i, e); what != "" && p.isNews(e) {
		p.emit(record.Record{Kind: record.Printed, Server: e.Server, Text: what})
	}
}

// lostLeader returns the leader from which a server no longer hears when it stands, if it says so:
// hashicorp/raft does before, and etcd after.
func (p *player) lostLeader(i int, e *cluster.Event) raft.ServerID {
	gone := p.gone[e.Server]
	p.gone[e.Server] = raft.None
	for next := p.next[i]; next != 0; next = p.next[next] {
		after := &p.cluster.Events[next]
		if after.At.Sub(e.At) > atOnce {
			break
		}
		if after.Kind == lines.LostLeader && after.Leader != e.Server {
			return after.Leader
		}
	}
	return gone
}

// start: a program begins. What its disk holds its Raft says a little later, if it says it.
func (p *player) start(i int, e *cluster.Event) {
	r := record.Record{Kind: record.Started, Server: e.Server}
	if e.Kind == lines.Started && p.restores(i) {
		return
	}
	if e.Term < p.state.Server(e.Server).Term {
		clear(p.elected) // its disk is empty, so terms may start from 1 again
	}
	if e.Term != 0 {
		r.Kind, r.Term, r.Index = record.Restarted, e.Term, e.Own.Index
	}
	p.emit(r)
}

// restores reports whether a server that begins says what its disk held. It may say several times
// that it begins.
func (p *player) restores(i int) bool {
	begins := p.cluster.Events[i].At
	for next := p.next[i]; next != 0; next = p.next[next] {
		after := &p.cluster.Events[next]
		if after.Kind == lines.Restored || after.At.Sub(begins) > startMax {
			return after.Kind == lines.Restored
		}
	}
	return false
}

// startMax is how long a program takes at most until its Raft begins.
const startMax = 10 * time.Second

// votes reports whether a server answers the message with which a higher term came: that has a line
// of its own.
func (p *player) votes(i int) bool {
	for next := p.next[i]; next != 0; next = p.next[next] {
		switch after := &p.cluster.Events[next]; after.Kind {
		case lines.Follows:
		case lines.Grants, lines.Refuses:
			return after.Peer == p.cluster.Events[i].Peer
		default:
			return false
		}
	}
	return false
}

func (p *player) follow(e *cluster.Event) {
	is := p.state.Server(e.Server)
	if e.Leader == e.Server || e.Term == 0 && e.Leader == raft.None && is.Role == 0 {
		return // it has said so itself, or says nothing
	}
	if e.Leader == is.Leader && e.Term == is.Term && is.Role == raft.Follower {
		return
	}
	leader := e.Leader
	if l := p.led[e.Term]; e.Term != 0 && (l == nil || !l.Rivals.With(l.Leader).Has(leader)) {
		leader = raft.None // old versions of etcd follow whoever comes with a higher term
	}
	kind := record.BecameFollower
	if e.Kind == lines.SeesLeader {
		kind = record.LearnedLeader
	}
	p.emit(record.Record{Kind: kind, Server: e.Server, Peer: leader, Term: e.Term})
}

// leaderOf returns from whom a server hears that ignores a request, if that is known: from the one
// leader of its term.
func (p *player) leaderOf(e *cluster.Event) raft.ServerID {
	if led := p.led[e.Term]; e.Leader == raft.None && e.Term != 0 && led != nil {
		return led.Leader
	}
	return e.Leader
}

// lead: hashicorp/raft says twice that a server leads, the second time without the term.
func (p *player) lead(e *cluster.Event) {
	is, term := p.state.Server(e.Server), e.Term
	if term == 0 && (is.Role == raft.Candidate || is.Role == raft.Leader) {
		term = is.Term
	}
	if is.Role != raft.Leader || is.Term != term {
		p.emit(record.Record{Kind: record.BecameLeader, Server: e.Server, Term: term})
	}
}

// vote records requests for votes, and answers, at the end that tells of them.
func (p *player) vote(i int, e *cluster.Event) {
	if e.Peer == raft.None || e.Peer == e.Server {
		return
	}
	term := e.Term
	if e.Message == raft.PreVote && term != 0 {
		term++ // the one that it would stand in
	}
	came := record.Record{
		Kind: record.Delivered, Server: e.Peer, Peer: e.Server, Number: uint64(p.messages.came[i]),
		Term: term, Message: e.Message, Index: e.Theirs.Index, EntryTerm: e.Theirs.Term,
	}
	sent := record.Record{
		Kind: record.Sent, Server: e.Server, Peer: e.Peer, Number: uint64(p.messages.sent[i]),
		Term: term, Message: e.Message,
	}
	switch e.Kind {
	case lines.Asks:
		sent.Index, sent.EntryTerm = e.Own.Index, e.Own.Term
	case lines.Grants, lines.Refuses:
		sent.Message, sent.Success = responseTo(e.Message), e.Kind == lines.Grants
	case lines.Granted, lines.Denied:
		came.Message, came.Success = responseTo(e.Message), e.Kind == lines.Granted
	case lines.Ignores:
		came.Term = 0
	}
	if came.Number != 0 || e.Kind == lines.Granted {
		p.emit(came)
	}
	if e.Kind == lines.Asks || e.Kind == lines.Grants || e.Kind == lines.Refuses {
		p.emit(sent)
	}
	if is := p.state.Server(e.Server); e.Kind == lines.Grants && e.Message == raft.RequestVote &&
		is.Term == term {
		is.Vote = e.Peer
	}
}

// lateMin is how late heartbeats are at least to be told: followers wait for much longer.
const lateMin = 100 * time.Millisecond

// isNews reports whether a line about a connection says something new: there are several between
// two servers, and each is tried again and again. What a server that stops does to them is none.
func (p *player) isNews(e *cluster.Event) bool {
	lost := &p.lost[e.Server]
	switch e.Kind {
	case lines.LateHeartbeat: // one for each follower
		if e.Took < lateMin {
			return false
		}
		before := p.late[e.Server]
		p.late[e.Server] = e.At
		return e.At.Sub(before) > atOnce
	case lines.Reached:
		was := lost.Has(e.Peer)
		*lost = lost.Without(e.Peer)
		return was
	case lines.Unreached, lines.Closed:
		was := lost.Has(e.Peer)
		*lost = lost.With(e.Peer)
		return !was && p.state.Server(e.Server).State != tracker.Down
	}
	return true
}
