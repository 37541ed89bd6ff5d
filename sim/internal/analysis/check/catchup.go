package check

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A catchUpChecker checks that the most recently elected leader sends its followers the entries
// that they lack (AppendGoesOn).
type catchUpChecker struct {
	family
	leader     raft.ServerID
	term       raft.Term
	heartbeats uint64 // sent so far

	stalledUntil [raft.MaxServers + 1]vtime.Time // when each server's stalls end
	lastRefusal  [raft.MaxServers + 1]refusal
	followers    [raft.MaxServers + 1]follower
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

func (c *catchUpChecker) reset(f family) { *c = catchUpChecker{family: f} }

func (c *catchUpChecker) endIncarnation(s *server) { c.stalledUntil[s.id] = 0 }

func (c *catchUpChecker) onBecameLeader(s *server) {
	c.leader, c.term, c.heartbeats = s.id, s.leadsTerm, 0
	clear(c.followers[:])
}

func (c *catchUpChecker) onStalled(r *record.Record) {
	c.stalledUntil[r.Server] = max(c.stalledUntil[r.Server], r.At.Add(r.Bound))
}

func (c *catchUpChecker) onHeartbeat(r *record.Record) {
	if c.leader == r.Server && c.term == r.Term {
		c.heartbeats++
	}
}

// onRejectionSent notes that s rejects an AppendEntries request.
func (c *catchUpChecker) onRejectionSent(r *record.Record, s *server) {
	c.onResponseSent(r)
	if s.heard.requestTerm == r.Term { // otherwise s rejects the term, not the entries
		c.lastRefusal[s.id] = refusal{r.Peer, r.Number}
	}
}

// onRequestSent checks that a leader keeps sending a follower the entries that it lacks, and goes
// further back after each refusal (§5.3).
func (c *catchUpChecker) onRequestSent(r *record.Record, s *server) {
	if c.leader != s.id || c.term != r.Term || s.logUnknown || r.Peer > raft.MaxServers {
		return
	}
	f := &c.followers[r.Peer]
	if r.Message == raft.InstallSnapshot {
		f.prevLogIndex, f.empty = 0, 0
		return
	}
	// The thread that sends, or the one that answers, may be held.
	if r.At < max(c.stalledUntil[s.id], c.stalledUntil[r.Peer]) {
		f.refused, f.refusals, f.empty = 0, 0, 0
		return
	}
	c.exercised[AppendGoesOn]++
	if f.refused != 0 && r.Index >= f.refused && r.Index > f.matchIndex {
		c.fail(AppendGoesOn, "%v does not backtrack: it sends %v the entries after %v, although "+
			"%v has rejected the entries after %v", s.id, r.Peer, r.Index, r.Peer, f.refused)
	}
	f.prevLogIndex = r.Index
	switch {
	case r.Count > 0 || f.matchIndex >= s.last() || c.needsNothing(s, f, r.Peer):
		f.empty = 0
	case f.counted != c.heartbeats && f.answered:
		f.empty, f.counted, f.countedMessage = f.empty+1, c.heartbeats, r.Number
		f.delivered, f.responded, f.answered = false, false, false
	}
	if f.empty > emptyMax {
		c.fail(AppendGoesOn, "%v has sent %v a series of %d heartbeats but no entries, although "+
			"%v has acknowledged only %v of %d",
			s.id, r.Peer, f.empty, r.Peer, f.matchIndex, s.last())
	}
}

// needsNothing reports whether a follower is waiting for something other than its leader: its disk
// is still writing, or it has the next entry and the leader has yet to hear of that. If the leader
// has the next entry only in a snapshot, any entry of the follower at that index will do.
func (c *catchUpChecker) needsNothing(leader *server, f *follower, id raft.ServerID) bool {
	next, s := f.matchIndex+1, &c.servers[id]
	if len(s.disk.pending) > 0 {
		return true
	}
	if s.logUnknown || s.last() < next {
		return false
	}
	return next <= leader.log.base || s.holds(*leader.log.at(next), next)
}

// onRequestDelivered remembers that a request of the leader has reached a follower.
func (c *catchUpChecker) onRequestDelivered(r *record.Record) {
	if c.leader != r.Server || c.term != r.Term {
		return
	}
	if f := &c.followers[r.Peer]; r.Number >= f.countedMessage {
		f.delivered = true
	}
}

// onResponseSent remembers the first response to a heartbeat that counts. Earlier ones can
// still be on their way, or wait for a leader that is slow.
func (c *catchUpChecker) onResponseSent(r *record.Record) {
	if c.leader != r.Peer || c.term != r.Term {
		return
	}
	if f := &c.followers[r.Server]; f.delivered && !f.responded {
		f.responded, f.response = true, r.Number
	}
}

// onResponseDelivered remembers a follower's response that has reached the leader.
func (c *catchUpChecker) onResponseDelivered(r *record.Record) {
	if c.leader != r.Peer || c.term != r.Term {
		return
	}
	f := &c.followers[r.Server]
	f.answered = f.answered || f.responded && r.Number >= f.response
	switch {
	case r.Success:
		f.matchIndex, f.refused = max(f.matchIndex, r.Index), 0
	case r.Message == raft.AppendEntriesResponse &&
		r.Index == f.prevLogIndex && r.Index > f.matchIndex &&
		c.lastRefusal[r.Server] == refusal{r.Peer, r.Number}:
		c.noteRefused(f, r.Index)
	}
}

// noteRefused notes that a follower has refused what follows an entry. A leader with threads may
// have given up waiting for that: then it asks the same again, though not for ever.
func (c *catchUpChecker) noteRefused(f *follower, prevLogIndex raft.Index) {
	if f.refusedLast != prevLogIndex {
		f.refusedLast, f.refusals = prevLogIndex, 0
	}
	if f.refusals++; !c.threads || f.refusals > emptyMax {
		f.refused = prevLogIndex
	}
}
