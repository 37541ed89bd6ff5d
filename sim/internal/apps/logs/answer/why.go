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

// finish finds out when and why a leadership ended, as far as the leader's own log does not say it.
// The next one is nil if there is none.
func (f *finder) finish(l, next *Leadership) {
	own := l.To
	if l.End.Cause == NoQuorum { // that takes it as long as a follower waits, or half of it
		l.End.Back, l.To, l.End.Latest = l.To, l.To.Add(-f.patience()), true
		l.To = later(l.From, l.To)
	}
	if i := f.beyond(l); i >= 0 && (l.To.IsZero() || f.Events[i].At.Before(l.To)) {
		l.To, f.at = time.Time{}, i
		f.endBetween(l)
	}
	switch {
	case next != nil && !next.Before && (l.To.IsZero() || next.From.Add(f.Grain).Before(own)):
		f.supersede(l, next)
	case l.To.IsZero():
		f.finishUnsaid(l, next)
	case l.End.Cause == Outranked:
		f.explainOutranked(l)
	case l.End.Cause == Crashed && len(l.given) > 0 && f.timedOut(l.given[0]):
		lost := f.Events[l.given[0]].At.Add(-f.Timeout())
		if lost.Before(l.To) && (l.End.Latest || l.To.Sub(lost) > f.Timeout()) {
			l.To, l.End.Latest = lost, true
		}
	}
	if l.End.Cause == Outranked || l.End.Cause == NoQuorum {
		f.findSlow(l)
	}
	if next != nil && l.End.By == raft.None {
		l.End.By, l.End.Term = next.Leader, next.Term
	}
	if at, is := f.takenOut(l.Leader, l.To); is && l.End.Cause != LogsEnd {
		l.End.Cause, l.To = TakenOut, at
	}
	if to := f.handedOver(l); to != raft.None {
		l.End.Handed, l.End.By = true, to
		if l.End.Cause != Stopped {
			l.End.Cause = HandedOver
		}
	}
}

// findSlow notes what a leader has said was slow, right before it was lost.
func (f *finder) findSlow(l *Leadership) {
	const recent = 64 // lines
	own := f.own[l.Leader]
	last, _ := slices.BinarySearch(own, l.last+1)
	for _, i := range own[max(0, last-recent):last] {
		switch e := &f.Events[i]; {
		case l.To.Sub(e.At) > 3*f.Timeout():
		case e.Kind == lines.LateHeartbeat && e.Took >= stallMin:
			l.End.Late = max(l.End.Late, e.Took)
		case e.Kind == lines.SlowDisk:
			l.End.Disk = max(l.End.Disk, e.Took)
		}
	}
}

// beyond returns the place where the leader first writes that it is in a higher term; -1 for none.
func (f *finder) beyond(l *Leadership) int {
	own := f.own[l.Leader]
	from, _ := slices.BinarySearch(own, l.first)
	for _, i := range own[from:] {
		e := &f.Events[i]
		if e.Kind == lines.Outranked && e.Was == l.Term {
			return -1 // it says how it ended
		}
		if l.Term != 0 && e.Term > l.Term && e.Kind != lines.HandsOver {
			return i
		}
	}
	return -1
}

// supersede: another was elected before the leader knew that it was lost. It was so from the moment
// at which the next one had given it up or, if a follower waited in vain, for as long as that waits
// at least.
func (f *finder) supersede(l, next *Leadership) {
	gaveUp := time.Time{}
	if l.End.Cause == NoQuorum {
		gaveUp = l.End.Back
	}
	l.To, l.last = next.From, next.first
	l.End = End{By: next.Leader, Term: next.Term, Latest: true}
	again := l.Term == 0 && next.Leader == l.Leader && len(l.given) == 0
	if gaveUp.IsZero() && (again || f.onlyOne(l, next)) {
		l.To, l.End.Cause, l.End.Latest = l.seen, Unsaid, false
		return
	}
	if at := f.abandoned(l, next.first); at >= 0 {
		l.To, l.last = f.Events[at].At, at
		f.findLeft(l)
		if l.End.Left == 0 && f.explainLeft(l, at) {
			return
		}
	}
	if l.End.Left != 0 {
		l.To = later(l.From, l.To.Add(-f.Timeout()))
	}
	f.explainUnheard(l, gaveUp)
}

