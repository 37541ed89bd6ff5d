package incident

import (
	"cmp"
	"slices"
	"time"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/operating/logs/lines"
)

// A Cause is the way in which a leadership ended.
type Cause string

// The causes. Their values appear in JSON.
const (
	NotLost     Cause = ""
	Stopped     Cause = "stopped"      // a shutdown was requested
	Exited      Cause = "exited"       // the leader logged a fatal error
	Crashed     Cause = "down"         // inferred from the peers' connections
	Restarted   Cause = "restarted"    // the leader started again; when it ended is unknown
	Transferred Cause = "transferred"  // the leader transferred leadership
	Removed     Cause = "removed"      // the leader was removed from the cluster
	QuorumLost  Cause = "quorum_lost"  // no quorum responded to the leader
	HigherTerm  Cause = "higher_term"  // the leader saw a higher term
	SteppedDown Cause = "stepped_down" // the leader changed its role and logged no more than that
	Replaced    Cause = "replaced"     // another leader appears first
	Unheard     Cause = "unheard"      // every follower with a log lost the leader
)

// finishLeaderships determines how each leadership ended.
func (a *analyzer) finishLeaderships() {
	for i, l := range a.Leaderships {
		if i+1 < len(a.Leaderships) {
			l.Next = a.Leaderships[i+1]
		}
		if len(l.timeouts) > 0 {
			l.Timeout = l.timeouts[0]
		}
		a.findCause(l)
		if l.Cause != NotLost {
			a.findWarning(l)
			a.findStalls(l)
			a.findDisruptor(l)
		}
	}
}

// maxDelay is the longest time between two related lines, such as the start of a transfer and the
// loss that it explains. It exceeds the usual election timeouts.
const maxDelay = 10 * time.Second

// findCause picks the earliest line that ends l. If timestamps are too coarse to decide, the
// leader's own line wins.
func (a *analyzer) findCause(l *Leadership) {
	consider := func(cause Cause, e *Event) {
		if e != nil && (l.End == nil || a.isCertainlyBefore(e, l.End)) {
			l.Cause = cause
			l.End = e
		}
	}

	consider(Stopped, l.Stop)
	if l.Own != nil && l.Term != 0 && l.Own.OldTerm > l.Term {
		consider(SteppedDown, l.Own) // it had already left l's term
	} else if l.Own != nil {
		shown := map[lines.Kind]Cause{lines.Exited: Exited, lines.Started: Restarted,
			lines.Restored: Restarted, lines.MemberRemoved: Removed, lines.QuorumLost: QuorumLost,
			lines.HigherTerm: HigherTerm}
		consider(cmp.Or(shown[l.Own.Kind], SteppedDown), l.Own)
	}

	ordered := l.Next == nil || a.follows(l, l.Next)
	if l.Next != nil && ordered {
		consider(Replaced, l.Next.Start)
	}
	a.findDowntime(l)
	if l.End == nil && ordered && a.allLost(l) {
		l.Cause = Unheard
		l.End = l.lost[0]
	}

	switch {
	case l.Transfer == nil:
	case a.transferFailed(l):
		l.Transfer = nil
	case l.Cause == HigherTerm, l.Cause == SteppedDown, l.Cause == Replaced:
		l.Cause = Transferred
	}
}

// isCertainlyBefore reports whether x precedes y despite coarse timestamps and jumping clocks.
func (a *analyzer) isCertainlyBefore(x, y *Event) bool {
	return !x.At.Add(max(x.Resolution, 1)).After(y.At) &&
		(!a.Cluster.ClocksInconsistent || x.Order < y.Order)
}

// findDowntime checks whether the leader's next downtime is what ended l.
func (a *analyzer) findDowntime(l *Leadership) {
	for _, d := range a.servers[l.Leader].downtimes {
		if l.startsAfter(d) {
			continue
		}
		first := l.End == nil || l.lastsUntil(d.From)
		if first || (l.Stop != nil && d.Stop == l.Stop) {
			l.Down = d
		}
		if first && d.Stop == nil {
			l.Cause = Crashed
			l.End = d.From
		}
		return
	}
}

// startsAfter reports whether l began after a downtime of its leader. If the election is not
// logged, a line may name a leader that is already down.
func (l *Leadership) startsAfter(d *Downtime) bool {
	return d.From.At.Before(l.Start.At) && (l.Elected() || d.isOverAt(l.Start.At))
}

// lastsUntil reports whether l had not ended before a failure. A failure that is as old as the next
// election explains that election.
func (l *Leadership) lastsUntil(failure *Event) bool {
	return !failure.At.After(l.End.At) ||
		(l.Cause == Replaced && failure.At.Sub(l.End.At) < l.End.Resolution)
}

// transferFailed reports whether l outlasted its transfer, or was ended by another server than the
// transfer's target.
func (a *analyzer) transferFailed(l *Leadership) bool {
	t := l.Transfer
	if cmp.Or(l.End, &Event{At: a.To}).At.Sub(t.At) > maxDelay {
		return true
	}
	return l.Cause == HigherTerm && l.End.Peer != raft.None && l.End.Peer != t.Peer
}

