package world

import (
	"cmp"
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/groups"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// Drift is how much faster than time the servers' clocks run, in parts per billion. Each server's
// is drawn from Min to Max.
type Drift struct{ Min, Max int64 }

// Own is the settings of one server that differ from the common ones. Nil means no difference.
type Own struct {
	Server          raft.ServerID
	ElectionTimeout *random.Distribution // as in [server.Config]
	Fsync           *random.Distribution // as in [disk.Config]
	Tail            *random.LongTail     // of syncs, likewise
	SyncsBlock      *bool                // as in [server.Config]
	Drift           *int64               // in parts per billion
	PreVote         *bool                // as in [raft.Options]
	CheckQuorum     *bool
	Priority        *int // for the leader's place: see [Usual]
	Learns          bool // it has no vote at the start (thesis §4.2.1)
}

// Waits are the first election timeouts of a server.
type Waits struct {
	Server raft.ServerID
	Spans  []vtime.Duration // at least one
}

// Range is the range from which a number is drawn, including both ends. The zero Range draws
// nothing.
type Range struct{ Min, Max int64 }

// Ranges are the ranges of the numbers that each run draws for itself. They replace the number's
// own setting.
type Ranges struct {
	BatchMax  Range // of [raft.Options]
	Inflight  Range // of [raft.Options]: InflightMax
	Loss      Range // of [network.Link], in parts per billion, as the one below
	Duplicate Range

	InflightBytes Range // of [raft.Options]
	Proposals     Range // of [raft.Options]: ProposalsMax

	Reads Range // of [server.Config]; each is as likely as the others

	// Of [raft.Options], where 0 is false: the same on all servers, or drawn for each. With leases,
	// CheckQuorum is always on, since they need it.
	PreVote Range
	Quorum  Range

	SnapshotEvery Range // of [server.Config]
	Trailing      Range // of [raft.Options]: TrailingEntries
	Chunk         Range // of [raft.Options]: SnapshotChunk

	Torn    Range // of [disk.Config], in parts per billion, as the one below
	Reorder Range

	Serial       Range // of [disk.Config], where 0 is false, as the one below
	SnapshotFile Range

	Stale         Range // like Reads, which it replaces in the runs where it draws stale reads
	FollowClients Range // where 0 is false
	GiveUp        Range // of [network.Config]

	// Whether founders without a role of their own draw a priority, and whether some only learn.
	Priorities, Learners bool
}

// Damage is how often chance damages a disk without the server noticing. It does what the faults of
// these names do, and spares as many servers.
type Damage struct {
	LoseWrite random.Ratio // with a write
	Misdirect random.Ratio // likewise
	Rot       random.Ratio // when a server starts again
}

// Config is the configuration of a world. It has no defaults: a scenario sets every value.
type Config struct {
	Servers int // at the start, from 1 to raft.MaxServers
	Clients uint32

	Server server.Config // of all servers, except for their Own
	Own    []Own
	// Waits, if there are any, fix the election timeouts that they list. Servers draw the others as
	// usual, but the same ones whatever the seed.
	Waits []Waits
	Drift Drift
	// Rho is the clock drift, faster or slower, for which leases must be safe (thesis §6.4.1), in
	// parts per billion.
	Rho     int64
	Network network.Config
	Client  client.Config
	Faults  []fault.Fault
	Nemesis *fault.Plan // nil for none
	Stalls  Stalls
	Groups  groups.Config // that have members on the first servers' machines too

	// FirstLeader is the server that starts an election at time 0. None leaves that to chance.
	FirstLeader raft.ServerID
	// FollowClients prefers the servers of the region that has the most clients, by one.
	FollowClients bool

	Ranges Ranges
	Damage Damage

	// Uniform says that no option is drawn for each server: all have it, or none.
	Uniform bool

	// Duration is the limit of the first phase. If the run has not settled by then, the servers of
	// Heal heal, and Settle is the limit of the second phase: 0 for no such phase, or [AutoSettle].
	Duration vtime.Duration
	Settle   vtime.Duration
	Heal     Heal

	// UntilLeader makes a run end before Duration, even without requests: once no fault is to come,
	// and a leader that can commit has held for the longest election timeout.
	UntilLeader bool

	ByHand ByHand

	MaxEvents uint64 // a run that needs more ends without a verdict
}

// TimeoutOf returns the distribution of a server's election timeouts.
func (c *Config) TimeoutOf(id raft.ServerID) *random.Distribution {
	if timeout := c.own(id).ElectionTimeout; timeout != nil {
		return timeout
	}
	return &c.Server.ElectionTimeout
}

// MostDrift returns how much clocks may drift, either way, that faults and the scenario name.
func (c *Config) MostDrift() int64 {
	most := max(c.Drift.Max, -c.Drift.Min)
	for i := range c.Faults {
		most = max(most, c.Faults[i].Drift, -c.Faults[i].Drift)
	}
	for _, own := range c.Own {
		if own.Drift != nil {
			most = max(most, *own.Drift, -*own.Drift)
		}
	}
	return most
}

// Draws reports whether each run draws a part of the configuration: numbers, faults, stalls, or
// which servers heal.
func (c *Config) Draws() bool {
	return c.Nemesis != nil || c.Stalls != Stalls{} || c.Ranges != Ranges{} || c.Heal.draws() ||
		c.drawsTimes()
}

// drawsTimes reports whether each run draws a time of a fault.
func (c *Config) drawsTimes() bool {
	for i := range c.Faults {
		if c.Faults[i].Draws() {
			return true
		}
	}
	return false
}

// Of returns the configuration of the run of seed: it has the numbers that the run draws from
// ranges, and the times of faults, and names the servers that heal, if not all do.
func (c *Config) Of(seed uint64) Config {
	stream := random.NewStream(seed, random.Nemesis())
	own := *c
	ordinal := uint64(0)
	draw := func(r Range, from func(Range, uint64) int64, set func(int64)) {
		ordinal++
		if r != (Range{}) {
			set(from(r, stream.Draw(ordinal, random.Setting)))
		}
	}
	options, link := &own.Server.Raft, &own.Network.Link
	draw(c.Ranges.BatchMax, Range.ends, func(v int64) { options.BatchMax = int(v) })
	draw(c.Ranges.Loss, Range.ends, func(v int64) { link.Loss = random.Ratio(v) })
	draw(c.Ranges.Duplicate, Range.ends, func(v int64) { link.Duplicate = random.Ratio(v) })
	draw(c.Ranges.Inflight, Range.ends, func(v int64) { options.InflightMax = int(v) })
	draw(c.Ranges.Reads, Range.evenly, func(v int64) { own.Server.Reads = server.Reads(v) })
	draw(c.Ranges.PreVote, Range.asIs, func(bits int64) {
		own.drawOption(uint64(bits), &options.PreVote, func(o *Own) **bool { return &o.PreVote })
	})
	draw(c.Ranges.Quorum, Range.asIs, func(bits int64) {
		options.CheckQuorum = true
		if own.Server.Reads != server.ReadLease {
			own.drawOption(uint64(bits), &options.CheckQuorum,
				func(o *Own) **bool { return &o.CheckQuorum })
		}
	})
	draw(c.Ranges.InflightBytes, Range.ends, func(v int64) { options.InflightBytes = int(v) })
	draw(c.Ranges.Proposals, Range.ends, func(v int64) { options.ProposalsMax = int(v) })
	draw(c.Ranges.SnapshotEvery, Range.ends, func(v int64) { own.Server.SnapshotEvery = int(v) })
	draw(c.Ranges.Trailing, Range.ends, func(v int64) { options.TrailingEntries = int(v) })
	draw(c.Ranges.Chunk, Range.ends, func(v int64) { options.SnapshotChunk = int(v) })
	disk := &own.Server.Disk
	draw(c.Ranges.Torn, Range.ends, func(v int64) { disk.Torn = random.Ratio(v) })
	draw(c.Ranges.Reorder, Range.ends, func(v int64) { disk.Reorder = random.Ratio(v) })
	draw(c.Ranges.Serial, Range.evenly, func(v int64) { disk.Serial = v != 0 })
	draw(c.Ranges.SnapshotFile, Range.evenly, func(v int64) { disk.SnapshotFile = v != 0 })
	own.drawDeployment(seed)
	own.Ranges = Ranges{}
	own.Server.Retransmit = link.Retransmit
	members := raft.Servers(c.Servers)
	own.Heal = c.Heal.resolve(stream, members, raft.Servers(c.Identities())&^members)
	if c.drawsTimes() {
		own.Faults = make([]fault.Fault, len(c.Faults))
		for i := range c.Faults {
			own.Faults[i] = c.Faults[i].Drawn(chanceOf(seed, i))
		}
	}
	return own
}

// chanceOf returns the stream of the i-th fault. No other draws from it: so one more fault moves
// none.
func chanceOf(seed uint64, i int) random.Stream {
	return random.NewStream(seed, random.Fault(uint32(i+1)))
}

// drawOption draws an option: in a third of the runs no server has it, in a third all have it, and
// in a third it is drawn for each server. A server with a setting of its own keeps that.
func (c *Config) drawOption(bits uint64, all *bool, of func(*Own) **bool) {
	const thirds = 3
	way := random.Below(bits, thirds)
	*all = way != 0
	if way != thirds-1 || c.Uniform {
		return
	}
	bits *= thirds // the remaining bits are as random as before
	c.Own = slices.Clone(c.Own)
	for id := raft.ServerID(1); int(id) <= c.Servers; id++ {
		if option := of(c.ownAdded(id)); *option == nil {
			on := bits>>id&1 != 0
			*option = &on
		}
	}
}

// ownAdded returns the differences of a server, to be changed. It adds them if there are none.
func (c *Config) ownAdded(id raft.ServerID) *Own {
	if !slices.ContainsFunc(c.Own, func(o Own) bool { return o.Server == id }) {
		c.Own = append(c.Own, Own{Server: id})
	}
	return c.own(id)
}

// drawDeployment draws what operators choose for a cluster.
func (c *Config) drawDeployment(seed uint64) {
	r, stream := &c.Ranges, random.NewStream(seed, random.Nemesis())
	if r.Stale.evenly(stream.Draw(1, random.Deployment)) == int64(server.ReadStale) {
		c.Server.Reads = server.ReadStale
	}
	if r.FollowClients.evenly(stream.Draw(2, random.Deployment)) != 0 {
		c.FollowClients = true
	}
	if r.GiveUp != (Range{}) {
		c.Network.GiveUp = vtime.Duration(r.GiveUp.ends(stream.Draw(3, random.Deployment)))
	}
	if r.Priorities {
		c.drawRoles(seed)
	}
}

// drawRoles makes each founder a witness, a learner, or gives it one of two higher priorities, each
// in a sixth of the runs. The first leader stays as it is, so that somebody votes and should lead.
func (c *Config) drawRoles(seed uint64) {
	const sixths = 6
	first := cmp.Or(c.FirstLeader, c.Eligible().Next(raft.None))
	c.Own = slices.Clone(c.Own)
	for id := raft.ServerID(1); int(id) <= c.Servers; id++ {
		if own := c.own(id); id == first || own.Priority != nil || own.Learns {
			continue
		}
		bits := random.NewStream(seed, random.Server(uint8(id))).Draw(1, random.Deployment)
		switch role := int(random.Below(bits, sixths)); {
		case role == Reluctant, role == Usual+1, role == Usual+2:
			c.ownAdded(id).Priority = &role
		case role == sixths-1 && c.Ranges.Learners:
			c.ownAdded(id).Learns = true
		}
	}
}

func (r Range) asIs(bits uint64) int64 { return int64(bits) }

func (r Range) evenly(bits uint64) int64 { return random.Between(bits, r.Min, r.Max) }

// ends returns one end in a third of the runs and the other in another third, since most bugs show
// there.
func (r Range) ends(bits uint64) int64 {
	const thirds = 3
	switch random.Below(bits, thirds) {
	case 0:
		return r.Min
	case 1:
		return r.Max
	}
	// The remaining bits are as random as before.
	return random.Between(bits*thirds, r.Min, r.Max)
}

// waitsDrawn is how many election timeouts [Config.DrawWaits] returns.
const waitsDrawn = 64

// DrawWaits returns the first election timeouts that a server draws in the run of that seed.
func (c *Config) DrawWaits(id raft.ServerID, seed uint64) Waits {
	timeout, stream := c.TimeoutOf(id), random.NewStream(seed, random.Server(uint8(id)))
	w := Waits{Server: id}
	for n := range uint64(waitsDrawn) {
		draw := stream.Draw(n+1, random.ElectionWait)
		w.Spans = append(w.Spans, vtime.Duration(timeout.Draw(draw)))
	}
	return w
}

// Requests returns how many requests the clients make together.
func (c *Config) Requests() int {
	scripted := len(c.Client.Script)
	if scripted > 0 && !c.Client.Others {
		return scripted
	}
	others, follows := int(c.Clients), make([]bool, c.Clients+1)
	for i := range c.Client.Script {
		if by := c.Client.Script[i].Client; !follows[by] {
			follows[by] = true
			others--
		}
	}
	return scripted + others*int(c.Client.Requests)
}

// LosesHistory reports whether a cluster, or a server, is to go on from what was there before.
func (c *Config) LosesHistory() bool {
	return slices.ContainsFunc(c.Faults, func(f fault.Fault) bool {
		switch f.Do {
		case record.ForceCluster, record.RevertDisk, record.Reinstall:
			return true
		}
		return false
	})
}

// nemesisJoinsMax is how many servers a nemesis adds in a run, at most.
const nemesisJoinsMax = 16

// Patience returns what bad luck adds to the time without a leader, which is elections that nobody
// wins, twice in a row. What delays clients by no more is no outage of its own.
func (c *Config) Patience() vtime.Duration {
	_, longest := c.Server.ElectionTimeout.Bounds()
	return 2 * vtime.Duration(longest)
}

// Founders returns the first configuration.
func (c *Config) Founders() raft.Membership {
	m := raft.Membership{}
	for i := range c.Own {
		if c.Own[i].Learns {
			m.Learners = m.Learners.With(c.Own[i].Server)
		}
	}
	m.Voters = raft.Servers(c.Servers) &^ m.Learners
	return m
}

// Identities returns how many servers can exist over the whole run: n1 to this many. There is one
// for every fault that adds a server, up to raft.MaxServers: so a run is the same whether its
// faults are drawn or written in the scenario.
func (c *Config) Identities() int {
	count := c.Servers
	for i := range c.Faults {
		count += c.Faults[i].Joiners()
	}
	if c.Nemesis != nil && c.Nemesis.Joins() {
		count += nemesisJoinsMax
	}
	return min(count, raft.MaxServers)
}
