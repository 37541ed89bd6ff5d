package world

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/record"
)

// clientModel tracks a client's requests and sessions. A session is keyed by the index of the entry
// that opened it.
type clientModel struct {
	requests []*requestModel // indexed by request number minus 1
	sessions map[raft.Index]*sessionModel
	open     int // the number of open requests

	unopened *requestModel // the request for a session that the client has just given up on
}

// requestModel tracks one request, including deliveries after it has returned.
type requestModel struct {
	invoked  record.Record
	since    vtime.Time // the start of its deadline
	lastSent vtime.Time // the time of the last attempt
	attempts int
	arrived  int // the number of copies that have reached a server
	inFlight int // the number of copies still in flight after the request returned
	proposed []record.Record
	answered []record.Record
	returned bool
	refused  bool // the connection for the last attempt was refused
}

type sessionModel struct {
	sequence uint64
	open     bool
	awaited  *requestModel // the request that opened the session in time, until the first use
}

func (w *simChecker) observeClient(r *record.Record) {
	if r.Client == 0 {
		w.observeApplied(r)
		return
	}
	c := w.clients[r.Client]
	if c == nil {
		c = &clientModel{sessions: map[raft.Index]*sessionModel{}}
		w.clients[r.Client] = c
	}
	if r.Kind == record.Invoked {
		w.observeInvoked(c, r)
		return
	}
	if r.Operation == 0 || int(r.Operation) > len(c.requests) {
		w.fail(r, "record refers to a request that was never invoked")
	}
	q := c.requests[r.Operation-1]
	switch r.Kind {
	case record.Retried:
		if q.invoked.Index == 0 && q.invoked.Action != record.OpenSession && !q.refused {
			w.fail(r, "client without a session retried a request that may have run")
		}
		if q.returned || int(r.Number) != q.attempts+1 || r.At.Sub(q.lastSent) < w.config.Client.Retry {
			w.fail(r, "client retried too soon, out of order, or after the request returned")
		}
		q.attempts++
		q.lastSent = r.At
		q.refused = false
	case record.Missed:
		q.refused = q.refused || r.Text == record.ConnectionRefused
	case record.Proposed, record.Refused:
		if q.arrived++; q.arrived > q.attempts*w.clientCopies() {
			w.fail(r, "request was delivered more often than it was sent or duplicated")
		}
		// A server that blocks on a sync may reject an earlier arrival only after the sync.
		waited := r.Kind == record.Refused && w.config.Server.SyncsBlock
		if q.inFlight--; q.returned && q.inFlight < 0 && !waited {
			w.fail(r, "request was delivered after it returned with no copy in flight")
		}
		if r.Kind == record.Proposed {
			q.proposed = append(q.proposed, *r)
		}
	case record.Answered:
		w.observeAnswered(q, r)
		if q.invoked.Action == record.OpenSession && w.config.Client.GiveUp > 0 && c.sessions[r.Index] == nil {
			c.sessions[r.Index] = &sessionModel{} // it may arrive after the deadline
		}
	case record.Returned:
		w.observeReturned(c, q, r)
	}
}

// clientCopies returns the maximum number of deliveries of a client's message.
func (w *simChecker) clientCopies() int {
	if w.config.Client.Retry > 0 {
		return 2
	}
	return 1
}

