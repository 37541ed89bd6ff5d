package world

import (
	"iter"
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// change is a change of the cluster's membership (thesis §4) that a fault wants. The operator asks
// the leader for it, and whoever leads later, until a configuration is committed in which it is
// done. If a fault wants several, they are made one after another. A new server joins as a learner,
// and gets its vote when it has caught up (§4.2.1).
type change struct {
	fault  int           // its place in the timeline
	joins  raft.ServerID // None if no server joins
	leaves raft.ServerID // None if no server leaves
	learns bool          // the new server stays a learner
	yields raft.ServerID // the voter that becomes a learner, or None
}

const (
	// changePause is how long the operator waits before asking again.
	changePause = 50 * vtime.Millisecond
	// switchOffPause is how long a server runs on after it has left: it may not know that it has.
	switchOffPause = vtime.Second
)

// next returns the next configuration on the way to the change; the present one, if it is done.
func (ch *change) next(now raft.Membership) raft.Membership {
	next := raft.Membership{Voters: now.Voters, Learners: now.Learners}
	if ch.joins != raft.None {
		if !now.Members().Has(ch.joins) {
			next.Learners = next.Learners.With(ch.joins)
			return next
		}
		if !ch.learns {
			next.Voters = next.Voters.With(ch.joins)
			next.Learners = next.Learners.Without(ch.joins)
		}
	}
	next.Voters = next.Voters.Without(ch.leaves)
	next.Learners = next.Learners.Without(ch.leaves)
	if next.Voters.Has(ch.yields) {
		next.Voters = next.Voters.Without(ch.yields)
		next.Learners = next.Learners.With(ch.yields)
	}
	return next
}

// isDone reports whether the change is done in the configuration, or in the one that a joint
// configuration leads to.
func (ch *change) isDone(now raft.Membership) bool {
	now.Outgoing = 0
	return ch.next(now) == now
}

// beginChanges begins the changes that a fault wants, of the servers that it strikes.
func (w *World) beginChanges(fault int, struck raft.ServerSet) {
	for id := struck.Next(raft.None); id != raft.None; id = struck.Next(id) {
		w.beginChange(fault, id)
	}
	w.retryChange(fault, 0)
}

func (w *World) beginChange(fault int, struck raft.ServerID) {
	f := w.faults.Fault(fault)
	ch := change{fault: fault, learns: f.Learns}
	switch f.Do {
	case record.AddNode:
		ch.joins = w.join()
	case record.ReplaceNode:
		ch.joins, ch.leaves = w.join(), struck
	case record.RemoveNode:
		ch.leaves = struck
	case record.Promote:
		ch.joins = struck
	case record.Demote:
		ch.yields = struck
	}
	w.leavers = w.leavers.With(ch.leaves).Without(raft.None)
	w.changes = append(w.changes, ch)
	w.abandonHopeless(&ch)
}

// asked returns the place of the first change that a fault still wants, or less than 0.
func (w *World) asked(fault int) int {
	return slices.IndexFunc(w.changes, func(ch change) bool { return ch.fault == fault })
}

// abandonHopeless abandons changes that the latest one stands against. A server that is to leave is
// not added: it could come back into the configuration when it has been, or is about to be,
// switched off. And a vote is not given and taken at the same time: both changes would be asked for
// for ever.
func (w *World) abandonHopeless(latest *change) {
	before := len(w.abandoned)
	w.changes = slices.DeleteFunc(w.changes, func(ch change) bool {
		hopeless := w.leavers.Has(ch.joins) || latest.undoes(&ch)
		if hopeless {
			w.abandoned = append(w.abandoned, ch)
		}
		return hopeless
	})
	for _, ch := range w.abandoned[before:] {
		if w.asked(ch.fault) < 0 {
			w.faults.End(ch.fault)
		}
	}
}

// undoes reports whether one of the changes gives the vote that the other takes.
func (ch *change) undoes(other *change) bool {
	return ch.joins != raft.None && ch.joins == other.yields ||
		ch.yields != raft.None && ch.yields == other.joins
}

// join starts a server with a new identity, which it returns. No other server knows of it yet.
func (w *World) join() raft.ServerID {
	id := w.nextID
	w.nextID++
	w.members = w.members.With(id)
	w.startServer(id, raft.Membership{})
	if w.sharesMachine(id) {
		w.updateProcessor(id)
	}
	w.groups.Start(id, w.recorder.Now())
	return id
}

func (w *World) retryChange(fault int, after vtime.Duration) {
	w.schedule(&clientEvent{kind: ChangeAsked, fault: fault}, after)
}

// askForChange asks the leader for the next step of a change, if it still leads.
func (w *World) askForChange(leader raft.ServerID, fault int) {
	at := w.asked(fault)
	if at < 0 {
		return // it was abandoned
	}
	if leader == raft.None || leader != w.leader() {
		w.retryChange(fault, changePause)
		return
	}
	ch, s := w.changes[at], &w.servers[leader]
	now := s.Membership()
	if !w.faults.InForce(fault) && !ch.isDone(now) { // the fault's time is over
		w.changes = slices.Delete(w.changes, at, at+1)
		w.abandoned = append(w.abandoned, ch)
		w.askForChange(leader, fault) // for the next: one that is done by then still counts
		return
	}
	next, able := ch.next(now), w.members&^w.damaged()
	if w.second.began {
		able &= w.second.core
	}
	if !next.HasMajority(able) {
		// Servers that are damaged or have not healed must stay a minority. They may leave first.
		w.retryChange(fault, changePause)
		return
	}
	w.recorder.Next()
	accepted := s.ChangeMembership(next)
	w.carryOut(s)
	if !accepted || next != now {
		w.retryChange(fault, changePause)
		return
	}
	w.changes = slices.Delete(w.changes, at, at+1)
	if w.asked(fault) >= 0 {
		w.retryChange(fault, 0)
	} else if w.faults.End(fault) {
		w.applyFaults()
	}
	if ch.leaves != raft.None {
		w.departures++
		w.schedule(&clientEvent{kind: SwitchedOff, server: ch.leaves}, switchOffPause)
	}
}

// Undone returns the changes of members and leaders that faults have asked for and that are not
// done: the place of each fault in the timeline, and the change in words. A member that
// counts for majorities is called a voter, or as the protocol does.
func (w *World) Undone(voter string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		for _, h := range w.handovers {
			if !h.done && !yield(h.fault, h.successor.String()+" was to lead") {
				return
			}
		}
		for _, ch := range slices.Concat(w.abandoned, w.changes) {
			isDone := w.leader() != raft.None && ch.isDone(w.membership())
			if !isDone && !yield(ch.fault, ch.purpose(voter)) {
				return
			}
		}
	}
}

