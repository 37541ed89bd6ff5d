package course

import (
	"fmt"
	"slices"

	raft "raftkv/raft/api"
)

// This file contains the inputs that peers, timers, and clients send to n1, the server under test.
// It also contains queries of n1's state.

func (d *harness) timeout() {
	d.deliver("n1's election timer fires",
		raft.Input{Type: raft.Timeout, Timer: raft.ElectionTimer})
}

func (d *harness) heartbeat() {
	d.deliver("n1's heartbeat timer fires",
		raft.Input{Type: raft.Timeout, Timer: raft.HeartbeatTimer})
}

// command is the command that every client request proposes.
const command = "put a 1"

func (d *harness) propose() {
	d.deliver("a client sends n1 a command", raft.Input{Type: raft.Propose, Command: command})
}

// receive delivers m to n1 and returns n1's response to the sender, or the zero Message if there is
// none.
func (d *harness) receive(from raft.ServerID, term raft.Term, m raft.Message) raft.Message {
	m.From = from
	m.To = 1
	m.Term = term
	m = d.toServer(m)
	if m.Type == raft.InstallSnapshot {
		m.Membership = d.members()
		m.Data = d.snapshotOf(m.LastIncluded).Data
		m.Done = true
	}
	d.deliver(fmt.Sprintf("n1 receives from %v: %s", from, describe(&m)),
		raft.Input{Type: raft.Receive, Message: &m})
	return d.sentTo(from)
}

// sentTo returns the last message that n1 sent to server id while handling the last input, or the
// zero Message if there is none.
func (d *harness) sentTo(id raft.ServerID) raft.Message {
	for _, m := range slices.Backward(d.sent) {
		if m.To == id {
			return d.fromServer(m)
		}
	}
	return raft.Message{}
}

// askVote sends n1 a RequestVote from a candidate whose log entries have the given terms.
func (d *harness) askVote(from raft.ServerID, term raft.Term, log ...raft.Term) (granted bool) {
	m := raft.Message{Type: raft.RequestVote, LastLogIndex: raft.Index(len(log))}
	if len(log) > 0 {
		m.LastLogTerm = log[len(log)-1]
	}
	return d.receive(from, term, m).VoteGranted
}

func (d *harness) vote(from raft.ServerID, term raft.Term, granted bool) {
	d.receive(from, term, raft.Message{Type: raft.RequestVoteResponse, VoteGranted: granted})
}

// elect makes n1 the leader of the next term.
func (d *harness) elect() {
	d.timeout()
	for id, term := raft.ServerID(2), d.term(); int(id) <= d.servers/2+1; id++ {
		d.vote(id, term, true)
	}
}

// depose sends n1 a message that carries the given term but does not identify a leader.
func (d *harness) depose(term raft.Term) {
	d.receive(3, term, raft.Message{Type: raft.AppendEntriesResponse})
}

// A log lists the term of each entry.
type log []raft.Term

// entries sends n1 an AppendEntries request with the entries l[after:], and returns the response.
// The leader is n2 in even terms and n3 in odd terms.
func (d *harness) entries(term raft.Term, l log, after, commit raft.Index) raft.Message {
	m := raft.Message{Type: raft.AppendEntries, PrevLogIndex: after, LeaderCommit: commit}
	if after > 0 {
		m.PrevLogTerm = l[after-1]
	}
	for _, term := range l[after:] {
		m.Entries = append(m.Entries, raft.Entry{Term: term, Kind: raft.Command, Command: "get b"})
	}
	return d.receive(raft.ServerID(2+term%2), term, m)
}

// send delivers a minimal message of type t from n3.
func (d *harness) send(t raft.MessageType, term raft.Term) {
	m := raft.Message{Type: t}
	if t == raft.InstallSnapshot {
		m.LastIncluded = raft.LogState{Index: 5, Term: term}
	}
	d.receive(3, term, m)
}

// become puts n1 into the given role in term 2.
func (d *harness) become(role raft.Role) {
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

func (d *harness) hasRole(role raft.Role) bool { return d.View().Role == role }
func (d *harness) term() raft.Term             { return d.termOf(d.View().CurrentTerm) }
func (d *harness) first() raft.Index           { return d.indexOf(d.View().First) }
func (d *harness) last() raft.Index            { return d.indexOf(d.View().Last.Index) }
func (d *harness) commit() raft.Index          { return d.indexOf(d.View().Commit.Index) }
func (d *harness) timerReset() bool            { return d.armed.Has(raft.ElectionTimer) }

// logEndsWith reports whether n1's last index is last and its final entries have the terms in l.
func (d *harness) logEndsWith(last raft.Index, l ...raft.Term) bool {
	v := d.View()
	return d.last() == last && d.first()+raft.Index(len(l)) <= last+1 && slices.EqualFunc(
		d.between(v.Last.Index+1-raft.Index(len(l)), v.Last.Index), l,
		func(e raft.Entry, term raft.Term) bool { return d.termOf(e.Term) == term })
}

// A peer is a correct follower of n1.
type peer struct {
	id         raft.ServerID
	log        log
	rejections int
}

// respond applies the request m to p's log and returns the response.
func (p *peer) respond(m *raft.Message) raft.Message {
	a := raft.Message{
		Type: raft.AppendEntriesResponse, PrevLogIndex: m.PrevLogIndex, Number: m.Number,
		Round: m.Round,
	}

	at := m.PrevLogIndex
	switch {
	case m.Type == raft.InstallSnapshot:
		a.Type = raft.InstallSnapshotResponse
		a.Done = true
		a.LastIncluded = m.LastIncluded
		a.MatchIndex = m.LastIncluded.Index
		a.MatchTerm = m.LastIncluded.Term
		if n := int(a.MatchIndex); n > len(p.log) || (n > 0 && p.log[n-1] != a.MatchTerm) {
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
		a.Success = true
		a.MatchIndex = at + raft.Index(len(m.Entries))
		if a.MatchIndex > 0 {
			a.MatchTerm = p.log[a.MatchIndex-1]
		}
	}

	if !a.Success && !a.Done {
		p.rejections++
	}
	return a
}

// request returns the message that n1 just sent to a server. If there is none, it fires the
// heartbeat timer first.
func (d *harness) request(to raft.ServerID) raft.Message {
	if d.sentTo(to).Type == 0 {
		d.heartbeat()
	}
	return d.sentTo(to)
}

// exchange lets p respond to n1's requests until p has n1's whole log, for at most the given number
// of requests. It returns p's last response and whether the logs match.
func (d *harness) exchange(p *peer, requests int) (last raft.Message, same bool) {
	for range requests {
		m := d.request(p.id)
		if m.Type == 0 {
			break
		}
		last = p.respond(&m)
		d.receive(p.id, m.Term, last)
		if (last.Success || last.Done) && last.MatchIndex == d.last() {
			return last, true
		}
	}
	return last, false
}

// reaches reports whether n1 replicates its whole log to p.
func (d *harness) reaches(p peer) bool {
	_, same := d.exchange(&p, 12+2*int(d.last()))
	return same
}

// catchUp replicates n1's whole log to a follower and returns the follower's last response.
func (d *harness) catchUp(id raft.ServerID) raft.Message {
	last, same := d.exchange(&d.peers[id], 12+2*int(d.last()))
	if !same {
		d.blame(2, "no-catch-up", "a follower never receives the whole log", ruleOfNext,
			fmt.Sprintf("Which entries is %v missing, and how does n1 handle its responses?", id))
	}
	return last
}
