package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// fate has the events of a request that can contradict a refusal. The outcome Rejected says that
// the request is not done and never will be: no server may have made an entry of it, or make one
// later. A server that refuses a delivery speaks only for itself and for that delivery. Other
// servers may get the request before or after, and in a session it may be sent again.
//
// Outside of sessions a client sends a request once, so there is at most one entry of it.
type fate struct {
	repeatable bool // in a session, or opens one: it may be sent again, and arrive twice
	proposed   raft.ServerSet
	notDone    record.Outcome // the refusal that the client was told: it never will be done
	lastEntry  raft.LogState  // the last entry that was made of it

	doneAt raft.Index // the entry that carries it out, by the log
	lostAt raft.Index // that entry, before so many survivors had become the whole cluster
	lostTo int

	// Of a request in a session: the entry by which servers carried it out and the result, and the
	// answer that they gave.
	appliedAt    raft.Index
	appliedReply reply
	sentReply    reply
}

// delivery is one arrival of a request at a server: of an attempt, or of a copy that the network
// made. A server may accept the first of two copies and refuse the second, because it no longer
// leads.
type delivery struct {
	requestID
	attempt uint64
	copy    uint32
	server  raft.ServerID
}

// deliveriesMax is how many deliveries of one request are remembered, besides the first: a client
// that finds no leader for an hour may try very often.
const deliveriesMax = 1 << 12

func (j *Judges) onProposed(r *record.Record) {
	id, req := idOf(r), j.request(r)
	req.noteArrival()
	if req.notDone == record.Rejected {
		j.fail(Acknowledged, "%v makes %v of %s, which had been told that it never would "+
			"be done", r.Server, r.Index, j.name(id))
	}
	position := raft.LogState{Index: r.Index, Term: r.EntryTerm}
	if j.contradicts(req, r) {
		j.fail(Acknowledged, "%v makes %v of %s, which it had refused",
			r.Server, r.Index, j.nameAttempt(r))
	}
	// A request that is sent once has only one entry.
	if !req.repeatable && req.lastEntry != (raft.LogState{}) && req.lastEntry != position {
		j.fail(Acknowledged, "%v makes %v of %s, of which %v had been made",
			r.Server, r.Index, j.name(id), req.lastEntry.Index)
	}
	req.proposed = req.proposed.With(r.Server)
	req.lastEntry, req.highestEntry = position, max(req.highestEntry, r.Index)
	if !req.repeatable && req.Invoked != 0 {
		j.proposers.put(position, id)
	}
}

func (j *Judges) onRefused(r *record.Record) {
	req := j.request(r)
	req.noteArrival()
	req.answeredIn = r.Event
	if j.contradicts(req, r) {
		j.fail(Acknowledged, "%v refuses %s, but it had made an entry of it",
			r.Server, j.nameAttempt(r))
	}
	j.judgeRefusal(r, req)
}

// contradicts reports whether a server has both made an entry of a delivery and refused it, in
// either order.
func (j *Judges) contradicts(req *request, r *record.Record) bool {
	d := delivery{idOf(r), r.Number, r.Count, r.Server}
	if req.firstOutcome == 0 {
		req.firstDelivery = d
	} else if req.firstDelivery != d {
		return j.contradictsLater(req, d, r.Kind)
	}
	before := req.firstOutcome
	req.firstOutcome = r.Kind
	return before != 0 && before != r.Kind
}

func (j *Judges) contradictsLater(req *request, d delivery, became record.Kind) bool {
	before := j.deliveries[d]
	j.deliveries[d] = became
	if before == 0 {
		if len(req.laterDeliveries) == deliveriesMax {
			j.forgetDeliveries(req)
		}
		req.laterDeliveries = append(req.laterDeliveries, d)
	}
	return before != 0 && before != became
}

func (j *Judges) forgetDeliveries(req *request) {
	for _, d := range req.laterDeliveries {
		delete(j.deliveries, d)
	}
	req.laterDeliveries = req.laterDeliveries[:0]
}

func (j *Judges) onReturned(r *record.Record) {
	req := j.request(r)
	j.noteKeyReturned(req, r)
	req.open, req.inFlight = false, r.Count
	j.judgeReturned(r, req)
	j.forgetRequests()
}

