package world

import (
	"iter"
	"slices"

	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
)

// waits measures the intervals in which clients were waiting and none received a response. An
// interval ends with a response, or when no client waits any longer.
type waits struct {
	current vtime.Span   // empty while no client is waiting
	ended   []vtime.Span // the earlier intervals, in order
	// unanswered lists the indexes in ended of the intervals that no response ended. They are few,
	// whereas a long run has an interval for each response.
	unanswered []int
}

// update accounts for the time up to now. The parameter waiting reports whether any client was
// waiting during that time.
func (w *waits) update(now vtime.Time, waiting bool) {
	if waiting {
		w.current.To = now
	} else if now > w.current.To {
		if w.current.From < w.current.To {
			w.unanswered, w.ended = append(w.unanswered, len(w.ended)), append(w.ended, w.current)
		}
		w.current = vtime.Span{From: now, To: now}
	}
}

// end ends the current interval because a client has received a response.
func (w *waits) end(now vtime.Time) {
	w.ended, w.current = append(w.ended, w.current), vtime.Span{From: now, To: now}
}

// An absence is the state of a client whose wait says nothing about the cluster.
type absence struct {
	client uint32
	// wasCutOff makes the absence last until the client's next attempt, because it may still be
	// waiting for a message that it has lost.
	wasCutOff bool
}

// updateAbsence is called for each client when the faults have changed.
func (cs *clients) updateAbsence(number uint32) {
	needsLeader := func(l client.Lane) bool { return l.Leaderless }
	mayLinger := slices.Contains(cs.faults.absent, absence{number, true}) &&
		!slices.ContainsFunc(cs.byNumber[number].Lanes, needsLeader)
	cs.removeAbsence(number)
	if isCutOff := cs.reachable(number) == 0 || mayLinger; isCutOff || cs.isStopped(number) {
		cs.faults.absent = append(cs.faults.absent, absence{number, isCutOff})
	}
}

// notePresence is called when a running client makes an attempt.
func (cs *clients) notePresence(number uint32) {
	if cs.reachable(number) != 0 {
		cs.updateOutage()
		cs.removeAbsence(number)
	}
}

func (cs *clients) removeAbsence(number uint32) {
	isOwn := func(a absence) bool { return a.client == number }
	cs.faults.absent = slices.DeleteFunc(cs.faults.absent, isOwn)
}

// updateOutage updates the measurement of unavailability through the current time. It must be
// called before a client starts or stops waiting. Once the clients have stopped, a lane without an
// open request does not count as waiting. Neither does any lane of an absent client.
func (cs *clients) updateOutage() {
	open, leaderless := cs.open, cs.leaderless
	for _, a := range cs.faults.absent {
		lanes := cs.byNumber[a.client].Lanes
		for i := range lanes {
			if lanes[i].Open() != 0 {
				open--
			}
			if lanes[i].Leaderless {
				leaderless--
			}
		}
	}
	cs.waits.update(cs.recorder.Now(), open > 0 || leaderless > 0 && !cs.haveStopped())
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
	waits, unanswered := w.clients.waits.ended, w.clients.waits.unanswered
	if last := w.clients.waits.current; last.From < last.To {
		waits = append(waits, last)
	}
	return func(yield func([]vtime.Span) bool) {
		var outage []vtime.Span
		for i, wait := range waits {
			if last := len(outage) - 1; last >= 0 && lackedLeader(outage[last].To, wait.From) {
				outage[last].To = wait.To
			} else {
				outage = append(outage, wait)
			}
			if _, continues := slices.BinarySearch(unanswered, i); !continues || i == len(waits)-1 {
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
