package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// onResponse notes that s responds to the last leader that it heard from.
func (c *readChecker) onResponse(r *record.Record, s *server) {
	if c.servers[r.Peer].leads(r.Term) {
		c.answered[r.Peer][s.id] = s.heard.requestAt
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

// checkConfirmed checks that a leader that answers a read still led when it took it: a majority has
// answered the leader since, or not longer before than a lease lasts (thesis §6.4, §6.4.1).
func (c *readChecker) checkConfirmed(r *record.Record, req *request) {
	leader := &c.servers[r.Server]
	othersLease := c.anyRaft && c.clocks.Lease != 0 // it may last for as long as that Raft says
	if !c.timed.Has(r.Server) || c.stalled.Has(r.Server) || othersLease || leader.logUnknown ||
		req.taker != r.Server || !leader.leads(req.takenIn) {
		return
	}
	since := req.takenAt
	if !c.transfer.transferring.Has(r.Server) {
		since = since.Add(-c.clocks.Lease)
	}
	ids := raft.SetOf(r.Server)
	for id, at := range &c.answered[r.Server] { // including servers that have since retired
		if at != 0 && at >= since {
			ids = ids.With(raft.ServerID(id))
		}
	}
	before := func(m raft.Membership) bool { // the voters of the old configuration are enough
		_, ok := majority(ids, raft.Membership{Voters: m.Outgoing})
		return ok // of no voters there is no majority
	}
	voters, ok := c.majorityFor(leader, ids)
	if !ok && !before(c.tree.membership(leader.tip())) && !c.mayUse(leader, before) {
		c.fail(ReadCurrent, "%v serves %s from its state machine without confirming that it is "+
			"still leader: no majority of %v has responded recently enough",
			r.Server, c.name(idOf(r)), voters)
	}
}
