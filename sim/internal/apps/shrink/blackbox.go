package shrink

import (
	"slices"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/world"
	"raftkv/sim/scenario"
)

// The simulator does not know which settings a black box needs in order to work. Without them, even
// a correct implementation might fail in the same way as the original run, so they are never
// removed.

// blackBoxTimeouts lists the defaults that the case of a black box always sets explicitly.
var blackBoxTimeouts = []string{"raft.heartbeat", "raft.election_timeout"}

// withFixedBound returns s after replacing settle = "auto" with its value, if s runs black boxes
// and violates the liveness check. The automatic bound would shrink along with the workload.
func withFixedBound(s *scenario.Scenario, violated check.Check) *scenario.Scenario {
	c := &s.Cluster
	if c.Server.IsBlackBox() && violated == check.Liveness && c.Settle == world.AutoSettle {
		c.Settle = c.SettleBound()
	}
	return s
}

// restoreBlackBox copies the settings that a black box needs from old to c. It does nothing for
// other implementations.
func restoreBlackBox(c, old *world.Config) {
	if !c.Server.IsBlackBox() {
		return
	}
	to := &c.Server
	from := &old.Server
	c.Settle = old.Settle
	to.Settings = from.Settings
	to.Env = from.Env
	to.Heartbeat = from.Heartbeat
	to.ElectionTimeout = from.ElectionTimeout
	to.CandidateTimeout = from.CandidateTimeout
}

// isFair reports whether the candidate s treats a black box as well as the original case did. It
// returns true for other implementations.
func (h *shrinker) isFair(s *scenario.Scenario) bool {
	if h.first.Scenario == nil || !s.Cluster.Server.IsBlackBox() {
		return true
	}

	old := &h.first.Scenario.Cluster
	c := &s.Cluster
	if c.Servers != old.Servers && !keepsSize(s) {
		return false
	}

	same := slices.Equal(c.Server.Settings, old.Server.Settings) &&
		slices.Equal(c.Server.Env, old.Server.Env) && c.Settle == old.Settle &&
		c.Server.Heartbeat == old.Server.Heartbeat &&
		c.Server.ElectionTimeout == old.Server.ElectionTimeout &&
		c.Server.CandidateTimeout == old.Server.CandidateTimeout
	if !same || h.first.Violation.Check != check.Liveness {
		return same
	}

	// All liveness violations look alike, so exclude the changes that could cause a new one: a
	// cluster that the implementation may not support, and delays that exceed its own timeouts.
	const leastServers = 3
	return c.Servers >= min(old.Servers, leastServers) &&
		longest(c.Network.Latency) <= longest(old.Network.Latency) &&
		longest(c.Server.Disk.Fsync) <= longest(old.Server.Disk.Fsync)
}

// keepsSize reports whether s has the same number of servers when it is read from a file. An
// implementation may override that number.
func keepsSize(s *scenario.Scenario) bool {
	read, err := scenario.Of(world.Filter(s.Changed("num_nodes"), func(d *scenario.Setting) bool {
		return d.Path() == "protocol" || d.Path() == "num_nodes"
	}))
	return err == nil && read.Cluster.Servers == s.Cluster.Servers
}

func longest(d random.Distribution) int64 {
	_, high := d.Bounds()
	return high
}
