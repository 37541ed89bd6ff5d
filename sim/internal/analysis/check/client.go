package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// A clientChecker follows each request from its invocation until it can be forgotten, and checks
// that the log agrees with the response that the client received (Acknowledged).
type clientChecker struct {
	family
	session         *sessionChecker
	linearizability *linearizabilityChecker

	// deliveries holds the result, Proposed or Refused, of a request's deliveries after the first.
	deliveries map[delivery]record.Kind
}

func (c *clientChecker) reset(f family, session *sessionChecker, l *linearizabilityChecker) {
	c.family, c.session, c.linearizability = f, session, l
	if c.deliveries == nil {
		c.deliveries = make(map[delivery]record.Kind)
	}
	clear(c.deliveries)
}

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

// onInvoked remembers what a client asks for, to recognise its command in the log.
func (c *clientChecker) onInvoked(r *record.Record) {
	req := c.request(r)
	if req.Invoked != 0 {
		return // recorded twice
	}
	req.Action, req.Key, req.Value = r.Action, r.Key, r.Value
	req.Invoked, req.InvokedAt = c.records, r.At
	req.digest, req.open = r.Digest, true
	req.repeatable = req.repeatable || r.Index != 0 || r.Action == record.OpenSession
	c.model.note(r.Digest, command{
		request: idOf(r), action: r.Action, key: r.Key, value: r.Value,
		session: r.Index, sequence: r.Number,
	})
	if req.isForKey() {
		c.linearizability.noteKeyInvoked(req)
	}
	c.forgetRequests()
}

func (c *clientChecker) onProposed(r *record.Record) {
	id, req := idOf(r), c.request(r)
	req.noteArrival()
	if req.notDone == record.Rejected {
		c.fail(Acknowledged,
			"%v appends %v for %s, although the client was told that the request was rejected",
			r.Server, r.Index, c.name(id))
	}
	position := raft.LogState{Index: r.Index, Term: r.EntryTerm}
	if c.contradicts(req, r) {
		c.fail(Acknowledged, "%v appends %v for %s after rejecting that request",
			r.Server, r.Index, c.nameAttempt(r))
	}
	// A request that is sent once has only one entry.
	if !req.repeatable && req.lastEntry != (raft.LogState{}) && req.lastEntry != position {
		c.fail(Acknowledged, "%v appends %v for %s, which was already appended as %v",
			r.Server, r.Index, c.name(id), req.lastEntry.Index)
	}
	req.proposed = req.proposed.With(r.Server)
	req.lastEntry, req.highestEntry = position, max(req.highestEntry, r.Index)
	if !req.repeatable && req.Invoked != 0 {
		c.session.proposers.put(position, id)
	}
}

func (c *clientChecker) onRefused(r *record.Record) {
	req := c.request(r)
	req.noteArrival()
	req.answeredIn = r.Event
	if c.contradicts(req, r) {
		c.fail(Acknowledged, "%v rejects %s after appending it to the log",
			r.Server, c.nameAttempt(r))
	}
	c.session.checkRefusal(r, req)
}

// onMissed handles a lost message. If a server answered in the same event, the answer was lost, not
// the request.
func (c *clientChecker) onMissed(r *record.Record) {
	if req := c.request(r); req.answeredIn != r.Event {
		req.noteArrival()
	}
}

// contradicts reports whether a server has both made an entry of a delivery and refused it, in
// either order.
func (c *clientChecker) contradicts(req *request, r *record.Record) bool {
	d := delivery{idOf(r), r.Number, r.Count, r.Server}
	if req.firstOutcome == 0 {
		req.firstDelivery = d
	} else if req.firstDelivery != d {
		return c.contradictsLater(req, d, r.Kind)
	}
	before := req.firstOutcome
	req.firstOutcome = r.Kind
	return before != 0 && before != r.Kind
}

func (c *clientChecker) contradictsLater(req *request, d delivery, became record.Kind) bool {
	before := c.deliveries[d]
	c.deliveries[d] = became
	if before == 0 {
		if len(req.laterDeliveries) == deliveriesMax {
			c.forgetDeliveries(req)
		}
		req.laterDeliveries = append(req.laterDeliveries, d)
	}
	return before != 0 && before != became
}

func (c *clientChecker) forgetDeliveries(req *request) {
	for _, d := range req.laterDeliveries {
		delete(c.deliveries, d)
	}
	req.laterDeliveries = req.laterDeliveries[:0]
}

func (c *clientChecker) onReturned(r *record.Record) {
	req := c.request(r)
	c.linearizability.noteKeyReturned(req, r)
	req.open, req.inFlight = false, r.Count
	c.checkReturned(r, req)
	c.forgetRequests()
}

func (c *clientChecker) checkReturned(r *record.Record, req *request) {
	switch {
	case r.Outcome == record.Rejected:
		c.checkRejected(r, req)
	case c.isFromBefore(req):
	case r.Outcome.Answered():
		c.checkAnswer(r, req)
	case r.Outcome.NotDone():
		c.checkAnswer(r, req)
		c.session.checkNotDone(r, req)
	}
}

func (c *clientChecker) checkRejected(r *record.Record, req *request) {
	c.exercised[Acknowledged]++
	id := idOf(r)
	if by := req.proposed.Next(raft.None); by != raft.None {
		c.fail(Acknowledged,
			"c%d is told that its %s was rejected, but %v had appended it to the log",
			id.client, c.describe(id), by)
	}
	req.notDone = r.Outcome
}