// purpose returns the purpose of the change in words.
func (ch *change) purpose(voter string) string {
	switch {
	case ch.yields != raft.None:
		return ch.yields.String() + " was to be demoted"
	case ch.joins == raft.None:
		return ch.leaves.String() + " was to leave"
	case ch.leaves != raft.None:
		return ch.joins.String() + " was to take the place of " + ch.leaves.String()
	case ch.learns:
		return ch.joins.String() + " was to join as a learner"
	}
	return ch.joins.String() + " was to be one of the " + voter + "s"
}

// switchOff ends a server for good, and its disk too.
func (w *World) switchOff(id raft.ServerID) {
	w.departures--
	if !w.members.Has(id) {
		return // two changes removed it, and each had it switched off
	}
	s := &w.servers[id]
	w.waiting -= s.HeldCount()
	s.Retire()
	w.abandonWork(id)
	w.catchUp(id) // what has arrived is lost
	w.members = w.members.Without(id)
	w.faults.Retire(id)
	w.applyFaults()
}

// configured returns the servers in the leader's configuration, or all if there is no leader. A
// server that is not in the configuration need not, and cannot, agree with the others.
func (w *World) configured() raft.ServerSet { return w.members & w.membership().Members() }

// Voters returns the servers that have a vote.
func (w *World) Voters() raft.ServerSet { return w.membership().Voters }

// isChanging reports whether the leader has begun a membership change that is not over.
func (w *World) isChanging() bool {
	leader := w.leader()
	return leader != raft.None && w.servers[leader].IsChanging()
}

// membership returns the configuration that the leader knows, or all servers if there is no leader.
func (w *World) membership() raft.Membership {
	if leader := w.leader(); leader != raft.None {
		return w.servers[leader].Membership()
	}
	learners := w.config.Founders().Learners
	return raft.Membership{Voters: w.members &^ learners, Learners: w.members & learners}
}
