package metrics

import (
	"iter"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// An idleMeter finds the periods in which the leader was ready but no client had sent it a request.
// Such a period does not count as downtime, because the clients were waiting for another server or
// pausing between requests.
type idleMeter struct {
	leader       raft.ServerID // raft.None while no server can commit
	readySince   vtime.Time    // time of the last leader change or response
	firstRequest vtime.Time    // leader's first request since readySince, or Never
	requests     attempts      // outstanding requests

	open    [raft.MaxServers + 1]int    // number of requests that each server may still answer
	crashed [raft.MaxServers + 1]uint64 // event of the last crash, which voids earlier attempts
	periods []idlePeriod                // ordered by end time
}

type request struct{ client, operation uint32 }

// An attempt records when a request began and where it was last sent.
type attempt struct {
	began beginning
	to    raft.ServerID
	event uint64 // event that sent it, or 0 if that server will not respond
}

// A beginning describes how a request began.
type beginning struct {
	due, sent vtime.Time
	isRead    bool
}

// An idlePeriod is a period in which the leader had no request. The field answered is the time of
// the next response.
type idlePeriod struct{ from, to, answered vtime.Time }

// attempts maps requests to attempts. Most clients have one outstanding request at a time, so each
// request has a place in a small array. It goes into the map only if that place is taken.
type attempts struct {
	byClient [16]struct {
		used bool
		request
		attempt
	}
	others map[request]attempt
}

// take removes and returns the attempt for req. It returns the zero value if there is none.
func (t *attempts) take(req request) (a attempt) {
	if p := &t.byClient[req.client%uint32(len(t.byClient))]; p.used && p.request == req {
		p.used = false
		return p.attempt
	}
	if len(t.others) > 0 {
		a = t.others[req]
		delete(t.others, req)
	}
	return a
}

// put adds a request that is not in t.
func (t *attempts) put(req request, a attempt) {
	if p := &t.byClient[req.client%uint32(len(t.byClient))]; !p.used {
		p.used = true
		p.request = req
		p.attempt = a
	} else {
		t.others[req] = a
	}
}

func (a *idleMeter) reset() {
	others := a.requests.others
	clear(others)
	if others == nil {
		others = map[request]attempt{}
	}
	*a = idleMeter{requests: attempts{others: others}, periods: a.periods[:0]}
}

// markReady records that the leader is able to respond from now on.
func (a *idleMeter) markReady(now vtime.Time) {
	a.readySince = now
	a.firstRequest = vtime.Never
	if a.open[a.leader] > 0 {
		a.firstRequest = now
	}
}

// observe processes the next record. If r concerns a request, observe returns the start of that
// request. It does not yet see leader changes at the virtual time of r.
func (a *idleMeter) observe(r *record.Record) (began beginning) {
	if r.Kind == record.Crashed {
		a.open[r.Server] = 0
		a.crashed[r.Server] = r.Event
		return beginning{}
	}
	req := request{r.Client, r.Operation}
	last := a.requests.take(req)
	if r.Kind == record.Invoked {
		last = attempt{began: beginning{DueAt(r), r.At, operation.Of(r.Action).IsRead()}}
	}
	switch r.Kind {
	case record.Invoked, record.Retried:
		a.abandon(last)
		a.requests.put(req, attempt{last.began, r.Server, r.Event})
		a.open[r.Server]++
		if r.Server == a.leader {
			a.firstRequest = min(a.firstRequest, r.At)
		}
	case record.Refused, record.Missed: // may refer to an earlier attempt at another server
		if last.event != 0 && last.to == r.Server {
			a.abandon(last)
			last = attempt{began: last.began}
		}
		if last != (attempt{}) { // otherwise the request has ended, or need not be stored
			a.requests.put(req, last)
		}
	case record.Returned:
		a.abandon(last)
		if r.Outcome.Answered() && r.Action != record.OpenSession {
			if r.Server == a.leader &&
				a.readySince < a.firstRequest && a.firstRequest < vtime.Never {
				a.periods = append(a.periods, idlePeriod{a.readySince, a.firstRequest, r.At})
			}
			a.markReady(r.At)
		}
	}
	return last.began
}

// abandon records that no server will respond to a request unless it is resent.
func (a *idleMeter) abandon(last attempt) {
	if last.event > a.crashed[last.to] {
		a.open[last.to]--
	}
}

// downtime returns the length of the longest outage, after subtracting the leader's idle period
// from each outage. It ignores the time before since.
func (a *idleMeter) downtime(
	outages iter.Seq[[]vtime.Span], since vtime.Time,
) (longest vtime.Duration) {
	rest := a.periods
	for outage := range outages {
		for len(rest) > 0 && rest[0].answered < outage[len(outage)-1].To {
			rest = rest[1:]
		}
		idle := idlePeriod{}
		switch {
		case len(rest) > 0:
			idle = rest[0]
		case a.leader != raft.None: // the last leader may not have responded yet
			idle = idlePeriod{from: a.readySince, to: a.firstRequest}
		}
		lasts := vtime.Duration(0)
		for _, span := range outage {
			from := max(span.From, since)
			overlap := min(idle.to, span.To).Sub(max(idle.from, from))
			lasts += max(0, span.To.Sub(from)) - max(0, overlap)
		}
		longest = max(longest, lasts)
	}
	return longest
}
