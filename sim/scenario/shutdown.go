package scenario

import (
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
)

var shutdownDelayField = toml.Key("shutdown_delay", `"0s"`,
	"with raft.graceful_shutdown, how long the leader refuses clients before it transfers "+
		"leadership, as Vault does",
	anyDuration, func(s *Scenario) *vtime.Duration { return &s.Cluster.ShutdownDelay }).
	WriteIf(func(s *Scenario) bool { return s.Cluster.ShutdownDelay != 0 })

var takeoverDelayField = toml.Key("takeover_delay", `"0s"`,
	"how long a new leader holds requests if it cannot reach every voter, as Nomad does",
	anyDuration, func(s *Scenario) *vtime.Duration { return &s.Cluster.TakeoverDelay }).
	WriteIf(func(s *Scenario) bool { return s.Cluster.TakeoverDelay != 0 })

func lacksGracefulShutdown(c *world.Config, _ *toml.Node) bool {
	return c.ShutdownDelay != 0 && !c.GracefulShutdown
}
