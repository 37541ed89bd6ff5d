package check

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Clocks has the periods that servers measure with their clocks to keep reads current (thesis
// §6.4.1), in true time.
type Clocks struct {
	// MinElection is the minimum election timeout: so long a server does not help to depose a
	// leader that it has answered.
	MinElection vtime.Duration
	// Lease is how long a leader may answer reads at most after a majority has answered it. It is 0
	// for leaders without a lease.
	Lease vtime.Duration
}

// ExpectClocks sets the minimum election timeout, and how long leases may last. Call it after
// Reset. Without it, the judges go by the servers' own timers, and reads need no confirmation.
// Other Rafts have leases and timeouts of their own length.
func (j *Judges) ExpectClocks(c Clocks) { j.clocks, j.timed = c, ^raft.ServerSet(0) }

// leadership has the responses that a leader has received in its term.
type leadership struct {
	electedAt vtime.Time
	answered  [raft.MaxServers + 1]vtime.Time // when each last answered it; 0 for never
	// handsOver says that it has asked another to stand for election. From then on another leader
	// can be elected at any time, and there is no lease.
	handsOver bool
	// answers has the servers whose answers have reached it since confirmedAt: the last heartbeat
	// at which they were a majority, or its election. unanswered counts the heartbeats since then.
	answers     raft.ServerSet
	confirmedAt vtime.Time
	unanswered  uint64
}

// noteClock notes that a fault makes clocks wrong. No time is held against their servers any more.
// A store that stands still keeps reads waiting that were confirmed before, perhaps by other voters
// or under a lease that is over.
func (j *Judges) noteClock(r *record.Record) {
	if r.Verb == record.ClockDrift || r.Verb == record.ClockJump {
		j.timed &^= r.Servers.With(r.Server)
	}
	if r.Verb == record.StallStore {
		j.readsWait |= r.Servers.With(r.Server)
	}
	if r.Verb == record.ClockJump {
		j.checkPutOff |= r.Servers.With(r.Server)
	}
}

// take notes that a leader takes the read, for the first time in its term. If another server has
// taken it since the leader first did, it is not known any more when that was.
func (req *request) take(r *record.Record) {
	before := req.takers | req.lateTakers
	switch {
	case req.taker == r.Server && req.takenIn == r.Term:
	case req.taker != r.Server && before.Has(r.Server):
		req.taker = raft.None
	default:
		req.taker, req.takenIn, req.takenAt = r.Server, r.Term, r.At
	}
}

// judgeConfirmed checks that a leader that answers a read still led when it took it: a majority has
// answered the leader since, or not longer before than a lease lasts (thesis §6.4, §6.4.1).
func (j *Judges) judgeConfirmed(r *record.Record, req *request) {
	leader := &j.servers[r.Server]
	othersLease := j.anyRaft && j.clocks.Lease != 0 // it may last for as long as that Raft says
	if !j.timed.Has(r.Server) || j.readsWait.Has(r.Server) || othersLease || leader.logUnknown ||
		req.taker != r.Server || !leader.leads(req.takenIn) {
		return
	}
	leadership, since := &j.leaderships[r.Server], req.takenAt
	if !leadership.handsOver {
		since = since.Add(-j.clocks.Lease)
	}
	ids := raft.SetOf(r.Server)
	for id, at := range leadership.answered { // also of servers that have left for good since
		if at != 0 && at >= since {
			ids = ids.With(raft.ServerID(id))
		}
	}
	before := func(m raft.Membership) bool { // the voters of the old configuration are enough
		_, ok := majority(ids, raft.Membership{Voters: m.Outgoing})
		return ok // of no voters there is no majority
	}
	voters, ok := j.majorityFor(leader, ids)
	if !ok && !before(j.tree.membership(leader.tip())) && !j.mayUse(leader, before) {
		j.fail(ReadCurrent, "%v answers %s from its store, but cannot know that it still led: no "+
			"majority of %v has confirmed that in time", r.Server, j.name(idOf(r)), voters)
	}
}
