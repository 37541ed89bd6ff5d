package answer

import (
	"slices"
	"sort"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
)

// gap tells how long nobody led after a leadership, if lines show it.
func (t *teller) gap(i int) (Line, bool) {
	l, until := &t.Leaderships[i], t.Ended
	if l.End.Cause == LogsEnd || l.End.Cause == Unsaid || t.allStopped(l.To) ||
		!cluster.HasTime(l.To) {
		return Line{}, false
	}
	end, next := ", until the logs end", (*Leadership)(nil)
	if i+1 < len(t.Leaderships) {
		next = &t.Leaderships[i+1]
		until, end = next.From, ""
		if next.Before {
			return Line{}, false // it may have begun at any time
		}
	}
	short := time.Millisecond
	if l.End.Latest || next == nil {
		short = t.Timeout() / 2
	}
	if until.Sub(l.To) < short {
		return Line{}, false // for how long, is in no line
	}
	nobody := "no leader is known for "
	switch {
	case t.silence(l.To, until) > max(10*time.Second, 5*t.Timeout()) || next != nil &&
		t.somebodyLed(l.Term, next.Term):
		return Line{l.To, l.To, "who led then is in no line, until " + t.clock(until)}, true
	case next != nil && next.Term == l.Term+1 && l.Term != 0:
		nobody = "nobody led for " // a leader needs a term of its own
	}
	lasted := t.lasting(until.Sub(l.To))
	if l.End.Latest {
		lasted += " or more"
	}
	return Line{l.To, until, nobody + lasted + end}, true
}

// silence returns the longest time between two moments in which no line tells of an election. While
// nobody leads, servers stand again and again: if they are silent, somebody leads, or lines are
// missing.
func (t *teller) silence(from, to time.Time) (longest time.Duration) {
	last := from
	first := sort.Search(len(t.Events), func(i int) bool { return !t.Events[i].At.Before(from) })
	for i := first; i < len(t.Events) && t.Events[i].At.Before(to); i++ {
		if e := &t.Events[i]; e.Kind <= lines.TakesOver || e.Kind == lines.TimesOut {
			longest = max(longest, e.At.Sub(last))
			last = later(e.At, e.Until)
		}
	}
	return max(longest, to.Sub(last))
}

// somebodyLed reports whether an entry of a log has a term between two others: only a leader writes
// entries.
func (t *teller) somebodyLed(after, before raft.Term) bool {
	for term := after + 1; after != 0 && term < min(before, after+100); term++ {
		if t.wrote[term] {
			return true
		}
	}
	return false
}

// findStops finds when most servers were told to stop, and did not come back.
func (t *teller) findStops() {
	for i := range t.Faults {
		first, stopped := t.Faults[i].From, raft.ServerSet(0)
		for _, f := range t.Faults[i:] {
			if f.From.Sub(first) > 10*t.Timeout() {
				break
			}
			if f.What == Crash && f.To.IsZero() {
				stopped = stopped.With(f.Server)
			}
		}
		if 2*stopped.Len() > len(t.Servers) {
			t.stops = append(t.stops, first)
		}
	}
}

func (t *teller) allStopped(at time.Time) bool {
	return slices.ContainsFunc(t.stops, func(stop time.Time) bool {
		return stop.Sub(at).Abs() < 10*t.Timeout()
	})
}