// abandoned returns the place where so many servers had given a leader up that the rest is no
// majority or, with fewer logs, where all had whose logs are here; -1 if they had not until that
// place.
func (f *finder) abandoned(l *Leadership, until int) int {
	needed, logged := f.size-f.size/2, 0
	for id := range f.Servers {
		if f.Servers[id].Logged && raft.ServerID(id+1) != l.Leader {
			logged++
		}
	}
	needed = min(needed, logged)
	if needed == 0 || len(l.given) < needed || l.given[needed-1] > until {
		return -1
	}
	return l.given[needed-1]
}

// findLeft notes who had waited in vain for a leader, if that is how it was lost.
func (f *finder) findLeft(l *Leadership) {
	var left raft.ServerSet
	for _, i := range l.given {
		if e := &f.Events[i]; e.At.Sub(l.To) <= f.Timeout()+f.Grain && f.timedOut(i) {
			if left = left.With(e.Server); l.To.Sub(e.At) <= f.Timeout()+f.Grain {
				l.End.Left = left
			}
		}
	}
}

// onlyOne reports whether a follower stood in vain for long before another was elected, and no
// other had given the leader up: so that led on, and until when the lines do not tell.
func (f *finder) onlyOne(l, next *Leadership) bool {
	if len(l.given) == 0 || f.lacksMajority(l) {
		return false
	}
	e := &f.Events[l.given[0]]
	if f.timedOut(l.given[0]) && next.From.Sub(e.At) > 3*f.Timeout() {
		l.End.Left = l.End.Left.With(e.Server)
		return true
	}
	return false
}

