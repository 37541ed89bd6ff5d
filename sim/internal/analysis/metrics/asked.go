package metrics

import (
	"iter"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// asked knows when the leader could have given the next answer, and when it was first asked for
// one. Between the two an outage is the clients' own: they waited for another server, or thought.
type asked struct {
	leader   raft.ServerID    // raft.None while nobody can commit
	could    vtime.Time       // since when it leads and nobody was answered
	first    vtime.Time       // when some request was on its way to it, from could on; or Never
	requests map[request]sent // those that have not returned

	open    [raft.MaxServers + 1]int    // how many of these each server may still answer
	crashed [raft.MaxServers + 1]uint64 // the event: what a server was sent before is forgotten
	idle    []idle                      // in the order of their ends
}

type request struct{ client, operation uint32 }

// sent is when a request began, and where it was sent last.
type sent struct {
	began vtime.Time
	to    raft.ServerID
	event uint64 // 0 if that server will not answer it
}

// idle is a time in which the leader was not asked for what became the next answer.
type idle struct{ from, to, answered vtime.Time }

func (a *asked) reset() {
	clear(a.requests)
	*a = asked{requests: a.requests, idle: a.idle[:0]}
	if a.requests == nil {
		a.requests = map[request]sent{}
	}
}

// since notes that from now on the leader could give the next answer.
func (a *asked) since(now vtime.Time) {
	a.could, a.first = now, vtime.Never
	if a.open[a.leader] > 0 {
		a.first = now
	}
}

// observe takes the next record, with the leader of the instant before. It returns when the request
// began that the record is about.
func (a *asked) observe(r *record.Record) (began vtime.Time) {
	if r.Kind == record.Crashed {
		a.open[r.Server], a.crashed[r.Server] = 0, r.Event
		return 0
	}
	name := request{r.Client, r.Operation}
	one := sent{began: r.At}
	if r.Kind != record.Invoked {
		one = a.requests[name]
	}
	switch r.Kind {
	case record.Invoked, record.Retried:
		a.forget(one)
		a.requests[name] = sent{one.began, r.Server, r.Event}
		if a.open[r.Server]++; r.Server == a.leader {
			a.first = min(a.first, r.At)
		}
	case record.Refused, record.Missed: // perhaps an earlier attempt, at another server
		if one.event != 0 && one.to == r.Server {
			a.forget(one)
			a.requests[name] = sent{began: one.began}
		}
	case record.Returned:
		a.forget(one)
		delete(a.requests, name)
		if r.Outcome.Answered() && r.Action != record.OpenSession {
			if r.Server == a.leader && a.could < a.first && a.first < vtime.Never {
				a.idle = append(a.idle, idle{a.could, a.first, r.At})
			}
			a.since(r.At)
		}
	}
	return one.began
}

// forget notes that no server will answer a request, unless it is sent again.
func (a *asked) forget(one sent) {
	if one.event > a.crashed[one.to] {
		a.open[one.to]--
	}
}

// downtime returns the longest of the outages, each without the time in which the leader could have
// answered and was not asked.
func (a *asked) downtime(outages iter.Seq2[vtime.Time, vtime.Time]) (longest vtime.Duration) {
	rest := a.idle
	for from, to := range outages {
		for len(rest) > 0 && rest[0].answered < to {
			rest = rest[1:]
		}
		own := idle{}
		switch {
		case len(rest) > 0 && rest[0].answered == to:
			own = rest[0]
		case a.leader != raft.None && a.could < to && a.could >= from: // no answer has ended it
			own = idle{from: a.could, to: min(a.first, to)}
		}
		longest = max(longest, to.Sub(from)-max(0, own.to.Sub(max(own.from, from))))
	}
	return longest
}
