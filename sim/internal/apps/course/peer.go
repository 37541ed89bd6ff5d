package course

import (
	"fmt"
	"slices"

	"raftkv/raft"
)

// What the other servers, the timers and the clients do to n1, and what can be asked about it.

func (d *desk) timeout() {
	d.give("n1's election timer fires",
		raft.Input{Type: raft.Timeout, Timer: raft.ElectionTimer})
}

func (d *desk) heartbeat() {
	d.give("n1's heartbeat timer fires",
		raft.Input{Type: raft.Timeout, Timer: raft.HeartbeatTimer})
}

// command is what each client wants.
const command = "put a 1"

func (d *desk) propose() {
	d.give("a client sends n1 a command", raft.Input{Type: raft.Propose, Command: command})
}

// get delivers a message, and returns the answer to its sender; a zero one if there is none.
func (d *desk) get(from raft.ServerID, term raft.Term, m raft.Message) raft.Message {
	m.From, m.To, m.Term = from, 1, term
	if m = d.toServer(m); m.Type == raft.InstallSnapshot {
		m.Membership, m.Data, m.Done = d.members(), d.snapshotOf(m.LastIncluded).Data, true
	}
	d.give(fmt.Sprintf("n1 receives from %v: %s", from, describe(&m)),
		raft.Input{Type: raft.Receive, Message: &m})
	return d.to(from)
}

// to returns the last message that the last input has made n1 send to a server, or a zero one.
func (d *desk) to(id raft.ServerID) raft.Message {
	for _, m := range slices.Backward(d.sent) {
		if m.To == id {
			return d.fromServer(m)
		}
	}
	return raft.Message{}
}

// ask asks for n1's vote, with a log of entries of these terms.
func (d *desk) ask(from raft.ServerID, term raft.Term, log ...raft.Term) (granted bool) {
	m := raft.Message{Type: raft.RequestVote, LastLogIndex: raft.Index(len(log))}
	if len(log) > 0 {
		m.LastLogTerm = log[len(log)-1]
	}
	return d.get(from, term, m).VoteGranted
}

func (d *desk) vote(from raft.ServerID, term raft.Term, granted bool) {
	d.get(from, term, raft.Message{Type: raft.RequestVoteResponse, VoteGranted: granted})
}

// elect makes n1 the leader of the next term.
func (d *desk) elect() {
	d.timeout()
	for id, term := raft.ServerID(2), d.term(); int(id) <= d.servers/2+1; id++ {
		d.vote(id, term, true)
	}
}

// depose tells n1 of a later term, of which it knows no leader.
func (d *desk) depose(term raft.Term) {
	d.get(3, term, raft.Message{Type: raft.AppendEntriesResponse})
}

// log is the terms of entries.
type log []raft.Term

// entries sends n1 the entries of a leader's log after an index. n2 leads the even terms, and n3
// the odd ones.
func (d *desk) entries(term raft.Term, l log, after, commit raft.Index) raft.Message {
	m := raft.Message{Type: raft.AppendEntries, PrevLogIndex: after, LeaderCommit: commit}
	if after > 0 {
		m.PrevLogTerm = l[after-1]
	}
	for _, term := range l[after:] {
		m.Entries = append(m.Entries, raft.Entry{Term: term, Kind: raft.Command, Command: "get b"})
	}
	return d.get(raft.ServerID(2+term%2), term, m)
}

// send delivers a message of a type, with no more in it than the type needs.
func (d *desk) send(t raft.MessageType, term raft.Term) {
	m := raft.Message{Type: t}
	if t == raft.InstallSnapshot {
		m.LastIncluded = raft.LogState{Index: 5, Term: term}
	}
	d.get(3, term, m)
}

// become gives n1 a role in term 2.
func (d *desk) become(role raft.Role) {
	switch role {
	case raft.Follower:
		d.entries(2, nil, 0, 0)
	case raft.Candidate:
		d.timeout()
		d.timeout()
	case raft.Leader:
		d.timeout()
		d.elect()
	}
}

