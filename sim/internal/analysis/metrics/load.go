package metrics

import (
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// DueAt returns the time at which the latency of a request begins, given its Invoked record.
// Beginning with the time of sending would hide an outage, in which clients cannot send.
func DueAt(invoked *record.Record) vtime.Time { return invoked.At.Add(-invoked.Waited) }

// A Load counts the requests of a run, and finds the window that its throughput covers. It ignores
// the requests that open sessions. The zero value is ready to use.
type Load struct {
	Sent   int
	Unsent int // requests that were due but never sent; known at the end of the run
	Served int // requests that completed within the window

	ended       int
	first, last vtime.Time // when the first request was sent, and when the last one ended
	from        vtime.Time // the start of the window
	hasHealed   bool
	healedAt    vtime.Time
}

// Observe processes the next record of the run.
func (l *Load) Observe(r *record.Record) {
	if r.Action == record.OpenSession {
		return
	}
	switch r.Kind {
	case record.Invoked:
		l.Sent++
		if l.Sent == 1 {
			l.first = r.At
			l.from = r.At
		}
		l.from = min(l.from, DueAt(r)) // otherwise, a backlog would raise the throughput
	case record.Returned:
		l.ended++
		l.last = r.At
		if r.Outcome.Answered() && !l.hasHealed {
			l.Served++
		}
	case record.Healed:
		l.hasHealed = true
		l.healedAt = r.At
	case record.Finished:
		l.Unsent = int(r.Unsent)
		l.from = min(l.from, DueAt(r)) // the first arrival, whose wait for startup is no latency
	}
}

// Window returns the time for which load was offered in a run that has lasted until now. It begins
// when the first request is due, but a closed loop excludes startup. It lasts until every due
// request has ended. Healing ends it too, because a healed network has no limits.
func (l *Load) Window(now vtime.Time) vtime.Duration {
	if l.Sent == 0 {
		return 0
	}
	end := l.last
	if l.ended < l.Sent+l.Unsent {
		end = now
	}
	if l.hasHealed {
		end = min(end, l.healedAt)
	}
	return max(0, end.Sub(l.from))
}

// Throughput returns the rate of served requests in a window, in thousandths of a request per
// second. It returns 0 if the window is empty.
func Throughput(served int, window vtime.Duration) int64 {
	if window == 0 {
		return 0
	}
	return 1000 * int64(served) * int64(vtime.Millisecond) / max(1, int64(window/vtime.Microsecond))
}
