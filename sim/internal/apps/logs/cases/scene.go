package cases

import (
	"cmp"
	"slices"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/answer"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
)

// scene is one lost leader and what went wrong around it, by the clock of the logs. The scenario
// begins at start and ends at end.
type scene struct {
	cluster    *cluster.Cluster
	lost       answer.Leadership
	next       answer.Leadership // after it; zero if no line shows who was elected
	others     []*scene          // of leaders that were lost in the same part of the logs
	settings   settings
	rival      raft.ServerID // that came with a higher term; if no line names it, who stood last
	stood      time.Time     // since when it did, against the leader
	start, end time.Time
	faults     []fault // by their beginning
}

// fault is a [[fault]] of the scenario.
type fault struct {
	answer.Fault
	asked   string // what scenarios call it, if somebody asked for it; "" for faults
	after   bool   // it begins when that is over
	earlier bool   // it began before the scenario does
	guess   bool   // the logs do not have it, but what they have needs it
	apart   bool   // no server reaches another
	both    bool   // of a Cut: nothing got through the other way either
	times   int    // of a slow disk, how many syncs were
}

// sceneOf returns, of the leaders that were lost between two moments, the one that tells most, and
// of several the one after whom nobody led for longest; nil if none was lost.
func sceneOf(c *cluster.Cluster, a *answer.Answer, from, to time.Time) *scene {
	var best *scene
	var all []*scene
	for i, l := range a.Leaderships {
		if l.End.Cause == answer.LogsEnd || l.Leader == raft.None || l.To.Before(from) ||
			l.To.After(to) {
			continue
		}
		s := &scene{cluster: c, lost: l}
		if i+1 < len(a.Leaderships) && !a.Leaderships[i+1].Before {
			s.next = a.Leaderships[i+1]
		}
		all = append(all, s)
		if best == nil || s.tellsMore(best) {
			best = s
		}
	}
	if best != nil {
		best.settings = settingsOf(c, &best.lost)
		best.findRival()
		best.others = slices.DeleteFunc(all, func(s *scene) bool { return s == best })
	}
	return best
}

func (s *scene) findRival() {
	stood := make(map[raft.ServerID]time.Time)
	last := raft.None
	for _, e := range s.cluster.Events {
		if e.Kind != lines.Stands || e.Server == s.lost.Leader || e.Term <= s.lost.Term ||
			e.At.Before(s.lost.From) || e.At.After(s.lost.To) {
			continue
		}
		if last = e.Server; stood[last].IsZero() {
			stood[last] = e.At
		}
	}
	s.rival, s.stood = cmp.Or(s.lost.End.By, last), s.lost.To
	if since, against := stood[s.rival]; against {
		s.stood = since
	}
}

func (s *scene) tellsMore(than *scene) bool {
	own, other := telling(s.lost.End.Cause), telling(than.lost.End.Cause)
	return own > other || own == other && s.gap() > than.gap()
}

// telling is how much a lost leader tells, by the reason: most what takes several logs to see, and
// least what somebody asked for.
func telling(cause answer.Cause) int {
	return map[answer.Cause]int{
		answer.Outranked: 5, answer.NoQuorum: 4, answer.Unheard: 4, answer.StoodStill: 4,
		answer.Crashed: 3, answer.Gone: 3, answer.Stopped: 2, answer.HandedOver: 1,
		answer.TakenOut: 1,
	}[cause]
}

// gap returns for how long nobody led after the leader was lost; 0 if that is not known.
func (s *scene) gap() time.Duration {
	if s.next.From.IsZero() {
		return 0
	}
	return max(0, s.next.From.Sub(s.lost.To))
}

// longestWait is the longest time that a server waits for a leader.
func (s *scene) longestWait() time.Duration { return 2 * s.settings.election }

// far is how much a scenario has at most of the time before the leader was lost, and of the time
// after it: days of a log are no case.
func (s *scene) far() time.Duration { return 15 * s.longestWait() }

// known returns the faults that can have to do with the end of the leadership: those that must, and
// those that are likely, or may have done nothing.
func (s *scene) known(faults []answer.Fault) (certain, likely []fault) {
	if disk, slow := s.slowDisk(); slow {
		likely = append(likely, disk)
	}
	change, handsOver := s.handOver()
	if handsOver {
		certain = append(certain, change)
	} else if s.lost.End.Cause == answer.TakenOut {
		taken := answer.Fault{Server: s.lost.Leader, From: s.lost.To}
		certain = append(certain, fault{asked: "remove_node", Fault: taken})
	}
	for _, f := range faults {
		ended := f.What == answer.Crash && f.Server == s.lost.Leader
		if !s.concerns(&f) || ended && s.lost.End.Cause == answer.TakenOut { // that is why it ended
			continue
		}
		one := fault{Fault: f}
		switch {
		case f.Likely:
			likely = append(likely, s.healed(one))
		case handsOver && ended:
			one.after, one.From = true, change.From
			certain = append(certain, one)
		default:
			certain = append(certain, one)
		}
	}
	return certain, likely
}

// concerns reports whether a fault was in force around the end of the leadership, and for long
// enough to matter.
func (s *scene) concerns(f *answer.Fault) bool {
	if !f.To.IsZero() && f.To.Sub(f.From) < time.Millisecond || f.Server == f.Peer {
		return false
	}
	over := !f.To.IsZero() && f.To.Before(s.lost.To.Add(-s.longestWait()))
	return !over && !f.From.After(s.lost.To.Add(s.longestWait()))
}