// lacksMajority reports whether so many servers have given a leader up that the rest is no
// majority. One is never enough: a short log may name no third server.
func (f *finder) lacksMajority(l *Leadership) bool {
	return len(l.given) >= max(2, f.size-f.size/2)
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// timedOut reports whether a server gave up its leader since it heard nothing, and not for another.
func (f *finder) timedOut(place int) (waited bool) {
	e := &f.Events[place]
	own := f.own[e.Server]
	at, _ := slices.BinarySearch(own, place)
	for i := max(0, at-8); i < min(len(own), at+3); i++ {
		near := &f.Events[own[i]]
		if near.At.Sub(e.At).Abs() > time.Second {
			continue
		}
		switch near.Kind {
		case lines.TakesOver:
			return false // the leader told it to stand
		case lines.TimesOut, lines.PreStands, lines.Stands:
			waited = true
		}
	}
	return waited
}

// finishUnsaid: the leader does not say that it was lost, and no line shows who was elected then.
func (f *finder) finishUnsaid(l, next *Leadership) {
	l.To = l.seen
	for _, i := range l.given {
		if f.timedOut(i) {
			l.End.Left = l.End.Left.With(f.Events[i].Server)
		}
	}
	gone, is := f.gone(l)
	switch {
	case f.lacksMajority(l) && f.abandoned(l, len(f.Events)) >= 0:
		l.last = f.abandoned(l, len(f.Events))
		l.To = f.Events[l.last].At
		f.explainLeft(l, l.last)
	case is:
		l.To, l.End.Latest = gone, true
		for _, i := range l.given {
			if lost := f.Events[i].At.Add(-f.Timeout()); f.timedOut(i) && lost.Before(l.To) {
				l.To = later(l.From, lost)
			}
		}
	case next != nil:
		l.End.Cause = Unsaid
	default:
		l.End.Cause = LogsEnd
		if own := f.own[l.Leader]; len(own) > 0 {
			l.To = f.Events[own[len(own)-1]].At
		}
		if !f.knows(l.Leader, later(l.seen, f.Events[l.last].At), l.To) {
			l.End.Cause, l.To = Unsaid, l.seen
		}
		return
	}
	if is {
		l.End.Cause, l.End.Back = Gone, gone
	}
}

// explainLeft: a follower may have given the leader up for a candidate with a higher term, which
// did not win. It reports whether that was so.
func (f *finder) explainLeft(l *Leadership, place int) bool {
	at := f.Events[place].At
	own := f.own[f.Events[place].Server]
	for i, _ := slices.BinarySearch(own, place); i >= 0 && f.Events[own[i]].At.Equal(at); i-- {
		e := &f.Events[own[i]]
		if e.Kind == lines.Outranked && e.Message == raft.RequestVote && e.Peer != l.End.By {
			l.To, l.last = at, place
			l.End.Cause, l.End.By, l.End.Term = Outranked, e.Peer, e.Term
			f.explainOutranked(l)
			return true
		}
	}
	return false
}

// explainOutranked: those who ignored the requests of the server that came with a higher term had
// heard from the leader right before.
func (f *finder) explainOutranked(l *Leadership) {
	for i := l.first; i <= l.last; i++ {
		e := &f.Events[i]
		if e.Peer != l.End.By || e.Kind != lines.Ignores && e.Kind != lines.Refuses {
			continue
		}
		if e.Kind == lines.Ignores {
			l.End.Heard = l.End.Heard.With(e.Server)
		}
		l.End.Behind = max(l.End.Behind, behind(e))
	}
}

// behind returns by how many entries the log of a candidate was behind the voter's.
func behind(e *cluster.Event) raft.Index {
	if e.Theirs.Index == 0 || e.Theirs.Index >= e.Own.Index || e.Theirs.Term > e.Own.Term {
		return 0
	}
	return e.Own.Index - e.Theirs.Index
}

// explainUnheard: another was elected, and what the old leader wrote next shows where it had been.
// It may have found out that nobody answers it, and given up.
func (f *finder) explainUnheard(l *Leadership, gaveUp time.Time) {
	next := f.nextOf(l.Leader, l.last)
	if next < 0 {
		if gone, is := f.gone(l); is {
			l.End.Cause, l.End.Back = Gone, gone
		}
		return
	}
	back := f.Events[next].At
	if kind := f.Events[next].Kind; kind == lines.Started || kind == lines.Restored {
		l.End.Cause, l.End.Back = Crashed, back
		if silent, told := f.silentSince(l.Leader, next); told && silent.Before(l.To) {
			l.To, l.End.Latest = silent, false
		} else {
			f.silentForAll(l)
		}
		return
	}
	since, disk, late := f.heldUp(l, next)
	silent := back.Sub(l.To) > 2*f.patience()+f.Timeout()
	if !f.IsEtcd() && !gaveUp.IsZero() {
		silent = true // for it gives up before others are elected, if it runs
	}
	switch {
	case late:
		l.End.Cause, l.End.Back, l.End.Disk = StoodStill, back, disk
		l.To, l.End.Latest = since, false
	case !silent:
		l.End.Cause, l.End.Back, l.End.Unanswered = Unheard, back, !gaveUp.IsZero()
		l.End.Ran = f.ran(l.Leader, next)
	case !gaveUp.IsZero() || stillLed(&f.Events[next], l.Term): // else lines may be missing
		l.End.Cause, l.End.Back, l.End.Inferred = StoodStill, back, true
		f.silentForAll(l)
	}
}

// silentForAll: a leader that did nothing was lost for all followers when it was for the first, if
// it wrote nothing since.
func (f *finder) silentForAll(l *Leadership) {
	if len(l.given) == 0 || !f.timedOut(l.given[0]) {
		return
	}
	lost := f.Events[l.given[0]].At.Add(-f.Timeout())
	silent := f.nextOf(l.Leader, l.given[0]) > l.last
	if silent && lost.Before(l.To) && l.To.Sub(lost) < 10*f.Timeout() {
		l.To = later(l.From, lost)
	}
}

// patience returns how long a leader goes on that nobody answers, at least: one election timeout
// with etcd, and half of one with hashicorp/raft. It can be twice as long.
func (f *finder) patience() time.Duration {
	if f.IsEtcd() {
		return f.Timeout()
	}
	return f.Timeout() / 2
}

// gone returns when a line first shows that nobody listens any more where the leader was, after the
// last word of it.
func (f *finder) gone(l *Leadership) (at time.Time, is bool) {
	from := l.last
	if own := f.own[l.Leader]; len(own) > 0 {
		from = max(from, own[len(own)-1])
	}
	end := f.Events[from].At.Add(15 * f.Timeout()) // who starts again later is another process
	for i := from; i < len(f.Events) && f.Events[i].At.Before(end); i++ {
		e := &f.Events[i]
		if e.Peer != l.Leader {
			continue
		}
		switch e.Kind {
		case lines.Reached:
			at, is = time.Time{}, false
		case lines.Unreached, lines.Closed:
			if !is && processEnded(e.Text) {
				at, is = e.At, true
			}
		}
	}
	return at, is
}

// processEnded reports whether an error of a connection shows that the process at its other end is
// gone: what is cut off or stands still does not answer at all.
func processEnded(reason string) bool {
	return strings.Contains(reason, "refused") || strings.Contains(reason, "unexpected EOF")
}

// ran reports whether a server wrote an event well before it learned that another leads: if it does
// both at once, it may have stood still until then.
func (f *finder) ran(id raft.ServerID, event int) bool {
	const atOnce = 100 * time.Millisecond
	first := f.Events[event].At
	for i := event; i < len(f.Events) && f.Events[i].At.Before(first.Add(atOnce)); i++ {
		e := &f.Events[i]
		if e.Server == id && (e.Kind == lines.Outranked || e.Kind == lines.SeesLeader) {
			return false
		}
	}
	return true
}

// stillLed reports whether a line shows that its writer had led a term until then.
func stillLed(e *cluster.Event, term raft.Term) bool {
	if e.Kind != lines.Outranked {
		return false
	}
	return e.Was == term && term != 0 || e.Was == 0 && e.Message == raft.AppendEntriesResponse
}

// nextOf returns the place of what a server wrote next after an event, -1 for nothing.
func (f *finder) nextOf(id raft.ServerID, after int) int {
	at, _ := slices.BinarySearch(f.own[id], after+1)
	if at == len(f.own[id]) {
		return -1
	}
	return f.own[id][at]
}

// heldUp returns since when a leader had not gone on, if it says so afterwards, and how long its
// disk took meanwhile. It must have begun before others gave the leader up.
func (f *finder) heldUp(l *Leadership, after int) (since time.Time, disk time.Duration, is bool) {
	const told = time.Hour // a long write is told when it ends
	own := f.own[l.Leader]
	first, _ := slices.BinarySearch(own, after)
	for _, i := range own[first:] {
		e := &f.Events[i]
		if e.At.Sub(f.Events[after].At) > told {
			break
		}
		if e.Kind != lines.LateHeartbeat && e.Kind != lines.SlowDisk {
			continue
		}
		from := e.At.Add(-e.Took)
		if from.After(l.To.Add(f.Timeout()/2 + f.Grain)) {
			continue
		}
		if !is || from.Before(since) {
			since, is = from, true
		}
		if e.Kind == lines.SlowDisk {
			disk = max(disk, e.Took)
		}
	}
	return since, disk, is
}

// takenOut returns when a server was removed from the cluster, if that was right before a moment.
func (f *finder) takenOut(id raft.ServerID, by time.Time) (at time.Time, is bool) {
	for _, i := range f.removed {
		e := &f.Events[i]
		if e.Peer == id && !e.At.After(by) && by.Sub(e.At) < 3*f.Timeout() {
			return e.At, true
		}
	}
	return at, false
}

// handedOver returns to whom the leader gave its place, as it was asked to: the next one or, if
// that is not known, whom it had chosen. It is None if it did not.
func (f *finder) handedOver(l *Leadership) raft.ServerID {
	for i := l.last; i < len(f.Events) && f.Events[i].At.Sub(l.To) < f.Timeout(); i++ {
		if e := &f.Events[i]; e.Server == l.Leader && e.Kind == lines.SeesLeader && e.Text != "" {
			return e.Leader // etcd says so afterwards
		}
	}
	next := l.End.By
	if next == raft.None && l.End.Cause != NotKnown {
		return raft.None
	}
	for i := l.first; i <= l.last; i++ {
		e := &f.Events[i]
		switch {
		case e.Kind == lines.TakesOver && e.Server == next:
			return next
		case e.Kind == lines.HandsOver && e.Server == l.Leader && e.Peer == cmp.Or(next, e.Peer):
			return e.Peer
		}
	}
	return raft.None
}
