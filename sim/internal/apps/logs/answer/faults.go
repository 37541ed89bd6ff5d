package answer

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
)

// stallMin is how late heartbeats are at least for their server to have stood still: for less than
// that no follower waits.
const stallMin = 500 * time.Millisecond

// faults returns what happened to servers and links, as far as the lines show it.
func (f *finder) faults(a *Answer) []Fault {
	all := append(f.crashes(), f.pauses()...)
	for i := range a.Leaderships {
		if one, is := f.linkFault(a, &a.Leaderships[i]); is {
			all = append(all, one)
		}
	}
	slices.SortStableFunc(all, func(a, b Fault) int {
		return cmp.Or(a.From.Compare(b.From), cmp.Compare(a.Server, b.Server))
	})
	return all
}

// crashes returns when processes ended and came back: a log that begins once more shows it.
func (f *finder) crashes() (all []Fault) {
	for _, own := range f.own {
		var down Fault
		lives := life{}
		for n, i := range own {
			e := &f.Events[i]
			switch begins := lives.begins(e); {
			case e.Kind == lines.Stopping && down.What == 0:
				down = stopped(e)
			case begins && down.What != 0:
				down.To = e.At
				all = append(all, down)
				down = Fault{}
			case begins:
				one := Fault{What: Crash, Server: e.Server, To: e.At}
				at, told := f.silentSince(e.Server, i)
				if one.From = at; !told {
					one.From, one.After = f.Events[own[n-1]].At, true
				}
				all = append(all, one)
			}
		}
		if down.What != 0 {
			all = append(all, down)
		}
	}
	return all
}

// stopped returns the end of a process that says why: it was told to, by a signal, or gives up.
func stopped(e *cluster.Event) Fault {
	f := Fault{What: Crash, Server: e.Server, From: e.At, Told: true}
	if e.GaveUp() {
		f.Told, f.Reason = false, e.Text
	}
	return f
}

// life knows in which part of a process's life its log is.
type life struct{ ran, restored bool }

// begins reports whether a process begins with an event, and another ran before. Some programs say
// it twice: as they start, and when they have read what is on their disk.
func (l *life) begins(e *cluster.Event) bool {
	switch {
	case e.Kind == lines.Started:
		begins := l.ran || l.restored
		*l = life{}
		return begins
	case e.Kind == lines.Restored:
		begins := l.ran || l.restored
		*l = life{restored: true}
		return begins
	case e.Kind > lines.Follows && e.Kind <= lines.Reached || e.Kind == lines.Stopping:
		l.ran = true
	}
	return false
}

// pauses returns when servers did nothing, as late heartbeats show. That it was a pause is likely
// only: a slow disk holds them back too.
func (f *finder) pauses() (all []Fault) {
	for i := range f.Events {
		e := &f.Events[i]
		if e.Kind != lines.LateHeartbeat || e.Took < stallMin {
			continue
		}
		one := Fault{What: Pause, Server: e.Server, From: e.At.Add(-e.Took), To: e.At, Likely: true}
		if n := len(all); n > 0 && all[n-1].Server == e.Server && !all[n-1].To.Before(one.From) {
			all[n-1].To = e.At // a line for each follower
			continue
		}
		all = append(all, one)
	}
	return all
}

// linkFault returns what must have happened to the links of a leader that was lost while it ran.
func (f *finder) linkFault(a *Answer, l *Leadership) (Fault, bool) {
	switch l.End.Cause {
	case Outranked:
		if l.End.By == raft.None || l.End.Heard == 0 {
			return Fault{}, false
		}
		cut := Fault{What: Cut, Server: l.Leader, Peer: l.End.By, From: l.To, Likely: true}
		for i := range a.Attempts {
			if one := &a.Attempts[i]; one.Server == l.End.By && !one.From.After(l.To) {
				cut.From = one.From
			}
		}
		cut.From = cut.From.Add(-f.Timeout())
		cut.To = l.To // the leader's word has reached it, and it has answered
		return cut, true
	case NoQuorum, Unheard:
		return Fault{
			What: Isolated, Server: l.Leader, From: l.To.Add(-f.Timeout()),
			To: f.heardAgain(l.Leader, l.last), Likely: true,
		}, true
	}
	return Fault{}, false
}

// heardAgain returns when a server next hears from a leader, zero if it does not.
func (f *finder) heardAgain(id raft.ServerID, after int) time.Time {
	for i := after; i < len(f.Events); i++ {
		e := &f.Events[i]
		if e.Server == id && (e.Kind == lines.SeesLeader || heardLeader(e)) {
			return e.At
		}
	}
	return time.Time{}
}

func heardLeader(e *cluster.Event) bool {
	return e.Kind == lines.Outranked && e.Message == raft.AppendEntries
}

// onLife: a process ends, or begins.
func (f *finder) onLife(e *cluster.Event, v *view) {
	if e.Kind == lines.Restored {
		v.restored = e.Term
	}
	if v.stops, v.stopped = nil, nil; e.Kind == lines.Stopping {
		v.stops, v.stopped = e, v.leads
		f.end(v.leads, e.At, stopping(e))
	} else if v.leads != nil {
		at, told := f.silentSince(e.Server, f.at)
		f.end(v.leads, at, End{Cause: Crashed, Back: e.At, Latest: !told})
	}
	v.leads = nil
}

func stopping(e *cluster.Event) End { return End{Cause: Stopped, Reason: stopped(e).Reason} }

// silentSince returns when a process ended that wrote nothing more until the event at a place. It
// reports whether a line tells that: the others lose their connections to it.
func (f *finder) silentSince(id raft.ServerID, back int) (at time.Time, told bool) {
	at = f.Events[back].At
	for i := back - 1; i >= 0 && f.Events[i].Server != id; i-- {
		e := &f.Events[i]
		if e.Peer == id && e.Kind == lines.Reached {
			break // what failed before is over
		}
		if e.Peer == id && (e.Kind == lines.Closed || strings.Contains(e.Text, "EOF")) {
			at, told = e.At, true
		}
	}
	return at, told
}
