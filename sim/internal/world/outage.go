package world

import (
	"iter"

	"raftkv/sim/internal/vtime"
)

// waits measures the intervals in which clients were waiting and none received a response. An
// interval ends with a response, or when no client waits any longer.
type waits struct {
	current wait   // empty while no client is waiting
	ended   []wait // the earlier intervals, in order
}

type wait struct {
	from, to vtime.Time
	answered bool // a response arrived at the end
}

// update accounts for the time up to now. The parameter waiting reports whether any client was
// waiting during that time.
func (w *waits) update(now vtime.Time, waiting bool) {
	if waiting {
		w.current.to = now
	} else if now > w.current.to {
		w.restart(now)
	}
}

// end ends the current interval because a client has received a response.
func (w *waits) end(now vtime.Time) {
	w.current.answered = true
	w.restart(now)
}

// restart stores the current interval and begins an empty one.
func (w *waits) restart(now vtime.Time) {
	if w.current.from < w.current.to || w.current.answered {
		w.ended = append(w.ended, w.current)
	}
	w.current = wait{from: now, to: now}
}

// Outages returns the periods of unavailability so far. An outage starts when a client sends a
// request or begins to wait for a leader. It ends at the next response or, if none follows, when
// the last request ends.
//
// Clients may pause after failed requests. Such a pause does not end the outage, since no client
// has been served. But it counts only if lackedLeader reports that the cluster had no leader during
// all of it. Each outage is the list of the spans that count, which is valid until the next one.
func (w *World) Outages(lackedLeader func(from, to vtime.Time) bool) iter.Seq[[]vtime.Span] {
	w.clients.updateOutage()
	waits := w.clients.waits.ended
	if last := w.clients.waits.current; last.from < last.to {
		waits = append(waits, last)
	}
	return func(yield func([]vtime.Span) bool) {
		var outage []vtime.Span
		for i, wait := range waits {
			if last := len(outage) - 1; last >= 0 && lackedLeader(outage[last].To, wait.from) {
				outage[last].To = wait.to
			} else {
				outage = append(outage, vtime.Span{From: wait.from, To: wait.to})
			}
			if wait.answered || i == len(waits)-1 {
				if !yield(outage) {
					return
				}
				outage = outage[:0]
			}
		}
	}
}

// LongestOutage returns the duration and the start time of the longest of the outages.
func LongestOutage(outages iter.Seq[[]vtime.Span]) (longest vtime.Duration, since vtime.Time) {
	for outage := range outages {
		lasts := vtime.Duration(0)
		for _, span := range outage {
			lasts += span.To.Sub(span.From)
		}
		if lasts > longest {
			longest, since = lasts, outage[0].From
		}
	}
	return longest, since
}
