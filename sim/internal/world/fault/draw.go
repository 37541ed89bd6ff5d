package fault

import (
	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

const (
	microsecond = vtime.Microsecond
	millisecond = vtime.Millisecond
)

// faults appends the faults of a kind.
func (d *drawing) faults(list []Fault, kind Kind) []Fault {
	switch kind {
	case Swizzle:
		return d.swizzle(list)
	case Bridge:
		return d.bridge(list)
	case PowerLoss, AimedCrash, Kind(record.Crash), Kind(record.Pause):
		return d.takeDown(list, kind)
	case Kind(record.Partition):
		return d.partition(list)
	case Kind(record.TransferLeader):
		return d.transfer(list)
	case Kind(record.AddNode), Kind(record.RemoveNode), Kind(record.ReplaceNode),
		Kind(record.Promote), Kind(record.Demote):
		return d.changeMembership(list, record.Verb(kind))
	}
	f := Fault{Do: record.Verb(kind), At: d.now}
	if f.Do.Lasts() {
		f.For = d.length()
	}
	d.amount(&f)
	if f.strikesLinks() && f.Do != record.Isolate {
		d.link(&f)
	} else {
		f.Node = Target{Kind: Named, Servers: d.one(d.Members)}
	}
	return append(list, f)
}

// amount sets how much the fault does.
func (d *drawing) amount(f *Fault) {
	switch f.Do {
	case record.SlowLink:
		f.Rate = d.rate(10, 100)
		f.By = random.UniformBetween(0, int64(d.span(10*millisecond, 800*millisecond)))
	case record.Loss:
		f.Rate = d.rate(5, 60)
	case record.Duplicate:
		f.Rate = d.rate(10, 100)
	case record.SlowDisk:
		f.By = random.UniformBetween(0, int64(d.span(millisecond, 200*millisecond)))
	case record.SlowCPU:
		f.By = random.Constantly(int64(d.span(100*microsecond, 20*millisecond)))
	case record.ClockDrift:
		f.Drift = d.drift()
	case record.ClockJump:
		f.Jump = d.span(10*millisecond, 2*vtime.Second)
		if d.below(2) == 0 {
			f.Jump = -f.Jump
		}
	}
}

// drift returns a clock drift within its limits. With leases, two in three are as large as leases
// allow, forward or backward: that is where a lease that is too long shows.
func (d *drawing) drift() int64 {
	if !d.plan.Leases {
		return random.Between(d.draw(random.FaultAmount), -driftMax, driftMax)
	}
	most := min(int64(driftMax), d.plan.Rho)
	switch d.below(3) {
	case 0:
		return -most
	case 1:
		return most
	}
	return random.Between(d.draw(random.FaultAmount), -most, most)
}

// driftMax is the limit on the drift of a clock, in parts per billion: one fifth.
const driftMax = 200_000_000

// link makes the fault strike one direction between two servers, both directions, or all links of
// one server. In a cluster of one, only the last is possible.
func (d *drawing) link(f *Fault) {
	from := d.one(d.Members)
	to := pick(d.Members&^from, d.draw(random.FaultTarget))
	shape := d.below(3)
	if to == 0 || shape == 0 && f.Do != record.Cut {
		f.Node = Target{Kind: Named, Servers: from}
		if f.Do == record.Cut {
			f.Do = record.Isolate // a cut is of a link
		}
		return
	}
	f.From, f.To = from.Next(raft.None), to.Next(raft.None)
	if d.below(2) == 0 {
		f.From, f.To = f.To, f.From
	}
	f.Both = shape == 1
}

// partition separates some servers from the others.
func (d *drawing) partition(list []Fault) []Fault {
	if d.Members.Len() < 2 {
		return list
	}
	return append(list, Fault{
		Do: record.Partition, At: d.now, For: d.length(),
		Groups: []raft.ServerSet{d.part(d.Members)},
	})
}

// transfer makes the leader hand over to another server, if there is one.
func (d *drawing) transfer(list []Fault) []Fault {
	successor := pick(d.Members.Without(d.Leader), d.draw(random.FaultTarget))
	if successor == 0 {
		return list
	}
	return append(list, Fault{
		Do: record.TransferLeader, At: d.now, Node: Target{Kind: Named, Servers: successor},
	})
}

// The limits within which a cluster shrinks and grows. Of two voters both are needed, so fewer than
// three are left only where a majority may be down as well.
const (
	leastVoters = 3
	mostServers = 9
)

// changeMembership adds or removes a server, or gives or takes a vote. Some new servers stay
// learners at first.
func (d *drawing) changeMembership(list []Fault, do record.Verb) []Fault {
	f := Fault{Do: do, At: d.now}
	from := d.Membership.Members()
	switch do {
	case record.AddNode:
		f.Learns = d.below(4) == 0
		if d.Joiner == raft.None || from.Len() >= mostServers {
			return list
		}
		return append(list, f)
	case record.ReplaceNode:
		if d.Joiner == raft.None {
			return list
		}
	case record.RemoveNode:
		if d.Ruined&from == 0 && d.needsVoters() {
			from = d.Membership.Learners
		}
	case record.Promote:
		from = d.Membership.Learners
	case record.Demote:
		if from = d.Membership.Voters; d.needsVoters() {
			return list
		}
	}
	if leaves := do == record.RemoveNode || do == record.ReplaceNode; leaves && d.Ruined&from != 0 {
		from &= d.Ruined // the others are all needed
	}
	if from == 0 {
		return list
	}
	f.Node = Target{Kind: Named, Servers: d.one(from)}
	return append(list, f)
}

// needsVoters reports whether none of the voters may go.
func (d *drawing) needsVoters() bool {
	voters := d.Membership.Voters.Len()
	return voters == 1 || voters <= leastVoters && !d.plan.Majority
}

func (d *drawing) bridge(list []Fault) []Fault {
	if d.Members.Len() < 3 {
		return list
	}
	bridge := d.one(d.Members)
	left := d.part(d.Members &^ bridge)
	return append(list, Fault{
		Do: record.Partition, At: d.now, For: d.length(),
		Groups: []raft.ServerSet{left | bridge, d.Members &^ left},
	})
}

// part returns some of the servers, but not all. There must be at least two.
func (d *drawing) part(from raft.ServerSet) raft.ServerSet {
	part := d.some(from)
	if part == from {
		part &^= pick(part, d.draw(random.FaultTarget))
	}
	return part
}

// swizzle clogs the links of some servers during the first half of a period, and unclogs them
// during the second half, in another order.
func (d *drawing) swizzle(list []Fault) []Fault {
	half := max(1, d.length()/2)
	clogged := d.some(d.Members)
	for id := clogged.Next(raft.None); id != raft.None; id = clogged.Next(id) {
		begins, ends := d.span(0, half), half+d.span(1, half)
		list = append(list, Fault{
			Do: record.Clog, At: d.now.Add(begins), For: ends - begins, Node: On(id),
		})
	}
	return list
}

// takeDown appends a fault that takes down one server or several, as many as may be down.
func (d *drawing) takeDown(list []Fault, kind Kind) []Fault {
	f := Fault{Do: record.Crash, At: d.now, For: d.length(), Node: Target{Kind: Named}}
	up := d.up()
	spare := up.Len()
	if !d.plan.Majority {
		spare = d.spare()
	}
	if spare == 0 {
		return list
	}
	switch kind {
	case PowerLoss:
		f.Do, f.Node.Servers = record.PowerLoss, up
		if d.below(2) == 0 {
			f.Node.Servers = d.some(up)
		}
		for f.Node.Servers.Len() > spare {
			f.Node.Servers &^= pick(f.Node.Servers, d.draw(random.FaultTarget))
		}
		return append(list, f)
	case AimedCrash:
		f.At = 0
		f.Node.Servers = d.one(up)
		f.When = d.aim(f.Node.Servers.Next(raft.None))
		f.SpareMajority = !d.plan.Majority
		return append(list, f)
	case Kind(record.Pause):
		f.Do = record.Pause
	}
	f.Node.Servers = d.one(up)
	return append(list, f)
}
