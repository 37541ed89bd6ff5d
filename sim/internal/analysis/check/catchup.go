package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// catchUp is how the newest leader brings the logs of its followers up to its own.
type catchUp struct {
	leader     raft.ServerID
	term       raft.Term
	heartbeats uint64 // sent so far
	followers  [raft.MaxServers + 1]follower
}

// follower has the progress of a follower, as its leader knows it.
type follower struct {
	matchIndex     raft.Index // it has accepted the leader's log through here
	prevLogIndex   raft.Index // of the last request that it was sent
	refused        raft.Index // the prevLogIndex that it refused last; 0 once it accepts
	refusedLast    raft.Index // the same, also if the leader may not know it
	refusals       int        // how often, one after the other
	empty          uint64     // heartbeats without an entry, although it lacks some
	counted        uint64     // the last heartbeat that was added to empty
	countedMessage uint64     // the number of its message
	delivered      bool       // that message has arrived, or a later one
	responded      bool       // it has sent a response since, first the one with this number
	response       uint64
	answered       bool // the leader has that, or a later one: only then the next one counts
}

// refusal is the last message in which a server refused a leader's entries, rather than its term.
type refusal struct {
	to     raft.ServerID
	number uint64 // of the message on that link
}

// emptyMax is how many heartbeats without entries a leader may send to a follower that lacks some.
// There are far fewer in an election timeout.
const emptyMax = 20

// judgeCatchUp checks that a leader keeps sending a follower the entries that it lacks, and goes
// further back after each refusal (§5.3).
func (j *Judges) judgeCatchUp(r *record.Record, s *server) {
	p := &j.catchUp
	if p.leader != s.id || p.term != r.Term || s.logUnknown || r.Peer > raft.MaxServers {
		return
	}
	f := &p.followers[r.Peer]
	if r.Message == raft.InstallSnapshot {
		f.prevLogIndex, f.empty = 0, 0
		return
	}
	// The thread that sends, or the one that answers, may be held.
	if r.At < max(s.heldUntil, j.servers[r.Peer].heldUntil) {
		f.refused, f.refusals, f.empty = 0, 0, 0
		return
	}
	j.exercised[AppendGoesOn]++
	if f.refused != 0 && r.Index >= f.refused && r.Index > f.matchIndex {
		j.fail(AppendGoesOn, "%v sends %v what follows %v, but %v has refused what "+
			"follows %v", s.id, r.Peer, r.Index, r.Peer, f.refused)
	}
	f.prevLogIndex = r.Index
	switch {
	case r.Count > 0 || f.matchIndex >= s.last() || j.needsNothing(s, f, r.Peer):
		f.empty = 0
	case f.counted != p.heartbeats && f.answered:
		f.empty, f.counted, f.countedMessage = f.empty+1, p.heartbeats, r.Number
		f.delivered, f.responded, f.answered = false, false, false
	}
	if f.empty > emptyMax {
		j.fail(AppendGoesOn, "%v has sent %v %d heartbeats and no entry, but %v has accepted "+
			"its log through %v only, of %d",
			s.id, r.Peer, f.empty, r.Peer, f.matchIndex, s.last())
	}
}

// needsNothing reports whether a follower is waiting for something other than its leader: its disk
// is still writing, or it has the next entry and the leader has yet to hear of that. If the leader
// has the next entry only in a snapshot, any entry of the follower at that index will do.
func (j *Judges) needsNothing(leader *server, f *follower, id raft.ServerID) bool {
	next, s := f.matchIndex+1, &j.servers[id]
	if len(s.disk.pending) > 0 {
		return true
	}
	if s.logUnknown || s.last() < next {
		return false
	}
	return next <= leader.log.base || s.holds(*leader.log.at(next), next)
}

// noteAppendDelivered remembers that a request of the leader has reached a follower.
func (j *Judges) noteAppendDelivered(r *record.Record) {
	p := &j.catchUp
	if p.leader != r.Server || p.term != r.Term {
		return
	}
	if f := &p.followers[r.Peer]; r.Number >= f.countedMessage {
		f.delivered = true
	}
}

// noteAppendResponseSent remembers the first response to a heartbeat that counts. Earlier ones can
// still be on their way, or wait for a leader that is slow.
func (j *Judges) noteAppendResponseSent(r *record.Record) {
	p := &j.catchUp
	if p.leader != r.Peer || p.term != r.Term {
		return
	}
	if f := &p.followers[r.Server]; f.delivered && !f.responded {
		f.responded, f.response = true, r.Number
	}
}

// noteAppendResponse remembers a follower's response that has reached the leader.
func (j *Judges) noteAppendResponse(r *record.Record) {
	p := &j.catchUp
	if p.leader != r.Peer || p.term != r.Term {
		return
	}
	f := &p.followers[r.Server]
	f.answered = f.answered || f.responded && r.Number >= f.response
	switch {
	case r.Success:
		f.matchIndex, f.refused = max(f.matchIndex, r.Index), 0
	case r.Message == raft.AppendEntriesResponse &&
		r.Index == f.prevLogIndex && r.Index > f.matchIndex &&
		j.servers[r.Server].lastRefusal == refusal{r.Peer, r.Number}:
		j.noteRefused(f, r.Index)
	}
}

// noteRefused notes that a follower has refused what follows an entry. A leader with threads may
// have given up waiting for that: then it asks the same again, though not for ever.
func (j *Judges) noteRefused(f *follower, prevLogIndex raft.Index) {
	if f.refusedLast != prevLogIndex {
		f.refusedLast, f.refusals = prevLogIndex, 0
	}
	if f.refusals++; !j.threads || f.refusals > emptyMax {
		f.refused = prevLogIndex
	}
}
