package tracker

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// Margin returns how many more voters may stop, whichever they are, while the others can still
// elect a leader, commit entries and answer; -1 if they cannot even now. Soon is what it will be
// when the servers that are [Servers.Late] have caught up.
//
// A server counts if it runs, its disk can write, and it has its log. One that is late votes, but
// where it is needed nothing commits until it has caught up: so it is still away. Two things are
// left out, which matter where few links are left: nobody votes for the only server that reaches a
// majority if that lacks an entry; and a leader that cannot write may keep the others from electing
// another.
func (s *Servers) Margin() (more, soon int) {
	able := s.able()
	soon = s.marginOf(able)
	if late := s.Late() & able; late != 0 {
		return s.marginOf(able &^ late), soon
	}
	return soon, soon
}

// Stands reports whether the others can still elect a leader, commit entries and answer if some
// servers stop; and whether they will when those that are late have caught up.
func (s *Servers) Stands(without raft.ServerSet) (now, soon bool) {
	able, leader := s.able()&^without, false
	for id := without.Next(raft.None); id != raft.None; id = without.Next(id) {
		leader = leader || s.Leads(id)
	}
	stands := func(able raft.ServerSet) bool {
		var room [9]contender
		all, tries := s.contenders(room[:0], able), triesMax
		stores := s.storesAllow(all)
		return stores >= 0 && (stores > 0 || !leader) && !canHalt(all, 0, 0, &tries)
	}
	soon = stands(able)
	if late := s.Late() & able; late != 0 {
		return stands(able &^ late), soon
	}
	return soon, soon
}

// Stalled reports whether a quorum exists but the leader's state machine is stalled.
func (s *Servers) Stalled() bool {
	var room [9]contender
	all, tries := s.contenders(room[:0], s.able()), triesMax
	return s.storesAllow(all) < 0 && !canHalt(all, 0, 0, &tries)
}

// marginOf returns the margin if only these servers can do anything.
func (s *Servers) marginOf(able raft.ServerSet) int {
	var room [9]contender // larger clusters allocate
	all, tries := s.contenders(room[:0], able), triesMax
	for more := 0; ; more++ {
		if more > s.storesAllow(all) || canHalt(all, 0, more, &tries) {
			return more - 1
		}
	}
}

// storesAllow limits the margin while a store stands still. Its server goes on voting and can lead,
// and then nobody is answered: that takes one more failure, of the leader, or none.
func (s *Servers) storesAllow(all []contender) int {
	most := raft.MaxServers
	for _, fault := range s.stores.InForce() {
		for i := range all {
			switch c := &all[i]; {
			case !fault.Struck.Has(c.id) || c.spare(0) < 0:
			case s.Leads(c.id):
				return -1
			default:
				most = 0
			}
		}
	}
	return most
}

// ChangesMargin reports whether the last record that s has seen may have changed the margin. What
// [Decides] who leads may, but for roles: they matter only where a leader is to leave the cluster,
// or a store stands still.
func (s *Servers) ChangesMargin(r *record.Record) bool {
	switch r.Kind {
	case record.BecameFollower, record.BecameLeader:
		return len(s.stores.InForce()) > 0 || !s.Membership(r.Server).Electors().Has(r.Server)
	}
	return Decides(r) || s.CatchesUp(r)
}

// triesMax limits the search for voters without which nobody can lead. Nine servers need a third of
// it, whichever links are cut. Beyond it a margin may be too low, never too high.
const triesMax = 1000

// contender is a server that could lead, with the voters that would follow it.
type contender struct {
	id     raft.ServerID
	voters raft.ServerSet
	in     raft.Membership // the configuration that it uses
}

// contenders adds the voters that are able, and a leader that is about to leave the cluster.
func (s *Servers) contenders(all []contender, able raft.ServerSet) []contender {
	for id := able.Next(raft.None); id != raft.None; id = able.Next(id) {
		c := contender{id: id, in: s.Membership(id)}
		if !c.in.Electors().Has(id) && s.all[id].Role != raft.Leader {
			continue
		}
		c.voters = s.reached(id) & able
		for other := c.voters.Next(raft.None); other != raft.None; other = c.voters.Next(other) {
			if s.isNewer(other, id) {
				c.voters = c.voters.Without(other)
			}
		}
		all = append(all, c)
	}
	return all
}

// able returns the servers that can vote and hold entries.
func (s *Servers) able() (able raft.ServerSet) {
	for id := range s.all {
		if one := &s.all[id]; one.State == Running && !one.Lacks {
			able = able.With(raft.ServerID(id))
		}
	}
	for _, fault := range s.disks.InForce() {
		able &^= fault.Struck
	}
	return able
}

// isNewer reports whether a server knows of a later configuration than another. Then it has entries
// that the other lacks, and does not vote for it (§5.4.1).
func (s *Servers) isNewer(id, than raft.ServerID) bool {
	return s.all[id].Log.configured() > s.all[than].Log.configured() &&
		s.Membership(id) != s.Membership(than) // a snapshot may have it at a later index
}

// canHalt reports whether nobody could lead if so many more servers stopped, chosen for that.
func canHalt(all []contender, stopped raft.ServerSet, more int, tries *int) bool {
	lasting, best, most := 0, -1, -1
	for i := range all {
		if stopped.Has(all[i].id) {
			continue
		}
		spare := all[i].spare(stopped)
		if spare >= more {
			lasting++
		}
		if spare > most {
			best, most = i, spare
		}
	}
	switch {
	case lasting > more: // one of these is left, whoever stops, and has a majority
		return false
	case best < 0 || *tries == 0:
		return true
	}
	*tries--
	// The best one must stop too, or one of its voters.
	c := &all[best]
	if canHalt(all, stopped.With(c.id), more-1, tries) {
		return true
	}
	voters := c.voters.Without(c.id) &^ stopped
	for id := voters.Next(raft.None); id != raft.None; id = voters.Next(id) {
		if canHalt(all, stopped.With(id), more-1, tries) {
			return true
		}
	}
	return false
}

// spare returns how many voters a contender has beyond a majority; in a joint configuration, beyond
// each of the two.
func (c *contender) spare(stopped raft.ServerSet) int {
	spare := beyondMajority(c.voters&^stopped, c.in.Voters)
	if c.in.IsJoint() {
		spare = min(spare, beyondMajority(c.voters&^stopped, c.in.Outgoing))
	}
	return spare
}

func beyondMajority(ids, voters raft.ServerSet) int {
	return (ids & voters).Len() - voters.Len()/2 - 1
}
