// Package tracker reconstructs the state of a run from its records. [Servers] tracks the role and
// connectivity of each server, and [Faults] tracks the active faults. Timelines and charts use it.
// The checker does not, because it shares no code with what it checks.
package tracker

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// Servers is the state of a run's servers by its records. The zero value is ready for the first
// record of a run. Records may be left out: then it knows less, and is right again when the records
// that follow say so.
type Servers struct {
	// Founders are the first configuration: the servers that start in the first event. Whoever
	// knows them before can say so.
	Founders raft.ServerSet
	learners raft.ServerSet // of those
	// Partly says that the records are of real servers, and do not say whom a server reaches.
	Partly bool

	latest  raft.Term // the highest in which a server was elected
	all     [raft.MaxServers + 1]Server
	blocked [raft.MaxServers + 1]raft.ServerSet // to whom all links from the server are blocked
	disks   Faults                              // in force: those with which no disk can write
	stores  Faults                              // likewise: with which nothing is applied

	committed raft.Index // the highest that any server knew to be
}

// Server returns what is known of a server. It belongs to s, and changes with the records.
func (s *Servers) Server(id raft.ServerID) *Server { return &s.all[id] }

// Membership returns the configuration that a server uses: the last in its log, if there is any
// (thesis §4.1). A server that joins later knows of none at first.
func (s *Servers) Membership(id raft.ServerID) raft.Membership {
	return s.MembershipAt(id, s.all[id].Log.Last)
}

// MembershipAt returns the configuration that a server uses while its log ends with that entry.
func (s *Servers) MembershipAt(id raft.ServerID, last raft.Index) raft.Membership {
	log := s.all[id].Log.configurations
	for i := len(log) - 1; i >= 0; i-- {
		if log[i].index <= last {
			return log[i].Membership
		}
	}
	if s.Founders.Has(id) {
		return raft.Membership{Voters: s.Founders &^ s.learners, Learners: s.learners}
	}
	return raft.Membership{}
}

func (s *Servers) hasMajority(id raft.ServerID, reached raft.ServerSet) bool {
	return s.all[id].State == Running && HasMajority(reached, s.Membership(id))
}

// reached returns the voters that a server can reach: those that run, where no fault blocks the
// link to them or back.
func (s *Servers) reached(id raft.ServerID) (reached raft.ServerSet) {
	membership := s.Membership(id)
	voters := membership.Electors()
	for other := voters.Next(raft.None); other != raft.None; other = voters.Next(other) {
		if s.all[other].State == Running && !s.blocked[id].Has(other) && !s.blocked[other].Has(id) {
			reached = reached.With(other)
		}
	}
	return reached
}

// HasMajority reports whether the servers are a majority of the voters in a configuration; in a
// joint one, also of the outgoing voters (thesis §4.3). It counts for itself: how the servers count
// may be what is wrong with them.
func HasMajority(ids raft.ServerSet, in raft.Membership) bool {
	return 2*(ids&in.Voters).Len() > in.Voters.Len() &&
		(in.Outgoing == 0 || 2*(ids&in.Outgoing).Len() > in.Outgoing.Len())
}

// Leads reports whether a server can commit entries: it leads the latest term that has a leader,
// and reaches a majority that can write.
func (s *Servers) Leads(id raft.ServerID) bool {
	server := &s.all[id]
	if server.Role != raft.Leader || server.Term != s.latest {
		return false
	}
	if s.Partly {
		return server.State == Running
	}
	able := s.reached(id)
	for _, fault := range s.disks.InForce() {
		able &^= fault.Struck
	}
	return s.hasMajority(id, able)
}

// Observe takes the next record of the run.
func (s *Servers) Observe(r *record.Record) {
	if r.Server > raft.MaxServers || r.Peer > raft.MaxServers {
		return // there are no such servers
	}
	switch r.Kind {
	case record.Blocked:
		if back := s.blocked[r.Server] &^ r.Servers; back != 0 {
			s.comeBack(back.With(r.Server))
		}
		s.blocked[r.Server] = r.Servers
	case record.Started:
		if r.Event == 1 {
			s.Founders = s.Founders.With(r.Server)
			s.learners |= r.Membership.Learners
		}
		s.all[r.Server] = Server{State: Running, Role: raft.Follower}
		s.comeBack(raft.SetOf(r.Server))
	case record.Delivered:
		s.all[r.Peer].hear(r)
	case record.FaultBegan, record.FaultEnded, record.Healed:
		switch r.Verb {
		case 0, record.StallDisk, record.DiskFull, record.IOError:
			s.disks.Observe(r)
		}
		if r.Verb == 0 || r.Verb == record.StallStore {
			s.stores.Observe(r)
		}
	default:
		s.all[r.Server].observe(r)
		switch r.Kind {
		case record.BecameLeader:
			if r.Term > s.latest {
				s.latest = r.Term
				s.goOnFrom(r.Server)
			}
		case record.Committed:
			s.committed = max(s.committed, r.Index)
		case record.Restarted, record.Resumed:
			s.comeBack(raft.SetOf(r.Server))
		}
	}
}

// comeBack notes what servers must have to be no longer late. What is committed later does not
// count: all servers are a few entries behind their leader.
func (s *Servers) comeBack(servers raft.ServerSet) {
	for id := servers.Next(raft.None); id != raft.None; id = servers.Next(id) {
		s.all[id].missed = s.committed
	}
}

// goOnFrom notes that a server leads. It has all that is committed, unless disks or a majority are
// lost: then nobody can get the rest any more, and its next entry is the last that others miss.
func (s *Servers) goOnFrom(leader raft.ServerID) {
	most := s.all[leader].Log.Last + 1
	s.committed = min(s.committed, most)
	for id := range s.all {
		s.all[id].missed = min(s.all[id].missed, most)
	}
}

// Late returns the running servers that have yet to get what they missed while they were away.
func (s *Servers) Late() (late raft.ServerSet) {
	for id := range s.all {
		if one := &s.all[id]; one.State == Running && one.Log.Last < one.missed {
			late = late.With(raft.ServerID(id))
		}
	}
	return late
}

// CatchesUp reports whether a record is of the last entry that a server has missed.
func (s *Servers) CatchesUp(r *record.Record) bool {
	return r.Kind == record.Appended && r.Index == s.all[r.Server].missed
}
