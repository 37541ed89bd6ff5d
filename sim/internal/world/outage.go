package world

import (
	"iter"

	"raftkv/sim/internal/vtime"
)

// outage measures for how long nobody was answered, though clients wanted something.
//
// A span begins when a client wants something and no client has wanted anything since the last
// answer; or with an answer, if others still wait. Only the next answer ends it: a client that
// thinks after a failed request is still without an answer. A span lasts as long as something is
// wanted in it: after the last request it does not grow.
type outage struct {
	lasts   bool   // a client has wanted something since the last answer
	present span   // if it lasts
	ended   []span // the others, in their order
}

type span struct{ from, to vtime.Time }

// watchOutage accounts for the time until now. It must be called before a client begins or ceases
// to want something.
func (w *World) watchOutage() {
	o, now := &w.outage, w.recorder.Now()
	switch {
	case w.isWanted():
		o.lasts, o.present.to = true, now
	case !o.lasts:
		o.present = span{now, now}
	}
}

// endOutage ends the present span: a client has its answer.
func (w *World) endOutage() {
	o, now := &w.outage, w.recorder.Now()
	if o.present.from < o.present.to {
		o.ended = append(o.ended, o.present)
	}
	o.lasts, o.present = false, span{now, now}
}

// isWanted reports whether a request is open or waits for a leader. In the second phase of a run no
// request begins any more, so none waits to.
func (w *World) isWanted() bool { return w.open > 0 || w.leaderless > 0 && !w.second.began }

// Outages returns from when to when clients wanted something and nobody was answered so far: from a
// request, or from when a client began to wait for a leader, to the next answer; or to the end of
// the last request, if there is no answer.
func (w *World) Outages() iter.Seq2[vtime.Time, vtime.Time] {
	w.watchOutage()
	return func(yield func(from, to vtime.Time) bool) {
		for _, s := range w.outage.ended {
			if !yield(s.from, s.to) {
				return
			}
		}
		yield(w.outage.present.from, w.outage.present.to)
	}
}

// Unavailable returns the longest of the outages, and when it began.
func (w *World) Unavailable() (longest vtime.Duration, since vtime.Time) {
	for from, to := range w.Outages() {
		if lasts := to.Sub(from); lasts > longest {
			longest, since = lasts, from
		}
	}
	return longest, since
}
