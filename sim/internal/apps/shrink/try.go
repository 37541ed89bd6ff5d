package shrink

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/world"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// search is the state of a search.
type search struct {
	options  Options
	lab      lab.Lab
	first    Case // before anything was left out
	smallest Case // that was found
	best     Case // on the way that is followed now

	seeds      uint64 // how many seeds are tried while there is chance in a scenario
	seedEvents uint64 // and after how many events no more
	spent      uint64 // events
	module     bool   // the servers are WebAssembly modules
	over       bool
}

// So many seeds of disks are tried, or as many as so many events are enough for.
const (
	diskSeeds  = 50
	diskEvents = 10_000
)

// try takes a scenario for the best if it fails the same way: with the seed of the best or another
// one; or, if the best leaves nothing to chance, with every seed.
func (h *search) try(s *scenario.Scenario) bool {
	s.Cluster.Tidy()
	if h.best.Frozen {
		return h.tryFrozen(s)
	}
	begin := h.spent
	for more := range max(1, h.seeds) {
		if h.over || h.spent-begin > h.seedEvents {
			return false
		}
		if found := h.convict(s, h.best.Seed+more); found.Violation != nil {
			return h.take(s, h.best.Seed+more, &found)
		}
	}
	return false
}

// tryFrozen is try for a scenario without chance. Disks have a seed of their own; any that fails
// will do.
func (h *search) tryFrozen(s *scenario.Scenario) bool {
	if h.tryOnce(s) {
		return true
	}
	begin := h.spent
	for seed := range uint64(diskSeeds) {
		if s.Cluster.Server.Disk.Seed == nil || h.over || h.spent-begin > diskEvents {
			return false
		}
		again := *s
		again.Cluster.Server.Disk.Seed = &seed
		if h.tryOnce(&again) {
			return true
		}
	}
	return false
}

// tryOnce takes a scenario for the best if it fails the same way, and another seed makes no
// difference to what happens.
func (h *search) tryOnce(s *scenario.Scenario) bool {
	if h.over || !isFrozen(&s.Cluster) {
		return false
	}
	found := h.convict(s, h.best.Seed)
	if found.Violation == nil || h.convict(s, ^h.best.Seed).Hash != found.Hash {
		return false
	}
	return h.take(s, h.best.Seed, &found)
}

// take makes a scenario the best, if a file can express it and its clocks are as fair as those of
// the first one: else it might fail for another reason. It must fail in a new lab too, since code
// with a bug may depend on what an earlier run left in a used one.
func (h *search) take(s *scenario.Scenario, seed uint64, found *lab.Conviction) bool {
	_, err := scenario.Parse("", s.Short())
	if err != nil || isFair(&h.first.Scenario.Cluster) && !isFair(&s.Cluster) ||
		new(lab.Lab).Convict(s, seed, h.most()).Hash != found.Hash {
		return false
	}
	h.best.Scenario, h.best.Seed = s, seed
	h.best.Events, h.best.Violation = found.Events, *found.Violation
	return true
}

// most limits the events of a run: not many more than in the first one. If no server stands for
// election by itself, somebody has said what happens, and timers would only hide it. But a message
// that need not be lost is a few events more.
func (h *search) most() uint64 {
	if first := h.first.Scenario; first != nil && neverWaits(&first.Cluster) {
		return h.first.Events * 5 / 4
	}
	return min(2*h.best.Events, h.first.Events) + 500
}

// convict runs a scenario and returns its conviction, if it is the one that is sought and does not
// take far longer.
func (h *search) convict(s *scenario.Scenario, seed uint64) lab.Conviction {
	found := h.lab.Convict(s, seed, h.most())
	h.spent += found.Events
	h.over = h.over || h.spent > h.options.Events || h.options.GoOn != nil && !h.options.GoOn()
	if v := found.Violation; v != nil && !v.IsLike(&h.best.Violation) {
		found.Violation = nil
	}
	return found
}

// AnySeed reports whether a scenario leaves nothing to chance: its run is the same with every seed.
func AnySeed(s *scenario.Scenario) bool {
	if !isFrozen(&s.Cluster) {
		return false
	}
	var l lab.Lab
	most := s.Cluster.MaxEvents
	return l.Convict(s, 1, most).Hash == l.Convict(s, ^uint64(1), most).Hash
}

// isFrozen reports whether a world leaves nothing to chance that every run needs.
func isFrozen(c *world.Config) bool {
	low, high := c.Network.Latency.Bounds()
	asks := len(c.Client.Script) == 0 && c.Client.Requests > 0 && c.Clients > 0
	damages := func(f fault.Fault) bool { return f.Do.DamagesDisk() }
	return low == high && (len(c.Waits) > 0 || neverWaits(c)) && !asks &&
		(c.Server.Disk.Seed != nil || !slices.ContainsFunc(c.Faults, damages))
}

// neverWaits reports whether no server stands for election by itself: then there is no timeout to
// be drawn.
func neverWaits(c *world.Config) bool {
	for id := raft.ServerID(1); int(id) <= c.Identities(); id++ {
		if *c.TimeoutOf(id) != random.Constantly(0) {
			return false
		}
	}
	return true
}

// isFair reports whether all clocks stay within the drift that leases allow for.
func isFair(c *world.Config) bool { return c.MostDrift() <= c.Rho }
