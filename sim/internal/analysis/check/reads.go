package check

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A readChecker checks reads that bypass the log: ReadIndex and lease reads, which must see
// everything that is committed (ReadCurrent), and stale reads.
type readChecker struct {
	family
	transfer *transferChecker

	// stalled holds the servers whose stores have stalled. They may answer reads that were
	// confirmed long before, by other voters or under a lease that has expired.
	stalled raft.ServerSet

	// waiting counts the reads that each leader has accepted and not answered.
	waiting [raft.MaxServers + 1]int

	// answered[leader][id] is when id received the last request of leader that it responded to, or
	// 0. A row is cleared when its server becomes leader, and is not used before.
	answered [raft.MaxServers + 1][raft.MaxServers + 1]vtime.Time
}

func (c *readChecker) reset(f family, transfer *transferChecker) {
	c.family, c.transfer, c.stalled = f, transfer, 0
	clear(c.waiting[:])
}

func (c *readChecker) onBecameLeader(s *server) {
	c.waiting[s.id] = 0
	clear(c.answered[s.id][:])
}

func (c *readChecker) onFault(r *record.Record) {
	if r.Verb == record.StallStore {
		c.stalled |= r.Servers.With(r.Server)
	}
}

// read has the events of a request that needs no entry.
type read struct {
	takers     raft.ServerSet // accepted it while no leader had been elected in a later term
	lateTakers raft.ServerSet // accepted it when one had been:
	rival      vote           // that leader and its term, the last time
	mustSee    raft.Index     // how far leaders had committed when it was first accepted
	taker      raft.ServerID  // the last that has accepted it,
	takenIn    raft.Term      // in that term,
	takenAt    vtime.Time     // first at that time
	answers    uint32         // how many have left servers
	lastAnswer reading        // of them
	stale      bool           // any server may answer it, and miss what is committed
}

// reading is an answer from a store alone.
type reading struct {
	reply
	index raft.Index // the last entry that the store had applied
}

// onTakenToRead notes what a read must see if a leader accepts it without making an entry of it:
// everything that leaders have committed so far (thesis §6.4), since a client may have been told of
// it.
func (c *readChecker) onTakenToRead(r *record.Record) {
	c.countWaiting(r)
	req := c.request(r)
	req.noteArrival()
	req.take(r)
	req.stale = r.Success
	if req.takers|req.lateTakers == 0 {
		req.mustSee = c.lastCommitted()
	}
	if n := len(c.elections); n > 0 && c.elections[n-1].term > r.Term && !c.anyVoters() {
		req.lateTakers = req.lateTakers.With(r.Server)
		req.rival = vote{term: c.elections[n-1].term, candidate: c.elections[n-1].leader}
	} else {
		req.takers = req.takers.With(r.Server)
	}
}

// anyVoters reports whether a leader of a lower term may know what is committed while a leader of a
// higher term does not: in Paxos, the voters of an old configuration can elect a leader that comes
// only to the next one, and chooses nothing after that.
func (c *readChecker) anyVoters() bool { return c.usesSlots && len(c.tree.configurations) > 1 }

// countWaiting counts the reads that a leader has accepted and not answered, whether or not a
// client still waits for them. A server that is no longer leader has dropped them.
func (c *readChecker) countWaiting(r *record.Record) {
	switch {
	case r.Kind == record.TakenToRead:
		c.waiting[r.Server]++
	case r.Kind == record.Answered && r.EntryTerm == 0 && r.Outcome.Answered():
		c.waiting[r.Server] = max(0, c.waiting[r.Server]-1)
	}
}

// checkRead checks an answer from the store alone. The server must have accepted the request, and
// its store must have applied everything that the read has to see. It must have accepted the
// request before a leader was elected in a later term: the majority that voted in that term
// confirms no more rounds of an earlier leader, and there is no lease either (thesis §6.4, §6.4.1).
func (c *readChecker) checkRead(r *record.Record, req *request) {
	c.exercised[ReadCurrent]++
	c.countWaiting(r)
	id := idOf(r)
	switch {
	case req.stale:
		c.checkStale(r, req)
	case req.takers.Has(r.Server):
		c.checkConfirmed(r, req)
	case req.lateTakers.Has(r.Server):
		c.fail(ReadCurrent, "%v serves %s from its state machine, but %v had already been "+
			"elected in %v when the request arrived",
			r.Server, c.name(id), req.rival.candidate, req.rival.term)
	default:
		c.fail(ReadCurrent, "%v serves %s from its state machine, but never accepted that request",
			r.Server, c.name(id))
	}
	if r.Index < req.mustSee && !c.commitsUnknown && !req.stale {
		c.fail(ReadCurrent, "%v serves %s from its state machine at %v, but %v was already %s "+
			"when the request arrived", r.Server, c.name(id), r.Index, req.mustSee, c.own.Committed)
	}
	req.answers++
	req.lastAnswer = readingOf(r)
}

// checkStale checks an answer that may miss what is committed: it is what the key held by the log,
// up to the entry that the store had applied.
func (c *readChecker) checkStale(r *record.Record, req *request) {
	if len(c.requests.forgotten) > 0 || r.Index+1 < c.committed.base {
		return // the changes of the key since then may be forgotten
	}
	held, known := c.valueAt(req, r.Index)
	_, outcome, value := held.do(record.Get, "")
	if known && (outcome != r.Outcome || value != r.Value) {
		c.fail(StateMachineSafety,
			"%v serves %s from its state machine at %v and returns %v, but the log implies %v",
			r.Server, c.name(idOf(r)), r.Index, readingOf(r).reply,
			reply{outcome: outcome, value: value})
	}
}

func readingOf(r *record.Record) reading {
	return reading{reply: reply{outcome: r.Outcome, value: r.Value}, index: r.Index}
}