func (w *simChecker) observeInvoked(c *clientModel, r *record.Record) {
	lanes := 1
	if w.config.Client.Arrivals.Rate > 0 && len(w.config.Client.Script) == 0 {
		lanes = int(w.config.Client.LanesMax)
	}
	if c.open++; c.open > lanes || int(r.Operation) != len(c.requests)+1 {
		w.fail(r, "client invoked a request out of order or without a free lane")
	}
	q := &requestModel{invoked: *r, since: r.At, lastSent: r.At, attempts: 1}
	c.requests = append(c.requests, q)
	needs := w.config.Client.Retry > 0 && r.Action != record.OpenSession
	if c.unopened != nil { // the request that needed the session fails without an attempt
		q.since = c.unopened.since
		q.attempts = 0
		c.unopened = nil
		needs = r.Index != 0
	}
	if needs != (r.Index != 0) {
		w.fail(r, "request lacks a required session or has an unneeded one")
	}
	if !needs {
		return
	}
	s := c.sessions[r.Index]
	if s == nil || s.open || r.Number <= s.sequence {
		w.fail(r, "session is unknown or busy, or reuses a sequence number")
	}
	s.open = true
	s.sequence = r.Number
	if s.awaited != nil {
		q.since = s.awaited.since
		s.awaited = nil
	}
}

func (w *simChecker) observeAnswered(q *requestModel, r *record.Record) {
	same := func(o record.Record) bool {
		return o.Index == r.Index && o.EntryTerm == r.EntryTerm && o.Server == r.Server
	}
	if !slices.ContainsFunc(q.proposed, same) || slices.ContainsFunc(q.answered, same) {
		w.fail(r, "response matches no proposed entry or is repeated")
	}
	q.answered = append(q.answered, *r)
}

func (w *simChecker) observeReturned(c *clientModel, q *requestModel, r *record.Record) {
	if q.returned || r.Digest != q.invoked.Digest {
		w.fail(r, "request returned twice or with a different command")
	}
	q.returned, q.inFlight = true, int(r.Count)
	c.open--
	if q.invoked.Index != 0 {
		c.sessions[q.invoked.Index].open = false
	}
	if opens := q.invoked.Action == record.OpenSession; opens && r.Outcome == record.OK {
		c.sessions[r.Index] = &sessionModel{awaited: q}
	} else if opens {
		c.unopened = q
	}
	answered := slices.ContainsFunc(q.answered, func(a record.Record) bool {
		return a.Outcome == r.Outcome && a.Value == r.Value && a.Index == r.Index &&
			a.EntryTerm == r.EntryTerm && a.Server == r.Server
	})
	if r.Index != 0 && r.Outcome != record.Unknown && !answered {
		w.fail(r, "client returned a result that no server sent")
	}
	if r.Outcome.Answered() && r.Index == 0 {
		w.fail(r, "client returned a result without a log index")
	}
	if r.Outcome.NotDone() && r.Index != 0 && (q.attempts > 1 || len(q.proposed) > 1) {
		w.fail(r, "client reported no effect for a request that may have run")
	}
	w.observeTimeouts(q, r)
}

func (w *simChecker) observeTimeouts(q *requestModel, r *record.Record) {
	waited := r.At.Sub(q.invoked.At)
	mayAbandon := w.config.Client.Route == client.Challenge && r.Client <= client.Challengers
	client := &w.config.Client
	if r.Text != "" && (w.servers[r.Server].lost < q.lastSent || r.Outcome != record.Unknown) {
		w.fail(r, "connection closed without a crash or truncation, or with a known outcome")
	}
	if client.Retry == 0 && r.Text == "" {
		if waited > client.Timeout || (r.Outcome == record.Unknown && waited < client.Timeout && !mayAbandon) {
			w.fail(r, "client waited past its timeout or timed out early")
		}
	}
	if client.Retry == 0 {
		return
	}
	gaveUp := r.Index == 0 && (r.Outcome == record.Unknown || r.Outcome == record.Rejected)
	deadline := max(q.since.Add(client.GiveUp), q.invoked.At) // it may pass during a wait for a leader
	if gaveUp && (client.GiveUp == 0 || r.At != deadline) {
		w.fail(r, "client gave up at a time other than GiveUp")
	}
	if client.GiveUp > 0 && r.At > deadline {
		w.fail(r, "client waited longer than GiveUp")
	}
	if r.Outcome == record.Rejected && len(q.proposed) > 0 {
		w.fail(r, "client reported a rejection of a request that was proposed")
	}
}