func (d *desk) is(role raft.Role) bool { return d.View().Role == role }
func (d *desk) term() raft.Term        { return d.termOf(d.View().CurrentTerm) }
func (d *desk) first() raft.Index      { return d.indexOf(d.View().First) }
func (d *desk) last() raft.Index       { return d.indexOf(d.View().Last.Index) }
func (d *desk) commit() raft.Index     { return d.indexOf(d.View().Commit.Index) }
func (d *desk) waits() bool            { return d.armed.Has(raft.ElectionTimer) }

// has reports whether n1's log ends with entries of these terms at that index.
func (d *desk) has(last raft.Index, l ...raft.Term) bool {
	v := d.View()
	return d.last() == last && d.first()+raft.Index(len(l)) <= last+1 && slices.EqualFunc(
		d.between(v.Last.Index+1-raft.Index(len(l)), v.Last.Index), l,
		func(e raft.Entry, term raft.Term) bool { return d.termOf(e.Term) == term })
}

// peer is a follower of n1 that does all rightly.
type peer struct {
	id       raft.ServerID
	log      log
	refusals int
}

// answer returns the answer to a request.
func (p *peer) answer(m *raft.Message) raft.Message {
	a := raft.Message{
		Type: raft.AppendEntriesResponse, PrevLogIndex: m.PrevLogIndex, Number: m.Number,
		Round: m.Round,
	}
	switch at := m.PrevLogIndex; {
	case m.Type == raft.InstallSnapshot:
		a.Type, a.Done, a.LastIncluded = raft.InstallSnapshotResponse, true, m.LastIncluded
		a.MatchIndex, a.MatchTerm = m.LastIncluded.Index, m.LastIncluded.Term
		if n := int(a.MatchIndex); n > len(p.log) || n > 0 && p.log[n-1] != a.MatchTerm {
			p.log = slices.Repeat(log{a.MatchTerm}, n)
		}
	case int(at) > len(p.log):
		a.ConflictIndex = raft.Index(len(p.log) + 1)
	case at > 0 && p.log[at-1] != m.PrevLogTerm:
		a.ConflictTerm = p.log[at-1]
		a.ConflictIndex = raft.Index(slices.Index(p.log, a.ConflictTerm) + 1)
	default:
		for i, e := range m.Entries {
			if at := int(at) + i; at >= len(p.log) || p.log[at] != e.Term {
				p.log = append(p.log[:at:at], e.Term)
			}
		}
		if a.Success, a.MatchIndex = true, at+raft.Index(len(m.Entries)); a.MatchIndex > 0 {
			a.MatchTerm = p.log[a.MatchIndex-1]
		}
	}
	if !a.Success && !a.Done {
		p.refusals++
	}
	return a
}

// request returns what n1 has just sent to a server, or else what it sends with its next heartbeat.
func (d *desk) request(to raft.ServerID) raft.Message {
	if d.to(to).Type == 0 {
		d.heartbeat()
	}
	return d.to(to)
}

// talk has a follower answer n1's requests, so many at most, until its log is as n1's. It returns
// its last answer, and whether the logs are the same.
func (d *desk) talk(p *peer, requests int) (last raft.Message, same bool) {
	for range requests {
		m := d.request(p.id)
		if m.Type == 0 {
			break
		}
		last = p.answer(&m)
		d.get(p.id, m.Term, last)
		if (last.Success || last.Done) && last.MatchIndex == d.last() {
			return last, true
		}
	}
	return last, false
}

// reaches reports whether a follower gets all of n1's log.
func (d *desk) reaches(p peer) bool {
	_, same := d.talk(&p, 12+2*int(d.last()))
	return same
}

// catchUp has a follower get all of n1's log, and returns its last answer.
func (d *desk) catchUp(id raft.ServerID) raft.Message {
	last, same := d.talk(&d.peers[id], 12+2*int(d.last()))
	if !same {
		d.blame(2, "no-catch-up", "a follower never receives the whole log", ruleOfNext,
			fmt.Sprintf("Which entries is %v missing, and how does n1 handle its responses?", id))
	}
	return last
}
