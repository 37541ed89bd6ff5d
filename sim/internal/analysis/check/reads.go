package check

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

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
func (j *Judges) onTakenToRead(r *record.Record) {
	j.servers[r.Server].noteWaitingRead(r)
	req := j.request(r)
	req.noteArrival()
	req.take(r)
	req.stale = r.Success
	if req.takers|req.lateTakers == 0 {
		req.mustSee = j.lastCommitted()
	}
	if n := len(j.elections); n > 0 && j.elections[n-1].term > r.Term && !j.anyVoters() {
		req.lateTakers = req.lateTakers.With(r.Server)
		req.rival = vote{term: j.elections[n-1].term, candidate: j.elections[n-1].leader}
	} else {
		req.takers = req.takers.With(r.Server)
	}
}

// anyVoters reports whether a leader of a lower term may know what is committed while a leader of a
// higher term does not: in Paxos, the voters of an old configuration can elect a leader that comes
// only to the next one, and chooses nothing after that.
func (j *Judges) anyVoters() bool { return j.slots.isUsed() && len(j.tree.configurations) > 1 }

// noteWaitingRead counts the reads that a leader has taken and has yet to answer, whether a client
// still waits or not. One that no longer leads has dropped them.
func (s *server) noteWaitingRead(r *record.Record) {
	switch {
	case r.Kind == record.TakenToRead:
		s.waitingReads++
	case r.Kind == record.Answered && r.EntryTerm == 0 && r.Outcome.Answered():
		s.waitingReads = max(0, s.waitingReads-1)
	}
}

// judgeRead checks an answer from the store alone. The server must have accepted the request, and
// its store must have applied everything that the read has to see. It must have accepted the
// request before a leader was elected in a later term: the majority that voted in that term
// confirms no more rounds of an earlier leader, and there is no lease either (thesis §6.4, §6.4.1).
func (j *Judges) judgeRead(r *record.Record, req *request) {
	j.exercised[ReadCurrent]++
	j.servers[r.Server].noteWaitingRead(r)
	id := idOf(r)
	switch {
	case req.stale:
		j.judgeStale(r, req)
	case req.takers.Has(r.Server):
		j.judgeConfirmed(r, req)
	case req.lateTakers.Has(r.Server):
		j.fail(ReadCurrent, "%v answers %s from its store, but when it took the request "+
			"%v had been elected, in %v",
			r.Server, j.name(id), req.rival.candidate, req.rival.term)
	default:
		j.fail(ReadCurrent, "%v answers %s from its store, but has not taken it",
			r.Server, j.name(id))
	}
	if r.Index < req.mustSee && !j.commitsUnknown && !req.stale {
		j.fail(ReadCurrent, "%v answers %s from its store through %v, but %v had been %s when "+
			"it took the request", r.Server, j.name(id), r.Index, req.mustSee, j.own.Committed)
	}
	req.answers++
	req.lastAnswer = readingOf(r)
}

// judgeStale checks an answer that may miss what is committed: it is what the key held by the log,
// up to the entry that the store had applied.
func (j *Judges) judgeStale(r *record.Record, req *request) {
	if len(j.requests.forgotten) > 0 || r.Index+1 < j.committed.base {
		return // the changes of the key since then may be forgotten
	}
	held, known := j.valueAt(req, r.Index)
	_, outcome, value := held.do(record.Get, "")
	if known && (outcome != r.Outcome || value != r.Value) {
		j.fail(StateMachineSafety, "%v answers %s from its store through %v with %v, but by the "+
			"log it has to answer %v", r.Server, j.name(idOf(r)), r.Index, readingOf(r).reply,
			reply{outcome: outcome, value: value})
	}
}

// judgeReadReturned checks that a server has given the answer that a client gets. If there were
// several answers, the client may get any of them.
func (j *Judges) judgeReadReturned(r *record.Record, req *request) {
	told := readingOf(r)
	if req.answers == 0 || req.answers == 1 && req.lastAnswer != told {
		j.fail(Acknowledged, "c%d is told %v for its %s, read after %v, but no server "+
			"has answered that", r.Client, told.reply, j.describe(idOf(r)), r.Index)
	}
}

func readingOf(r *record.Record) reading {
	return reading{reply: reply{outcome: r.Outcome, value: r.Value}, index: r.Index}
}