// checkAnswer checks an answer against the entry that it names: a leader must have committed that
// very entry by now.
func (c *clientChecker) checkAnswer(r *record.Record, req *request) {
	c.exercised[Acknowledged]++
	id := idOf(r)
	if r.EntryTerm == 0 && r.Index != 0 {
		c.checkReadReturned(r, req)
		return
	}
	if r.Index == 0 {
		c.fail(Acknowledged, "c%d receives %q for its %s, but the response refers to no log entry",
			r.Client, r.Outcome, c.describe(id))
		return
	}
	if r.Index > c.lastCommitted() {
		if !c.commitsUnknown {
			c.fail(Acknowledged, "c%d receives %q for its %s, but %v of %v is not %s",
				r.Client, r.Outcome, c.describe(id), r.Index, r.EntryTerm, c.own.Committed)
		}
		return
	}
	if r.Index < c.committed.base {
		return // forgotten
	}
	committed := c.commitment(r.Index)
	answered := entry{term: r.EntryTerm, kind: raft.Command, digest: r.Digest}
	if c.tree.nodes[committed.log].entry != answered {
		c.fail(Acknowledged,
			"c%d receives %q for its %s, but that request's %v of %v differs from the %v "+
				"that %v %s",
			r.Client, r.Outcome, c.describe(id), r.Index, r.EntryTerm,
			c.tree.end(committed.log), committed.leader, c.own.HasCommitted)
		return
	}
	committed.answered = true
	c.session.compareWithReply(r)
	own, by := req.lastEntry, raft.LogState{Index: r.Index, Term: r.EntryTerm}
	if !req.repeatable && own != (raft.LogState{}) && own != by {
		c.fail(Acknowledged,
			"c%d receives %q for its %s as the result of %v, but the request was appended at "+
				"index %d",
			r.Client, r.Outcome, c.describe(id), r.Index, own.Index)
	}
}

// checkReadReturned checks that a server has given the answer that a client gets. If there were
// several answers, the client may get any of them.
func (c *clientChecker) checkReadReturned(r *record.Record, req *request) {
	told := readingOf(r)
	if req.answers == 0 || req.answers == 1 && req.lastAnswer != told {
		c.fail(Acknowledged,
			"c%d receives %v for its %s (served at %v), but no server sent that response",
			r.Client, told.reply, c.describe(idOf(r)), r.Index)
	}
}

// checkKept checks that what clients were told is still in the log of every server that knows it to
// be committed. One that was left behind knows what was committed before.
func (c *clientChecker) checkKept() {
	for id := c.alive.Next(raft.None); id != raft.None; id = c.alive.Next(id) {
		s := &c.servers[id]
		if s.logUnknown || c.isLeftBehind(s) {
			continue
		}
		through := min(s.commit, s.last(), c.lastCommitted())
		for i := s.log.base + 1; i <= through; i++ {
			if committed := c.commitment(i); *s.log.at(i) != committed.log && committed.answered {
				c.failAcknowledged(s, "ends with", i)
				return
			}
		}
	}
}

// failAcknowledged fails a server that contradicts, at an index, what a client was told. It names
// the writes that are lost where this server's log is that of the cluster.
func (c *clientChecker) failAcknowledged(s *server, does string, index raft.Index) {
	if (c.violated | c.excused | c.off).Has(Acknowledged) {
		return
	}
	lost := ""
	if from := c.tree.divergence(c.commitment(c.lastCommitted()).log, s.tip()); !s.logUnknown {
		writes := c.writesThat(func(req *request) bool { return from != 0 && req.doneAt >= from })
		if len(writes) > 0 {
			lost = ", which loses " + c.listed(writes)
		}
	}
	c.fail(Acknowledged,
		"%v was acknowledged to a client, but %v %s a different log at that index%s",
		c.tree.end(c.commitment(index).log), s.id, does, lost)
}

// forgetRequests drops the oldest requests to which nothing more can happen: the client knows the
// outcome, no delivery is in flight, and no log has an entry of the request that may still be
// committed or lost. More than keptMin requests are remembered only while the oldest one waits for
// that.
func (c *clientChecker) forgetRequests() {
	q := &c.requests
	for q.settled < q.next && q.at(q.settled).isSettled() {
		q.settled++
	}
	q.lowestIndex = 0
	if q.settled < q.next {
		q.lowestIndex = q.at(q.settled).since + 1
	}
	if q.next-q.first <= q.keep {
		return
	}
	decided := c.firstUndecided()
	for q.next-q.first > q.keep {
		req := q.at(q.first)
		if !req.isSettled() || req.highestEntry >= decided {
			return
		}
		c.forgetRequest(req)
		q.first++
	}
}

// forgetRequest drops all that is known of a request.
func (c *clientChecker) forgetRequest(req *request) {
	c.session.proposers.take(req.lastEntry)
	c.forgetDeliveries(req)
	if req.Invoked == 0 {
		return
	}
	c.requests.forgotten[req.Client] = max(c.requests.forgotten[req.Client], req.Number)
	c.late = true
	c.model.forget(req.digest)
	if req.isForKey() {
		c.linearizability.forgetKeyRequest(req)
	}
}

// firstUndecided returns the first index at which a server may have an entry that it does not know
// to be committed. Below it, all logs are the same forever.
func (c *clientChecker) firstUndecided() raft.Index {
	decided := c.lastCommitted()
	for id := c.started.Next(raft.None); id != raft.None; id = c.started.Next(id) {
		s := &c.servers[id]
		decided = min(decided, max(s.commit, s.disk.durable.base))
	}
	return decided + 1
}
