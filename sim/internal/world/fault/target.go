package fault

import (
	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/stored"
	"raftkv/sim/record"
)

// Target names the servers that a fault strikes, or a rule to choose one when the fault begins.
type Target struct {
	Kind    TargetKind
	Servers raft.ServerSet // Named
}

// TargetKind is how a target is chosen; 0 if the fault strikes no servers.
type TargetKind uint8

// The kinds of targets.
const (
	Named     TargetKind = iota + 1 // the servers in Servers
	Leader                          // the leader with the highest term
	Follower                        // a running follower, drawn by chance
	Random                          // any server that the fault can strike, drawn by chance
	Candidate                       // a running candidate or pre-candidate, drawn by chance
)

// On returns the target of the named servers.
func On(ids ...raft.ServerID) Target { return Target{Kind: Named, Servers: raft.SetOf(ids...)} }

// String returns the target as scenarios write it. Records store the result, so it must not change.
func (t Target) String() string {
	switch t.Kind {
	case Named:
		return t.Servers.String()
	case Leader:
		return "leader"
	case Follower:
		return "follower"
	case Random:
		return "random"
	case Candidate:
		return "candidate"
	}
	return stored.FaultNoTarget
}

// View is the state of the cluster in which a target is chosen: when the fault begins.
type View struct {
	Members raft.ServerSet
	Down    raft.ServerSet // crashed
	Paused  raft.ServerSet
	Follows raft.ServerSet // running followers
	Stands  raft.ServerSet // running candidates and pre-candidates (§9.6)
	Leader  raft.ServerID  // the running leader with the highest term, or None
	Ruined  raft.ServerSet // members that can never run again
	Left    raft.ServerSet // asked to leave, or left behind by one that became the whole cluster

	Membership raft.Membership // as the leader knows it; all members if there is no leader
	Witnesses  raft.ServerSet  // they should not lead
	Joiner     raft.ServerID   // the identity of the next new server; None if none is left
}

// up returns the servers that run.
func (v *View) up() raft.ServerSet { return v.Members &^ v.Down &^ v.Paused }

// spare returns how many running servers there are beyond a majority.
func (v *View) spare() int { return max(0, v.up().Len()-(v.Members.Len()/2+1)) }

// Resolve returns the servers that the fault strikes, or none if it finds no target.
func (f *Fault) Resolve(view *View, chance random.Stream) raft.ServerSet {
	struck := f.find(view, chance)
	if f.SpareMajority && (struck&view.up()).Len() > view.spare() {
		return 0
	}
	return struck
}

func (f *Fault) find(view *View, chance random.Stream) raft.ServerSet {
	if f.Do == record.AddNode {
		if view.Joiner == raft.None {
			return 0
		}
		before := int(view.Joiner) - 1
		return raft.Servers(min(before+f.Joiners(), raft.MaxServers)) &^ raft.Servers(before)
	}
	draw := chance.Draw(1, random.Target)
	able := f.candidates(view)
	switch f.Node.Kind {
	case Named:
		if f.Do.Lasts() && !f.Do.ChangesMembership() {
			return f.Node.Servers // a server that is down already stays down for this fault too
		}
		if f.Do == record.ReplaceNode {
			return view.replaceable(f.Node.Servers & able)
		}
		return view.keepVoter(f.Node.Servers&able, f.Do)
	case Leader:
		if view.Leader == raft.None {
			return 0
		}
		return raft.SetOf(view.Leader) & able
	case Follower:
		return pick(view.Follows&able, draw)
	case Random:
		return pick(able, draw)
	case Candidate:
		return pick(view.Stands&able, draw)
	}
	return 0
}

// candidates returns the servers on which the fault would have an effect.
func (f *Fault) candidates(view *View) raft.ServerSet {
	switch f.Do {
	case record.Crash, record.PowerLoss, record.ClockJump: // no timer runs on a server that is down
		return view.Members &^ view.Down
	case record.Restart:
		return view.Down &^ view.Ruined
	case record.Pause:
		return view.Members &^ view.Down &^ view.Paused
	case record.Resume:
		return view.Paused
	case record.Stand:
		return (view.Follows | view.Stands) & view.Membership.Electors()
	case record.TransferLeader:
		if view.Leader == raft.None {
			return 0 // there is no leader to hand over
		}
		if f.Node.Kind != Named {
			return view.Membership.Voters.Without(view.Leader) &^ view.Witnesses
		}
		return view.Members.Without(view.Leader)
	case record.RemoveNode:
		return view.removable()
	case record.ReplaceNode:
		if view.Joiner == raft.None {
			return 0 // no server is left to take its place
		}
		return view.Membership.Members()
	case record.Promote:
		return view.Membership.Learners
	case record.Demote:
		return view.removable() & view.Membership.Voters
	case record.ForceCluster:
		able := view.Members &^ view.Ruined &^ view.Left
		if f.Node.Kind != Named {
			able &= view.up() // one that is down may be gone
		}
		return able
	}
	return view.Members
}

// removable returns the servers that can leave the configuration: any but the last voter.
func (v *View) removable() raft.ServerSet {
	if v.Membership.Voters.Len() == 1 {
		return v.Membership.Learners
	}
	return v.Membership.Members()
}

// replaceable returns the first of the servers, as many as there are names left for new ones.
func (v *View) replaceable(from raft.ServerSet) (first raft.ServerSet) {
	id := from.Next(raft.None)
	for new := v.Joiner; id != raft.None && new <= raft.MaxServers; new++ {
		first, id = first.With(id), from.Next(id)
	}
	return first
}

// keepVoter leaves out the first voter of servers that are to lose their votes, if those are all.
func (v *View) keepVoter(from raft.ServerSet, do record.Verb) raft.ServerSet {
	takes := do == record.RemoveNode || do == record.Demote
	if voters := v.Membership.Voters; takes && from&voters == voters {
		return from.Without(voters.Next(raft.None))
	}
	return from
}

// pick returns a set with one of the servers, or none if there are none.
func pick(from raft.ServerSet, draw uint64) raft.ServerSet {
	if from == 0 {
		return 0
	}
	return raft.SetOf(from.Nth(int(random.Below(draw, uint64(from.Len())))))
}
