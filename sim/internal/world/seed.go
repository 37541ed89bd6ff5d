package world

import (
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/faultverb"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/internal/world/server"
)

// This file decides whether a run depends on its seed. Comparing the runs of some seeds cannot show
// that, because a draw may rarely matter. A new use of randomness must be added here.

// UsesSeed reports whether a random draw may have affected w's run so far.
func (w *World) UsesSeed() bool {
	for i := range w.clients.byNumber {
		if w.clients.byNumber[i].HasGuessedServer() {
			return true
		}
	}
	return w.config.IsRandomized()
}

// IsRandomized reports whether c leaves anything to the seed, other than the servers that clients
// try. Only a run shows whether they have a choice; see [World.UsesSeed].
func (c *Config) IsRandomized() bool {
	caller := &c.Server.Caller
	return slices.Contains([]bool{
		c.Draws(), c.Server.IsBlackBox(), c.Groups.Count > 0, c.Drift.Min != c.Drift.Max,
		caller.FalseUnreachable|caller.RepeatPersisted|caller.EarlyTimeouts != 0,
		caller.InvalidChanges != 0, caller.MixedLimits, c.Client.RetryMax != 0,
		c.Requests() > len(c.Client.Script), c.Client.Route == client.Challenge,
		hasRandomLinks(&c.Network), slices.ContainsFunc(c.Faults, isRandomFault),
		len(c.Waits) == 0 && c.hasRandomServers(), // with Waits, their streams have a fixed seed
		c.Server.Disk.Seed == nil && c.hasRandomDisks(),
	}, true)
}

func hasRandomLinks(c *network.Config) bool {
	isRandom := func(d network.Difference) bool {
		return varies(d.Latency) || tailVaries(d.Tail) || isUncertain(d.Loss) ||
			isUncertain(d.Duplicate)
	}
	common := network.Difference{
		Latency: &c.Latency, Tail: &c.Tail, Loss: &c.Loss, Duplicate: &c.Duplicate,
	}
	return isRandom(common) || slices.ContainsFunc(c.Differences, isRandom)
}

func isRandomFault(f fault.Fault) bool {
	switch f.Node.Kind {
	case fault.Random, fault.Follower, fault.Candidate:
		return true
	}
	return f.Roles().Followers > 0 || varies(&f.By) || isUncertain(&f.Rate)
}

// hasRandomServers reports whether servers may use the stream of their timers.
func (c *Config) hasRandomServers() bool {
	for id := raft.ServerID(1); int(id) <= c.Identities(); id++ {
		if varies(c.TimeoutOf(id)) {
			return true
		}
	}
	s := &c.Server
	caller := &c.Server.Caller
	failsRestore := func(f fault.Fault) bool { return f.Do == faultverb.FailRestore }
	return slices.Contains([]bool{
		s.Protocol != "", s.Timers != server.StandardTimers, varies(&s.CandidateTimeout),
		caller.StaggeredSnapshots, isUncertain(&caller.SkipCompaction),
		slices.ContainsFunc(c.Faults, failsRestore),
	}, true)
}

func (c *Config) hasRandomDisks() bool {
	d := &c.Server.Disk
	ownVaries := func(o Own) bool { return varies(o.Fsync) || tailVaries(o.Tail) }
	return slices.Contains([]bool{
		varies(&d.Fsync), tailVaries(&d.Tail), isUncertain(&d.LieSync), isUncertain(&d.SyncFailure),
		d.Torn|d.Reorder != 0, c.Damage != Damage{},
		slices.ContainsFunc(c.Own, ownVaries),
		slices.ContainsFunc(c.Faults, func(f fault.Fault) bool { return f.Do.DamagesDisk() }),
	}, true)
}

// varies, tailVaries, and isUncertain report whether a setting has several outcomes. It may be nil.

func varies(d *random.Distribution) bool {
	if d == nil {
		return false
	}
	low, high := d.Bounds()
	return low != high
}

func tailVaries(t *random.LongTail) bool {
	return t != nil && t.Rate != 0 && (t.Rate != random.One || varies(&t.By))
}

func isUncertain(r *random.Ratio) bool { return r != nil && *r != 0 && *r != random.One }