// slowDisk returns how slow the leader's disk was around the time at which it was lost, if its log
// has that.
func (s *scene) slowDisk() (fault, bool) {
	f := fault{Fault: answer.Fault{What: answer.SlowDisk, Server: s.lost.Leader}}
	for _, e := range s.cluster.Events {
		from, to := e.At.Add(-e.Took), e.At
		if e.Until.After(to) {
			to = e.Until
		}
		if e.Kind != lines.SlowDisk || e.Server != s.lost.Leader ||
			to.Before(s.lost.To.Add(-s.longestWait())) || from.After(s.lost.To.Add(s.far())) {
			continue
		}
		if f.From.IsZero() {
			f.From = from
		}
		f.To, f.Took = to, max(f.Took, e.Took)
		f.times += max(1, e.Count)
	}
	f.Likely = f.times == 1 // a pause during a sync looks the same
	return f, f.times > 0 && f.From.Before(s.lost.To.Add(s.longestWait()))
}

// healed ends a fault by which a server came to a higher term: the leader hears of that as soon as
// its messages get through again, and are answered.
func (s *scene) healed(f fault) fault {
	if s.lost.End.Cause != answer.Outranked || !f.From.Before(s.lost.To) {
		return f
	}
	if f.What == answer.Cut && f.Server == s.lost.Leader && f.Peer == s.rival ||
		f.What == answer.Isolated && f.Server == s.rival {
		f.To = s.lost.To
	}
	f.both = f.What == answer.Cut && s.isUnasked()
	return f
}

// isUnasked reports whether the rival stood against the leader, and no request for a vote got to
// that: it would have written that it ignores them. Those that were held up arrive at the end.
func (s *scene) isUnasked() bool {
	const heldUp = 100 * time.Millisecond
	heard := func(e cluster.Event) bool {
		return e.Kind == lines.Ignores && e.Server == s.lost.Leader && e.Peer == s.rival &&
			!e.At.Before(s.stood) && e.At.Before(s.lost.To.Add(-heldUp))
	}
	return s.stood.Before(s.lost.To) && s.cluster.Servers[s.lost.Leader-1].Logged &&
		!slices.ContainsFunc(s.cluster.Events, heard)
}

// with returns the scene with more faults, of which none goes too far back or on. There is time for
// the leader to work before the first, and for the next one after the last.
func (s *scene) with(more ...fault) *scene {
	first, last := s.lost.To.Add(-s.far()), s.lost.To.Add(s.gap()+s.far())
	own := *s
	own.faults = slices.Concat(s.faults, more)
	slices.SortStableFunc(own.faults, func(a, b fault) int { return a.From.Compare(b.From) })
	begin, end := s.lost.To, s.lost.To.Add(min(s.gap(), s.far()))
	for i := range own.faults {
		f := &own.faults[i]
		if f.From.Before(first) {
			f.From, f.earlier = first, true
		}
		if f.From.Before(begin) {
			begin = f.From
		}
		if f.To.After(last) {
			f.To = time.Time{}
		}
		if !f.To.IsZero() && f.To.After(end) {
			end = f.To
		}
	}
	own.start = begin.Add(-s.longestWait()).Truncate(time.Second)
	own.end = end.Add(2 * s.longestWait())
	return &own
}

// handOver returns the hand-over by which a leadership ended, if it ended so. Etcd hands over also
// when it is told to stop, and stops then.
func (s *scene) handOver() (fault, bool) {
	end := &s.lost.End
	f := fault{asked: "transfer_leader", Fault: answer.Fault{Server: end.By, From: s.lost.To}}
	for _, e := range s.cluster.Events {
		if e.Kind == lines.HandsOver && e.Server == s.lost.Leader && e.Peer == end.By &&
			!e.At.Before(s.lost.From) && !e.At.After(s.lost.To.Add(s.gap())) {
			f.From = e.At
		}
	}
	return f, (end.Handed || end.Cause == answer.HandedOver) && end.By != raft.None
}

// guess returns the fault that would explain the end of the leadership, where the logs have none
// that does. Its beginning is a guess too: servers wait one to two election timeouts.
func (s *scene) guess() []fault {
	f := fault{guess: true, Fault: answer.Fault{
		Server: s.lost.Leader, From: s.lost.To.Add(-3 * s.settings.election / 2),
		To: s.lost.To.Add(s.longestWait()),
	}}
	if back := s.lost.End.Back; back.After(f.From) {
		f.To = back
	}
	switch s.lost.End.Cause {
	case answer.Outranked:
		if f.What, f.Peer = answer.Cut, s.rival; f.Peer == raft.None || f.Peer == f.Server {
			return nil
		}
		f.From = s.stood.Add(-s.longestWait())
	case answer.Unheard, answer.NoQuorum:
		f.What = answer.Isolated
		all := f
		all.apart, all.To = true, s.lost.To.Add(s.gap()-s.settings.election)
		if all.To.After(f.To) { // the others elected nobody either
			return []fault{f, all}
		}
	case answer.StoodStill:
		if f.What = answer.Pause; !s.lost.End.Inferred {
			f.From = s.lost.To
		}
	case answer.Crashed, answer.Gone, answer.Stopped:
		f.What, f.From = answer.Crash, s.lost.To
	default:
		return nil
	}
	return []fault{s.healed(f)}
}