// follows reports whether next is certainly a later leadership than l. Without terms, a nameless
// leader may be the same one under another name, and one that is seen only as it ends may be stale.
func (a *analyzer) follows(l, next *Leadership) bool {
	c := a.Cluster
	if l.Term != 0 && next.Term != 0 {
		if next.Term < l.Term { // that of a restored or a second cluster
			return next.Elected() && !c.Server(l.Leader).To.After(next.Start.At)
		}
		return next.Term > l.Term && !a.hasRival(l)
	}
	nameless := c.Server(l.Leader).Nameless || c.Server(next.Leader).Nameless
	if next.Elected() {
		return !nameless || !c.Partial
	}
	mayBeStale := next.Term == 0 && next.Own == next.Start && l.Elected()
	return !nameless && !mayBeStale
}

// hasRival reports whether another leader has l's term, which suggests a second cluster.
func (a *analyzer) hasRival(l *Leadership) bool {
	rival := func(x *Leadership) bool { return x != l && x.Term == l.Term && l.Term != 0 }
	return slices.ContainsFunc(a.recent(), rival)
}

// allLost reports whether a follower lost l's leader, and neither the leader's log nor that of a
// remaining follower continues past that point.
func (a *analyzer) allLost(l *Leadership) bool {
	if len(l.lost) == 0 {
		return false
	}
	for i := range a.Cluster.Servers {
		id := raft.ServerID(i + 1)
		wouldKnow := id == l.Leader || a.servers[id].isFollowing(l)
		if wouldKnow && !a.Cluster.Server(id).To.Before(l.lost[0].At) {
			return false
		}
	}
	return true
}

// isFollowing reports whether the server is running and follows l's leader.
func (s *serverState) isFollowing(l *Leadership) bool { return s.following == l && s.stop == nil }

func (a *analyzer) findWarning(l *Leadership) {
	var w *Event
	if own := cmp.Or(l.Stop, l.Own); own != nil && own.Prior != nil {
		w = a.Cluster.Resolve(own.Prior)
	} else if own == nil {
		w = a.lastWarning(l.Leader)
	}
	switch {
	case w == nil:
	case l.Cause == Exited:
		l.Warning = w
	case w.Server != l.Leader:
	case l.Elected() && isLoggedBefore(w, l.Start):
	case (l.Cause == Crashed || l.Own == nil) && w.At.Sub(l.End.At) > maxSkew: // a later process
	default:
		l.Warning = w
	}
}

// isLoggedBefore reports whether x precedes y by its position or by its time.
func isLoggedBefore(x, y *Event) bool {
	return (x.Stream == y.Stream && x.Line < y.Line) || x.At.Before(y.At)
}

// lastWarning returns the last warning in a server's log, or nil.
func (a *analyzer) lastWarning(id raft.ServerID) *Event {
	if a.lastWarnings == nil {
		a.lastWarnings = make([]*Event, len(a.servers))
		for i := range a.Cluster.Log.Warnings {
			g := &a.Cluster.Log.Warnings[i]
			e := a.Cluster.Resolve(&g.Last)
			if last := a.lastWarnings[e.Server]; !g.Harmless &&
				(last == nil || cmp.Or(e.At.Compare(last.At), e.Line-last.Line) > 0) {
				a.lastWarnings[e.Server] = e
			}
		}
	}
	return a.lastWarnings[id]
}

// findStalls finds a slow fsync and a late heartbeat whose delays span the loss.
func (a *analyzer) findStalls(l *Leadership) {
	onset := l.End.At
	if l.Timeout != nil && l.Timeout.At.Before(onset) {
		onset = l.Timeout.At
	}
	slack := a.Cluster.Resolution
	first, _ := slices.BinarySearchFunc(a.stalls, onset.Add(-slack),
		func(e *Event, t time.Time) int { return e.At.Compare(t) })
	for _, e := range a.stalls[first:min(len(a.stalls), first+maxLookBack)] {
		spansLoss := e.Took > slack && e.At.Add(-e.Took).Before(onset.Add(slack))
		seen := slices.ContainsFunc(l.Stalls, func(x *Event) bool { return x.Kind == e.Kind })
		if spansLoss && !seen && l.includes(e) {
			l.Stalls = append(l.Stalls, e)
		}
	}
}

// includes reports whether a stall is the leader's, has a known time, and began after its election.
func (l *Leadership) includes(stall *Event) bool {
	if stall.Server != l.Leader || stall.Resolution == 0 || stall.Undated {
		return false
	}
	return !l.Elected() || !stall.At.Add(-stall.Took).Before(l.Start.At)
}

func (a *analyzer) findDisruptor(l *Leadership) {
	e := l.End
	deposedByFollower := l.Cause == HigherTerm && e.Message == raft.AppendEntriesResponse
	if !deposedByFollower || l.Timeout == nil || len(l.Stalls) > 0 {
		return
	}
	if a.Cluster.Partial && e.Term == 0 {
		return
	}
	if l.Next != nil && l.Next.Term != 0 && l.Next.Term <= e.Term {
		return // the higher term has a leader, so a majority had given up on l
	}
	isEarlier := func(lost *Event) bool { return lost.Server != e.Peer && lost.At.Before(e.At) }
	if slices.ContainsFunc(l.lost, isEarlier) {
		return
	}

	after, _ := slices.BinarySearchFunc(a.Campaigns, e.At, func(c *Campaign, t time.Time) int {
		return c.First.At.Compare(t)
	})
	for _, c := range slices.Backward(a.Campaigns[max(0, after-maxLookBack):after]) {
		if c.Server == e.Peer {
			explainsTerm := c.Term > l.Term && (c.Term >= e.Term || c.Ignored != nil)
			if l.Timeout.Server == e.Peer && explainsTerm {
				l.Disruptor = c
			}
			return
		}
	}
}