func (j *Judges) judgeReturned(r *record.Record, req *request) {
	switch {
	case r.Outcome == record.Rejected:
		j.judgeRejected(r, req)
	case j.isFromBefore(req):
	case r.Outcome.Answered():
		j.judgeAnswer(r, req)
	case r.Outcome.NotDone():
		j.judgeAnswer(r, req)
		j.judgeNotDone(r, req)
	}
}

func (j *Judges) judgeRejected(r *record.Record, req *request) {
	j.exercised[Acknowledged]++
	id := idOf(r)
	if by := req.proposed.Next(raft.None); by != raft.None {
		j.fail(Acknowledged, "c%d is told that its %s never will be done, but %v had made an "+
			"entry of it", id.client, j.describe(id), by)
	}
	req.notDone = r.Outcome
}

// judgeAnswer checks an answer against the entry that it names: a leader must have committed that
// very entry by now.
func (j *Judges) judgeAnswer(r *record.Record, req *request) {
	j.exercised[Acknowledged]++
	id := idOf(r)
	if r.EntryTerm == 0 && r.Index != 0 {
		j.judgeReadReturned(r, req)
		return
	}
	if r.Index == 0 {
		j.fail(Acknowledged, "c%d is told %v for its %s, but the answer names no entry",
			r.Client, r.Outcome, j.describe(id))
		return
	}
	if r.Index > j.lastCommitted() {
		if !j.commitsUnknown {
			j.fail(Acknowledged, "c%d is told %v for its %s, but its %v of %v is not %s",
				r.Client, r.Outcome, j.describe(id), r.Index, r.EntryTerm, j.own.Committed)
		}
		return
	}
	if r.Index < j.committed.base {
		return // forgotten
	}
	c := j.commitment(r.Index)
	answered := entry{term: r.EntryTerm, kind: raft.Command, digest: r.Digest}
	if j.tree.nodes[c.log].entry != answered {
		j.fail(Acknowledged, "c%d is told %v for its %s, but its %v of %v is not the %v that "+
			"%v had %s", r.Client, r.Outcome, j.describe(id), r.Index, r.EntryTerm,
			j.tree.end(c.log), c.leader, j.own.HasCommitted)
		return
	}
	c.answered = true
	j.compareWithReply(r)
	own, by := req.lastEntry, raft.LogState{Index: r.Index, Term: r.EntryTerm}
	if !req.repeatable && own != (raft.LogState{}) && own != by {
		j.fail(Acknowledged, "c%d is told %v for its %s by %v, but its own entry is %d",
			r.Client, r.Outcome, j.describe(id), r.Index, own.Index)
	}
}

// judgeKept checks that what clients were told is still in the log of every server that knows it to
// be committed. One that was left behind knows what was committed before.
func (j *Judges) judgeKept() {
	for id := j.alive.Next(raft.None); id != raft.None; id = j.alive.Next(id) {
		s := &j.servers[id]
		if s.logUnknown || j.isLeftBehind(s) {
			continue
		}
		through := min(s.commit, s.last(), j.lastCommitted())
		for i := s.log.base + 1; i <= through; i++ {
			if c := j.commitment(i); *s.log.at(i) != c.log && c.answered {
				j.failAcknowledged(s, "ends with", i)
				return
			}
		}
	}
}

// failAcknowledged fails a server that contradicts, at an index, what a client was told. It names
// the writes that are lost where this server's log is that of the cluster.
func (j *Judges) failAcknowledged(s *server, does string, index raft.Index) {
	if (j.violated | j.excused | j.off).Has(Acknowledged) {
		return
	}
	lost := ""
	if from := j.tree.divergence(j.commitment(j.lastCommitted()).log, s.tip()); !s.logUnknown {
		writes := j.writesThat(func(req *request) bool { return from != 0 && req.doneAt >= from })
		if len(writes) > 0 {
			lost = ", without " + j.listed(writes)
		}
	}
	j.fail(Acknowledged, "a client was told the result of %v, but %v %s a different log there%s",
		j.tree.end(j.commitment(index).log), s.id, does, lost)
}
